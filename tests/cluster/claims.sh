# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# For the cases of `coracle volume`.

volume() { "$CORACLE" volume "$@" -n "$NS" --kubeconfig "${VOLUME_KUBECONFIG:-$WORK/$CASE.kubeconfig}"; }  # as from a laptop
use_server() { sed "s|server: .*|server: https://$(url_host "$1"):6443|" "$KUBECONFIG" > "$WORK/$CASE.kubeconfig"; }
kc() { k --kubeconfig "$WORK/$CASE.kubeconfig" -n "$NS" "$@"; }
claim_tree() { python3 "$TOP/tests/cluster/claim_tree.py" "$@"; }
same_tree() {
  claim_tree describe "$1" > "$WORK/$CASE.tree"
  claim_tree describe "$2" | diff "$WORK/$CASE.tree" - || fail "$2 differs from $1"
}
create_claim() {
  kc create -f - <<< "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: $1},
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
}
volume_of() { kc get pvc "$1" -o 'jsonpath={.spec.volumeName}'; }
directory_of() { echo "$WORK/h$2/data/storage/$(volume_of "$1")"; }  # directory_of CLAIM N
claim_row() { volume ls | tr -s ' ' | sed -n "s/^$NS $1 [^ ]* 1Gi //p"; }  # its nodes and state

# start_counter CLAIM: a StatefulSet that appends consecutive numbers to log/numbers, and each to $ACKED afterwards.
# It does not end while log/hold exists.
ACKED=$WORK/$CASE.acked
start_counter() {
  : > "$ACKED"
  kc create -f - << END
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: counter}
spec:
  selector: {matchLabels: {app: counter}}
  template:
    metadata: {labels: {app: counter}}
    spec:
      terminationGracePeriodSeconds: 600
      volumes: [{name: data, persistentVolumeClaim: {claimName: $1}}, {name: acked, hostPath: {path: "$ACKED"}}]
      containers:
      - name: main
        image: coracle.local/demo:1
        volumeMounts: [{name: data, mountPath: /data}, {name: acked, mountPath: /acked}]
        command:
        - sh
        - -c
        - |
          trap ending=1 TERM
          cd /data/log || exit
          n=\$(tail -n 1 numbers)
          while [ -z "\$ending" ] || [ -e hold ]; do
            n=\$((n + 1)); echo \$n >> numbers; echo \$n >> /acked; sleep 0.1
          done
END
}
# counts_on CLAIM N: the Pod writes there, and no number was lost or given out twice
counts_on() {
  local numbers
  numbers=$(directory_of "$1" "$2")/log/numbers
  eventually_equal 60 "h$2 Running " kc get pod counter-0 -o 'jsonpath={.spec.nodeName} {.status.phase} {.metadata.deletionTimestamp}'
  eventually 20 prints_other_than "$(tail -n 1 "$numbers" || true)" tail -n 1 "$numbers"
  awk '$1 != NR {exit 1}' "$numbers" || fail "the claim lacks a number"
  sort -cnu "$ACKED" || fail "an acknowledged number was lost"
}
