# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A server joins with a limit that the store exceeds already. The servers must still agree on it.
own_hosts 6 7
export KUBECONFIG=$WORK/h6/kubeconfig
token=limits.0123456789abcdef
quota() { ks "$1" get --raw /metrics | sed -n 's/^etcd_server_quota_backend_bytes //p'; }
start_server 6 --token $token
eventually 20 is_ready 6
head -c 700000 /dev/urandom > "$WORK/h6/large"
for n in 1 2 3 4 5 6; do k create secret generic "large-$n" --from-file="$WORK/h6/large"; done
start_server 7 --join "$(address 6)" --token $token --max-store-size 4Mi
for n in 6 7; do eventually_equal 40 4194304 quota "$n"; done
stop_daemon 7
start_server 7 --max-store-size 64Mi
eventually_equal 40 67108864 quota 6
eventually 20 k create configmap room
