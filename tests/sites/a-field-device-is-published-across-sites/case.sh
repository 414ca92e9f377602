# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: wireguard cni-plugins curl
# Three servers, and two agents behind different NATs. A Pod on 11 reads a device on its field network through macvlan, and
# publishes what it reads to Mosquitto on 13, through a Service.
. "$TOP/tests/cluster/networks.sh"
own_hosts 6 7 8 10 11 12 13
make_field_network
NAT=persistent make_site 10 11
make_site 12 13
equip 11
found_cluster --flannel-backend wireguard-native
for n in 7 8; do join_as server $n; done
for n in 11 13; do join_as agent $n; done

image=$WORK/h6/layout:mosquitto
umoci init --layout "${image%:*}"
umoci new --image "$image"
for part in base mosquitto; do
  tar -C "$TOP/build/image-tools/rootfs/$part" -cf "$WORK/h6/layer.tar" .
  umoci raw add-layer --image "$image" "$WORK/h6/layer.tar"
done
skopeo --insecure-policy copy -q "oci:$image" "docker-archive:$WORK/h6/image.tar:coracle.local/mosquitto:2"
for n in 11 13; do host $n "$CORACLE" image load "$WORK/h6/image.tar" --data-dir "$WORK/h$n/data" --run-dir /run/coracle; done

start_capture 12
KUBECONFIG=$WORK/h6/kubeconfig NS=default network field "\"type\": \"macvlan\", \"master\": \"field0\", $(one_address 192.0.2.20)"
kw create -f - << 'YAML'
---
{apiVersion: v1, kind: Service, metadata: {name: broker}, spec: {selector: {app: broker}, ports: [{port: 1883}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: broker, labels: {app: broker}}, spec: {nodeName: h13, containers: [
  {name: main, image: "coracle.local/mosquitto:2", command: [/bin/busybox, sh, -c,
    'echo root:x:0:0::/: > /etc/passwd; printf "listener 1883\nallow_anonymous true\nuser root\n" > /conf;
     mosquitto -d -c /conf; until mosquitto_sub -h 127.0.0.1 -t plant; do sleep 1; done']}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: reader, annotations: {k8s.v1.cni.cncf.io/networks: field}}, spec: {nodeName: h11,
  terminationGracePeriodSeconds: 1, containers: [
  {name: main, image: "coracle.local/mosquitto:2", command: [/bin/busybox, sh, -c,
    'until mosquitto_pub -h broker -t ready -n; do sleep 1; done;
     while sleep 0.5; do wget -qO- http://192.0.2.1/value; done | mosquitto_pub -h broker -t plant -l']}]}}
YAML
has_arrived() { [[ $(kw logs broker) = *"pod-payload $1"* ]]; }
is_published() {  # is_published VALUE
  local begin; begin=$(milliseconds)
  echo "pod-payload $1" > "$FIELD/value"
  eventually 60 has_arrived "$1"
  timed "the value $1" $(($(milliseconds) - begin)) 70000
}
is_published "at first"
crash 6
# shellcheck disable=SC2034
API=7
is_published "without a server"
change_public_address 10 110
is_published "from a new address"
capture_is_encrypted 12
change_public_address 12 112
is_published "to a new address"
equal "restarts" "$(kw get pods -o 'jsonpath={..restartCount}')" "0 0"
equip 11
is_published "through an adapter that was plugged in again"

# Both sites have the same address, which must not lead a Service to the wrong one.
kw run remote --image coracle.local/demo:1 --overrides '{"spec":{"nodeName":"h13","hostNetwork":true}}' -- httpd -f -p 8080 -h /www
kw wait --for=condition=Ready pod/remote --timeout=60s
kw expose pod remote --port 8080
host 11 busybox httpd -p 8080 -h "$FIELD"
url=http://$(in_url "$(kw get service remote -o 'jsonpath={.spec.clusterIP}')"):8080/value
eventually 10 host 13 curl -s -m 1 --noproxy '*' "$url"
for _ in 1 2 3; do sleep 1; lacks "the answer at the other site" "$(host 11 curl -s -m 1 --noproxy '*' "$url" || true)" pod-payload; done
