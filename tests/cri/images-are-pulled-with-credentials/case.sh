# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# containerd speaks plain HTTP to a registry on loopback.
REGISTRY=127.0.0.1:5001 IMAGE=127.0.0.1:5001/private:1
image() { "$CORACLE" image "$@" --data-dir "$WORK/data" --run-dir "$WORK/run"; }
node_images() { k get node node-1 -o 'jsonpath={.status.images[*].names[*]}'; }
waiting() { pod_field "$1" .status.containerStatuses[0].state.waiting.reason; }
pod() {  # pod NAME POLICY SECRETS
  kn run "$1" --image=$IMAGE --image-pull-policy="$2" --restart=Never --overrides "{\"spec\":{\"imagePullSecrets\":[$3]}}"
}
# shellcheck disable=SC2016  # bcrypt of "wonderland"
echo 'alice:$2b$04$qJ3YiTlZxt5IBOHrjC5l1.wdT1oRzsNgopjlLIKzTdlQe.Je.uzSa' > "$WORK/htpasswd"
start_registry basic $REGISTRY "" "auth: {htpasswd: {realm: tests, path: $WORK/htpasswd}}"
derive_image $IMAGE '"Cmd":["id"],"User":"nobody"' "$WORK/private.tar"
skopeo copy -q --dest-tls-verify=false --dest-creds alice:wonderland "docker-archive:$WORK/private.tar" docker://$IMAGE
kn create secret docker-registry wrong --docker-server=$REGISTRY --docker-username=alice --docker-password=guess
kn create secret docker-registry right --docker-server=$REGISTRY --docker-username=alice --docker-password=wonderland

pod owner IfNotPresent '{"name":"wrong"},{"name":"right"}'
eventually_equal 20 Succeeded pod_field owner .status.phase
contains "the image's command and user" "$(kn logs owner)" "uid=65534(nobody)"
contains imageID "$(pod_field owner .status.containerStatuses[0].imageID)" "$REGISTRY/private@sha256:"
contains "Node status" "$(node_images)" $IMAGE

# The access rules outlast the daemon.
stop_server
start_server
pod stranger IfNotPresent ''
pod never Never ''
pod again Never '{"name":"right"}'
eventually 20 has_warning stranger "Failed to pull image \"$IMAGE\""
eventually_equal 20 ErrImageNeverPull waiting never
eventually_equal 20 Succeeded pod_field again .status.phase

kn delete pod --all
contains prune "$(image prune)" $IMAGE
lacks "containerd's images" "$(ctr images list -q)" $IMAGE
contains "an imported image" "$(ctr images list -q)" coracle.local/pause:1
