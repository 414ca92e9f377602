# SPDX-License-Identifier: GPL-2.0-or-later
image=coracle.local/demo:1
kn run web --image=$image --command -- sleep 7001
kn wait --for=condition=Ready pod/web --timeout=120s
contains "beside a container" "$(echo 'ps; exit' | timeout 120 "$KUBECTL" -n "$NS" debug web -i -q --image=$image --target=web --profile=general -- sh)" "sleep 7001"

# A copy whose containers see each other's processes: the debugger can end the other container.
kn debug web --copy-to=copy --share-processes --container=debugger --image=$image --profile=general -- sleep 7002
kn wait --for=condition=Ready pod/copy --timeout=120s
seen=$(kn exec copy -c debugger -- ps)
contains "in a copy" "$seen" "sleep 7001"
lacks "the node's paths" "$seen" "$WORK"
kn exec copy -c debugger -- sh -c 'kill -9 $(pidof sleep | tr " " "\n" | while read -r pid; do grep -q 7001 /proc/$pid/cmdline && echo $pid; done)'
eventually_equal 20 1 kn get pod copy -o 'jsonpath={.status.containerStatuses[?(@.name=="web")].restartCount}'
kn wait --for=condition=Ready pod/copy --timeout=120s
contains "after a restart" "$(kn exec copy -c debugger -- ps)" "sleep 7001"

# On a node, in its namespaces.
mkfifo "$WORK/debug-input"
exec {input}<> "$WORK/debug-input"  # it stays open: attach ends shortly after its input does
echo 'ps; exit' >&$input
contains "on a node" "$(timeout 120 "$KUBECTL" -n "$NS" debug node/node-1 -i -q --image=$image --profile=general -- sh <&$input)" "coracle server"
exec {input}>&-
kn delete pod web copy --grace-period=0 --force
