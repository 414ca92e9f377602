# SPDX-License-Identifier: GPL-2.0-or-later
FILESEXTRAPATHS:prepend := "${THISDIR}/../../../kernel:"

# KERNEL_FEATURES are merged after the fragments of SRC_URI, and netfilter.scc among them turns NAT into modules. So the fragment
# is also the last feature. An anonymous function runs after the :append lines of all layers.
python () {
    if bb.data.inherits_class('kernel-yocto', d):
        if d.getVar('CORACLE_CNI') == '1':
            d.appendVar('SRC_URI', ' file://coracle-cni.cfg')
            d.appendVar('KERNEL_FEATURES', ' coracle-cni.cfg')
        if d.getVar('CORACLE_REPLICATION') == '1':
            d.appendVar('SRC_URI', ' file://coracle-replication.cfg')
            d.appendVar('KERNEL_FEATURES', ' coracle-replication.cfg')
        d.appendVar('SRC_URI', ' file://coracle.cfg')
        d.appendVar('KERNEL_FEATURES', ' coracle.cfg')
}
