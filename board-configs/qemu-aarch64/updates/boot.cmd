# SPDX-License-Identifier: GPL-2.0-or-later
setenv board_args console=ttyAMA0
setenv root_prefix /dev/vda
setenv start_kernel 'sqfsload ${slot_device} ${kernel_addr_r} /boot/Image && booti ${kernel_addr_r} - ${fdt_addr}'
