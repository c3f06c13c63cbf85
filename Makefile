# SPDX-License-Identifier: MIT
# netflock: "make help" lists the targets, and docs/install.md the variables for building and installing.  For development:
# VARIANT (asan, tsan, fuzz: the same program with a sanitizer, in build/VARIANT; static: see "make static"), T (arguments of
# tests/run, or the targets of fuzz), FUZZ_SECONDS and FUZZ_CC.
# BSD make stops at the .error, which for GNU make is only the text of a variable.
define bsd_make :=
.error netflock needs Linux and GNU make
endef
ifneq ($(shell uname -s),Linux)
$(error netflock needs Linux, and this system is $(shell uname -s))
endif
VERSION    := 3.0.0
PACKAGES   := hiredis argtable2
# "make install" takes the variant that the last "make" or "make static" has built.
last       := build/last
VARIANT    ?= $(if $(filter-out install uninstall,$(or $(MAKECMDGOALS),all)),,$(shell cat $(last) 2>/dev/null))
CHAOS_SECONDS ?= 3600
static     := $(filter static,$(VARIANT))
comma      := ,
# One word for the shell.
quote       = '$(subst ','\'',$1)'
here       := $(call quote,$(CURDIR))
# "make -n" runs each line that names $(MAKE).  A line that it must only print begins with $(recursive), and names $(make).
recursive  := $(if $(findstring n,$(firstword -$(MAKEFLAGS))),,+)
make        = $(MAKE)
B          := build$(if $(VARIANT),/$(VARIANT))
OPS        := acquire renew release reset pause roster enlist inspect recall migrate \
              key_acquire key_renew key_release key_inspect key_peek portalocker_look

# "prefix" is the GNU spelling of PREFIX.  It counts only on the command line, where PREFIX outranks it.
ifeq ($(origin prefix),$(filter-out $(origin PREFIX),command line))
override PREFIX := $(prefix)
endif
# What "make" was given holds for what comes after it, as "make check" and "make install", which may be given less.
given      := CC CFLAGS CPPFLAGS LDFLAGS WITH_TLS AR PKG_CONFIG INSTALL \
              PREFIX BINDIR LIBEXECDIR DATADIR MANDIR DOCDIR BASHDIR ZSHDIR FISHDIR
ifeq ($(filter all compiler static,$(or $(MAKECMDGOALS),all)),)
-include $B/given
endif
hash       := \#
too_old    := $(hash)if __GNUC__ < 16 && __clang_major__ < 22\n$(hash)error\n$(hash)endif\n
# $(call recent,COMPILER): that compiler, or nothing if it is too old or missing.
recent      = $(if $(shell printf '$(too_old)' | $1 -E - >/dev/null 2>&1 && echo ok),$1)
# Debian 12 and 13 have no GCC 16, but clang 22, which bootstrap.sh then installs.
ifeq ($(origin CC),default)
CC         := $(or $(call recent,cc),$(call recent,gcc-16),clang-22)
endif
# Debian's musl-gcc works only with GCC.
musl        = $(subst gnu,musl,$(shell dpkg-architecture -q DEB_HOST_MULTIARCH))
musl_clang  = $(CC) -nostdlibinc -isystem /usr/include/$(musl) -B/usr/lib/$(musl) -L/usr/lib/$(musl) -Qunused-arguments
musl_cc     = $(if $(findstring clang,$(shell $(CC) --version)),$(musl_clang),env REALGCC=$(CC) musl-gcc)
compiler   := $(if $(static),$(musl_cc),$(CC))
CFLAGS     ?= -O2 -g
PREFIX     ?= /usr/local
BINDIR     ?= $(PREFIX)/bin
LIBEXECDIR ?= $(PREFIX)/libexec
DATADIR    ?= $(PREFIX)/share
MANDIR     ?= $(DATADIR)/man
DOCDIR     ?= $(DATADIR)/doc/netflock
BASHDIR    ?= $(DATADIR)/bash-completion/completions
ZSHDIR     ?= $(DATADIR)/zsh/site-functions
FISHDIR    ?= $(DATADIR)/fish/vendor_completions.d
INSTALL    ?= install
PKG_CONFIG ?= pkg-config

# With it, "cd FOLDER" in a recipe or a script can go elsewhere, and prints where.
unexport CDPATH
.SUFFIXES:
.DELETE_ON_ERROR:
.PHONY: all compiler static suite check check-servers check-trixie fuzz install uninstall clean distclean lint asan tsan valgrind bench bench-plots demo drill mutants soak sweep help FORCE
all: $B/netflock
	@{ $(foreach v,$(given),$(if $(filter command environment override,$(firstword $(origin $v))),$(call keep,$v);)) :; } >$B/given
	@echo '$(VARIANT)' >$(last)
compiler:
	@echo $(call quote,$(compiler))
# One file for any Linux of its processor: with musl, and libraries of its own.
static:
	MAKEFLAGS= CC=$(call quote,$(musl_cc)) sh contrib/static.sh build/static
	$(recursive)$(make) VARIANT=static PKG_CONFIG='env PKG_CONFIG_LIBDIR=build/static/lib/pkgconfig $(PKG_CONFIG)' all
	$(call link_flock,build/static,build/static/libexec/netflock)
	chmod -R u=rwx,go=rx build/static/netflock build/static/libexec # an image keeps these modes

keep = printf '%s\n' 'ifneq ($$(filter default undefined,$$(origin $1)),)' \
	$(call quote,$1 := $(subst $(hash),\$(hash),$(subst $$,$$$$,$($1)))) endif

# --- flags ------------------------------------------------------------------------------------------------------
# Goals that compile nothing need neither libraries nor a compiler; so "install", after "make".
ifeq ($(MAKECMDGOALS),install)
built := $(if $(wildcard $B/netflock),$(if $(shell find src -type f -newer $B/netflock),,yes))
else ifeq ($(sort $(filter install static,$(MAKECMDGOALS))),install static)
built := yes
install: static
install: B := build/static
endif
ifneq ($(if $(built),,$(filter-out check-arm64 check-packages check-readme check-sid check-trixie clean compiler deb dist distclean help static uninstall,$(or $(MAKECMDGOALS),all))),)
ifeq ($(call recent,$(CC)),)
$(error netflock needs GCC 16 or clang 22, and '$(CC)' is older or missing; set CC, or let "sh bootstrap.sh" choose and install one)
endif
ifneq ($(shell $(PKG_CONFIG) --exists $(PACKAGES) 2>/dev/null && echo ok),ok)
$(error hiredis, argtable2 or pkg-config is missing: apt install pkg-config libhiredis-dev libargtable2-dev \
	(or: sh bootstrap.sh, which does it))
endif
ifeq ($(origin WITH_TLS),undefined)
WITH_TLS   := $(shell $(PKG_CONFIG) --exists 'openssl >= 3' && echo 1)
endif
ifneq ($(filter-out 1 link,$(WITH_TLS)),)
$(error WITH_TLS is 1, link or empty, not '$(WITH_TLS)')
endif
# Unless it is linked, OpenSSL is loaded when it is needed (-ldl: glibc before 2.34).
linked     := $(or $(static),$(filter link,$(WITH_TLS)))
pkg_cflags := $(patsubst -I%,-isystem %,$(shell $(PKG_CONFIG) --cflags $(PACKAGES) $(if $(WITH_TLS),openssl)))
pkg_libs   := $(shell $(PKG_CONFIG) --libs $(PACKAGES)) $(if $(WITH_TLS),$(if $(linked),$(shell $(PKG_CONFIG) --libs openssl),-ldl))
openssl    := $(if $(WITH_TLS),$(shell $(PKG_CONFIG) --modversion openssl))
tls        := $(if $(static),$(openssl),$(firstword $(subst ., ,$(openssl))))
accepts     = $(shell printf 'int main(void){return 0;}' | \
	$(compiler) -Werror $(1) -x c -c -o /dev/null - 2>/dev/null && echo '$(1)')
# Not every compiler or processor has these.
probed     := $(foreach f,-fstack-clash-protection -fcf-protection=full -ftrivial-auto-var-init=zero,$(call accepts,$f))
# Debian's dwz and valgrind cannot read the DWARF 5 of clang.
probed     += $(call accepts,-fdebug-default-version=4)
# The unit tests link the objects without link-time optimisation, which needs their machine code.
fat        := $(if $(findstring -flto,$(CC) $(CFLAGS)),$(call accepts,-ffat-lto-objects))
endif

language := -std=c23 -D_GNU_SOURCE
warnings := -Wall -Wextra -Wformat=2 -Wconversion -Wshadow -Wvla -Wmissing-prototypes \
	-Wwrite-strings -Wundef -Werror=format-security
ifeq ($(VARIANT:static=),)
# -U first: a distribution's CPPFLAGS may have set another level; without optimisation there is no fortifying.
harden := -fstack-protector-strong $(probed) $(if $(filter -O0,$(CFLAGS)),,-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3)
else ifeq ($(VARIANT),asan)
harden := -fsanitize=address,undefined -fno-sanitize-recover=undefined -fno-omit-frame-pointer
# With gcc's shared runtimes UBSan ignores log_path, and the keeper has no stderr.  clang links them statically anyway.
harden += $(call accepts,-static-libasan -static-libubsan)
else ifeq ($(VARIANT),tsan)
harden := -fsanitize=thread -fno-omit-frame-pointer
else ifeq ($(VARIANT),fuzz)
harden := -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=undefined -fno-omit-frame-pointer
else
$(error VARIANT is empty, asan, tsan, fuzz or static, not '$(VARIANT)')
endif
preprocess = $(language) -D_FILE_OFFSET_BITS=64 -DNETFLOCK_VERSION='"$(VERSION)"' \
	$(if $(openssl),-DNETFLOCK_TLS='"$(tls)"') $(if $(linked),-DNETFLOCK_TLS_LINKED) $(if $(static),-DNETFLOCK_STATIC) \
	$(pkg_cflags)
# Nothing unwinds the stack of the static program, which has no symbols either.
compile = $(compiler) $(preprocess) $(warnings) $(CPPFLAGS) $(CFLAGS) $(fat) $(harden) -fPIE -pthread -ffile-prefix-map=$(here)=. -MMD -MP \
	$(if $(static),-fno-asynchronous-unwind-tables -ffunction-sections -fdata-sections)
# To be put anywhere in memory costs a static program with OpenSSL in it a fifth more time at each start.
link    = $(compiler) $(CFLAGS) $(fat) $(harden) -pthread $(if $(static),-static -no-pie -s -Wl$(comma)--gc-sections,-pie) -Wl,-z,relro,-z,now,-z,noexecstack,-z,separate-code \
	-Wl,-O1,--hash-style=gnu,--as-needed $(LDFLAGS)

# --- the program ------------------------------------------------------------------------------------------------
secure  := $(addprefix src/redis/tls/tls,$(if $(WITH_TLS),.c _context.c _library.c _errors.c \
	$(if $(static),_policy.c) $(if $(linked),_linked.c,_dynamic.c),_none.c))
sources := $(filter-out $(filter-out $(secure),$(wildcard src/redis/tls/tls*.c)),src/forms.c $(wildcard src/*/*.c src/*/*/*.c))
objects := $(sources:src/%.c=$B/obj/%.o) $B/obj/script.o

$B/netflock: $B/obj/main.o $B/libnetflock.a
	$(link) -o $@ $^ $(pkg_libs)
$B/libnetflock.a: $(objects)
	@rm -f $@ $(filter-out $^,$(wildcard $B/obj/*/*.o $B/obj/*/*/*.o)) # of sources that are gone
	$(AR) qcs $@ $^
$B/obj/%.o: src/%.c $B/flags
	@mkdir -p $(@D)
	$(compile) -Isrc -c -o $@ $<
$B/obj/script.o: build/script.c $B/flags | $B/obj
	$(compile) -Isrc -c -o $@ $<
# Other flags or another compiler: everything again.
$B/flags: FORCE | $B/obj
	@echo $(call quote,$(compile) $(link)) | cmp -s - $@ || echo $(call quote,$(compile) $(link)) >$@

# The scripts go to the server without comments, indentation and empty lines.
build/lua/%.lua: src/assemble.sh $(wildcard src/lock/*/lua/*.lua src/lock/*/lua/*/*.lua) | build/lua
	sh $< $* >$@
build/script.c: src/embed.sh $(OPS:%=build/lua/%.lua)
	sh $^ >$@

include tests/lib/runner/rules.mk

demo: $B/netflock
	@NETFLOCK=$(here)/$B/netflock sh contrib/demo.sh
# The files of this commit are exempt.
LINT_BASE := 02ab648
lint:
	@LINT_BASE=$(LINT_BASE) COMPILE='$(CC) -O2 $(warnings) $(harden)' bash tests/lib/source/lint.sh $(preprocess) $(CPPFLAGS) -iquote tests/unit -iquote tests/lib -Isrc

# --- packages ---------------------------------------------------------------------------------------------------
released = $(or $(shell sed -n 's/^$(hash)$(hash) $(VERSION) (\([0-9-]*\))$$/\1/p' CHANGES.md),$(error CHANGES.md has no date for $(VERSION)))
.PHONY: dist deb check-arm64 check-guest check-offline check-packages check-readme check-sid
dist:
	sh contrib/packages/dist.sh $(VERSION) $(released)
deb: dist
	sh contrib/packages/deb.sh $(VERSION) $(released)

# --- documents --------------------------------------------------------------------------------------------------
# The documents and examples keep their paths, so that the links between them work.
documents = README.md CHANGES.md COPYING docs/*.md docs/pictures/*.svg docs/plots/*.svg docs/internals/protocol.md \
	contrib/cron.d/* contrib/systemd/* contrib/kubernetes/* contrib/prometheus/* contrib/entrypoint.sh contrib/client.py
document_files   = $(wildcard $(documents))
document_folders = $(filter-out ./,$(sort $(dir $(document_files))))
.PHONY: install-documents uninstall-documents
install: install-documents
uninstall: uninstall-documents
install-documents:
	for file in $(document_files); do $(INSTALL) -D -m 644 $$file '$(DESTDIR)$(DOCDIR)/'$$file || exit; done
uninstall-documents:
	if cd '$(DESTDIR)$(DOCDIR)' 2>/dev/null; then rm -f $(document_files) && \
	    { rmdir -p $(document_folders) || :; rmdir "$$PWD" || :; } 2>/dev/null; fi

# --- install ----------------------------------------------------------------------------------------------------
# From the tree, to where it goes; what does not exist yet is left out.
manuals := $(notdir $(wildcard man/*.[1-8]))
# The folder of a page, and its other names (under NAME), which become links to it.
man_dir   = $(MANDIR)/man$(subst .,,$(suffix $1))
man_links = $(filter-out $1,$(addsuffix $(suffix $1),$(shell awk '/^\.Nd/ { exit } /^\.Nm/ { print $$2 }' man/$1)))
place    = $(INSTALL) -d '$(DESTDIR)$(2)' && $(INSTALL) -m $(3) $(1) '$(DESTDIR)$(2)/'
# A relative link $2/flock to $1/netflock.  The ln of busybox has no -r.
link_flock = $(INSTALL) -d '$2' && to=$$(CDPATH= cd -P '$1' && pwd)/netflock && from=$$(CDPATH= cd -P '$2' && pwd) && up= && \
	while [ "$${to$(hash)"$$from"/}" = "$$to" ]; do from=$${from%/*} up=../$$up; done && \
	ln -sf "$$up$${to$(hash)"$$from"/}" '$2/flock'
install: $(if $(built),,$B/netflock)
	$(call place,$B/netflock,$(BINDIR),755)
	$(call link_flock,$(DESTDIR)$(BINDIR),$(DESTDIR)$(LIBEXECDIR)/netflock)
	$(foreach m,$(manuals),$(call place,man/$m,$(call man_dir,$m),644) && \
	    $(foreach l,$(call man_links,$m),ln -sf $m '$(DESTDIR)$(call man_dir,$m)/$l' &&)) :
	$(if $(wildcard completions/netflock.bash),$(call place,completions/netflock.bash,$(BASHDIR),644))
	$(if $(wildcard completions/_netflock),$(call place,completions/_netflock,$(ZSHDIR),644))
	$(if $(wildcard completions/netflock.fish),$(call place,completions/netflock.fish,$(FISHDIR),644))
	$(call place,$(scripts),$(DATADIR)/netflock/lua,644)
# For clients in other languages: docs/internals/protocol.md.
scripts := $(patsubst %,build/lua/%.lua,acquire renew release reset)
install: $(scripts)
uninstall:
	rm -f '$(DESTDIR)$(BINDIR)/netflock' $(foreach m,$(manuals),$(foreach l,$m $(call man_links,$m),'$(DESTDIR)$(call man_dir,$m)/$l')) \
	    '$(DESTDIR)$(BASHDIR)/netflock.bash' '$(DESTDIR)$(ZSHDIR)/_netflock' '$(DESTDIR)$(FISHDIR)/netflock.fish'
	rm -f $(patsubst build/%,'$(DESTDIR)$(DATADIR)/netflock/%',$(scripts)) '$(DESTDIR)$(LIBEXECDIR)/netflock/flock'
	rmdir '$(DESTDIR)$(DATADIR)/netflock/lua' '$(DESTDIR)$(DATADIR)/netflock' '$(DESTDIR)$(LIBEXECDIR)/netflock' 2>/dev/null || :
clean:
	rm -rf build
distclean: clean
	find . -name __pycache__ -prune -exec rm -r {} +
help:
	@sed -n "s/^# help: //p" Makefile
# help: Build and install (docs/install.md has the variables):
# help:   all             build/netflock
# help:   compiler        print the compiler that make would use
# help:   static          build/static/netflock, which needs no libraries
# help:   install         install what was built last; uninstall removes it
# help:   dist            build/netflock-VERSION.tar.gz, always the same bytes
# help:   deb             build/netflock_VERSION-1_ARCH.deb
# help:   demo            show jobs that compete for a lock, on a private server
# help:   clean           remove build/; distclean also removes Python's caches
# help: Test (T='options/help -v' chooses tests; see tests/run --help):
# help:   check           the quick tests; "test" is the same
# help:   check-all       all tests, sanitizers, mutants and lint, with a fresh seed
# help:                   (AREA=crontab runs all of one area; see tests/run --help)
# help:   check-arm64     the demo and the unit tests on arm64, in qemu (as root)
# help:   check-gvisor    the demo, the quick tests and the contract in gVisor (as root)
# help:   check-guest     under real systemd, Docker and Linux 6.1, in qemu (as root)
# help:   check-offline   for packagers: needs no server, no network and no root
# help:   check-packages  the .deb and the container in bare Debian 12 and 13 (as root)
# help:   check-readme    a new user's commands in bare Debian 12 and 13 (as root)
# help:   check-servers   the tests on each server of Debian's archive (SERVERS chooses)
# help:   check-sid       quick tests, warnings and static file in Debian sid (as root)
# help:   check-trixie    all tests on Debian 13 and sid (RELEASES chooses)
# help:   lint            the linters and -Werror, on the files added since LINT_BASE
# help:   asan, tsan      the tests with the address or the thread sanitizer
# help:                   (asan includes UBSan; check-sanitizers is the part that CI runs)
# help:   valgrind        the unit and command line tests under valgrind
# help:   fuzz            each fuzz target for FUZZ_SECONDS (60), with clang
# help:   mutants         put faults into the program, and see that tests catch them
# help:   sweep           kill, fail and delay each system call (45 minutes)
# help:   soak            long random histories, then chaos for CHAOS_SECONDS (3600)
# help:                   (BACKEND=NAME chooses the backend of sweep and soak)
# help:   drill           failovers, restarts and reshards under load, ROUNDS (20) of each
# help:                   (T chooses operations; see make drill T=--help)
# help: Measure and draw:
# help:   bench           the speed next to flock(1); also T=quick or full
# help:                   (one part: T=start, hand-over, server, jobs, crontab, idle,
# help:                   outage, slow-link or supervisor)
# help:   bench-plots     draw the results of the last full "make bench"
# help:   pictures        record the demo and draw the layers

-include $(wildcard $B/obj/*.d $B/obj/*/*.d $B/obj/*/*/*.d $B/unit/*.d)
