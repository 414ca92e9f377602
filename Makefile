# SPDX-License-Identifier: GPL-2.0-or-later
# Targets that build first install the Debian packages that are missing.
#
# Use
#   make run               build, start a one-node cluster on this machine, deploy a demo and fetch its page
#   make stop              stop that daemon and its Pods, and remove their network links and rules
#   make install           install under PREFIX (/usr/local), below DESTDIR if it is set; `make uninstall` removes it
#   make package           a .deb for this machine in build/packages (CROSS=arm64 or armhf: for that architecture)
#   make packages          the .deb files for this machine, arm64 and armhf
#   make image             the files for a device image in build/image (CROSS=arm64 or armhf: for that architecture)
#   make image BOARD=x     a bootable disk image in build/boot/x, for qemu-aarch64, qemu-armv7 or qemu-x86_64
#   make boot BOARD=x      start that image in QEMU, and print how to reach it with kubectl
#   make image-test        test the images in QEMU (IMAGE=dir: that image instead, such as the output/images of Buildroot)
#
# Develop
#   make coracle           build only the daemon and its shim; `make all` also builds the tests
#                          (with every target, MBEDTLS=system links the system's mbedTLS instead of a static 3.6)
#   make check             layering, banned constructs, formatting, clang-tidy and the linters for scripts
#   make test              what CI runs first: `make check`, the budgets, and the unit, simulator and end-to-end tests
#   make suite NAME=x      one suite of tests/suites.txt (CASES="a b": those cases; tests/README.md has the other variables)
#   make test-all          every suite, for many hours; a second run continues (SUITES="a b": those suites)
#   make bench             benchmarks beside upstream's programs: build/bench/report.md (ROWS="a b": those rows)
#   make deps              only install what building and testing need
#   make clean             remove build/
#   make help              print this text

BUILD ?= build/release
CROSS ?=
BOARD ?=
PREFIX ?= /usr/local
DESTDIR ?=

# CROSS may name this machine's own architecture.
FOREIGN = $(if $(CROSS),$(filter-out $(shell dpkg --print-architecture),$(CROSS)))
PRODUCT = $(if $(FOREIGN),build/$(FOREIGN),$(BUILD))

.DEFAULT_GOAL := all
.PHONY: run stop install uninstall package packages image boot image-test
.PHONY: all coracle check test suite test-all bench deps clean help

# Steps of the other targets.
STEPS = configure product
.PHONY: $(STEPS)

help:
	@sed -n '2,/^$$/s/^# \?//p' Makefile

deps:
	@tools/deps.sh $(if $(filter deps,$(MAKECMDGOALS)),--tests)

configure: deps
	@mkdir -p build
	@mbedtls=$$(tools/mbedtls.sh) || exit; cmake -S . -B $(BUILD) -G Ninja -DCORACLE_MBEDTLS_PREFIX="$$mbedtls" \
	  $(shell command -v ccache >/dev/null && echo -DCMAKE_CXX_COMPILER_LAUNCHER=ccache -DCMAKE_C_COMPILER_LAUNCHER=ccache) > $(BUILD).configure.log 2>&1 \
	  || { cat $(BUILD).configure.log; exit 1; }

all: configure
	@ninja -C $(BUILD)

coracle: configure
	@ninja -C $(BUILD) coracle coracle-shim

run: coracle
	@tools/run.sh $(BUILD)

stop:
	@tools/stop.sh $(BUILD)

check: configure
	@tools/check.sh $(BUILD)

test: configure
	@tools/test.sh $(BUILD)

suite: configure
	@tools/suite.sh $(BUILD) "$(NAME)"

test-all: all
	@tools/deps.sh --tests
	@tools/test_all.sh $(BUILD) $(SUITES)

bench: configure
	@tools/suite.sh $(BUILD) bench

# The daemon and its shim in $(PRODUCT), for this machine or for CROSS.
product: $(if $(FOREIGN),deps,coracle)
	@$(if $(FOREIGN),tools/cross.sh $(FOREIGN) coracle coracle-shim)

image: $(if $(BOARD),coracle,product)
	@$(if $(BOARD),tools/boot/build.sh $(BUILD) $(BOARD),tools/image.sh $(PRODUCT))

# An image that exists is started as it is, with whatever IMAGES and OVERLAY it was built.
BOOT_IMAGE = build/boot/$(BOARD)
boot: deps
	@$(if $(BOARD),,$(error name a board: make boot BOARD=qemu-aarch64, BOARD=qemu-armv7 or BOARD=qemu-x86_64))
	@test -e $(BOOT_IMAGE)/disk.img || $(MAKE) --no-print-directory image
	@tools/boot/boot.sh $(BOOT_IMAGE)

image-test: $(if $(IMAGE),deps,configure)
	@mkdir -p $(BUILD)
	@tools/suite.sh $(BUILD) $(if $(IMAGE),firmware,boot)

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

clean:
	@rm -rf build
