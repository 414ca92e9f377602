# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Defaults, canonical quantities, indexes and Events can make an object many times larger than its body.
own_hosts 6
export KUBECONFIG=$WORK/h6/kubeconfig
start() { with_memory_cap $((64 << 20)) start_server 6; eventually 20 is_ready 6; }
repeat() { seq "$1" | sed "s/.*/$2/" | paste -sd,; }  # repeat COUNT ITEM, in which & is the number
post() { "$KUBECTL" create --raw "$1" -f - <<< "$2" > /dev/null; }
too_large() {  # too_large RESOURCE SPEC
  contains "$1" "$(post "/api/v1/namespaces/default/$1" "{\"metadata\":{\"name\":\"a\"},\"spec\":$2}" 2>&1 || true)" "258048 values"
}
event_count() { ks 6 get events -A --field-selector reason=OwnerRefInvalidNamespace -o name | wc -l; }
start
eventually 20 ks 6 get serviceaccount default

too_large services "{\"ports\":[$(repeat 250000 '{}')]}"
post /api/v1/namespaces/default/services '{"metadata":{"name":"a","finalizers":["example.com/a"]},"spec":{"ports":[{"port":80}]}}'
ks 6 delete service a --wait=false
echo "{\"metadata\":{\"name\":\"a\"},\"spec\":{\"ports\":[$(repeat 250000 '{}')]}}" > "$WORK/empty-ports.json"
contains "a Service that is being deleted" \
  "$("$KUBECTL" replace --raw /api/v1/namespaces/default/services/a -f "$WORK/empty-ports.json" 2>&1 || true)" "258048 values"
limit="{\"type\":\"Container\",\"max\":{$(repeat 120000 '"a&":1')}}"
too_large limitranges "{\"limits\":[$limit,$limit]}"

roles=/apis/rbac.authorization.k8s.io/v1/clusterroles
owners=$(repeat 256 '{"apiVersion":"v1","kind":"Pod","name":"n","uid":"u&"}')
post $roles "{\"metadata\":{\"name\":\"misplaced\",\"ownerReferences\":[$owners]}}"
eventually_equal 20 4 event_count
letters() { head -c "$1" /dev/zero | tr '\0' a; }
for bytes in 3969 1500000; do
  contains "a name of $bytes bytes" "$(post $roles "{\"metadata\":{\"name\":\"$(letters $bytes)\"}}" 2>&1 | tail -c 200 || true)" "3968 bytes"
done
name=$(letters 3968)
post $roles "{\"metadata\":{\"name\":\"$name\",\"labels\":{\"name\":\"long\"},\"ownerReferences\":[$owners]}}"
ks 6 create configmap afterwards
daemon_alive 6
kill_daemon 6
start
equal "the roles with a long name" "$(ks 6 get clusterroles -l name=long -o name | wc -l)" 1
