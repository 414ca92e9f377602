# SPDX-License-Identifier: GPL-2.0-or-later
# The firmware and its device tree overlays must match the kernel that the defconfig names. Change both together.
override RPI_FIRMWARE_VERSION = 063bcab6c8a90efb0d19f69d88cbbc7ec79cab68

# Buildroot reads this file instead of local.mk.
-include $(CONFIG_DIR)/local.mk
