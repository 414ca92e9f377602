# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
. "$TOP/tests/cluster/static_pods.sh"
own_hosts 6
pods=$WORK/h6/etc/coracle/pods
import_demo 6
start_agent 6 --join "$(address 1)" --token "$(new_token agent)" --pod-manifest-path "$pods"
mirror() { kn get pod web-h6 -o "jsonpath={$1}"; }
is_ready_mirror() { [ "$(mirror '.status.conditions[?(@.type=="Ready")].status')" = True ]; }
eventually 10 k wait --for=condition=Ready node/h6 --timeout=10s

# The directory appears later. The mirror Pod is the node's, and leads to the container.
mkdir -p "$pods"
static_pod web one > "$pods/web.yaml"
eventually 10 is_ready_mirror
equal "owner" "$(mirror '.metadata.ownerReferences[0].uid')" "$(k get node h6 -o 'jsonpath={.metadata.uid}')"
equal "logs" "$(kn logs web-h6)" one
equal "exec" "$(kn exec web-h6 -- cat /www/index.html)" one
equal "page from another node" "$(fetch 1 "$(in_url "$(mirror .status.podIP)"):8080")" one
process=$(web_pids 6)

# Deleting the mirror or draining the node does not touch it.
first=$(mirror .metadata.uid)
kn delete pod web-h6 --wait=false > /dev/null
eventually 10 prints_other_than "$first" mirror .metadata.uid
k drain h6 --ignore-daemonsets --timeout=60s > /dev/null
eventually 10 is_ready_mirror

# Nor do an editor's files, a comment, another name, a broken file, or a restart with the broken file.
static_pod web swap | tee "$pods/.web.yaml.swp" "$pods/#web.yaml#" > "$pods/web.yaml~"
{ echo "# a comment"; static_pod web one; } > "$pods/site.yaml"
rm "$pods/web.yaml"
eventually 10 grep -q '"file":"site.yaml"' "$WORK/h6/data/pods/$(mirror '.metadata.annotations.kubernetes\.io/config\.mirror')/static.json"
static_pod web one 'hostname: a: b' > "$pods/site.yaml"
static_pod secret two 'imagePullSecrets: [{name: s}]' > "$pods/secret.yaml"
eventually 10 has_warning InvalidStaticPod "$pods/site.yaml: line 5: invalid YAML"
eventually 10 has_warning InvalidStaticPod "$pods/secret.yaml: line 1: static Pods may not reference secrets"
version=$(mirror .metadata.resourceVersion)
kill_daemon 6
# An agent that has joined Coracle's servers stays with them, whatever these options say.
start_agent 6 --pod-manifest-path "$pods" --kubeconfig "$KUBECONFIG" --cluster-cidr 10.9.0.0/16
eventually_equal 10 one kn logs web-h6
equal "the process" "$(web_pids 6)" "$process"
equal "the mirror's version" "$(mirror .metadata.resourceVersion)" "$version"

# A change replaces the Pod, and removing the file ends it.
static_pod web two > "$pods/site.yaml"
eventually_equal 10 two kn logs web-h6
eventually_equal 5 two fetch 1 "$(url_host 6):8080"
rm -r "$WORK/h6/etc"
eventually_equal 10 "" kn get pods -o name
equal "processes" "$(web_pids 6)" ""
kill_daemon 6
k delete node h6 > /dev/null
