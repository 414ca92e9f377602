# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# kubectl: any
# As a new user would, through a server that does not lead, with no configuration.
VIA=$(one_other_than "$(leader)")
export VIA
kn create deployment web --image=nginx
kn expose deployment web --port=80
vip=$(kn get service web -o 'jsonpath={.spec.clusterIP}')
page() { host "$1" curl -sS --max-time 2 "http://$(in_url "$vip")/" | grep -o -m1 'Welcome to nginx!'; }
for n in $SERVERS $AGENTS; do eventually_equal 30 'Welcome to nginx!' page "$n"; done

first=$(kn get pods -o 'jsonpath={.items[0].metadata.name}')
has_event "$first" 'Pulling: Pulling image "nginx"'
has_event "$first" 'Pulled: Successfully pulled image "nginx" in '
digest=$(skopeo inspect --tls-verify=false --format '{{.Digest}}' "docker://$PUSH/library/nginx")
equal imageID "$(kn get pod "$first" -o 'jsonpath={.status.containerStatuses[0].imageID}')" "docker.io/library/nginx@$digest"
node=$(kn get pod "$first" -o 'jsonpath={.spec.nodeName}')
contains ls "$(image "${node#h}" ls)" "KiB  pulled  $digest"

# That one node has the image does not draw all replicas to it.
node_images() { ks 1 get node "$node" -o 'jsonpath={.status.images[*].names[0]}' | xargs -n1 | grep nginx; }
eventually_equal 10 "docker.io/library/nginx@$digest" node_images
kn scale deployment web --replicas=4
eventually_equal 40 4 kn get deployment web -o 'jsonpath={.status.readyReplicas}'
equal "nodes with a replica" "$(kn get pods -o 'jsonpath={.items[*].spec.nodeName}' | xargs -n1 | sort -u | wc -l)" 4

# A multi-platform index with zstd layers, pinned by its digest, while the leader is dead.
oci make foreign "$WORK/foreign"
skopeo copy -q --dest-compress-format zstd "oci:$LAYOUT:mosquitto" "oci:$WORK/zstd:mosquitto"
builder=(buildah --root "$WORK/buildah" --runroot /run/buildah --storage-driver vfs)
"${builder[@]}" manifest create broker
"${builder[@]}" manifest add broker "oci:$WORK/foreign:1"
"${builder[@]}" manifest add broker "oci:$WORK/zstd:mosquitto"
"${builder[@]}" manifest push -q --all --tls-verify=false --signature-policy "$POLICY" --digestfile "$WORK/index.digest" \
  broker "docker://$PUSH/library/mosquitto:2"
dead=$(leader)
kill_daemon "$dead"
VIA=$(one_other_than "$dead")
eventually 20 kn create configmap elected
pod broker "mosquitto:moved-on@$(cat "$WORK/index.digest")"
pod message mosquitto:2 'command: [sleep, "1000"]'
eventually_equal 30 Running state broker
eventually_equal 30 Running state message
start_server "$dead"
zstd_layer=$(skopeo inspect --raw "oci:$WORK/zstd:mosquitto" | grep -o 'tar+zstd","digest":"sha256:[0-9a-f]*' | tail -n 1)
equal "downloads of a zstd layer for two Pods" "$(grep -c "GET /v2/library/mosquitto/blobs/${zstd_layer##*\"}" "$WORK/hub.log")" 1
broker=$(kn get pod broker -o 'jsonpath={.status.podIP}')
eventually 10 kn exec message -- mosquitto_pub -h "$broker" -t greeting -m hello -r
equal "the retained message" "$(kn exec message -- mosquitto_sub -h "$broker" -t greeting -C 1 -W 20)" hello
kn delete deployment,pod --all --wait=false
