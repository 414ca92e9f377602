# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=sh
# What the installation of an update and its trial share.
RESULT=/var/lib/rauc/last-update.log
HAD_ADDRESS=/var/lib/rauc/had-address
ARPHRD_PPP=512

# Whether the link with the sysfs directory $1 is an adapter or a modem, or a bridge, bond or VLAN on one. Coracle's links are not.
is_uplink() (
	! grep -qx DEVTYPE=vxlan "$1/uevent" || exit
	[ ! -e "$1/device" ] && ! grep -qx $ARPHRD_PPP "$1/type" || exit 0
	for lower in "$1"/lower_*; do
		[ -e "$lower" ] && is_uplink "$lower" && exit
	done
)

has_address() {
	for link in $(ip -o -4 addr | awk '$4 !~ /^169\.254\./ { print $2 }'); do
		is_uplink "/sys/class/net/$link" && return
	done
	return 1
}
