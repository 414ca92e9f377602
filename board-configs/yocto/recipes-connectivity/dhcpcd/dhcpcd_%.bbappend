# SPDX-License-Identifier: GPL-2.0-or-later
require ${@'dhcpcd-coracle.inc' if d.getVar('CORACLE_ENABLED') == '1' else ''}
