# SPDX-License-Identifier: GPL-2.0-or-later
"""Clients, faults and the checker of their history. A resourceVersion orders all changes, so nothing is searched:
each answer must fit a state from the newest version seen before its request up to the first one written after it."""
import argparse
import bisect
import collections
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import random
import ssl
import subprocess
import sys
import threading
import time

SERVERS, NAMES, OPERATIONS_MAX = (1, 2, 3), [f"k{i}" for i in range(6)], 200_000
FAULTS = "kill pause stall cut deaf mute bridge loss slow_disk transfer snapshot rejoin blackout".split()
NS = "/namespaces/history"
MAPS, PODS, RBAC = f"/api/v1{NS}/configmaps", f"/api/v1{NS}/pods", f"/apis/rbac.authorization.k8s.io/v1{NS}"
CRDS, BALLAST = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", "/api/v1/namespaces/default/configmaps"
EVENTS = {(False, True): "ADDED", (True, True): "MODIFIED", (True, False): "DELETED"}  # by: selected before, selected now
UNSENT, LOST = 0, 1  # in place of an HTTP status
UNKNOWN = (LOST, 500, 504)  # after any other refusal nothing may have been written
ops, watches, wipes, tls, newest = [], [], [], {}, [0]
faults_over, over, lock, mine = threading.Event(), threading.Event(), threading.Lock(), threading.local()
found, tried = collections.defaultdict(list), collections.Counter()


def expect(good, promise, evidence):
    if not good:
        found[promise].append(evidence)


def connect(server, who, timeout):
    line = http.client.HTTPSConnection(f"172.30.0.{server}", 6443, timeout=timeout, context=tls[who])
    line.connect()
    return line


def ask(server, method, path, body=None, token=None):
    key, lines = (server, "token" if token else "admin"), vars(mine)
    headers = {"Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
    try:
        lines[key] = lines.get(key) or connect(*key, 15)
        lines[key].request(method, path, body and json.dumps(body), headers | ({"Authorization": "Bearer " + token} if token else {}))
        answer = lines[key].getresponse()
        text = answer.read()
        return answer.status, json.loads(text) if text.startswith(b"{") else {}
    except (OSError, http.client.HTTPException):
        time.sleep(0.1)
        return LOST if lines.pop(key, None) else UNSENT, {}


def retry(method, path, body=None, servers=SERVERS):
    until = time.monotonic() + 120
    while (answer := ask(random.choice(servers), method, path, body))[0] not in (200, 201, 409):
        if time.monotonic() > until:
            raise TimeoutError(f"{method} {path} on {servers}: {answer}")
        time.sleep(0.1)
    return answer[1]


def owner_label(meta):
    """The label `most` and the owner's UID. A repeated POST creates a Job again if the first one has expired meanwhile."""
    most = meta.get("labels", {}).get("most")
    return most and most + "." + "".join(owner["uid"] for owner in meta.get("ownerReferences", []))


def digest(thing):
    """What is judged of an object. Nothing older may be read once a client has seen it."""
    meta, phase = thing["metadata"], thing.get("status", {}).get("phase")
    with lock:
        newest[0] = max(newest[0], int(meta["resourceVersion"]))
    return {"name": meta.get("name"), "uid": meta.get("uid"), "rv": int(meta["resourceVersion"]),
            "content": [meta.get("labels", {}).get("side"), thing.get("data", {})], "most": owner_label(meta),
            "ended": "deletionTimestamp" in meta or phase in ("Succeeded", "Failed"), "phase": phase,
            "node": thing.get("spec", {}).get("nodeName")}


def client(rng, me, server, pause, stale):
    """Every write but `label`, which often changes nothing, carries a mark of its own."""
    versions, query = {}, "?resourceVersion=0" * stale
    while not faults_over.wait(rng.uniform(0, pause)) and len(ops) < OPERATIONS_MAX:
        verb, name = rng.choice("get get get list create create swap swap patch patch label label delete".split()), rng.choice(NAMES)
        op = {"verb": verb, "name": name, "server": server, "side": rng.choice("ab"), "data": {me: str(rng.getrandbits(48))},
              "expects": versions.get(name, 1), "after": newest[0], "began": time.monotonic()}
        labels, path = {"labels": {"side": op["side"]}}, f"{MAPS}/{name}"
        op["code"], answer = ask(server, *{
            "get": ("GET", path + query), "list": ("GET", MAPS + (query or "?limit=2")), "delete": ("DELETE", path),
            "create": ("POST", MAPS, {"metadata": {"name": name, **labels}, "data": op["data"]}),
            "swap": ("PUT", path, {"metadata": {"name": name, "resourceVersion": str(op["expects"]), **labels}, "data": op["data"]}),
            "patch": ("PATCH", path, {"data": op["data"]}), "label": ("PATCH", path, {"metadata": labels})}[verb])
        op["ended"] = time.monotonic()
        if verb == "list" and op["code"] == 200:
            op |= {"side": None, "rv": digest(answer)["rv"], "items": [digest(each) for each in answer["items"]]}
            while op["code"] == 200 and (page := answer["metadata"].get("continue")):
                op["code"], answer = ask(rng.choice(SERVERS), "GET", f"{MAPS}?limit=2&continue={page}")
                op["items"] += [digest(each) for each in answer.get("items", [])]
        elif op["code"] in (200, 201):
            op["got"] = {"uid": answer["details"]["uid"]} if verb == "delete" else digest(answer)
            versions[name] = op["got"].get("rv", 1)
        ops.append(op)


def informer(rng, path, home, side):
    """As an informer: initial events, then resumed by version. Without a home it changes its server every two seconds."""
    version = None
    while not over.wait(0.1):
        watch = {"path": path, "server": home or rng.choice(SERVERS), "side": side, "from": version, "events": []}
        listing = {"verb": "list", "server": watch["server"], "side": side, "items": [], "after": newest[0], "began": time.monotonic()}
        query = f"resourceVersion={version}" if version else "sendInitialEvents=true&resourceVersionMatch=NotOlderThan"
        query += "&timeoutSeconds=2" * (not home) + f"&labelSelector=side%3D{side}" * bool(side)
        watches.append(watch)
        with contextlib.suppress(OSError, ValueError, http.client.HTTPException):
            line = connect(watch["server"], "admin", 12 if home else 4)
            line.request("GET", f"{path}?watch=1&allowWatchBookmarks=true&{query}")
            for event in (json.loads(text) for text in line.getresponse()):
                if event.get("type", "ERROR") == "ERROR":
                    version = None if event.get("object", event).get("code") == 410 else version
                    break
                state = digest(event["object"]) | {"type": event["type"]}
                (watch["events"] if version else listing["items"]).append(state)
                if not version and event["type"] == "BOOKMARK":
                    watch["from"] = listing["items"].pop()["rv"]
                    ops.extend([listing | {"code": 200, "rv": state["rv"], "ended": time.monotonic()}] * (path == MAPS))
                version = watch["from"] and state["rv"]


def workload(kind, name, most, seconds, **spec):
    """The label `most` is OWNER.HOW_MANY_AT_ONCE. A Pod of the StatefulSet is known among processes by its time."""
    labels, job = {"most": f"{name}.{most}"}, kind == "jobs"
    pod = {"restartPolicy": "Never" if job else "Always", "terminationGracePeriodSeconds": 1,
           "containers": [{"name": "main", "image": os.environ["IMAGE"], "command": ["sleep", seconds]}]}
    spec |= {"parallelism": most} if job else {"replicas": most, "selector": {"matchLabels": labels}}
    retry("POST", f"/apis/{'batch' if job else 'apps'}/v1{NS}/{kind}",
          {"metadata": {"name": name}, "spec": spec | {"template": {"metadata": {"labels": labels}, "spec": pod}}})


def pods(rng):
    workload("replicasets", "rs", 3, "9999")
    workload("statefulsets", "sts", 2, "7777", podManagementPolicy="Parallel")
    while not faults_over.wait(2):
        tried["Jobs"] += 1
        workload("jobs", f"job{tried['Jobs']}", 2, "0.2", completions=3, ttlSecondsAfterFinished=1)
        for victim in rng.sample(seen := retry("GET", PODS + "?labelSelector=most+in+(rs.3,sts.2)")["items"], min(2, len(seen))):
            ask(rng.choice(SERVERS), "DELETE", f"{PODS}/{victim['metadata']['name']}")


def look_for_duplicate_pods():
    names = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "cmdline").read_bytes().split(b"\0")[:2] == [b"sleep", b"7777"]:
                names += [each for each in (process / "environ").read_bytes().split(b"\0") if each.startswith(b"HOSTNAME=")]
    expect(len(names) == len(set(names)), "two Pods of one name run", f"{names} at version {newest[0]}")


def rights(rng):
    """What was granted, revoked or defined through one server holds on any other that has answered a read since."""
    def holds(what, good, path, token=None):
        server = rng.choice(SERVERS)
        if ask(server, "GET", f"/api/v1{NS}")[0] == 200 and (code := ask(server, "GET", path, None, token)[0]) in (200, 401, 403, 404):
            tried["grants, revocations and definitions"] += 1
            expect(code in good, what, f"{code} from h{server}")

    def remove(path):
        while ask(rng.choice(SERVERS), "GET", path)[0] != 404 and not over.wait(0.05):
            ask(rng.choice(SERVERS), "DELETE", path)
    while not faults_over.wait(0.5):
        name, accounts = f"n{rng.getrandbits(32)}", f"/api/v1{NS}/serviceaccounts"
        retry("POST", accounts, {"metadata": {"name": name}})
        token = retry("POST", f"{accounts}/{name}/token", {"spec": {}})["status"]["token"]
        retry("POST", RBAC + "/rolebindings", {"metadata": {"name": name}, "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"},
                                               "subjects": [{"kind": "ServiceAccount", "name": name}]})
        holds("a granted right is refused", [200], MAPS, token)
        remove(f"{RBAC}/rolebindings/{name}")
        holds("a revoked right works", [403], MAPS, token)
        remove(f"{accounts}/{name}")
        holds("a deleted token works", [401, 403], MAPS, token)  # upstream remembers tokens for 10 s
        version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
        retry("POST", CRDS, {"metadata": {"name": "things.example.com"}, "spec": {
            "group": "example.com", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"}, "versions": [version]}})
        holds("a new kind is not served", [200], "/apis/example.com/v1/things")
        remove(CRDS + "/things.example.com")


def shell(command):
    return subprocess.run(["bash", "-c", command], stdout=subprocess.PIPE, text=True, timeout=60, check=False).stdout.strip()


def inject_faults(rng, kinds, seconds):
    began, bag = time.monotonic(), []
    while time.monotonic() < began + seconds and (bag := bag or rng.sample(kinds, len(kinds))):
        kind, hold, anyone, aim = bag.pop(), rng.uniform(1.5, 3), rng.choice(SERVERS), rng.random()
        victim = int(shell(f"leader_by {anyone}") or anyone) if aim < 0.7 or kind in ("pause", "stall") else anyone
        print(f"{time.monotonic() - began:5.1f} s, version {newest[0]}: {kind} h{victim}", flush=True)
        version_before = newest[0]
        shell(f"begin_{kind} {victim}")
        time.sleep(0.5 if kind in ("slow_disk", "transfer", "rejoin", "blackout") else hold)
        for _ in range(24 * (kind == "snapshot")):
            retry("PATCH", BALLAST + "/ballast", {"data": {"x": rng.randbytes(250_000).hex()}}, list(set(SERVERS) - {victim}))
        shell(f"[ -z \"$(type -t end_{kind})\" ] || end_{kind} {victim}; heal")
        for server in SERVERS:
            retry("GET", BALLAST + "?limit=1", servers=[server])
        if kind == "rejoin":
            wipes.append({"node": f"h{victim}", "from": version_before, "to": newest[0]})
        tried["faults"] += 1


def model(op, state):
    """The status with which one lone server answers in this state, and the content that it leaves."""
    verb, content = op["verb"], state and state["content"]
    if verb == "create":
        return (409, content) if state else (201, [op["side"], op["data"]])
    if not state or (verb == "swap" and op["expects"] != state["rv"]):
        return 409 if state or (verb, op["code"]) == ("swap", 409) else 404, content  # a swap may lose against a deletion
    return 200, {"get": content, "delete": None, "swap": [op["side"], op["data"]], "label": [op["side"], content[1]],
                 "patch": [content[0], content[1] | op["data"]]}[verb]


def judge_pods(watches, wipes):
    """A Job replaces a Pod that was lost when its host was switched off and wiped. No other fault may cost a Pod."""
    lives = collections.defaultdict(list)
    for event in (event for watch in watches if watch["path"] == PODS for event in watch["events"] if event["name"]):
        lives[event["most"], event["uid"]].append(event)
    spans, kept = [], collections.defaultdict(list)
    for (most, _), life in lives.items():
        born, last = min(event["rv"] for event in life), max(life, key=lambda event: event["rv"])
        ended = min((event["rv"] for event in life if event["ended"] or event["type"] == "DELETED"), default=sys.maxsize)
        spans.append((most, born, ended))
        was_wiped = any(wipe["node"] == last["node"] and born <= wipe["to"] and wipe["from"] < ended < sys.maxsize for wipe in wipes)
        if most.startswith("job") and (last["phase"] == "Succeeded" or not was_wiped):
            kept[most].append(f"{last['name']} on {last['node']} from {born} to {ended}: {last['phase']}")
    tried["Pods"] = len(spans)
    for most, born, _ in spans:
        beside = sum(other == most and since <= born < until for other, since, until in spans)
        expect(beside <= int(most.split(".")[1]), "a controller has too many Pods", f"{most}: {beside} at version {born}")
    for its_pods in kept.values():
        expect(len(its_pods) <= 3, "a Job made too many Pods", its_pods)


def judge(ops, watches, wipes):
    # The past of each name: what anybody was shown, and the deletions that watches without a selector told.
    plain = [watch for watch in watches if watch["path"] == MAPS and not watch["side"] and watch["events"]]
    events = sorted((event for watch in plain for event in watch["events"] if event["name"]), key=lambda event: -event["rv"])
    past, made = collections.defaultdict(lambda: {0: None}), set()
    shown = [state for op in ops for state in op.get("items", [op.get("got", {})]) if "rv" in state]
    for state in shown + [event for event in events if event["type"] != "DELETED"]:
        known = past[state["name"]].setdefault(state["rv"], state)
        expect((known["uid"], known["content"]) == (state["uid"], state["content"]), "a version has two contents", state)
    for event in {event["uid"]: event for event in events if event["type"] == "DELETED"}.values():
        past[event["name"]][event["rv"]] = None
    order = {name: sorted(states) for name, states in past.items()}
    steps = sorted((rv, name, past[name][was], past[name][rv]) for name, rvs in order.items() for was, rv in zip(rvs, rvs[1:]))
    horizon, rvs = min(watch["from"] for watch in plain), {step[0] for step in steps}
    for since, told in sorted((watch["from"], [event["rv"] for event in watch["events"]]) for watch in plain):
        if since <= horizon:  # nothing is judged beyond a stretch that no watch has covered without a gap
            horizon = max(horizon, min({rv - 1 for rv in rvs - set(told) if rv > since} | {told[-1]}))

    def selected(state, side):
        return bool(state) and side in (None, state["content"][0])

    def fits(op):
        rvs, got = order[op["name"]], op.get("got", {})
        for i in range(bisect.bisect_right(rvs, op["after"]) - 1, bisect.bisect_left(rvs, op["before"])):
            state, rv = past[op["name"]][rvs[i]], rvs[i + 1] if i + 1 < len(rvs) else op["before"]
            (code, content), then = model(op, state), past[op["name"]].get(rv)
            if code == op["code"] and content == (state and state["content"]) and (not got or got["rv"] == state["rv"]):
                return True
            if code == op["code"] and rv < op["before"] and rv not in made and content == (then and then["content"]) \
                    and got and got["uid"] == (then or state)["uid"] and got.get("rv", rv) == rv:
                made.add(rv)
                return True
        return False

    writes = sorted((op["began"], op["got"]["rv"]) for op in ops if op["verb"] in ("create", "swap", "patch") and "got" in op)
    least, unknown = list(itertools.accumulate((rv for _, rv in reversed(writes)), min, initial=horizon + 1)), []
    for op in ops:
        op["before"] = least[len(writes) - bisect.bisect_left(writes, (op["ended"],))]
        beyond = op["before"] > horizon < steps[-1][0]
        unknown += [op] * (op["verb"] not in ("get", "list") and (beyond or op["code"] in UNKNOWN))
        tried["operations not judged" if beyond else "operations"] += op["code"] != UNSENT
        if op["verb"] == "list" and op["code"] == 200 and not beyond:
            then = [past[name][rvs[bisect.bisect_right(rvs, op["rv"]) - 1]] for name, rvs in sorted(order.items())]
            whole = [(state["name"], state["rv"]) for state in then if selected(state, op["side"])]
            is_last = op["before"] > horizon  # no later write of a ConfigMap bounds its version
            expect(op["after"] <= op["rv"] and (is_last or op["rv"] < op["before"]), "a list is stale",
                   {key: op[key] for key in ("server", "after", "rv", "before")})
            expect(whole == sorted((each["name"], each["rv"]) for each in op["items"]), "a list is no snapshot", op)
        elif op["verb"] != "list" and op["code"] in (200, 201, 404, 409) and not beyond:
            expect(fits(op), f"no state of its time explains a {op['code']} to {op['verb']}", op)
    for rv, name, was, now in (step for step in steps if step[0] not in made and step[1] in NAMES and step[0] <= horizon):
        fitting = [op for op in unknown if op["name"] == name and op["after"] < rv and model(op, was)[1] == (now and now["content"])]
        expect(fitting, "a refused write happened, or one happened twice", (rv, name, now))
        unknown = [op for op in unknown if op not in fitting[:1]]
    for watch in (each for each in watches if each["path"] == MAPS and each["events"]):
        due = [(rv, name, kind) for rv, name, was, now in steps if watch["from"] < rv <= watch["events"][-1]["rv"]
               and (kind := EVENTS.get((selected(was, watch["side"]), selected(now, watch["side"]))))]
        told, rvs = [(e["rv"], e["name"], e["type"]) for e in watch["events"] if e["name"]], [e["rv"] for e in watch["events"]]
        tried["watch events"] += len(told)
        sound = told == due if rvs[-1] <= horizon else watch["side"] or {each[0] for each in due} <= set(rvs)
        expect(sound and rvs == sorted(rvs), "a watch skips, repeats or disorders events",
               f"h{watch['server']} lacks {sorted(set(due) - set(told))[:2]}, adds {sorted(set(told) - set(due))[:2]}")
    judge_pods(watches, wipes)


def main():
    parser = argparse.ArgumentParser()
    for name, default in {"pki": "", "seed": 1, "seconds": 50, "faults": ",".join(FAULTS), "save": os.devnull}.items():
        parser.add_argument("--" + name, type=type(default), default=default)
    parser.add_argument("--stale-reads", action="store_true")
    seeds = random.Random((options := parser.parse_args()).seed)
    tls.update({who: ssl.create_default_context(cafile=f"{options.pki}/ca.crt") for who in ("admin", "token")})
    tls["admin"].load_cert_chain(f"{options.pki}/admin.crt", f"{options.pki}/admin.key")
    threading.excepthook = lambda failure: expect(False, "a client gave up", repr(failure.exc_value))

    def spawn(work, *arguments):
        (thread := threading.Thread(target=work, args=(random.Random(seeds.random()), *arguments), daemon=True)).start()
        return thread
    retry("POST", "/api/v1/namespaces", {"metadata": {"name": "history"}})
    retry("POST", BALLAST, {"metadata": {"name": "ballast"}})
    for terms in [(path, home, None) for path in (MAPS, PODS) for home in SERVERS] + [(MAPS, 0, None), (MAPS, 0, "a"), (MAPS, 2, "b")]:
        spawn(informer, *terms)
    time.sleep(1)
    # Slow clients have idle connections, and so still ask a server at which the quick ones are stuck.
    workers = [spawn(client, f"c{server}{i}", server, pause, options.stale_reads)
               for server in SERVERS for i, pause in enumerate((0.03, 0.03, 0.5, 2, 2, 3))] + [spawn(pods), spawn(rights)]
    faults = spawn(inject_faults, options.faults.split(","), min(options.seconds, 3600) - 10)
    while faults.join(0.25) or faults.is_alive():
        look_for_duplicate_pods()
    faults_over.set()
    for worker in workers:
        worker.join(90)
    for side in "ab":  # a last event for every watch, so that what it lacks shows
        retry("POST", MAPS, {"metadata": {"name": "last-" + side, "labels": {"side": side}}})
    for path in (f"/api/v1/{kind}" for kind in ("configmaps", "pods", "serviceaccounts", "nodes", "events", "namespaces")):
        first = retry("GET", path)
        same = f"{path}?resourceVersionMatch=Exact&resourceVersion={first['metadata']['resourceVersion']}"
        expect(all(retry("GET", same, servers=[n])["items"] == first["items"] for n in SERVERS), "servers differ in the end", path)
    time.sleep(1)
    over.set()
    pathlib.Path(options.save).write_text(history := json.dumps([ops, watches, wipes]), encoding="utf-8")
    judge(*json.loads(history))
    for promise, evidence in found.items():
        print(f"WRONG, {len(evidence)} times: {promise}: {str(evidence[0])[:400]}")
    print("answers:", dict(collections.Counter(op["code"] for op in ops)), "(0: not sent, 1: no answer); slowest refusal:",
          f"{max((op['ended'] - op['began'] for op in ops if op['code'] >= 500), default=0):.1f} s")
    print(", ".join(f"{count} {what}" for what, count in sorted(tried.items())) + f": {sum(map(len, found.values()))} violations")
    return 1 if found or not tried["operations"] or not tried["faults"] else 0


if __name__ == "__main__":
    sys.exit(main())
