# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Defaults that once lost, leaked or accepted something in silence.
. "$TOP/tests/cluster/backups.sh"
own_hosts 6
SERVERS=6
mkdir -p "$WORK/h6/data/manifests"
pod() { k run "$1" --image coracle.local/demo:1 --overrides "{\"spec\": {\"terminationGracePeriodSeconds\": 0 ${2:+, $2}}}" -- sleep 999; }
has_event() { k get events -A --field-selector "reason=$1" -o 'jsonpath={..message}' | grep -- "$2"; }

echo "-- coracle check runs the validations of the start."
for option in 'etcd-s3: true' 'oidc-issuer-url: http://login.example' 'log-level: loud' 'port: 10250'; do
  echo "$option" > "$WORK/h6/config.yaml"
  status=0
  host 6 "$CORACLE" check --config "$WORK/h6/config.yaml" --data-dir "$WORK/h6/data" --shim "$BUILD_DIR/coracle-shim" > /dev/null 2>&1 || status=$?
  equal "the status with $option" $status 2
done

echo "-- The user's kubeconfig keeps its entries, and Pods see neither the kernel's command line nor comments."
k --kubeconfig "$WORK/h6/kubeconfig" config set-cluster office --server https://office.example
echo 'quiet coracle.token=abcdef.0123456789abcdef' > "$WORK/h6/cmdline"
printf 'search plant.example # eth0\nnameserver %s # eth0\n' "$(lan_address 254)" > "$WORK/h6/resolv.conf"
first_server 6 --kernel-cmdline "$WORK/h6/cmdline" --resolv-conf "$WORK/h6/resolv.conf" --vxlan-port 4789
equal "the user's cluster" "$(k config view -o 'jsonpath={.clusters[?(@.name=="office")].cluster.server}')" https://office.example
eventually 10 pod plain
k wait --for condition=Ready pod/plain --timeout 60s
equal "the command line" "$(k exec plain -- cat /proc/cmdline)" ""
equal "the last search domain" "$(k exec plain -- cat /etc/resolv.conf | awk '/^search/ {print $NF}')" plant.example

echo "-- Nothing takes a port of the daemon."
refuses "UDP port 4789, which Coracle uses for VXLAN" pod port '"containers": [{"name": "a", "image": "a", "ports": [{"containerPort": 1, "hostPort": 4789, "protocol": "UDP"}]}]'
k create service loadbalancer health --tcp 10256:80
eventually 20 has_event SyncLoadBalancerFailed "TCP port 10256"
equal "its address" "$(k get service health -o 'jsonpath={.status.loadBalancer.ingress}')" ""

echo "-- What cannot be enforced is refused, and what is accepted is enforced."
values=$(seq -f '"value-%040g"' 200 | paste -sd,)
refuses "cannot be enforced" pod picky '"nodeName": "h6", "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution":
  [{"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchExpressions": [{"key": "a", "operator": "In", "values": ['"$values"']}]}}]}}'
k create namespace counted
k -n counted create quota few --hard example.com/gpu=1,services.nodeports=0,count/leases.coordination.k8s.io=1,count/events=1
for name in deployments deployment.apps nodes; do refuses "would count nothing" k -n counted create quota none --hard "count/$name=1"; done
over_quota() { refuses "exceeded quota" k -n counted create -f - <<< "$1"; }
over_quota '{apiVersion: v1, kind: Pod, metadata: {name: gpu}, spec: {automountServiceAccountToken: false, containers: [{name: a, image: a, resources: {limits: {example.com/gpu: 2}}}]}}'
over_quota '{apiVersion: v1, kind: Service, metadata: {name: a}, spec: {type: LoadBalancer, allocateLoadBalancerNodePorts: false, ports: [{port: 80, nodePort: 30080}]}}'
for object in 'apiVersion: coordination.k8s.io/v1, kind: Lease' 'apiVersion: v1, kind: Event, involvedObject: {namespace: counted}'; do
  k -n counted create -f - <<< "{$object, metadata: {name: first}}"
  over_quota "{$object, metadata: {name: second}}"
done
k create -f - <<< '{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: of-k3s}, provisioner: rancher.io/local-path}'
k create -f - <<< '{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: of-k3s}, spec: {storageClassName: of-k3s, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}'
names_provisioner() { k get events --field-selector involvedObject.name=of-k3s,type=Warning -o 'jsonpath={..message}' | grep coracle.io/; }
eventually 20 names_provisioner

echo "-- Manifests take what kubectl applies."
cat > "$WORK/h6/app.yaml" << END
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: homeless, labels: {a: first, a: last, app.kubernetes.io/managed-by: Helm}}}
---
# coracle.io/namespace: kube-public
{apiVersion: v1, kind: Pod, metadata: {name: twice}, spec: {nodeName: elsewhere, containers: [{name: a, image: a, env: [{name: A, value: first}, {name: A, value: last}]}]}}
END
mv "$WORK/h6/app.yaml" "$WORK/h6/data/manifests"
eventually_equal 20 last k get configmap homeless -o 'jsonpath={.metadata.labels.a}'
eventually_equal 20 last k -n kube-public get pod twice -o 'jsonpath={.spec.containers[0].env[-1].value}'
eventually 20 has_event ManifestWithoutNamespace default
