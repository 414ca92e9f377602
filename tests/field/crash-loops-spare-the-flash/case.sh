# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# From its third start, a container in a crash loop reuses an unchanged writable layer and logs into memory. Nothing that one
# container changed reaches the next, logs stay readable, and neither a killed daemon nor a reboot loses the loop.
own_hosts 6
export KUBECONFIG=$WORK/h6/kubeconfig
data=$WORK/h6/data
host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$data"
start_server 6
eventually 20 ks 6 get serviceaccount default
# The node supplies their input, so that the containers need not write anything.
mkdir -p "$WORK/h6/input"
container() {  # container NAME SCRIPT
  echo "  - {name: $1, image: 'coracle.local/demo:1', workingDir: /new/dir, volumeMounts: [{name: input, mountPath: /mnt/input}],"
  echo "     command: [sh, -c, '$2; exit 3']}"
}
pod() {  # pod NAME SCRIPT
  ks 6 create -f - > /dev/null << END
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  terminationGracePeriodSeconds: 0
  volumes: [{name: input, hostPath: {path: $WORK/h6/input}}]
  containers:
$(container main "$2")
END
}
ks 6 run shipper --image coracle.local/demo:1 --overrides '{"spec": {"volumes": [{"name": "log", "hostPath": {"path": "/var/log"}}],
  "containers": [{"name": "main", "image": "coracle.local/demo:1", "command": ["sleep", "3600"],
    "volumeMounts": [{"name": "log", "mountPath": "/var/log", "readOnly": true}]}]}}' > /dev/null
pod clean 'cat /mnt/input/word'
pod file '[ -e /tmp/x ] || echo none; touch /tmp/x'
pod mode 'stat -c %a /; chmod 700 /'
pod time 'stat -c %X / | grep -c ^86400; touch -a -d @86400 /'
pod message 'stat -c %a /dev/termination-log; chmod 600 /dev/termination-log'
pod large 'echo first; until [ ! -e /mnt/input/hold ]; do sleep 0.2; done; seq 1 5000'
pod recovers '[ ! -e /mnt/input/hold ] || { echo recovered; sleep 3600; }'
echo early > "$WORK/h6/input/word"

field() { ks 6 get pod "$1" -o "jsonpath={.status.containerStatuses[0].$2}"; }
uid() { ks 6 get pod "$1" -o 'jsonpath={.metadata.uid}'; }
waits_after() { [ "$(field "$1" restartCount) $(field "$1" state.waiting.reason)" = "$2 CrashLoopBackOff" ]; }  # ... POD RESTARTS
all_wait_after() { for name in "${@:2}"; do eventually 60 waits_after "$name" "$1"; done; }
layers() { ls "$data/pods/$(uid "$1")/containers"; }
files() { find "$data/pods/$clean" "$data/logs/$clean" -printf '%p %i %C@\n'; }
shipped() { ks 6 exec shipper -- sh -c "cat /var/log/containers/$1_default_main-*.log" | cut -d' ' -f4- | sort | xargs; }

all_wait_after 2 clean file mode time message large recovers
clean=$(uid clean)
before=$(files)
echo late > "$WORK/h6/input/word"
touch "$WORK/h6/input/hold"
all_wait_after 3 clean
equal "files on the data disk after a restart" "$(files)" "$before"
equal "log" "$(ks 6 logs clean)" late
equal "shipped logs" "$(shipped clean)" "early late"
all_wait_after 3 file mode time message
equal "a file of the last container" "$(ks 6 logs file)" none
equal "the mode of its root" "$(ks 6 logs mode)" 755
equal "the access time of its root" "$(ks 6 logs time)" 0
equal "the mode of its termination log" "$(ks 6 logs message)" 666
for name in mode time message; do eventually_equal 10 main-3 layers $name; done

# A log that outgrows its buffer moves to the data disk under a reader.
eventually_equal 30 first ks 6 logs large
"$KUBECTL" --server "https://$(address 6):6443" logs -f large > "$WORK/followed" &
follower=$!
eventually 10 test -s "$WORK/followed"
eventually_equal 30 recovered ks 6 logs recovers
rm "$WORK/h6/input/hold"
wait $follower
equal "followed log" "$(md5sum < "$WORK/followed")" "$({ echo first; seq 1 5000; } | md5sum)"
equal "lines on the data disk" "$(wc -l < "$data/logs/$(uid large)/main/3.log")" 5001
equal "shipped lines" "$(ks 6 exec shipper -- sh -c 'cat /var/log/pods/default_large_*/main/3.log | wc -l')" 5001

# Only the run directory knows the container that is running now.
equal "exec" "$(ks 6 exec recovers -- pwd)" /new/dir
process=$(host 6 pgrep -f '^sh -c . ! -e')
kill_daemon 6
start_server 6
eventually_equal 20 /new/dir ks 6 exec recovers -- pwd
equal "the adopted process" "$(host 6 pgrep -f '^sh -c . ! -e')" "$process"
equal "its restarts" "$(field recovers restartCount)" 3

# A reboot loses the last round, but not the count, and an earlier crash is still there to read.
all_wait_after 4 clean
equal "the layer after the daemon's restart" "$(layers clean)" main-2
eventually 150 grep -q recovered "$data/logs/$(uid recovers)/main/3.log"
echo last > "$WORK/h6/input/word"
all_wait_after 5 clean
echo after > "$WORK/h6/input/word"
crash 6
boot 6
start_server 6
eventually_equal 60 after ks 6 logs clean
[ "$(field clean restartCount)" -ge 6 ] || fail "the restart count went back"
ks 6 delete pod clean > /dev/null
eventually 10 host 6 test ! -e "/run/coracle/logs/$clean" -a ! -e "$data/logs/$clean"
