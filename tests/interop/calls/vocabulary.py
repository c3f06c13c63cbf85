# SPDX-License-Identifier: MIT
"""The options of 1.6.0 and values for them. It is written out, so that it does not depend on a program under test.

A valid value must not make a case slow, or its result depend on the load: no long jitter, and no short timeout.
"""

from sandbox import BASE, BIN, SCRIPT_PID, WORK

TOKEN = "holder-1"  # of the locks on a populated server
A, B, C, PRIVATE = (f"unix://{BASE}/{name}" for name in ("a", "b", "c", "private"))
DIRECTORY = f"file:{WORK}/locks"
QUORUM = f"{A} {B} {C}"
DOWN = f"unix://{BASE}/down?socket_connect_timeout=0.01"
PRIVATE_LOGIN = f"unix://ann:secret@{BASE}/private"

# These name only sockets and directories of the sandbox.
URLS = [A, A, A, B, f"{BASE}/a", f"{A}?db=3", f"{A}?socket_timeout=3", f"{A}?socket_timeout=40&db=1",
        f"{B}?socket_connect_timeout=9", f"unix://ann:secret@{BASE}/a", PRIVATE_LOGIN,
        f"{PRIVATE}?password=secret", DIRECTORY]
BAD_URLS = [PRIVATE, f"unix://ann:wrong@{BASE}/private", f"{A}?db=x", f"{A}?frob=1", f"{A}?socket_timeout=x",
            f"{A}?ssl_cert_reqs=none", f"{A} {B}", f"{A} {A} {B}", f"{A} {B} {DIRECTORY}", "unix://", "file:",
            "file:locks", f"file:{BASE}/empty", " ".join([A] * 12)]
# Only for "doctor --show-config", which does not connect.
REMOTE_URLS = [
    "redis://db.invalid", "redis://db.invalid:7000/2", "redis://ann:pw@db.invalid", "redis://:pw@db.invalid",
    "redis://ann@db.invalid", "rediss://db.invalid", "rediss://db.invalid", "rediss://ann:pw@db.invalid", "db.invalid",
    "rediss://db.invalid?ssl_cert_reqs=none", f"rediss://db.invalid?ssl_ca_certs={BASE}/pem", "redis://:6379",
    f"rediss://db.invalid?ssl_certfile={BASE}/pem", f"rediss://db.invalid?ssl_keyfile={BASE}/pem", "word",
    "rediss://db.invalid?ssl_check_hostname=false", "redis://db.invalid?socket_timeout=0.5&socket_connect_timeout=1",
    "redis+sentinel://s1.invalid,s2.invalid/main/1", "redis+sentinel://s1.invalid/main?sentinel_password=pw",
    "redis://a.invalid,b.invalid/1", "redis://a.invalid redis://b.invalid redis://c.invalid", "http://db.invalid",
    "redis://a.invalid,b.invalid redis://c.invalid redis://d.invalid", "redis://db.invalid:99999",
    "db.invalid:6380,password=pw,ssl=true", "redis://me:12 ;34@db.invalid",
]

BAD_DURATIONS = ["5x", "-1", "1.5.2", "m", "9999999999999999999w", "1 h x", "é", "redis://:pw@x"]
DURATION = (["90", "45s", "5m", "1h30m", "2d", "1w", "100.5", "70000ms"], BAD_DURATIONS + ["0", "400d"])
BAD_NUMBERS = ["x", "-1", "1.5", "99999999999999999999", "1000001", "0x10", " 2"]
PEM = ([f"{BASE}/pem"], [f"{BASE}/none", "relative"])
PASSWORD_FILE = ([f"{BASE}/password"],
                 [f"{BASE}/{name}" for name in ("wrong-password", "open-password", "empty", "none")] + ["../password"])
SCHEDULES = (["15 3 * * *", "* * * * *", "*/5 * * * *", "@daily", "@hourly", "0 12 * * mon-fri", "14 3 * * *",
              "CRON_TZ=Europe/Berlin 15 4 * * *", "TZ=UTC 15 3 5 3 *", "15 3 * * *; 0 9 * * 6"],
             ["* * * *", "61 * * * *", "@reboot", "0 0 30 2 *", "CRON_TZ=Mars/Base * * * * *", "TZ= @daily",
              "@daily; TZ=UTC @hourly", "@daily; 0 0 31 4 *", "* * * * * *", "1," * 600 + "1 * * * *"])

# Option: (valid values, invalid values). All other options are flags.
VALUES = {
    "if-waiting": (["wait", "skip"], ["Skip", "run"]),
    "conflict-exit-code": (["0", "9", "75", "255"], ["256", "-1", "x"]),
    "slots": (["1", "2", "7", "10000"], BAD_NUMBERS + ["0", "10001"]),
    "with": (["db", "cache", "é/x", "z"], ["job", "n" * 513]),
    "min-hold": DURATION,
    "jitter": (["0", "1ms", "3ms"], BAD_DURATIONS),
    "poll": DURATION,
    "wait": (["0", "90", "1h", "2m"], BAD_DURATIONS),
    "reason": (["deploy", "two words", "grüß\tdich", "-n", "--", "redis://u:pw@x", "a # b", '"Fix" #12'], ["r" * 201]),
    "ttl": (["40s", "60", "5m", "1h", "365d", "none"], BAD_DURATIONS + ["0", "1s", "500ms", "366d"]),
    "wait-replicas": (["0", "0:100ms"], ["x", "101", "1:", "1:0", "1:1h", "-1"]),
    "signal-expire": DURATION,
    "schedule": SCHEDULES,
    "attempts": (["1", "2", "5"], BAD_NUMBERS + ["0"]),
    "grace": DURATION,
    "once-per": DURATION,
    "if-unreachable": (["fail", "run", "wait"], ["RUN", "skip"]),
    "fallback": ([B, B, DIRECTORY, f"{C}?socket_connect_timeout=8&db=2", PRIVATE_LOGIN], BAD_URLS + [QUORUM]),
    "max-runtime": DURATION,
    "report": (["report.json", f"{WORK}/result"], ["-", "none/report.json", "locks"]),
    "keep-history": (["0", "1", "100", "1000"], BAD_NUMBERS),
    "keep-summary": (DURATION[0] + ["0", "40d"], BAD_DURATIONS + ["4000d"]),
    "keep-output": (["0", "100", "4k", "64k", "2 KiB", "5b"], ["65k", "k", "1m", "99999999999"]),
    "name": (["job", "other", "busy"], ["n" * 513]),
    "flock-paths": (["*", f"{WORK}/*", "/srv/* *.lock", "/srv/*"], ["relative/*"]),
    "crontab": ([f"{WORK}/crontab"], ["none", "locks", f"{BASE}/empty"]),
    "pause": DURATION,
    "kill-after": (["0", "1s", "3", "8s"], BAD_DURATIONS + ["1h", "364d"]),
    "stop-timeout": DURATION,
    "signal": (["TERM", "SIGHUP", "9", "usr1"], ["0", "NOPE", "999"]),
    "on-lost": (["kill", "warn"], ["Warn", "stop"]),
    "pid": ([str(SCRIPT_PID)], ["0", "x", "30000", "99999999999", str(SCRIPT_PID + 1)]),
    "add": DURATION,
    "interval": DURATION,
    "max-age": DURATION,
    "since": DURATION,
    "token": ([TOKEN, "mine", "a.b:c_d"], ["two words", "t" * 300, "é"]),
    "match": (["*", "prod/*", "b?sy", "[a-d]*"], ["[", "\\"]),
    "config": (["/dev/null", f"{BASE}/empty"], ["none", "locks", f"{BIN}/plain"]),
    "url": (URLS, BAD_URLS),
    "user": (["ann", "default"], ["nobody", "a\x01", "u" * 256]),
    "password-file": PASSWORD_FILE,
    "sentinel-password-file": PASSWORD_FILE,
    "cacert": PEM,
    "cert": PEM,
    "key": PEM,
    "sni": (["db.invalid"], ["192.0.2.1", "a b"]),
    "protocol": (["netflock", "python-redis-lock", "redis-py", "redilock", "portalocker"], ["Redis-Py", "redlock"]),
    "connect-timeout": (["20s", "1m"], BAD_DURATIONS + ["0"]),
    "io-timeout": (["3s", "4500ms"], BAD_DURATIONS + ["0", "1h"]),
    "prefix": (["app", "a:b", "netflock", "é#"], ["a b", "{x}", "p" * 65, "a*"]),
    "log": (["text", "json"], ["JSON", "xml"]),
}
LETTERS = {"nonblock": "n", "conflict-exit-code": "E", "exclusive": "xe", "shared": "s", "wait": "w", "ttl": "t",
           "max-runtime": "T", "close": "o", "no-fork": "F", "kill-after": "k", "url": "u", "quiet": "q",
           "verbose": "v", "help": "h", "version": "V"}
SYNONYMS = {"nonblock": ["nb", "nonblocking"], "wait": ["timeout"]}

# An option that is listed twice is chosen more often.
COMMON = "url protocol prefix connect-timeout io-timeout config quiet verbose verbose log syslog".split()
LOGIN = "user password-file".split()
TLS = "sentinel-password-file cacert cert key sni insecure".split()
STOPPING = "kill-after stop-timeout signal on-lost".split()
GETTING = ("nonblock if-waiting replace conflict-exit-code exclusive shared slots with min-hold jitter wait reason "
           "ttl ttl wait-replicas").split()
RUNNING = ("if-unreachable max-runtime wait-all kill-all scrub-env keep-history keep-summary keep-output "
           "close").split()
SCHEDULED = ["attempts", "grace"]
POLLING = ["poll", "signal-expire"]
JOB = GETTING + RUNNING + STOPPING + SCHEDULED + ["report"]
OPTIONS_OF = {
    "run": GETTING + RUNNING + STOPPING + "once-per fallback ready report report token".split(),
    "descriptor": GETTING + STOPPING + "name name name unlock token".split(),
    "crontab": GETTING + RUNNING + STOPPING + SCHEDULED + ["fallback", "fallback", "with"],
    "pause": ["reason"] * 4,
    "status": "json json names all all check max-age prometheus match quiet".split(),
    "reset": "wait reason now waiters token retire".split(),
    "reset-all": "wait reason now waiters match dry-run".split(),
    "acquire": GETTING + "pid pid pid fence token signal".split(),
    "renew": "ttl add wait-replicas".split(),
    "release": ["verbose"],
    "held": ["fence"],
    "doctor": "ttl wait-replicas json fallback".split(),
    "history": "json failed since output".split(),
    "help": ["quiet"],
}
# Not here: --watch and --loop, which do not end.
ALL = sorted({*VALUES, *LETTERS, *COMMON, *TLS, "as-cron", "rerun", "resume", "force", "show-config", "dump-options",
              *(name for names in OPTIONS_OF.values() for name in names)})
IN_FILES = sorted({*GETTING, *RUNNING, *STOPPING, *SCHEDULED, *POLLING, *COMMON, "once-per", "fallback", "ready",
                   "flock-paths"} - {"replace", "with", "config", "url"})

NAMES = ["job"] * 6 + ["other", "prod/db", "é ü", "/srv/x.lock", "./locks", "a{b}c"]
POPULATED_NAMES = ["busy", "busy", "busy", "done", "paused", "prod/failed", "prod/pool", "job", "shop"]
ODD_NAMES = ["", "n" * 513, "n" * 512, "-", "7", "a\nb", "\udcff", "*", "probe", "ls", "cd", "A=1", "probe -x",
             "stauts", "Status", "stat", "list", "unlock", "lock", "logs", "version", "pause", "resume", "extend",
             "all", "res"]
COMMANDS = [("probe",)] * 5 + [("probe", "-n", "--", "two words", ""), ("fail",), (f"{BIN}/probe", "--help")]
ODD_COMMANDS = [("missing",), ("plain",), ("orphan",), ("./locks",), ("probe | probe",), ("cd", "x"), (".",), ("",),
                ("A=1", "probe"), ("-x",), ("-cprobe",), ("-c",), ("-c", ""), ("-c", "probe", "more"), ("busy",), ()]
SHELL_COMMANDS = ["probe", "probe a 'b c'", "exit 7", "fail", "missing", "echo $NETFLOCK_NAME"]
# Each is inserted as a whole.
ODD_WORDS = [(word,) for word in (
    "--", "--", "--", "-", "", "--frob", "--frob=1", "-Z", "-nZ", "-é", "-\x01", "-n\udcff", "--é", "---", "--=x", "-1",
    "--status", "--retries=2", "--NONBLOCK", "--" + "x" * 70, "-nq", "-sv", "-vvq", "-xs", "-sx", "-nw0", "-nE9", "-c",
    "--command", "extra", "run", "status", "--reason", "--slots", "--signal", "--prefix", "--with", "-E")] + [
    ("--watch", "--check"), ("--watch", "--prometheus"), ("--watch", "--max-age=1h"), ("--loop", "--dry-run"),
    ("--loop", "--rerun"), ("-c", "probe"), ("--max-age=1h", "--max-age=2h")]
# Whole command lines, for combinations that random choices seldom make.
RARE_LINES = [
    "reset -w 1m --protocol redis-py job", "status --interval 1s", f"acquire --pid={SCRIPT_PID + 1} job",
    "acquire --pid=1 job", "--wait-replicas 1:1h job probe", "held job --",
    f"--fallback={B} --if-unreachable wait job probe", "--crontab=/dev/null --report=r shop",
    f"acquire --pid={SCRIPT_PID} --url={PRIVATE} --password-file=../password job", "--schedule=TZ= job probe",
    "--schedule=@daily --schedule=@hourly job probe", "doctor --show-config -u word", "status -q --match=x job",
    "doctor --show-config -u localhost", "--crontab=/dev/null --crontab=/dev/null shop", "history --output",
    f"--url={A}?socket_timeout=3 --wait-replicas=0:1600ms --ttl=5m job probe", "acquire -E0 job", "status -q",
    f"--url={A}?socket_timeout=20 -k 15s job probe", "--replace --attempts=2 --schedule=@daily job probe",
    " ".join(f"--with=w{n}" for n in range(70)) + " job probe",
    " ".join(f"--with={n}{'w' * 500}" for n in range(12)) + " job probe"]
# Valid only as the last word: elsewhere they would take any word as a URL, a path or a time.
LAST_WORDS = ["--url", "-u", "-nw", "--wait", "--ttl", "--config", "--crontab", "--report"]
VARIABLES = {
    "NETFLOCK_CHAIN": ["outer", "outer,inner", TOKEN, "", "a b", "a,,b"],
    "REDISCLI_AUTH": ["secret", "wrong", ""],
    "TZ": ["UTC", "Europe/Berlin", "Asia/Kolkata", ":America/New_York", "EST5EDT", "", "Mars/Base"],
    "TZDIR": ["/usr/share/zoneinfo", f"{BASE}/none"],
    "COLUMNS": ["40", "200", "0", "x", "99999"],
    "TERM": ["xterm", "dumb"],
    "NO_COLOR": ["1"],
    "POSIXLY_CORRECT": ["1"],
    "SHELL": [f"{BIN}/shell", f"{BIN}/missing", ""],
    "LOGNAME": ["ann", "", "é\n"],
    "USER": ["bob", ""],
    "LC_ALL": ["C", "C.UTF-8"],
    "NETFLOCK_WRAPPED": ["1"],
    "NETFLOCK_NAME": ["outer"],
    "NOTIFY_SOCKET": ["/dev/log", f"{BASE}/none"],  # the first is recorded
    "SSL_CERT_FILE": [f"{BASE}/pem"],
}
