# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Links to a disk that is not mounted yet, and a copy of a static Pod's file in a subdirectory.
. "$TOP/tests/cluster/static_pods.sh"
own_hosts 6
export KUBECONFIG=$WORK/h6/kubeconfig
disk=$WORK/h6/disk pods=$WORK/h6/pods
start() { start_server 6 --pod-manifest-path "$pods"; eventually 20 is_ready 6; }
mkdir -p "$disk/pods" "$disk/apps" "$pods/backup" "$WORK/h6/data/manifests"
ln -s "$disk/apps" "$WORK/h6/data/manifests/apps"
ln -s "$disk/pods" "$pods/site"
static_pod gateway old > "$pods/backup/gateway.yaml"
static_pod gateway new > "$pods/gateway.yaml"
HOST_PORT=8081 static_pod linked linked > "$disk/pods/linked.yaml"
import_demo 6
start
k create namespace "$NS"
eventually_equal 20 new fetch 6 "$(url_host 6):8080"
eventually_equal 20 linked fetch 6 "$(url_host 6):8081"
eventually 10 has_warning InvalidStaticPod 'backup/gateway.yaml: line 1: Pod "gateway" is already defined in gateway.yaml'
running=$(web_pids 6)

stop_daemon 6
mv "$disk" "$disk.unmounted"
start
eventually 10 has_warning InvalidManifest 'manifests/apps: it is a link whose target does not exist'
eventually 10 has_warning InvalidStaticPod 'pods/site: it is a link whose target does not exist'
echo "--- {apiVersion: v1, kind: ConfigMap, metadata: {name: late, namespace: $NS}}" > "$disk.unmounted/apps/late.yaml"
mv "$disk.unmounted" "$disk"
eventually 40 kn get configmap late
equal "the Pods' processes" "$(web_pids 6)" "$running"
