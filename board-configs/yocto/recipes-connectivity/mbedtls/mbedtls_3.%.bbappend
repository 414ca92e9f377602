# SPDX-License-Identifier: GPL-2.0-or-later
require ${@'mbedtls-coracle.inc' if d.getVar('CORACLE_ENABLED') == '1' else ''}
