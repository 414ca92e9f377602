# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=sh
# What the installation of an update and its trial share.
RESULT=/var/lib/rauc/last-update.log
HAD_ADDRESS=/var/lib/rauc/had-address

# Coracle's own links do not count.
has_address() {
	ip -o -4 addr | grep -Eqv '^[0-9]+: +(lo |coracle|vx\.|veth|vb-)| inet 169\.254\.'
}
