# SPDX-License-Identifier: GPL-2.0-or-later
# Two words for a newcomer: `make run` and `make test`. Everything else is below.
#
#   make run     install what is missing, build, start a one-node cluster on this machine, deploy a demo, fetch it
#   make stop    stop the daemon and its Pods; leave nothing behind
#   make test    install what is missing and pass every test
#   make check   floors, banned words, function sizes, formatting, clang-tidy, shellcheck, flake8
#   make analyze clang-analyzer, file by file: minutes, later only what changed
#   make sim     simulated power cuts and clusters (SEED=n replays one, WORLDS=n of them live on for HOURS=n), then a real writer killed 1,000 times
#   make sim-teeth  plant faults one by one and see that the simulator finds each
#   make upgrade-test  build the last release from git and upgrade a live cluster from it (RELEASED=its ready binary)
#   make history-test  clients and faults against three real servers, and a check of their history (SEED=n, HISTORY_SECONDS=60)
#   make large-store-test  three servers with 640 MiB of Secrets; needs 5 GiB of disk
#   make damage-test   damage every file of a server's and an agent's data directory in four ways (SEED=n)
#   make beside  the same stories told to Coracle and to upstream's control plane, compared field by field
#   make golden  rewrite the golden files after a wanted change (ROOM=x for one room); read the diff
#   make fuzz    run every fuzz target for a while (SECONDS_EACH=20)
#   make bench   measure against peers: build/bench/report.json and report.md
#   make image-tests, make bench-images  only the parts of `make test` and `make bench` that pull images
#   make flash   what three idle servers write to their flash: four minutes
#   make budget  sizes and memory against tools/budgets.txt
#   make image   what goes into a device image: build/image/ (CROSS=armhf or arm64 for boards of that kind)
#   make all deps clean

BUILD ?= build/release
SEED ?=
HOURS ?= 1
WORLDS ?= 8
CUTS ?= 50000
KILLS ?= 1000
MEMBERS_WORLDS ?= 500
SECONDS_EACH ?= 20
ROOM ?=
CROSS ?=

.DEFAULT_GOAL := all
.PHONY: all deps configure run stop test unit kubectl-tests image-tests bench-images check analyze sim sim-teeth upgrade-test history-test large-store-test damage-test beside golden fuzz bench flash budget image clean

deps:
	@tools/deps.sh

configure: deps
	@cmake -S . -B $(BUILD) -G Ninja $(shell command -v ccache >/dev/null && echo -DCMAKE_CXX_COMPILER_LAUNCHER=ccache -DCMAKE_C_COMPILER_LAUNCHER=ccache) > $(BUILD).configure.log 2>&1 \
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

upgrade-test: coracle
	@tests/upgrade/run.sh $(BUILD)

history-test: coracle
	@SUITE=history AGENTS= SEED=$(SEED) tests/cluster/run.sh $(BUILD); status=$$?; tail -n 5 build/test-history/servers-*.log; exit $$status

large-store-test: coracle
	@ninja -C $(BUILD) coracle_bench
	@SUITE=large AGENTS= tests/cluster/run.sh $(BUILD); status=$$?; cat build/test-large/a-*.log; exit $$status

damage-test: coracle
	@SAMPLE=all SEED=$(SEED) SERVERS=1 AGENTS= tests/cluster/run.sh $(BUILD) one-damaged-file-is-rebuilt-or-named

beside: coracle
	@tests/beside/run.sh $(BUILD)

image-tests: coracle
	@tests/images/run.sh $(BUILD)

bench-images: coracle
	@tools/bench_images.sh $(BUILD)

kubectl-tests: coracle
	@tests/kubectl/run.sh $(BUILD)

test: configure
	@tools/test.sh $(BUILD)

check: configure
	@tools/check.sh $(BUILD)

analyze: configure
	@tools/tidy.py $(BUILD) --analyze
	@if command -v arm-linux-gnueabihf-g++ > /dev/null; then tools/cross.sh armhf --check; fi

golden: all
	@CORACLE_REWRITE=1 tools/golden.sh $(BUILD) "$(ROOM)"

fuzz: deps
	@tools/fuzz.sh $(SECONDS_EACH)

bench: coracle
	@tools/bench.sh $(BUILD)

flash: coracle
	@tools/bench_flash.sh $(BUILD)

budget: coracle
	@tools/budget.sh $(BUILD)

image: $(if $(CROSS),,coracle)
	@$(if $(CROSS),tools/cross.sh $(CROSS) coracle coracle-shim)
	@tools/image.sh $(if $(CROSS),build/$(CROSS),$(BUILD))

clean:
	@rm -rf build
