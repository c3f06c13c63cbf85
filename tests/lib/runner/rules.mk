# SPDX-License-Identifier: MIT
# How the suite, the fuzz targets and the benchmark are built and run; part of the Makefile.
unit_sources := $(wildcard tests/unit/*/test_*.c tests/unit/*/*/test_*.c)
vpath %.c $(sort $(dir $(unit_sources))) tests/unit/fuzz
# $(call units_with,WORD): the unit tests whose header has that word.
units_with = $(patsubst %.c,$B/unit/%,$(notdir $(shell grep -l '^/\* suite:.* $1' /dev/null $(unit_sources))))
units := $(call units_with,tier=)
# The same targets with libFuzzer, or with the corpus instead of a fuzzer.
fuzzers := $(patsubst tests/unit/fuzz/fuzz_%.c,$B/targets/%,$(wildcard tests/unit/fuzz/fuzz_*.c))
driver  := $(if $(filter fuzz,$(VARIANT)),-fsanitize=fuzzer,$B/unit/replay.o)
FUZZ_SECONDS ?= 60
FUZZ_CC      ?= clang-22
# What ends in "shim" is preloaded into a server.
tools := $(patsubst %shim,%shim.so,$(patsubst tests/lib/tools/%.c,build/tools/%,$(wildcard tests/lib/tools/*.c)))

# A function of a unit test replaces the library's function of that name, because the first definition wins.  gcc's link-time
# optimisation would bypass it.
no_lto    := $(if $(fat),-fno-lto)
link_unit  = $(link) $(no_lto) -Wl,-z,muldefs
$(units): %: %.o $B/libnetflock.a
	$(link_unit) -o $@ $@.o $B/libnetflock.a $(pkg_libs) -lcmocka -ldl -lrt
# Only the simulation of the plan runs long enough to repay optimisation.  Fortified functions need at least -Og.
$B/unit/%.o: %.c $B/flags | $B/unit
	$(compile) $(if $(filter test_plan,$*),,-Og) $(no_lto) -iquote tests/unit -iquote tests/lib -Isrc -c -o $@ $<
# The dependencies of an earlier build may name a source that has moved.
tests/%.c: ;
$(fuzzers): $B/targets/%: $B/unit/fuzz_%.o $B/unit/fuzz.o $(filter %.o,$(driver)) $B/libnetflock.a | $B/targets
	$(link) $(filter -%,$(driver)) -o $@ $^ $(pkg_libs)
$B/faulty-netflock: tests/cli/sanitizers/fault.c $B/obj/main.o $B/libnetflock.a
	$(link) -Wl,--wrap=descriptors_null -o $@ $^ $(pkg_libs)
$B/due-times: tests/faults/schedule/due.c $B/libnetflock.a
	$(compile) -Isrc -o $@ $< -pie $B/libnetflock.a $(LDFLAGS) $(pkg_libs)
# glibc before 2.34 needs -pthread and -ldl.
build/tools/%: tests/lib/tools/%.c | build/tools
	$(CC) $(language) -O2 $(warnings) -pthread -o $@ $<
build/tools/%.so: tests/lib/tools/%.c | build/tools
	$(CC) $(language) -O2 $(warnings) -shared -fPIC -o $@ $< -ldl
$(tools): tests/lib/tools/fortified.h tests/lib/tools/old_headers.h src/base/os/syscalls.h
build/bench: $(filter-out %/floor.c,$(wildcard tests/systems/bench/*.c)) tests/systems/bench/bench.h build/libnetflock.a | build/tools
	$(CC) $(language) -D_FILE_OFFSET_BITS=64 -O2 $(warnings) -Isrc -o $@ $(filter %.c %.a,$^) $(LDFLAGS) $(pkg_libs)
build/bench-floor: tests/systems/bench/floor.c | build/tools
	$(CC) $(language) -O2 $(warnings) -o $@ $<
build/bench-floor-static: tests/systems/bench/floor.c | build/tools
	$(musl_cc) $(language) -O2 $(warnings) -static -no-pie -s -o $@ $<
# $(call build_release,FOLDER,SETTINGS): the released commit $*, built by its own Makefile.
# That Makefile does not quote CURDIR, which only shortens the paths in debugging information.
build_release = if [ -e .git ] && git cat-file -e '$*^{commit}' 2>/dev/null; then \
		rm -rf $1/$* && mkdir -p $1/$* && git archive $* | tar -xm -C $1/$* && \
		env $(addprefix -u ,MAKEFLAGS MAKELEVEL VARIANT $(given)) make -s -C $1/$* CURDIR=. CC=$(call quote,$(CC)) $2; \
	else echo '$1: git cannot find commit $*, so its compatibility tests will fail; use a full clone' >&2; fi
# The compatibility tests do without optimisation to save time.  The benchmark needs the flags of the program that it measures.
build/released/%/build/netflock:
	@$(call build_release,build/released,CFLAGS=-O0)
build/optimised/%/build/netflock:
	@$(call build_release,build/optimised,CFLAGS=$(call quote,$(CFLAGS)))
build/promtool:
	@sh tests/lib/tools/promtool.sh $@ || echo '$@: cannot fetch promtool, so cli/operator/prometheus will fail; put one on PATH' >&2
build/cron:
	@sh tests/lib/tools/unpack.sh cron /usr/sbin/cron $@ || echo '$@: cannot fetch the package cron, so faults/schedule/cron will fail' >&2
build/nginx:
	@sh tests/lib/tools/unpack.sh nginx /usr/sbin/nginx $@ || echo '$@: cannot fetch the package nginx, so faults/programs will fail' >&2
build/sshd:
	@sh tests/lib/tools/unpack.sh openssh-server /usr/sbin/sshd $@ || echo '$@: cannot fetch the package openssh-server, so faults/scenes will fail' >&2
build/runsc:
	@sh tests/lib/tools/unpack.sh runsc /usr/bin/runsc $@ trixie
build/lua build/tools $B/obj $B/unit $B/targets:
	@mkdir -p $@

# What each tier needs: "programs" for the quick tests, "ci-programs" for the second tier, and "suite" for all tests.
# The release is built first, so that it is not alone at the end.
.PHONY: programs unit-programs ci-programs test check-all check-gvisor check-sanitizers
programs: $B/netflock $(if $(filter --sanitizers,$(T)),$(call units_with,sanitized),$(call units_with,tier=quick) $(fuzzers)) $(tools) \
	$(if $(filter asan,$(VARIANT)),$B/faulty-netflock)
unit-programs: $(units)
ci-programs: build/released/b99aa3eb/build/netflock programs $(units) $B/due-times build/promtool build/cron
suite: ci-programs build/nginx build/sshd build/node
selection := $(or $(T),$(if $(VARIANT),,--quick))
check: $(if $(filter --quick --sanitizers,$(selection)),programs,$(if $(filter --ci,$(selection)),ci-programs,suite))
	@NETFLOCK=$(here)/$B/netflock NETFLOCK_BUILD=$(here)/$B VARIANT=$(VARIANT) tests/run $(selection)
test: check
# These flags compile in a third of the time, and reports still name their lines.
check-sanitizers:
	@$(MAKE) --no-print-directory VARIANT=asan CFLAGS='-Og -g1' check T='--sanitizers $(T)'
check-all:
	@$(recursive)MAKE='$(make)' sh tests/lib/runner/all.sh $(AREA)
# The README's two commands and the contract, or with T the tests that it picks.
# gVisor counts a wait for the host's processor as processor time, so cli/contract/idle must not be crowded.
check-gvisor: ci-programs build/runsc
	@$(if $(T),tests/systems/gvisor.sh tests/run $(T),. tests/lib/tools/stages.sh; for command in 'sh bootstrap.sh demo' 'sh bootstrap.sh check' \
		'tests/run -j 1 cli/contract/'; do stage env MAKEFLAGS= tests/systems/gvisor.sh $$command; done; stages_finish)
# On every server that Debian has, and with the compilers and libraries of its next releases.
check-servers: suite
	@NETFLOCK=$(here)/$B/netflock NETFLOCK_BUILD=$(here)/$B tests/systems/servers.sh $(T)
check-trixie:
	@tests/systems/releases.sh $(T)
# For packagers.  test_session is left out: it uses the loopback interface and measures time.
check-offline: $B/netflock $(filter-out %/test_session,$(call units_with,tier=quick))
	@. tests/lib/runner/environment.sh; \
	for unit in $(filter $(units),$^); do $$unit >$$unit.log 2>&1 || { cat $$unit.log; exit 1; }; echo "ok - $$unit"; done
	@sh tests/systems/smoke.sh $B/netflock
check-packages: dist
	@$(MAKE) -s static last=/dev/null
	@bash tests/systems/packages.sh $(VERSION)
check-readme: dist
	@bash tests/systems/readme.sh $(VERSION)
check-sid: dist
	@bash tests/systems/sid.sh $(VERSION)
check-arm64:
	@bash tests/systems/arm64.sh $(T)
check-guest: $B/netflock $(tools)
	@$(MAKE) -s static last=/dev/null
	@NETFLOCK=$B/netflock tests/systems/guest/run $(T)
asan tsan:
	@$(MAKE) --no-print-directory VARIANT=$@ check
# Each target for FUZZ_SECONDS; T='reply url' picks.
fuzz:
	@$(MAKE) --no-print-directory VARIANT=fuzz CC=$(FUZZ_CC) fuzzers
	@FUZZ_SECONDS=$(FUZZ_SECONDS) sh tests/unit/fuzz/fuzz.sh $(T)
.PHONY: fuzzers
fuzzers: $(fuzzers)
# Slow: the unit tests, and the command line tests whose time does not matter.
valgrind: $B/netflock $(units) $(fuzzers) $(tools)
	@NETFLOCK=$(here)/tests/lib/tools/valgrind.sh NETFLOCK_BUILD=$(here)/$B VARIANT=valgrind tests/run \
		$(or $(T),unit/ $(filter-out %/contract/ %/interop/,$(patsubst tests/%,%,$(wildcard tests/cli/*/))))
# BACKEND is a row of tests/faults/backends.py.
BACKEND ?= netflock
soak: $B/netflock $(tools)
	python3 -B tests/protocols/histories.py 3600 20
	@NETFLOCK=$(here)/$B/netflock NETFLOCK_BUILD=$(here)/$B CHAOS_SECONDS=$(CHAOS_SECONDS) CHAOS_BACKEND=$(BACKEND) \
		TEST_SEED=$${TEST_SEED:-$$(date +%s)} tests/run --all -v faults/chaos
# T="--only 'run keeper'" picks.
sweep: $B/netflock $(tools)
	@NETFLOCK=$(here)/$B/netflock python3 -B tests/faults/sweep.py --all --backend $(BACKEND) $(T)
# T='reshard failover' picks.  The system's python3 comes first, as in tests/run: it has redis-py.
drill: $(if $(NETFLOCK),,$B/netflock) build/tools/clockshim.so
	@PATH="/usr/bin:$$PATH" NETFLOCK='$(or $(NETFLOCK),$B/netflock)' tests/faults/drill/drill.py \
		$(if $(ROUNDS),--rounds $(ROUNDS)) $(if $(PARALLEL),--parallel $(PARALLEL)) $(T)
mutants: ci-programs
	@COMPILE=$(call quote,$(filter-out -MMD -MP,$(compile))) LINK='$(link)' LIBS='$(pkg_libs)' LINK_UNIT='$(link_unit)' \
		NETFLOCK_BUILD=$(here)/$B python3 -B tests/lib/mutants/mutants.py $(T)
# Peers that are not installed: Debian's etcd-server would start a daemon.  If a fetch fails, the benchmark omits that peer and the
# test that needs it fails.
build/node:
	@(rm -rf $@.new && install -D -m 644 -t $@.new tests/cli/interop/package.json && \
		timeout 120 npm install --prefix $@.new --cache $@.new/cache --fetch-retries 2 --fetch-timeout 10000 --ignore-scripts \
		--no-audit --engine-strict && mv $@.new $@) >/dev/null || echo '$@: npm install failed, so the node-redlock test will fail' >&2
build/bench-etcd:
	@(rm -rf $@.new && mkdir -p $@.new/deb && cd $@.new/deb && timeout 60 apt-get download etcd-server etcd-client && \
		for package in *; do dpkg -x "$$package" .. || exit; done && mv ../../$(@F).new ../../$(@F)) >/dev/null 2>&1 || :
bench: $B/netflock build/bench build/bench-floor $(if $(wildcard build/static/netflock),build/bench-floor-static) build/tools/rss \
		build/tools/clockshim.so build/tools/fastclockshim.so build/tools/hostshim.so \
		$(if $(filter start hand-over baseline jobs crontab fleet idle outage supervisor,$(T)),,build/released/b99aa3eb/build/netflock) \
		$(if $(filter all full baseline supervisor,$(or $(T),all)),build/optimised/b99aa3eb/build/netflock) \
		$(if $(filter start hand-over baseline server jobs crontab fleet idle outage supervisor,$(T)),,build/bench-etcd build/node)
	@build/bench $B/netflock $(T)
bench-plots:
	@python3 -B tests/systems/bench/plots.py
# T=demo or T=layers picks.
.PHONY: pictures
pictures: $B/netflock
	@for name in $(or $(T),demo layers); do \
		python3 -B docs/pictures/draw.py $$name >build/$$name.svg && mv build/$$name.svg docs/*/$$name.svg || exit; done
