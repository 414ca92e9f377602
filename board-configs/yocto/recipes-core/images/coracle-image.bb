# SPDX-License-Identifier: GPL-2.0-or-later
require recipes-core/images/core-image-minimal.bb

SUMMARY = "An example image: the machine's own partitions, and one for Coracle's data"

IMAGE_INSTALL += "coracle e2fsprogs-e2fsck"
IMAGE_FSTYPES += "wic"
CORACLE_DATA_SIZE ?= "2048M"

# Only the machine knows where its boot loader goes. One without a layout gets its kernel from QEMU.
def coracle_machine_partitions(d):
    name = d.getVar('WKS_FILE')
    path = name if os.path.isabs(name) else bb.utils.which(d.getVar('WKS_SEARCH_PATH'), name)
    if not path and name == d.expand('${IMAGE_BASENAME}.${MACHINE}.wks'):
        return 'part / --source rootfs --fstype=ext4 --label root --align 4096'
    if not os.path.exists(path):
        raise bb.parse.SkipRecipe('cannot find WKS_FILE %s' % name)
    bb.parse.mark_dependency(d, path)
    with open(path) as file:
        return file.read()

python () {
    import re
    if not re.fullmatch(r'[1-9][0-9]*[KkMG]?', d.getVar('CORACLE_DATA_SIZE')):
        raise bb.parse.SkipRecipe('CORACLE_DATA_SIZE must be a whole number with the suffix M or G, such as 2G')
    d.setVar('CORACLE_MACHINE_PARTITIONS', coracle_machine_partitions(d))
}
WKS_FILES = "coracle-image.wks.in"

QB_FSINFO:qemuarm64 = "wic:no-kernel-in-fs"
QB_FSINFO:qemuarm = "wic:no-kernel-in-fs"
QB_KERNEL_ROOT:qemuarm64 = "/dev/vda1"
QB_KERNEL_ROOT:qemuarm = "/dev/vda1"
QB_DEFAULT_FSTYPE = "wic"
