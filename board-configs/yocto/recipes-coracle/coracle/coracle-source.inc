# SPDX-License-Identifier: GPL-2.0-or-later
# By default the sources are the current commit of the repository that holds this layer.
CORACLE_CHECKOUT := "${@os.path.realpath('${THISDIR}/../../../..')}"

def coracle_head(d):
    git_dir = d.expand('${CORACLE_CHECKOUT}/.git')
    if not os.path.exists(git_dir):
        return ''
    return bb.process.run(['git', '--git-dir', git_dir, 'rev-parse', 'HEAD'])[0].strip()

def coracle_version(directory):
    import re
    path = os.path.join(directory, 'CMakeLists.txt')
    if not os.path.exists(path):
        bb.fatal('%s is missing; this layer works only within the source tree of Coracle' % path)
    with open(path) as file:
        found = re.search(r'^project\(coracle VERSION (\S+)', file.read(), re.M)
    return found.group(1) if found else '0.1.0 or earlier'

def coracle_uses_checkout(d):
    if bb.utils.to_boolean(d.getVar('CORACLE_USE_CHECKOUT')):
        return True
    if len(d.getVar('CORACLE_SRCREV')) < 40 and d.getVar('CORACLE_SRCREV').strip('0123456789abcdef') == '':
        bb.fatal('CORACLE_SRCREV must be the full hash of a commit')
    if '://' not in d.getVar('CORACLE_GIT_URI'):
        bb.fatal('CORACLE_GIT_URI must have the form git://HOST/PATH;protocol=https;branch=main')
    return False

CORACLE_HEAD := "${@coracle_head(d)}"
PV := "${@coracle_version(d.getVar('CORACLE_CHECKOUT'))}+git"
# Both can change while the recipe does not.
BB_DONT_CACHE = "1"

CORACLE_CHECKOUT_URI = "git://${CORACLE_CHECKOUT};protocol=file;nobranch=1"
CORACLE_GIT_URI ?= "${CORACLE_CHECKOUT_URI}"
CORACLE_SRCREV ?= "${CORACLE_HEAD}"
# "1" builds the files as they are, without shared state. An unpacked archive has no commits to fetch.
CORACLE_USE_CHECKOUT ?= "${@'0' if d.getVar('CORACLE_SRCREV') or d.getVar('CORACLE_GIT_URI') != d.getVar('CORACLE_CHECKOUT_URI') else '1'}"

SRC_URI = "${@'' if coracle_uses_checkout(d) else '${CORACLE_GIT_URI};destsuffix=${BP}'}"
SRCREV = "${CORACLE_SRCREV}"

inherit externalsrc
EXTERNALSRC = "${@'${CORACLE_CHECKOUT}' if coracle_uses_checkout(d) else ''}"
EXTERNALSRC_SYMLINKS = ""

do_unpack[postfuncs] += "coracle_check_version"
python coracle_check_version() {
    found, expected = coracle_version(d.getVar('S')), d.getVar('PV').split('+')[0]
    if found != expected:
        bb.fatal('CORACLE_SRCREV is a commit of release %s, but this layer belongs to %s' % (found, expected))
}
