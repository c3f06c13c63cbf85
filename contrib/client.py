# SPDX-License-Identifier: MIT
"""An exclusive netflock lock for Python. It needs Linux and redis-py. It follows docs/internals/protocol.md.

    with Lock("redis://locks.example.com", "import", wait=60_000) as lock:   # All times are in milliseconds.
        for row in rows:
            lock.check()                                                     # This raises LockLost.
            store(row, lock.fence)

Call check() often: if the block still runs `grace` ms after the lock was lost, THE WHOLE PROCESS IS KILLED.
Child processes are not killed, so do the work in this process. Make a new Lock for each `with`.
"""
import ctypes, math, os, secrets, signal, socket, struct, sys, threading, time
from contextlib import suppress
from pathlib import Path

import redis

SCRIPTS = ["/usr/share/netflock/lua", "/usr/local/share/netflock/lua", Path(__file__).resolve().parent / "../build/lua"]
TEMPORARY = ("BUSY", "OOM", "command not allowed when used memory")  # redis-py 5 removes the word OOM.
PAUSE = 50
librt = ctypes.CDLL("librt.so.1", use_errno=True)


class LockError(Exception):
    """The lock could not be acquired or kept."""


class LockLost(LockError):
    """The lock is no longer yours. Stop the work."""


def now():
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1_000_000


class KillTimer:
    """The kernel sends SIGKILL. A Python thread could be late, because a long call into C blocks all threads."""

    def __init__(self):
        self.id = ctypes.c_void_p()
        sigevent = struct.pack("Pi", 0, signal.SIGKILL).ljust(64, b"\0")
        self.call(librt.timer_create, time.CLOCK_BOOTTIME, sigevent, ctypes.byref(self.id))

    def set(self, ms):
        itimerspec = struct.pack("4l", 0, 0, ms // 1000, ms % 1000 * 1_000_000)
        self.call(librt.timer_settime, self.id, 1, itimerspec, None)  # 1 is TIMER_ABSTIME.

    def delete(self):
        self.call(librt.timer_delete, self.id)

    def call(self, function, *args):
        if function(*args) != 0:
            raise OSError(ctypes.get_errno(), function.__name__)


class Lock:
    def __init__(self, url, name, *, wait=math.inf, ttl=30_000, grace=5000, timeout=2000, scripts=None):  # Steps 1 to 3
        self.wait, self.grace, self.timeout, self.interval = wait, grace, timeout, min(ttl // 3, 10_000)
        slack = max(ttl // 100, 50)
        self.usable = ttl - (ttl // 100 + 2) - slack - grace  # STOP is SENT + usable.
        if self.interval + timeout + slack >= self.usable:
            raise ValueError("ttl is too short for this grace and timeout")
        if os.getpid() == 1:
            raise LockError("process 1 cannot kill itself: start the container with an init process")
        self.server = redis.Redis.from_url(url, socket_timeout=timeout / 1000)  # It also limits connecting.
        scripts = scripts or next(filter(os.path.isdir, SCRIPTS), SCRIPTS[0])
        self.scripts = {script: self.server.register_script(Path(scripts, script + ".lua").read_bytes())
                        for script in ("acquire", "renew", "release")}
        self.key, self.id = "netflock:{" + name + "}", secrets.token_hex(16)
        about = ["", "c", os.getenv("USER", str(os.getuid())), socket.gethostname(), str(os.getpid()), sys.argv[0], ""]
        self.tail = f"{self.id} {ttl:d} 1 0 20 {self.interval + timeout:d} 1 ".encode()
        self.tail += b"".join(os.fsencode(field)[:256] + b"\0" for field in about)
        self.messages, self.mutex = self.server.pubsub(), threading.Lock()
        self.asked, self.stop, self.why = None, 0, "the lease was not renewed in time"

    def __enter__(self):
        if self.asked is not None:
            raise LockError("a Lock can be used only once")
        self.asked, self.timer = now(), KillTimer()
        try:
            self.began = self._acquire()
            self.stop = self.began + self.usable
            self.check()
            self.timer.set(self.stop + self.grace)
            self.renewer = threading.Thread(target=self._renew, args=[self.began], daemon=True)
            self.renewer.start()
            return self
        except BaseException:
            self._finish()
            self._release(0, "n", "")
            raise

    def check(self):
        with self.mutex:
            if now() >= self.stop:
                raise LockLost(self.why)

    def __exit__(self, error, *_):  # Step 7
        held = self._finish()
        self.renewer.join()
        status = 76 if not held else 1 if error else 0
        reply = self._release(self.fence, "e", f"r{status} {now() - self.began} {self.began - self.asked}\0")
        if not error and (not held or reply and reply[:2] != [b"ok", 0]):
            raise LockLost("the lock was lost before the work ended")

    def _request(self, script, *args):
        return self.scripts[script]([self.key], [self.tail, *args])

    def _subscribe(self):  # Step 4
        if not self.messages.subscribed:
            self.messages.subscribe(f"{self.key}:{self.id}", self.key)
            if not all(self.messages.get_message(timeout=self.timeout / 1000) for _ in range(2)):
                raise redis.TimeoutError("no reply to SUBSCRIBE")

    def _listen(self, until, *words):
        """Return the first message that begins with one of the words, or None at the time `until`."""
        while (left := until - now()) > 0:
            message = self.messages.get_message(timeout=left / 1000)
            if message and message["type"] == "message" and message["data"].split(b" ")[0] in words:
                return message["data"]

    def _acquire(self):  # Step 5
        order, knew, deadline = 0, "", self.asked + self.wait
        while True:
            try:
                self._subscribe()
                sent = now()
                word, *rest = self._request("acquire", order, knew)
                if word == b"held":
                    self.fence = int(rest[0])
                    return sent
                if word != b"queued":
                    raise LockError(f"the server answered {word.decode()}: {rest}")
                order, _, again, knew = rest[:4]
                self._listen(min(now() + again, deadline), b"granted", b"head", b"free")
            except redis.RedisError as error:
                # Only a waiter tries again, so that a wrong URL is reported at once.
                broken = type(error) in (redis.ConnectionError, redis.TimeoutError, redis.BusyLoadingError)
                if not order or not (broken or str(error).startswith(TEMPORARY)):
                    raise LockError(str(error)) from error
                self.messages.reset()
                time.sleep(PAUSE / 1000)
            if now() >= deadline:
                raise LockError("the time to wait is over")

    def _renew(self, sent):  # Step 6. If this thread hangs or dies, check() and the timer still work.
        due = sent + self.interval
        while (sent := now()) < self.stop:
            try:
                if sent >= due:
                    word, *rest = self._request("renew", self.fence, "-")
                    if word != b"ok":
                        return self._move_stop(now(), f"the server answered {word.decode()}")
                    self._move_stop(sent + self.usable, self.why)
                    due = sent + self.interval
                    if rest[2:3] == [0]:  # The server does not see our subscription.
                        self.messages.reset()
                self._subscribe()
                message = self._listen(min(due, now() + PAUSE), b"revoked", b"displaced", b"free")
                if message == b"free forgotten":
                    due = 0
                elif message and not message.startswith(b"free"):
                    return self._move_stop(now(), message.decode(errors="replace"))
            except redis.RedisError:
                self.messages.reset()
                time.sleep(PAUSE / 1000)
                due = 0

    def _move_stop(self, stop, why):
        with self.mutex:
            if now() < self.stop:  # After STOP, nothing brings the lock back.
                self.timer.set(stop + self.grace)
                self.stop, self.why = stop, why

    def _finish(self):
        with self.mutex:
            held, self.stop = now() < self.stop, 0
            self.timer.delete()
            return held

    def _release(self, *args):
        try:
            for _ in range(2):  # If both tries fail, the lease ends by itself.
                with suppress(redis.RedisError):
                    return self._request("release", *args, 0)
        finally:
            self.messages.reset()
            self.server.connection_pool.disconnect()
