# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Three servers get another firmware one by one, with a rollback, changing leaders and a power cut.
map() { printf 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: %s, namespace: %s}\ndata: {v: "%s"}\n---\n' "$1" "$NS" "$2"; }
firmware() {  # firmware N VERSION: the file old.yaml is only in version 1
  local directory=$WORK/h$1/firmware
  rm -rf "$directory"
  mkdir "$directory"
  { map app "$2"; map "only-$2" "$2"; } > "$directory/app.yaml"
  [ "$2" != 1 ] || map old 1 > "$directory/old.yaml"
}
start() { start_server "$1" --firmware-manifests "$WORK/h$1/firmware"; }
install() { stop_daemon "$1"; firmware "$1" "$2"; start "$1"; settle; }
maps() {
  kn get configmaps --field-selector metadata.name!=kube-root-ca.crt -o 'jsonpath={range .items[*]}{.metadata.name}={.data.v} {end}'
}
records() { k -n kube-system get configmaps -l coracle.io/manifest-record -o "jsonpath={.items[*]$1}"; }
is_settled() { local states; states=$(records .data.state) && [[ $states != *pending* ]]; }
servers_of_app() { k -n kube-system get configmaps -o 'jsonpath={.items[?(@.data.file=="app.yaml")].data.servers}' | grep -o '"h[0-9]' | wc -l; }
versions() { records .metadata.resourceVersion; kn get configmaps -o 'jsonpath= {.items[*].metadata.resourceVersion}'; }
expect() { eventually_equal 80 "$1" maps; eventually 80 is_settled; }  # pruning waits a minute

# All start at once, and not with the same firmware: one version wins whole.
for n in 1 2 3; do kill_daemon "$n"; firmware "$n" $((n + 4)); done
for n in 1 2 3; do start "$n"; done
settle
eventually_equal 15 3 servers_of_app
eventually 10 is_settled
winner=$(kn get configmap app -o 'jsonpath={.data.v}')
expect "app=$winner only-$winner=$winner "

for n in 1 2 3; do install "$n" 1; done
expect "app=1 old=1 only-1=1 "
install 2 2
expect "app=2 old=1 only-2=2 "

# Each server leads once, restarts, and the leader loses power. Nothing is written.
before=$(versions)
for n in 1 3 2; do
  stop_daemon "$n"
  start "$n"
  settle
  [ "$(leader)" = "$n" ] || eventually 10 on "$n" leader transfer "h$n"
  eventually_equal 10 "$n" leader
done
crash 2
eventually 20 prints_other_than 2 leader
boot 2
start 2
settle
sleep 2
equal "versions after the changes of leader" "$(versions)" "$before"

install 2 1
expect "app=1 old=1 only-1=1 "
for n in 1 2 3; do install "$n" 2; done
expect "app=2 only-2=2 "

# A file in the data directory takes the place of the firmware's.
mkdir "$WORK/h3/data/manifests"
map app 9 > "$WORK/h3/data/manifests/app.yaml"
expect "app=9 "
rm -r "$WORK/h3/data/manifests"
expect "app=2 only-2=2 "
rm -r "$WORK"/h[123]/firmware
expect ""

# A follower loses power in the middle of a file, and the leader with it. The follower completes it later.
first=$(leader)
follower=$(other_than "$first" | tail -n 1)  # never h1, which kubectl asks
mkdir "$WORK/h$follower/firmware"
for i in $(seq 1 400); do map "m$i" 1; done > "$WORK/many.yaml"
slow "$follower" 1mbit
mv "$WORK/many.yaml" "$WORK/h$follower/firmware"
count() { kn get configmaps -o name | grep -c /m || true; }
eventually 10 kn get configmap m1
crash "$follower"
crash "$first"
boot "$first"
start "$first"
eventually 20 is_ready 1
eventually_equal 20 pending records .data.state
boot "$follower"
start "$follower"
eventually_equal 30 applied records .data.state
equal "ConfigMaps" "$(count)" 400
rm -r "$WORK/h$follower/firmware"
expect ""
