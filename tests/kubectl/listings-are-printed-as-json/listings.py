# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks the types and values of each JSON listing, against the text form where there is one."""
import datetime
import json
import os
import subprocess
import sys

CORACLE, WORK, NAMESPACE = sys.argv[1:]
AWKWARD = 'a "b" \\ <c>&\u00e9\u4e16'


def text(*words):
    return subprocess.check_output([CORACLE, *words], encoding="utf-8")


def document(*words):
    return json.loads(text(*words, "-o", "json"))


def has(actual, **expected):
    """A type stands for any value of exactly that type."""
    for key, value in expected.items():
        fits = type(actual[key]) is value if isinstance(value, type) else type(actual[key]) is type(value) and actual[key] == value
        assert fits, f"{key} is not {value!r} in {actual}"


def hours_until(time):
    return round((datetime.datetime.strptime(time, "%Y-%m-%dT%H:%M:%S%z").timestamp() - datetime.datetime.now().timestamp()) / 3600)


def only(items, key, value):
    [item] = [each for each in items if each[key] == value]
    return item


def version():
    for flag in (["-o", "json"], ["-ojson"], ["-o=json"], ["--output", "json"], ["--output=json"]):
        has(json.loads(text("version", *flag)), version=text("version").split()[1], kubernetesVersion=str, gitCommit=str)


def members_and_status():
    members = document("member", "list")["items"]
    has(only(members, "name", "node-1"), id=int, role="voter", leader=True, peerAddresses=list, reachable=True, entriesBehind=0)
    status = document("status")
    has(status, members=members)
    has(status["scheduledBackup"], enabled=True, error=None)
    has(status["server"], name="node-1", leader="node-1", quorum=True, voters=1, term=int, commitIndex=int, appliedIndex=int)
    has(only(status["nodes"], "name", "node-1"), ready=True, unschedulable=False, roles=list, version=str)
    pods = [pod for pod in status["pods"] if pod["namespace"] == NAMESPACE]
    assert sorted(pod["name"] for pod in pods) == sorted(f"waits-{n}" for n in range(1, 61)), pods
    has(pods[0], phase="Pending", ready=False, containers=2, readyContainers=0, restarts=0, node=None)
    assert hours_until(pods[0]["created"]) == 0
    has(document("status", "--run-dir", f"{WORK}/nowhere"), server=None, members=None, nodes=list)


def tokens():
    before = document("token", "list")
    limited = text("token", "create", "--uses", "3", "--ttl", "5h", "--role", "server").strip().split(".")
    unlimited = text("token", "create", "--ttl", "0").strip().split(".")
    items = document("token", "list")["items"]
    has(only(items, "id", limited[2]), role="server", usesLeft=3, state="valid")
    assert hours_until(only(items, "id", limited[2])["expires"]) == 5
    has(only(items, "id", unlimited[2]), role="agent", usesLeft=None, expires=None)
    assert limited[3] not in json.dumps(items), "the secret is listed"
    for token in (limited, unlimited):
        text("token", "revoke", token[2])
    has(document("token", "list"), items=before["items"])


def credentials():
    groups = ["x, y", AWKWARD]
    text("kubeconfig", "--user", AWKWARD, "--group", groups[0], "--group", groups[1], "--ttl", "7h")
    item = only(document("credential", "list")["items"], "user", AWKWARD)
    has(item, groups=groups, state="valid")
    assert hours_until(item["expires"]) == 7
    text("credential", "revoke", item["id"])
    has(only(document("credential", "list")["items"], "id", item["id"]), state="revoked")
    text("credential", "revoke", AWKWARD)
    assert AWKWARD in document("credential", "list")["unlistedRevokedUsers"]
    lines = dict(line.split(": ") for line in text("certificate", "status").splitlines())
    has(document("certificate", "status"), rotation=lines["rotation"], trustedCAs=lines["trusted CAs"].split(","), waitingForAgents=[])


def images():
    rows = [line.split() for line in text("image", "ls").splitlines()]
    items = document("image", "ls")["items"]
    assert len(items) == len(rows) > 0
    for item, (name, short_id, size, _, source, _) in zip(items, rows):
        has(item, name=None if name == "<none>" else name, source=source, sizeBytes=int, digests=list)
        assert item["id"].startswith("sha256:" + short_id) and (item["sizeBytes"] + 1023) // 1024 == int(size), item
    assert document("image", "ls", "--run-dir", f"{WORK}/nowhere") == {"items": items}
    assert document("image", "ls", "--run-dir", f"{WORK}/nowhere", "--data-dir", f"{WORK}/nowhere") == {"items": []}


def check():
    report = document("check")
    has(only(report["items"], "feature", "network namespace"), state="ok", required=True, kernelOptions=["NET_NS"])
    has(report, missing=0, limited=sum(item["state"] == "limited" for item in report["items"]))


def backup():
    path = f"{WORK}/{AWKWARD}\t\n.backup"
    text("backup", path)
    report = document("backup", "verify", path)
    has(report, file=path, objects=int, resourceVersion=int, includesKeys=True, decrypted=True)
    assert f"{report['objects']} objects up to resourceVersion {report['resourceVersion']}," in text("backup", "verify", path)
    assert hours_until(report["created"]) == 0
    not_utf8 = os.fsencode(WORK) + b"/\xff.backup"
    os.rename(path, not_utf8)
    has(document("backup", "verify", not_utf8, "--data-dir", f"{WORK}/nowhere"), file=f"{WORK}/\ufffd.backup", decrypted=False)


for part in (version, members_and_status, tokens, credentials, images, check, backup):
    part()
