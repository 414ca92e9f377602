# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: python3 curl
stop_server
mv "$CONTAINERD_SOCKET" "$CONTAINERD_SOCKET.real"
python3 hide_pid.py "$CONTAINERD_SOCKET" "$CONTAINERD_SOCKET.real" > "$WORK/hide_pid.log" &
helpers=($!)
restore_socket() { mv "$CONTAINERD_SOCKET.real" "$CONTAINERD_SOCKET"; kill "${helpers[@]}"; }
trap restore_socket EXIT
eventually 10 test -S "$CONTAINERD_SOCKET"
start_server

serve() { kn run "$1" --image=coracle.local/demo:1 "${@:3}" --command -- sh -c "echo $1 > /www/index.html; exec httpd -f -p $2 -h /www"; }
page() { curl -sS --noproxy '*' -m 10 "http://$1"; }
serve web 80
serve host 18471 --overrides '{"spec":{"hostNetwork":true}}'
kn wait --for=condition=Ready pod/web pod/host --timeout=120s
contains "the relay's log" "$(cat "$WORK/hide_pid.log")" hidden
eventually_equal 10 web page "$(pod_field web .status.podIP)"

id=$(pod_field web .status.containerStatuses[0].containerID)
stop_server
start_server
eventually_equal 10 web kn exec web -- cat /www/index.html
equal "the adopted container" "$(pod_field web .status.containerStatuses[0].containerID)" "$id"
contains "network counters" "$(k get --raw /api/v1/nodes/node-1/proxy/metrics/cadvisor | grep ^container_network_receive_bytes)" 'pod="web"'
"$KUBECTL" -n "$NS" port-forward web 18472:80 &
helpers+=($!)
"$KUBECTL" -n "$NS" port-forward host 18473:18471 &
helpers+=($!)
eventually_equal 10 web page 127.0.0.1:18472
eventually_equal 10 host page 127.0.0.1:18473
kn delete pod web host --grace-period=1
eventually_equal 10 "" containers_in_namespace
