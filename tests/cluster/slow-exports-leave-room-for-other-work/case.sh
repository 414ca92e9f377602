# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: tar
# A node with 64 MiB gives its metrics beside three exports that nobody reads. An import waits 30 seconds for their memory.
. "$TOP/tests/cluster/claims.sh"
own_hosts 6
with_memory_cap $((64 << 20)) start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually_equal 20 True node_condition 6 Ready
NS=default
use_server 6
cd "$WORK/h6" || exit
mkdir seed
echo text > seed/file
tar -cf seed.tar -C seed .
for claim in 1 2 3 4; do create_claim c$claim; done

readers=()
for claim in 1 2 3; do
  volume import c$claim seed.tar --to h6
  head -c 40M /dev/zero | tr '\0' x > "$(directory_of c$claim 6)/large"
  volume export c$claim - | { head -c 512 > begun$claim; exec sleep 600; } &
  readers+=($!)
  eventually 30 test -s begun$claim
done
contains metrics "$(k get --raw /api/v1/nodes/h6/proxy/metrics/resource)" node_memory_working_set_bytes

head -c 30M /dev/zero | tr '\0' y > seed/large  # The buffers of a connection do not hold it.
tar -cf large.tar -C seed .
refuses "gave up waiting for the memory" volume import c4 large.tar --to h6
volume import c4 large.tar --to h6 2> import.log &
import=$!
eventually 30 grep -q "waiting for the memory" import.log
kill "${readers[@]}"
wait $import
equal "the imported file" "$(cat "$(directory_of c4 6)/file")" text
cmp seed/large "$(directory_of c4 6)/large"
