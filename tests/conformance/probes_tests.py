# SPDX-License-Identifier: GPL-2.0-or-later
"""[sig-node] Probes, hooks: upstream test/e2e/common/node/container_probe.go, lifecycle_hook.go. Upstream watches for
minutes what must not happen; here it is a few periods of one second."""
import time
from datetime import datetime

from cluster import condition
from replay import equal, replays

PROBE = "[sig-node] Probing container "


def restarts(t, name):
    return sum(c["restartCount"] for c in t.get("pods", name)["status"].get("containerStatuses", []))


def probed(t, command, kind="livenessProbe", **probe):
    probe = {"periodSeconds": 1, "failureThreshold": 1, "timeoutSeconds": 5, **probe}
    return t.create("pods", t.pod(command, name="probed", more={kind: probe}))


HEALTH = {"exec": {"command": ["cat", "/tmp/health"]}}
WEB = {"httpGet": {"path": "/healthz", "port": 8080}}


@replays(PROBE + 'should be restarted with a exec "cat /tmp/health" liveness probe', "touch /tmp/health; sleep 2; rm /tmp/health; sleep 600", HEALTH)
@replays(PROBE + "should be restarted with a /healthz http liveness probe", "serve ill:8080=2", WEB)
@replays(PROBE + "should be restarted with a GRPC liveness probe", "serve grpc:5000", {"grpc": {"port": 2333}})
def restarted(t, command, probe):
    probed(t, command, initialDelaySeconds=1, **probe)
    t.until("a restart", lambda: restarts(t, "probed") >= 1)


@replays(PROBE + 'should *not* be restarted with a exec "cat /tmp/health" liveness probe', "touch /tmp/health; sleep 600", HEALTH)
@replays(PROBE + "should *not* be restarted with a /healthz http liveness probe", "serve http:8080", WEB)
@replays(PROBE + "should *not* be restarted with a tcp:8080 liveness probe", "serve ill:8080=1", {"tcpSocket": {"port": 8080}})
@replays(PROBE + "should *not* be restarted with a GRPC liveness probe", "serve grpc:5000", {"grpc": {"port": 5000}})
def left_alone(t, command, probe):
    probed(t, command, initialDelaySeconds=1, **probe)
    t.until("it is ready", lambda: t.is_ready("probed"))
    time.sleep(4)
    equal("restarts", restarts(t, "probed"), 0)


@replays(PROBE + "should have monotonically increasing restart count", seconds=14)
def restarted_again(t):
    probed(t, "serve ill:8080=1", initialDelaySeconds=1, **WEB)
    seen = [0]

    def grown():
        now = restarts(t, "probed")
        equal("it never falls", now >= seen[-1], True)
        seen.append(now)
        return now >= 2
    t.until("two restarts", grown)


@replays(PROBE + "with readiness probe should not be ready before initial delay and never restart")
def initial_delay(t):
    probed(t, "serve http:8080", "readinessProbe", initialDelaySeconds=4, **WEB)
    t.until("it is ready", lambda: t.is_ready("probed"))
    # The node's own times, since a client can see the start late. They are whole seconds, so one second is allowed for.
    status = t.get("pods", "probed")["status"]
    started = status["containerStatuses"][0]["state"]["running"]["startedAt"]
    ready = next(c["lastTransitionTime"] for c in status["conditions"] if c["type"] == "Ready")
    waited = datetime.fromisoformat(ready) - datetime.fromisoformat(started)
    equal(f"ready at {ready}, after the delay from {started}", waited.total_seconds() >= 3, True)
    equal("restarts", restarts(t, "probed"), 0)


@replays(PROBE + "with readiness probe that fails should never be ready and never restart")
def never_ready(t):
    probed(t, None, "readinessProbe", exec={"command": ["false"]})
    t.until("it runs", lambda: t.in_phase("probed", "Running"))
    for _ in range(8):
        equal("ready", condition(t.get("pods", "probed"), "Ready"), "False")
        time.sleep(0.5)
    equal("restarts", restarts(t, "probed"), 0)


HOOK = "[sig-node] Container Lifecycle Hook when create a pod with lifecycle hook should execute "


@replays(HOOK + "poststart exec hook properly", "postStart", "exec")
@replays(HOOK + "poststart http hook properly", "postStart", "httpGet")
@replays(HOOK + "prestop exec hook properly", "preStop", "exec")
@replays(HOOK + "prestop http hook properly", "preStop", "httpGet")
def hook(t, when, how):
    host = t.ready(t.pod("serve http:8080", name="server"))["status"]["podIP"]
    path = f"/echo?msg={when.lower()}"
    action = {"exec": {"command": ["wget", "-qO-", f"http://{host}:8080{path}"]}, "httpGet": {"path": path, "host": host, "port": 8080}}[how]
    t.ready(t.pod(name="hooked", more={"lifecycle": {when: {how: action}}}))
    if when == "preStop":
        equal("not yet", path in t.logs("server"), False)
        t.delete("pods", "hooked", seconds=15)
    t.until("the hook called", lambda: f"GET {path}" in t.logs("server"))
