# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A backup is restored beside the cluster that wrote it. The restored server does not start on the network while that
# cluster has a quorum, also when the backup's admin credential was revoked. On loopback it starts and stops nobody.
own_hosts 6 7
start_server 6 "${OTHER_SERVICES[@]}"
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 20 is_ready 6
ks 6 create secret generic kept --from-literal=a=kept
host 6 "$CORACLE" backup "$WORK/h7/state.backup" --run-dir /run/coracle
contains restore "$(host 7 "$CORACLE" restore "$WORK/h7/state.backup" --secrets-key "$WORK/h6/data/pki/secrets.key" \
  --data-dir "$WORK/h7/data")" "stops the former servers ($(url_host 6):6443)"
on_the_same_host=$(host 6 "$CORACLE" restore "$WORK/h7/state.backup" --secrets-key "$WORK/h6/data/pki/secrets.key" --data-dir "$WORK/h6/second")
equal "warnings about its own address" "$(grep -c "stops the former servers" <<< "$on_the_same_host" || true)" 0
# shellcheck disable=SC2046
run_restored() { host 7 timeout 60 "$CORACLE" server $(common_options 7) "$@"; }
refuses "the server at $(url_host 6):6443 has a quorum" run_restored

start_server 7 --bind-address 127.0.0.1
rehearsed() { host 7 "$KUBECTL" --kubeconfig "$WORK/h7/kubeconfig" get secret kept -o 'jsonpath={.data.a}' | base64 -d; }
eventually_equal 20 kept rehearsed
stop_daemon 7
on 6 credential revoke admin
eventually 20 ks 6 create configmap still-working
refuses "has a quorum" run_restored
ks 6 get configmap still-working

# Without both files of the networks, the default options contradict the state.
rm "$WORK"/h7/data/networks*.json
refuses "networks.json (cluster.json on a server that joined) is missing" run_restored --bind-address 127.0.0.1

start_server 7 --force "${OTHER_SERVICES[@]}"
eventually 20 grep -q "this server is a former member" "$WORK/h6/log"
eventually 20 daemon_gone 6
equal "advice that would delete the claims" "$(grep -e "empty its data directory" -e "coracle reset" "$WORK"/h[67]/log || true)" ""
