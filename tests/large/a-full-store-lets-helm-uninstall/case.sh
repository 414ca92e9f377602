# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A server at its size limit warns, refuses new objects, and takes all the steps of deleting a release and a namespace.
own_hosts 7
start_server 7 --max-store-size 8Mi
export KUBECONFIG=$WORK/h7/kubeconfig
eventually 10 is_ready 7
host 7 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h7/data" --run-dir /run/coracle
image=$(host 7 "$CORACLE" image ls --data-dir "$WORK/h7/data" | awk 'NR == 1 { print $1 }')
helm7() { "$(find "$TOP/build/clients" -name 'helm*' -type f -executable | head -n 1)" --kube-apiserver "https://$(address 7):6443" "$@"; }
mkdir -p "$WORK/chart/templates"
printf 'apiVersion: v2\nname: app\nversion: 1.0.0\n' > "$WORK/chart/Chart.yaml"
ks 7 create deployment app --image "$image" --dry-run=client -o yaml -- /bin/busybox httpd -f > "$WORK/chart/templates/app.yaml"
sed -i 's/^    spec:$/&\n      terminationGracePeriodSeconds: 2/' "$WORK/chart/templates/app.yaml"
helm7 install app "$WORK/chart" --wait
ks 7 create namespace ballast
head -c 500000 /dev/urandom > "$WORK/ballast"
for i in $(seq 30); do
  ks 7 -n ballast create secret generic "s$i" --request-timeout=60s --from-file="$WORK/ballast" 2>> "$WORK/full.err" || break
done
[ "$i" -lt 30 ] || fail "the store took 30 large Secrets"
grep -q "Warning: the cluster's database uses" "$WORK/full.err" || fail "no warning came before the limit"
grep -q 'over 80 % full' "$WORK/h7/log" || fail "the server logged no warning"
grep -q 'at its limit of 8 MiB' "$WORK/full.err" || fail "the refusal does not name the limit: $(tail -n 1 "$WORK/full.err")"

helm7 uninstall app --wait
no_pods() { [ "$(ks 7 get pods -o name && echo listed)" = listed ]; }
eventually 10 no_pods
ks 7 delete namespace ballast --wait=false
eventually 5 ks 7 create configmap room-again
