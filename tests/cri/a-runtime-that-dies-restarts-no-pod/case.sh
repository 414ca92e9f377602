# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
run_pod() { kn run "$1" --image=coracle.local/demo:1 --restart="$2" "${@:4}" --command -- sh -c "$3"; }
run_pod web Always 'echo hello > /www/index.html; echo up; exec httpd -f -p 80 -h /www' --override-type=strategic \
  --overrides '{"spec":{"containers":[{"name":"web","livenessProbe":{"exec":{"command":["true"]},"periodSeconds":1,"timeoutSeconds":60,"failureThreshold":1}}]}}'
run_pod job Never 'until [ -e /tmp/go ]; do sleep 0.1; done; echo late; exit 7'
kn expose pod web --port 80
kn wait --for=condition=Ready pod/web pod/job --timeout=120s
contains runtime "$(k get node node-1 -o 'jsonpath={.status.nodeInfo.containerRuntimeVersion}')" containerd://1
id=$(pod_field web .status.containerStatuses[0].containerID)
contains "containerd's containers" "$(containers_in_namespace)" "${id#containerd://}"
service=$(kn get service web -o 'jsonpath={.spec.clusterIP}')
eventually_equal 10 hello kn exec job -- timeout 5 wget -qO- "http://$service"
equal stdin "$(echo abc | kn exec -i web -- tr a-z A-Z)" ABC
web=$(pgrep -f '^httpd -f -p 80')
job=$(pgrep -of '/tmp/go')

kill_containerd
eventually_equal 10 False node_ready status
contains cause "$(node_ready message)" "container runtime is down: unix://$CONTAINERD_SOCKET"
equal "Service without the runtime" "$(curl -sS --noproxy '*' -m 10 "http://$service")" hello
equal "log without the runtime" "$(kn logs web)" up
refuses "container runtime is down" kn exec web -- true
touch "/proc/$job/root/tmp/go"
eventually 10 has_warning web "Liveness probe failed"
start_containerd
eventually_equal 20 True node_ready status
eventually_equal 10 7 pod_field job .status.containerStatuses[0].state.terminated.exitCode

# The daemon starts while the runtime is away.
kill_containerd
kill -9 "$(cat "$WORK/server.pid")"
eventually 10 flock -n "$WORK/coracle.pid" true
launch_server
eventually_equal 20 False node_ready status
start_containerd
eventually_equal 10 hello kn exec web -- cat /www/index.html
equal process "$(pgrep -f '^httpd -f -p 80')" "$web"
equal container "$(pod_field web .status.containerStatuses[0].containerID)" "$id"
equal restarts "$(pod_field web .status.containerStatuses[0].restartCount)" 0
kn delete pod web job --grace-period=1
eventually_equal 10 "" containers_in_namespace
