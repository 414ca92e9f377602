# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The first of three servers forgets its cluster in several ways and never runs a second one. Then it is retired, and
# returns as an agent.
own_hosts 6 7 8
token=first1.0123456789abcdef
export KUBECONFIG=$WORK/h7/kubeconfig
voters() { on 7 member list | grep -c ' voter'; }
has_state() { "$KUBECTL" --kubeconfig "$WORK/h6/kubeconfig" --request-timeout=10s get configmap "$1"; }
status() { host 6 "$CORACLE" status --data-dir "$WORK/h6/data" --run-dir /run/coracle --pid-file "$WORK/h6/coracle.pid"; }
put_card() {  # put_card [IMAGE]: into h6; without an image a blank one
  crash 6
  rm -rf "$WORK/h6/data" "$WORK/h6/kubeconfig"
  [ $# = 0 ] || cp -a "$WORK/$1" "$WORK/h6/data"
  boot 6
}
rejoins() {  # rejoins NAME OPTIONS...
  eventually 20 ks 7 create configmap "$1"
  start_server 6 "${@:2}"
  eventually 30 has_state "$1"
  eventually_equal 30 3 voters
}
rm -rf "$WORK/alone" "$WORK/older"
start_server 6 --token $token
eventually 10 test -s "$WORK/h6/kubeconfig"
stop_daemon 6
cp -a "$WORK/h6/data" "$WORK/alone"
start_server 6 --token $token
for n in 7 8; do start_server $n --join "$(address 6)" --token $token; done
eventually_equal 30 3 voters

# An image from before the others joined, and one of a member that has acknowledged more since.
put_card alone
rejoins after-the-first-image
stop_daemon 6
cp -a "$WORK/h6/data" "$WORK/older"
rejoins before-the-second-image
put_card older
rejoins after-the-second-image

# A blank card: without a token it refuses, at this start and the next.
put_card
for _ in 1 2; do
  # shellcheck disable=SC2046
  refuses "no new cluster is created" host 6 timeout 60 "$CORACLE" server $(common_options 6)
done
refuses "run \`coracle server --join $(either 172.30.0. '[fd30::')" status
put_card
rejoins after-the-blank-card --token $token

# Its Node is deleted and registers again. Once it is no member, it can be an agent under its name.
eventually 20 nodes_ready 7 3
contains "warning" "$(ks 7 delete node h6 2>&1)" "coracle member remove h6"
eventually 20 nodes_ready 7 3
stop_daemon 6
# shellcheck disable=SC2046
refuses "is the name of a server" host 6 timeout 60 "$CORACLE" agent $(common_options 6) --join "$(address 7)" --token $token
eventually 20 on 7 member remove h6
start_agent 6 --join "$(address 7)" --token $token
is_agent() { status | grep "^node: Ready"; }
eventually 70 is_agent  # The name is free once the Node is NotReady, which takes a minute for one that has just registered.
equal "servers" "$(ks 7 get nodes -l node-role.kubernetes.io/control-plane -o name | xargs)" "node/h7 node/h8"
equal "the CA's key" "$(cd "$WORK/h6/data" && find . -name ca.key)" ""
