# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154
# root has: drbdsetup-84
. "$TOP/tests/replication/lib.sh"
for n in 1 2 3; do flash $n; done
form_cluster
for n in 1 2 3; do load_image $n; done
new_claim data 32Mi
deploy data coracle.local/demo:1 '[sleep, "86400"]'
await is_protected
await k exec data-0 -- sh -c 'echo kept > /data/file && sync'

talk_to "$third"
board cut "$primary"
await prints Primary role_of "$secondary"
await prints kept k exec data-0 -- cat /data/file
repair
new_claim data 64Mi
await prints 64Mi k get pvc data -o 'jsonpath={.status.capacity.storage}'
