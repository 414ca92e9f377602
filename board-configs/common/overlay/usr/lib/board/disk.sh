# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=sh
# Finds partitions. Only the disk of the root file system counts, because an SD card and the eMMC of one board may hold the same image.

root_disk() {
	root=$(awk '$5 == "/" { device = $3 } END { print device }' /proc/self/mountinfo)
	directory=$(readlink -f "/sys/dev/block/$root/..")
	echo "/dev/${directory##*/}"
}

# Prints the device of partition $1.
partition() {
	disk=$(root_disk)
	case $disk in
		*[0-9]) device=${disk}p$1;;
		*) device=$disk$1;;
	esac
	[ -b "$device" ] && echo "$device" && return
	echo "$disk has no partition $1" >&2
	return 1
}

# Prints the partition with the label coracle-data, or else the one that has this role in the standard layout.
data_partition() {
	for device in "$(root_disk)"[p0-9]*; do
		[ "$(e2label "$device" 2> /dev/null)" != coracle-data ] || { echo "$device"; return; }
	done
	partition 4
}

has_two_slots() {
	grep -qw 'rauc.slot=[AB]' /proc/cmdline
}
