# SPDX-License-Identifier: GPL-2.0-or-later
# needs: client-node
# A controller in Kubernetes' JavaScript client copies every ConfigMap into a Secret, while writers write and servers die.
# It watches from where it was, on any server, and must see each change once and in order.
timeout 300 node "$TOP/tests/cluster/$CASE/controller.mjs" > "$WORK/$CASE.controller.log" 2>&1 &
controller=$!
eventually 30 grep -q watching "$WORK/$CASE.controller.log"
start_writers
for _ in 1 2; do
  old=$(leader)
  kill_daemon "$old"
  more_acknowledged 20 10
  start_server "$old"
  eventually 20 is_ready "$old"
done
more_acknowledged 20 10
stop_writers 20000
ks 1 -n "$NS" create configmap last > /dev/null
wait $controller || { tail -n 20 "$WORK/$CASE.controller.log"; fail "the controller missed something"; }
tail -n 1 "$WORK/$CASE.controller.log"
names() { ks "$1" -n "$NS" get "$2" -o name | sed 's|.*/||' | sort; }
equal "copies" "$(names 2 secrets)" "$(names 2 configmaps | grep -v -e '^kube-root-ca.crt$' -e '^last$')"
