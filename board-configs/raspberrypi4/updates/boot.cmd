# SPDX-License-Identifier: GPL-2.0-or-later
# The firmware has applied config.txt and cmdline.txt to its device tree. The kernel obeys the last root= that it is given.
fdt addr ${fdt_addr}
fdt get value board_args /chosen bootargs
setenv root_prefix /dev/mmcblk0p
setenv start_kernel 'sqfsload ${slot_device} ${kernel_addr_r} /boot/Image && booti ${kernel_addr_r} - ${fdt_addr}'
