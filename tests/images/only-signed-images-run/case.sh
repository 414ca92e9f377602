# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: cosign
# The real cosign signs in both of its formats, without a transparency log.
dir=$WORK/$CASE repo=basic.test:5001/signed
mkdir -p "$dir"
cd "$dir" || exit
export COSIGN_PASSWORD='' VIA=2 NODE=6
umoci config --image "$LAYOUT:box" --tag signed --config.env FIRMWARE=1
skopeo copy -q "oci:$LAYOUT:signed" "docker-archive:firmware.tar:$repo/firmware:1"
"$CORACLE" image unpack firmware.tar --firmware-dir "$dir/firmware"
own_agent 6 --firmware-dir "$dir/firmware"
clean_up() {
  ks 1 -n kube-system delete configmap coracle-image-policy --ignore-not-found
  rm -f /etc/coracle/registries.yaml
  drop_own_hosts "$1"
  kn delete pod --all --force &> /dev/null
  ks 1 delete node h6
  umount -l "$WORK/h6/data"
}
trap 'clean_up $?' EXIT
echo "mirrors: {'basic.test:5001': {endpoint: ['http://plain.test:5000']}}" > /etc/coracle/registries.yaml

cosign() { HOME=$dir command cosign "$@"; }
sign() { cosign sign -y --key "$2.key" --use-signing-config=false --tlog-upload=false --allow-http-registry "${@:3}" "$PUSH/signed/$1"; }
publish() {  # publish NAME [TAG]: each has its own ID
  umoci config --image "$LAYOUT:box" --tag signed --config.env "NAME=$*"
  push "oci:$LAYOUT:signed" "signed/$1:1"
}
policy() {
  ks 2 -n kube-system create configmap coracle-image-policy --from-literal=ours.repositories="$repo/*" --from-literal=ours.pub="$(cat "$@")" \
    --dry-run=client -o yaml | ks 2 apply -f -
}
runs() { for each; do eventually_equal 40 Running state "$each"; done; }
is_refused() { eventually_equal 40 SignatureValidationFailed state "$1"; await_event "$1" "${2:-none was found}"; }

cosign generate-key-pair --output-key-prefix ours
openssl genrsa -out rsa.pem 2048
cosign import-key-pair --key rsa.pem --output-key-prefix other
for name in tag bundle foreign none before; do publish $name; done
sign tag:1 ours --new-bundle-format=false
sign bundle:1 ours
sign foreign:1 other
skopeo inspect --raw --tls-verify=false "docker://$PUSH/signed/before:1" > manifest
digest=sha256:$(sha256sum < manifest | cut -d' ' -f1) type=application/vnd.oci.image
entry() { echo '{"mediaType": "'$type'.manifest.v1+json", "digest": "'"$digest"'", "size": '"$(wc -c < manifest)"',
  "platform": {"os": "linux", "architecture": "'"$1"'"}}'; }
curl -fsS -X PUT -H "Content-Type: $type.index.v1+json" "http://$PUSH/v2/signed/before/manifests/index" \
  -d '{"schemaVersion": 2, "mediaType": "'$type'.index.v1+json", "manifests": ['"$(entry s390x), $(entry "$(dpkg --print-architecture)")]}"
sign before:index ours
image 6 pull $repo/before:1

echo 'a bad policy is refused'
refuses 'keyless signatures and certificates are not supported' policy "$PKI/public.crt"
refuses 'PUBLIC KEY' policy ours.key
policy ours.pub

echo 'pulls through a mirror, and images that were there before'
for name in tag bundle foreign none firmware; do pod $name $repo/$name:1; done
pod present "$repo/before@$digest" 'imagePullPolicy: Never'
pod by-id "$(python3 -c 'import json; print(json.load(open("manifest"))["config"]["digest"])')"
pod volume box:1 'volumeMounts: [{name: v, mountPath: /v}]' "volumes: [{name: v, image: {reference: '$repo/none:1'}}]"
runs tag bundle firmware
is_refused foreign 'no key of the image policy has signed'
for name in none present by-id volume; do is_refused $name; done
refuses 'requires a signature' image 6 pull $repo/none:1
[[ $(image 6 ls) != *signed/none* ]] || fail 'an unsigned image was stored'

echo 'a signed index, and a further key'
pod index $repo/before:index
policy ours.pub other.pub
runs index present foreign
kn delete pod firmware none volume by-id present index --wait=false

echo 'archives, and their way to another node'
for name in tag bundle none; do
  cosign save --allow-http-registry --dir $name "$PUSH/signed/$name:1"
  tar -C $name -cf $name.tar .
  image 4 load "$dir/${name/bundle/bundle.tar}" --name $repo/loaded-$name:1
  # As `image load --node` records them, which takes no directory.
  k annotate --overwrite node h4 "coracle.io/shared-images=$(image 4 ls -o json |
    python3 -c 'import json, sys; print(*("{name}={id}".format(**each) for each in json.load(sys.stdin)["items"]))')"
  NODE=4 pod loaded-$name $repo/loaded-$name:1
  NODE=3 pod shared-$name $repo/loaded-$name:1
done
runs {loaded,shared}-{tag,bundle}
is_refused loaded-none
refuses 'is not replaced' image 4 load "$dir/none" --name $repo/loaded-tag:1
eventually_equal 40 PullFailed state shared-none
contains 'log of h3' "$(grep 'cannot use the image of another node' "$WORK/h3/log")" 'requires a signature'

echo 'a key is withdrawn; after a power cut without any network, only the others return'
publish rotated
sign rotated:1 other
pod rotated $repo/rotated:1
runs rotated
sign rotated:1 ours
image 6 pull $repo/rotated:1
cached() { grep -rqsF "$(sed -n 3p "$1")" "$WORK/h6/data" --exclude-dir={images,pods}; }
not_cached() { ! cached "$1"; }
running_offline() { host 6 sh -c 'cat /proc/[0-9]*/environ 2> /dev/null; true' | tr '\0' '\n' | sed -n 's/^NAME=//p' | grep -vx before | sort -u | xargs; }
eventually 20 cached other.pub
policy ours.pub
eventually 20 not_cached other.pub
host 6 sync -f "$WORK/h6/data"
power_cut 6
cut_off 6 1 2 3 4 254
start_agent 6
eventually_equal 60 'bundle rotated tag' running_offline
mend 6
eventually_equal 90 SignatureValidationFailed state foreign
equal 'containers' "$(running_offline)" 'bundle rotated tag'
