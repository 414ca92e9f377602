# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The checks against a missing disk do not refuse a new disk, a new path or a new node. A command that reads the repository meanwhile
# does not disturb the server that writes it.
. "$TOP/tests/cluster/backups.sh"
own_hosts 6 7
cd "$WORK/h6" || exit
mkdir -p repository media/user/usb mnt
for each in repository media/user/usb; do host 6 mount -t tmpfs disk "$PWD/$each"; done
host 6 sh -c "mkdir '$PWD/media/user/usb/photos'; echo precious > '$PWD/media/user/usb/photos/photo'"
first_server 6 --backup-repository "$PWD/repository" --backup-rate-limit 500k
add_agent 7 6
local_claim photos 6 "$PWD/media/user/usb/photos"
good=$(backup_id photos)

new_claim films 6
head -c 2M /dev/urandom > "$(claim_path films 6)/film"
backup_id films > films-id &
uploading=$!
while kill -0 $uploading 2> /dev/null; do on 6 backup verify "$good" > /dev/null; done
wait $uploading
backup verify "$(cat films-id)"
lacks "the log" "$(cat log)" "missing or truncated"

# A blank disk does not have the claim's directory.
host 6 umount "$PWD/media/user/usb"
refuses "none is mounted at $PWD/media/user/usb/photos" backup restore photos "$good" --force
host 6 mount -t tmpfs blank "$PWD/media/user/usb"
refuses "On a new disk, create it" backup restore photos "$good" --force
host 6 mkdir "$PWD/media/user/usb/photos"
backup restore photos "$good" --force
equal "the file on the blank disk" "$(host 6 cat "$PWD/media/user/usb/photos/photo")" precious

# A short path may be a link into the empty mount point.
k delete pvc,pv photos
host 6 umount "$PWD/media/user/usb"
ln -s media/user/usb link
local_claim photos 6 "$PWD/link"
refuses "none is mounted at $PWD/link" backup restore photos "$good" --force

k delete pvc,pv photos
host 6 mount -t tmpfs other "$PWD/mnt"
local_claim photos 6 "$PWD/mnt"
backup restore photos "$good" --force
equal "the file at the shorter path" "$(host 6 cat "$PWD/mnt/photo")" precious

# On the other node, the repository's path is another disk.
host 7 mount -t tmpfs far "$PWD/repository"
local_claim far 7 "$PWD/repository"
on 6 backup restore far "$PWD/repository" "$good" --force
equal "the file on the other node" "$(host 7 cat "$PWD/repository/photo")" precious
local_claim near 6 "$PWD/repository"
refuses "the repository is inside its volume" on 6 backup restore near "$PWD/repository" "$good" --force
host 6 cp -a "$PWD/repository" "$PWD/copy"
refuses "the repository is inside its volume" on 6 backup restore near "$PWD/copy" "$good" --force
local_claim copy 6 "$PWD/copy"
on 6 secrets export > key
host 6 hostname other  # Without its data directory, the command cannot know which node it runs on.
refuses "the repository is inside its volume" host 6 "$CORACLE" backup restore copy "$PWD/copy" "$good" --force \
  --kubeconfig "$KUBECONFIG" --secrets-key "$PWD/key"
host 6 hostname h6
ln -s data linked-data
local_claim own 6 "$PWD/linked-data"
refuses "holds the node's data directory" backup restore own "$good" --force

k delete pvc,pv photos
new_claim photos 7
crash 7
backup restore photos "$good" --to h6 --force
equal "the file after the loss of its node" "$(cat "$(claim_path photos 6)/photo")" precious
