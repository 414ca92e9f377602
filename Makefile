# SPDX-License-Identifier: GPL-2.0-or-later
# Targets that build first install the Debian packages that are missing.
#
#   make run               build, start a one-node cluster on this machine, deploy a demo and fetch its page
#   make stop              stop that daemon and its Pods, and remove their network links and rules
#   make install           install under PREFIX (/usr/local), below DESTDIR if it is set; `make uninstall` removes it
#   make package           a .deb for this machine in build/packages (CROSS=arm64 or armhf: for that architecture)
#   make image BOARD=x     a bootable disk image in build/boot/x, for qemu-aarch64, qemu-armv7 or qemu-x86_64
#   make test              what CI runs first: `make check`, the budgets, and the unit, simulator and end-to-end tests
#   make test-all          every suite, for many hours; a second run continues (SUITES="a b" selects from tests/suites.txt)
#   make check             layering, banned constructs, formatting, clang-tidy and the linters for scripts
#   make bench             benchmarks beside upstream's programs: build/bench/report.md (ROWS="a b": those rows)
#   make clean             remove build/
#   make help-all          list the other targets too, which `make help` leaves out
#
# Build
#   make packages          the .deb files for this machine, arm64 and armhf
#   make image             the files for a device image in build/image (CROSS=arm64 or armhf: for that architecture)
#   make boot BOARD=x      start that image in QEMU, and print how to reach it with kubectl
#   make coracle           build only the daemon and its shim; `make all` also builds the tests
#   make product           the same, for CROSS if it is set
#   make configure         only run CMake (with every target, MBEDTLS=system links the system's mbedTLS instead of a static 3.6)
#   make deps              only install what building and testing need
#
# Parts of `make test`
#   make unit              only the unit tests
#   make kubectl-tests     only the kubectl cases
#   make mbedtls2-tests    only the TLS tests with Debian 12's mbedTLS 2.28
#   make image-tests       only the tests that pull images
#   make cri-test          the Pod cases against Debian's containerd (CASES="a b": those cases)
#   make budget            only sizes and memory, against tools/budgets.txt
#   make golden            rewrite the golden files after an intended change (ROOM=x: of one module); review the diff
#
# Longer tests, which `make test` leaves out or shortens
#   make sanitize          unit tests and kubectl cases under ASan and UBSan (ROOM=x: one module; CASES="a b": those cases)
#   make package-test      the package tests, lintian, any cross packages in an emulator, and `make run` in a fresh clone
#   make musl-test         build with musl and libc++, and run some kubectl cases with that (CASES="a b"; ZIG=path of zig)
#   make mbedtls3-tests    the TLS tests with mbedTLS 3.6, whichever version the build uses
#   make mbedtls4-tests    the same with mbedTLS 4.1, which needs micromamba
#   make analyze           clang-analyzer; later runs read only the files that changed
#   make fuzz              run every fuzz target (SECONDS_EACH=20)
#   make sim               simulated power cuts and clusters (SEED=n replays one; WORLDS=n run for HOURS=n), then 1,000 real kills
#   make sim-teeth         inject known bugs one by one, and check that the simulator finds each
#   make mutation-test     change conditions and remove statements, and check that the unit tests catch 90 % (SEED=n, MUTANTS=300)
#   make upgrade-test      build each release from git and upgrade a running cluster from it (RELEASE=one commit, RELEASED=its binary)
#   make history-test      clients and faults against three servers, then a check of the history (SEED=n, HISTORY_SECONDS=60)
#   make chaos-test        a whole cluster with workloads under faults; four minutes a seed (SEEDS="1 2 3", JOBS=2 at once)
#   make large-store-test  640 MiB of Secrets, 100,000 Pods, 1,000 Nodes, 100 new agents, or a claim of 10 GiB; needs 25 GiB of disk
#   make fleet-test        three servers of 128 MiB with 1,000 agents, ten of them real; needs 6 GiB of memory
#   make soak-test         Pods come and go, and memory, descriptors, mounts, rules and disk use must stay flat (SOAK_MINUTES=150)
#   make field-test        mishaps of devices in the field: clocks, disks, replacements and networks (CASES="a b": those cases)
#   make sites-test        WireGuard through NAT, narrow links and failures (CASES="a b": those cases; FAMILY=6: without IPv4)
#   make laptop-test       repair a site with only a kubeconfig, and open the status page in Chromium
#   make growth-test       grow each field and request part tenfold, and compare the cost (SEED=n, SAMPLE=n, ONLY=regex, BLOCKS=1)
#                          NUMBER=n: grow the number of objects up to n instead; FUZZ=n: send n mutated requests instead
#   make foreign-test      run two agents under upstream's control plane (CASES="a b": those cases)
#   make damage-test       damage every file of a server's and an agent's data directory in four ways (SEED=n)
#   make image-test        boot the images of all boards in QEMU: alone, as a cluster, and through an A/B update (CASES="a b")
#                          IMAGE=dir: test that image instead, such as the output/images of Buildroot
#   make power-cut-test    cut the power of an emulated board while it writes and pulls (POWER_CUTS=200, SEED=n)
#   make replication-test  replicated claims on three emulated boards, with power cuts and partitions (CASES="a b", FAULTS=100, SEED=n)
#   make beside            send the same requests to Coracle and to upstream's control plane, and compare the results
#   make client-go-test    a program built with Debian's client-go, in JSON and protobuf
#
# Measure
#   make bench-images      only the benchmarks that pull images
#   make bench-traffic     what an idle agent sends and receives, by default and with --metered (TRAFFIC_SECONDS=3600)
#   make bench-replication a replicated claim beside DRBD that is set up by hand: memory, synced writes and flash writes
#   make bench-wireguard   Pod throughput beside a tunnel set up with wg, and the idle traffic of agents (TRAFFIC_SECONDS=1200)
#   make flash             what three idle servers write to their flash; takes four minutes

BUILD ?= build/release
SEED ?=
SEEDS ?=
JOBS ?= 1
HOURS ?= 1
WORLDS ?= 8
CUTS ?= 50000
KILLS ?= 1000
MEMBERS_WORLDS ?= 500
SECONDS_EACH ?= 20
ROOM ?=
CASES ?=
ROWS ?=
CROSS ?=
BOARD ?=
UPDATES ?=
PREFIX ?= /usr/local
DESTDIR ?=

# CROSS may name this machine's own architecture.
FOREIGN = $(if $(CROSS),$(filter-out $(shell dpkg --print-architecture),$(CROSS)))
PRODUCT = $(if $(FOREIGN),build/$(FOREIGN),$(BUILD))

.DEFAULT_GOAL := all
.PHONY: all deps configure run stop test unit kubectl-tests image-tests bench-images check analyze sim sim-teeth upgrade-test history-test large-store-test field-test damage-test beside golden fuzz bench flash budget image clean
.PHONY: bench-traffic product install uninstall package packages package-test sanitize

.PHONY: help help-all test-all
help:
	@sed -n '2,/make help-all/s/^# \?//p' Makefile

help-all:
	@sed -n '2,/^$$/s/^# \?//p' Makefile

deps:
	@tools/deps.sh $(if $(filter deps,$(MAKECMDGOALS)),--tests)

configure: deps
	@mbedtls=$$(tools/mbedtls.sh) || exit; cmake -S . -B $(BUILD) -G Ninja -DCORACLE_MBEDTLS_PREFIX="$$mbedtls" \
	  $(shell command -v ccache >/dev/null && echo -DCMAKE_CXX_COMPILER_LAUNCHER=ccache -DCMAKE_C_COMPILER_LAUNCHER=ccache) > $(BUILD).configure.log 2>&1 \
	  || { cat $(BUILD).configure.log; exit 1; }

all: configure
	@ninja -C $(BUILD)

build/release.dir:
	@mkdir -p build

configure: | build/release.dir

coracle: configure
	@ninja -C $(BUILD) coracle coracle-shim
.PHONY: coracle

run: coracle
	@tools/run.sh $(BUILD)

stop:
	@tools/stop.sh $(BUILD)

unit: all
	@cd $(BUILD) && ctest --output-on-failure -j2

sim: configure
	@ninja -C $(BUILD) coracle_sim coracle_quorum coracle_kill9 coracle_servers
	@$(BUILD)/coracle_servers $(if $(SEED),--seed $(SEED) --worlds 1,--worlds 100)
	@$(BUILD)/coracle_quorum $(if $(SEED),--seed $(SEED) --worlds 1,--worlds $(MEMBERS_WORLDS))
	@$(BUILD)/coracle_sim --hours $(HOURS) $(if $(SEED),--seed $(SEED) --cuts 50 --worlds 1,--cuts $(CUTS) --worlds $(WORLDS))
	@$(if $(SEED),true,$(BUILD)/coracle_kill9 --rounds $(KILLS))

sim-teeth: configure
	@BUILD=$(BUILD) tools/sim_teeth.sh

.PHONY: mutation-test
mutation-test: configure
	@tools/mutation/mutate.py $(BUILD) --seed $(or $(SEED),1) --mutants $(or $(MUTANTS),300)

upgrade-test: coracle
	@tests/upgrade/run.sh $(BUILD)

history-test: coracle
	@SUITE=history AGENTS= SEED=$(SEED) tests/cluster/run.sh $(BUILD); status=$$?; tail -n 5 build/test-history/servers-*.log; exit $$status

.PHONY: chaos-test
chaos-test: coracle
	@JOBS=$(JOBS) tests/chaos/run.sh $(BUILD) $(or $(SEEDS),$(SEED))

large-store-test: coracle
	@ninja -C $(BUILD) coracle_bench coracle_herd
	@SUITE=large AGENTS= tests/cluster/run.sh $(BUILD); status=$$?; cat build/test-large/a-*.log; exit $$status

.PHONY: soak-test fleet-test
soak-test: coracle
	@SUITE=soak tests/cluster/run.sh $(BUILD)

fleet-test: coracle
	@ninja -C $(BUILD) coracle_herd
	@SUITE=fleet AGENTS="4 5 6 7 8 9 10 11 12 13" tests/cluster/run.sh $(BUILD)

field-test: coracle
	@SUITE=field tests/cluster/run.sh $(BUILD) $(CASES)

.PHONY: laptop-test
laptop-test: coracle
	@command -v chromium > /dev/null || tools/deps.sh --only chromium fonts-dejavu-core
	@tools/node_tools.sh
	@SUITE=laptop AGENTS=4 tests/cluster/run.sh $(BUILD) $(CASES)

.PHONY: sites-test bench-wireguard
sites-test: coracle
	@SUITE=sites SERVERS=1 AGENTS= tests/cluster/run.sh $(BUILD) $(CASES)

bench-wireguard: coracle
	@SUITE=wireguard-board-bench tests/boot/run.sh $(BUILD)
	@SUITE=wireguard-bench SERVERS=1 AGENTS= tests/cluster/run.sh $(BUILD)
	@cat build/test-wireguard-board-bench/report.txt build/test-wireguard-bench/report.txt

# It resumes an earlier run from $(GROWTH_RESULTS). BLOCKS=1 also counts basic blocks, which needs a build of its own.
GROWTH_BUILD = $(if $(BLOCKS),build/blocks,$(BUILD))
GROWTH_RESULTS ?= $(GROWTH_BUILD)/growth-results.jsonl
.PHONY: growth-test
growth-test: configure
	@$(if $(BLOCKS),cmake -S . -B $(GROWTH_BUILD) -G Ninja -DCORACLE_COUNT_BLOCKS=ON > /dev/null,true)
	@ninja -C $(GROWTH_BUILD) coracle_growth_build
	@tests/growth/run.sh $(GROWTH_BUILD) --results $(GROWTH_RESULTS) --only '$(ONLY)' $(if $(SEED),--seed $(SEED)) $(if $(SAMPLE),--sample $(SAMPLE)) \
	  $(if $(NUMBER),--number $(NUMBER)) $(if $(FUZZ),--fuzz $(FUZZ))

.PHONY: foreign-test
foreign-test: coracle
	@tests/foreign/run.sh $(BUILD) $(CASES)

damage-test: coracle
	@SAMPLE=all SEED=$(SEED) SERVERS=1 AGENTS= tests/cluster/run.sh $(BUILD) one-damaged-file-is-rebuilt-or-named a-damaged-file-comes-from-the-other-servers

beside: coracle
	@tests/beside/run.sh $(BUILD)

client-go-test: coracle
	@tests/client-go/run.sh $(BUILD)
.PHONY: client-go-test

mbedtls2-tests mbedtls3-tests mbedtls4-tests: configure
	@tests/mbedtls/run.sh $(BUILD) $(patsubst mbedtls%-tests,%,$@) $(CASES)
.PHONY: mbedtls2-tests mbedtls3-tests mbedtls4-tests

musl-test: deps
	@tests/musl/run.sh $(CASES)
.PHONY: musl-test

cri-test: coracle
	@tests/cri/run.sh $(BUILD) $(CASES)
.PHONY: cri-test

image-tests: coracle
	@tests/images/run.sh $(BUILD)

bench-images: coracle
	@tests/bench/images.sh $(BUILD)

kubectl-tests: coracle
	@tests/kubectl/run.sh $(BUILD)

test: configure
	@tools/test.sh $(BUILD)

test-all: all
	@tools/deps.sh --tests
	@tools/test_all.sh $(BUILD) $(SUITES)

check: configure
	@tools/check.sh $(BUILD)

analyze: configure
	@tools/tidy.py $(BUILD) --analyze
	@if command -v arm-linux-gnueabihf-g++ > /dev/null; then tools/cross.sh armhf coracle coracle-shim; fi

golden: all
	@CORACLE_REWRITE=1 tools/golden.sh $(BUILD) "$(ROOM)"

fuzz: deps
	@tools/fuzz.sh $(SECONDS_EACH)

bench: coracle
	@tests/bench/run.sh $(BUILD) $(ROWS)

bench-traffic: coracle
	@AGENTS= SUITE=traffic tests/cluster/run.sh $(BUILD)
	@cat build/test-traffic/report.txt

flash: coracle
	@tests/bench/flash.sh $(BUILD)

budget: coracle
	@tools/budget.sh $(BUILD)

sanitize: deps
	@ROOM="$(ROOM)" CASES="$(CASES)" tools/sanitize.sh

# The daemon and its shim in $(PRODUCT), for this machine or for CROSS.
product: $(if $(FOREIGN),deps,coracle)
	@$(if $(FOREIGN),tools/cross.sh $(FOREIGN) coracle coracle-shim)

image: $(if $(BOARD),coracle,product)
	@$(if $(BOARD),tools/boot/build.sh $(BUILD) $(BOARD),tools/image.sh $(PRODUCT))

# An image that exists is started as it is, with whatever IMAGES and OVERLAY it was built.
BOOT_IMAGE = build/boot/$(BOARD)$(if $(UPDATES),-$(UPDATES))
boot: deps
	@$(if $(BOARD),,$(error name a board: make boot BOARD=qemu-aarch64, BOARD=qemu-armv7 or BOARD=qemu-x86_64))
	@test -e $(BOOT_IMAGE)/disk.img || $(MAKE) --no-print-directory image
	@tools/boot/boot.sh $(BOOT_IMAGE)

image-test: $(if $(IMAGE),deps,coracle)
	@mkdir -p $(BUILD)
	@$(if $(IMAGE),SUITE=firmware) tests/boot/run.sh $(BUILD) $(CASES)

power-cut-test: coracle
	@SUITE=power-cuts tests/boot/run.sh $(BUILD)
replication-test: coracle
	@SUITE=replication tests/boot/run.sh $(BUILD) $(CASES)
bench-replication: coracle
	@SUITE=replication-bench tests/boot/run.sh $(BUILD)
	@cat build/test-replication-bench/report.txt
.PHONY: boot image-test power-cut-test replication-test bench-replication

install: product
	@DESTDIR="$(DESTDIR)" PREFIX="$(PREFIX)" tools/install.sh $(PRODUCT) $(if $(FOREIGN),tools/cross.sh $(FOREIGN) --run)

uninstall:
	@DESTDIR="$(DESTDIR)" PREFIX="$(PREFIX)" tools/install.sh --uninstall

# A package never loses TLS 1.3 because a download failed.
package: export MBEDTLS ?= static
package: product
	@tools/package.sh $(PRODUCT) $(FOREIGN)
	@$(if $(CROSS),,echo "For other architectures: make package CROSS=arm64, make package CROSS=armhf, or make packages for all.")

packages:
	@for arch in $(sort $(shell dpkg --print-architecture) arm64 armhf); do $(MAKE) --no-print-directory package CROSS=$$arch || exit; done

package-test: coracle
	@command -v lintian > /dev/null || apt-get install -q -y --no-install-recommends lintian > build/lintian.log
	@SLOW=1 tests/package/run.sh $(BUILD) $(CASES)

clean:
	@rm -rf build
