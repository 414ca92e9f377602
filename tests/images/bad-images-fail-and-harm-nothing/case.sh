# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# kubectl: any
own_agent 9
export NODE=9
store=$WORK/h9/data/images
pod steady box:1
eventually_equal 20 Running state steady
listed=$(image 9 ls)

# fails POD IMAGE CAUSE
fails() {
  pod "$1" "$2"
  await_event "$1" "Failed: Failed to pull image \"$2\": " 30
  has_event "$1" "$3"
  kn delete pod "$1"
}
for recipe in small dotdot symlink bomb foreign huge inodes; do
  oci make $recipe "$WORK/bad"
  oci push "$WORK/bad" "$PUSH/library/$recipe"
  rm -r "$WORK/bad"
done
fails corrupt front.test/corrupt/library/small:1 'the blob does not match its digest'
fails truncated front.test/truncated/library/small:1 'the blob has the wrong size'
fails endless front.test/endless/library/small:1 'the blob has the wrong size: more than'
for recipe in dotdot symlink; do
  image 9 pull $recipe:1
  equal "where $recipe wrote" "$(find "$WORK/h9" -name escaped | sed "s|$store/layers/[^/]*||")" /escaped
  image 9 rm $recipe:1
  eventually_equal 10 "" find "$store" -name escaped
done
fails bomb bomb:1 'refused as a decompression bomb'
contains "a foreign image" "$(image 9 pull foreign:1 2>&1)" 'it is for linux/s390x'
image 9 rm foreign:1
fails huge huge:1 'no space left on the disk'
fails inodes inodes:1 'inodes are free'

equal "the listed images" "$(image 9 ls)" "$listed"
equal "files that escaped" "$(find "$WORK/h9" -name escaped)" ""
equal "the running Pod" "$(kn get pod steady -o 'jsonpath={.status.phase} {.status.containerStatuses[0].restartCount}')" "Running 0"
equal DiskPressure "$(ks 1 get node h9 -o 'jsonpath={.status.conditions[?(@.type=="DiskPressure")].status}')" False
image 9 pull nginx
equal prune "$(image 9 prune)" "removed docker.io/library/nginx:latest"
equal "what is left" "$(find "$store"/{layers,downloads,tmp} -mindepth 1 -maxdepth 1 | wc -l)" 1

# Above the threshold the unused pulled image goes. The one in use and the loaded one stay.
image 9 load "$WORK/demo.tar"
image 9 pull nginx
stop_daemon 9  # An image is kept for two minutes after its pull, but not across a restart.
fallocate -l 60M "$WORK/h9/data/ballast"
start_agent 9 --image-gc-high-threshold 60 --image-gc-low-threshold 10
names() { image 9 ls | cut -d' ' -f1 | xargs; }
eventually_equal 20 "docker.io/library/box:1 coracle.local/demo:1" names
