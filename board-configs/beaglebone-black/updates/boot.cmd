# SPDX-License-Identifier: GPL-2.0-or-later
# The watchdog that U-Boot has started stays on while the kernel boots.
setenv board_args console=ttyS0,115200n8 omap_wdt.early_enable=1
setenv root_prefix /dev/mmcblk${devnum}p
setenv load_fdt 'sqfsload ${slot_device} ${fdt_addr_r} /boot/am335x-boneblack.dtb'
setenv start_kernel 'run load_fdt && sqfsload ${slot_device} ${kernel_addr_r} /boot/zImage && bootz ${kernel_addr_r} - ${fdt_addr_r}'
