# SPDX-License-Identifier: GPL-2.0-or-later
# By default the sources are the current commit of the repository that holds this layer.
CORACLE_CHECKOUT := "${@os.path.realpath('${THISDIR}/../../../..')}"

def coracle_head(d):
    git_dir = d.expand('${CORACLE_CHECKOUT}/.git')
    if not os.path.exists(git_dir):
        return ''
    return bb.process.run(['git', '--git-dir', git_dir, 'rev-parse', 'HEAD'])[0].strip()

def coracle_version(d):
    import re
    with open(d.expand('${CORACLE_CHECKOUT}/CMakeLists.txt')) as file:
        return re.search(r'^project\(coracle VERSION (\S+)', file.read(), re.M).group(1)

CORACLE_HEAD := "${@coracle_head(d)}"
PV := "${@coracle_version(d)}+git"
# Both can change while the recipe does not.
BB_DONT_CACHE = "1"

CORACLE_GIT_URI ?= "git://${CORACLE_CHECKOUT};protocol=file;nobranch=1"
CORACLE_SRCREV ?= "${CORACLE_HEAD}"
# "1" builds the files as they are, without shared state. An unpacked archive has no commits to fetch.
CORACLE_USE_CHECKOUT ?= "${@'0' if d.getVar('CORACLE_SRCREV') else '1'}"

SRC_URI = "${@'' if d.getVar('CORACLE_USE_CHECKOUT') == '1' else '${CORACLE_GIT_URI};destsuffix=${BP}'}"
SRCREV = "${CORACLE_SRCREV}"

inherit externalsrc
EXTERNALSRC = "${@'${CORACLE_CHECKOUT}' if d.getVar('CORACLE_USE_CHECKOUT') == '1' else ''}"
EXTERNALSRC_SYMLINKS = ""
