# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# kubectl: any
digest=$(skopeo inspect --format '{{.Digest}}' "oci:$LAYOUT:box")
skopeo copy -q "oci:$LAYOUT:box" "oci-archive:$WORK/box.oci.tar:example.com/box:oci"
skopeo copy -q "oci:$LAYOUT:box" "docker-archive:$WORK/box.tar:example.com/box:docker"
skopeo copy -q "oci:$LAYOUT:box" "oci:$WORK/box.layout:1.4.2"
skopeo copy -q "oci:$LAYOUT:box" "dir:$WORK/box.dir"
zstd -q --long=25 "$WORK/box.tar"

equal zstd "$(offline load "$WORK/box.tar.zst")" "loaded example.com/box:docker"
equal "standard input" "$(gzip < "$WORK/box.oci.tar" | offline load -)" "loaded example.com/box:oci"
equal "a pipe" "$(offline load <(cat "$WORK/box.tar") --name piped)" "loaded docker.io/library/piped:latest"
equal "skopeo's directory" "$(offline load "$WORK/box.dir" --name dir:1)" "loaded docker.io/library/dir:1"
contains "a bare tag" "$(offline load "$WORK/box.layout" 2>&1)" "only the tag 1.4.2; load it with --name"
equal "--name" "$(offline load "$WORK/box.layout" --name example.com/app)" "loaded example.com/app:1.4.2"
contains ls "$(offline ls)" " KiB  loaded  $digest"
equal "temporary files" "$(ls -A "$WORK/$CASE/images/tmp")" ""
refuses 'standard input: the input is empty' offline load - < /dev/null
refuses 'needs an archive with one image' offline load "$LAYOUT" --name several
oci make foreign "$WORK/s390x"
skopeo copy -q "oci:$WORK/s390x:1" "docker-archive:$WORK/s390x.tar:foreign:1"
refuses 'the image is for linux/s390x' offline load "$WORK/s390x.tar"
refuses 'the image is for linux/s390x' offline load "$WORK/s390x"

# Through the daemon; a Pod that pins the digest runs it, although no registry has that name.
image 4 load - < "$WORK/box.oci.tar"
pod pinned "example.com/box:oci@$digest" 'imagePullPolicy: Always'
eventually_equal 20 Running state pinned

oci make small "$WORK/dropped" "$LAYOUT:box"
pod dropped example.com/dropped:1
eventually_equal 20 PullFailed state dropped
skopeo copy -q "oci:$WORK/dropped:1" "docker-archive:$WORK/h4/data/import/dropped.tar:example.com/dropped:1"
head -c 2000 /dev/urandom > "$WORK/h4/data/import/noise.tar"
eventually_equal 30 Running state dropped
import_events() { ks 1 get events -A --field-selector reason=ImageImportFailed -o 'jsonpath={.items[*].message}' | grep -o 'import/noise.tar'; }
eventually_equal 20 import/noise.tar import_events
rm "$WORK"/h4/data/import/*
kn delete pod --all --wait=false
