# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A device that has never reached a server runs its static Pods, joins later, and boots offline again.
. "$TOP/tests/cluster/static_pods.sh"
own_hosts 6
pods=$WORK/h6/pods
mkdir "$pods"
import_demo 6
HOST_PORT=8081 static_pod routed routed > "$pods/routed.yaml"
static_pod host host 'hostNetwork: true' > "$pods/host.yaml"
token=$(new_token agent)
start() { start_agent 6 --join "$(address 1)" --token "$token" --pod-manifest-path "$pods"; }
# shellcheck disable=SC2086
isolate() { cut_off 6 $SERVERS; }
page() { busybox timeout 3 busybox wget -qO- "http://$(address 6):$1/"; }
serves() { eventually_equal 15 host page 8080 && eventually_equal 15 "$1" page 8081; }
phases() { kn get pods -o 'jsonpath={range .items[*]}{.metadata.name}={.status.phase} {end}'; }
host_process() { host 6 pgrep -f '^sh -c echo host'; }

isolate
start
serves routed
process=$(host_process)

# The Pod with a provisional address is replaced; the other one is adopted.
mend 6
eventually_equal 20 "host-h6=Running routed-h6=Running " phases
equal "the process on the host's network" "$(host_process)" "$process"
equal "page from another node" "$(fetch 1 "$(kn get pod routed-h6 -o 'jsonpath={.status.podIP}'):8080")" routed
lacks "addresses and routes" "$(host 6 sh -c 'ip addr; ip route')" 198.18.
serves routed

# A power cut, a broken file and no server: both start, and files are still followed.
eventually 10 test -s "$WORK/h6/data/memory"
crash 6
echo "spec: [" >> "$pods/host.yaml"
boot 6
isolate
start
serves routed
HOST_PORT=8081 static_pod routed changed > "$pods/routed.yaml"
serves changed
mend 6
eventually_equal 30 changed kn logs routed-h6

# The mirror of a file that went while the daemon was down goes, too. A rejected Pod is tried again.
kill_daemon 6
rm "$pods/host.yaml"
HOST_PORT=8082 static_pod picky picky 'nodeSelector: {site: north}' > "$pods/picky.yaml"
start
eventually_equal 20 "picky-h6=Failed routed-h6=Running " phases
k label node h6 site=north > /dev/null
eventually_equal 30 picky page 8082
kill_daemon 6
k delete node h6 > /dev/null
