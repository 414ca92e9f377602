# SPDX-License-Identifier: GPL-2.0-or-later
"""[sig-storage] Volumes of ConfigMaps, Secrets, fields of the Pod, and empty ones: upstream test/e2e/common/storage,
test/e2e/storage/{subpath,empty_dir_wrapper}.go."""
from cluster import IMAGE
from containers_tests import CONFIG, RESOURCES, config_map, secret
from replay import contains, equal, replays


def source(kind, name, items=None, mode=None, projected=False, optional=None):
    """A volume source with files of a ConfigMap or Secret, alone or projected."""
    one = {"name" if projected or kind == "configMap" else "secretName": name}
    if items:
        one["items"] = items
    if optional is not None:
        one["optional"] = optional
    whole = {"projected": {"sources": [{kind: one}]}} if projected else {kind: one}
    if mode is not None:
        next(iter(whole.values()))["defaultMode"] = mode
    return whole


def mounted(volumes, **more):
    """The parts of a Pod that mount volumes by name at /NAME."""
    mounts = [{"name": name, "mountPath": "/" + name, **more} for name in volumes]
    return {"volumes": [{"name": name, **volume} for name, volume in volumes.items()], "more": {"volumeMounts": mounts}}


# --- ConfigMaps and Secrets as files

def consumed(t, make, kind, projected, mapped=None, mode=None, context=None, expected="644"):
    make(t, "given")
    items = [{"key": "data-2", "path": "path/to/data-2", **mapped}] if mapped is not None else None
    path = "/one/path/to/data-2" if items else "/one/data-2"
    volume = source(kind, "given", items, mode, projected)
    pod = t.pod(f"stat -Lc %a {path}; cat {path} {path.replace('one', 'two')}", securityContext=context or {}, **mounted({"one": volume, "two": volume}))
    equal("mode and content", t.output(pod), f"{expected}\nvalue-2value-2")


def reflected(t, make, kind, projected):
    """One object comes, one changes, one goes; the files follow."""
    plural = kind.lower() + "s"
    make(t, "updated", {"data-1": "value-1"})
    make(t, "deleted", {"data-1": "value-1"})
    volumes = {name: source(kind, name, projected=projected, optional=True) for name in ("created", "updated", "deleted")}
    t.ready(t.pod(name="reader", **mounted(volumes)))
    equal("at first", t.exec("reader", "cat /updated/data-1 /deleted/data-1; ls /created"), "value-1value-1")
    t.delete(plural, "deleted")
    made = make(t, "created", {"data-1": "value-1"})
    t.patch(plural, "updated", {"data": {"data-1": None, "data-3": made["data"]["data-1"]}})
    t.until("all three are seen", lambda: t.exec("reader", "cat /created/data-1 /updated/data-3; ls /deleted /updated | xargs") ==
            "value-1value-1/deleted: /updated: data-3\n")


def updated(t, projected):
    config_map(t, "changing", {"data-1": "value-1"})
    t.ready(t.pod(name="reader", **mounted({"one": source("configMap", "changing", projected=projected)})))
    equal("at first", t.exec("reader", "cat /one/data-1"), "value-1")
    t.patch("configmaps", "changing", {"data": {"data-1": "value-2"}})
    t.until("the change is seen", lambda: t.exec("reader", "cat /one/data-1") == "value-2")


USER = {"runAsUser": 1000}
for prefix, make, kind, projected in (("ConfigMap ", config_map, "configMap", False), ("Projected configMap ", config_map, "configMap", True),
                                      ("Secrets ", secret, "secret", False), ("Projected secret ", secret, "secret", True)):
    def case(name, function, *more):
        replays(f"[sig-storage] {prefix}{name}", *more)(function)
    given = (make, kind, projected)
    volume = "should be consumable from pods in volume"
    case(volume, consumed, *given)
    case(volume + " with defaultMode set", consumed, *given, None, 0o400, None, "400")
    case(volume + " with mappings", consumed, *given, {})
    case(volume + f" with mappings and Item {'m' if make is config_map else 'M'}ode set", consumed, *given, {"mode": 0o400}, None, None, "400")
    case("optional updates should be reflected in volume", reflected, *given)
    if make is config_map:
        case(volume + " as non-root", consumed, *given, None, None, USER)
        case(volume + " with mappings as non-root", consumed, *given, {}, None, USER)
        case("should be consumable in multiple volumes in the same pod", consumed, *given)
        case("updates should be reflected in volume", updated, projected)
    else:
        case(volume + " as non-root with defaultMode and fsGroup set", consumed, *given, None, 0o440, {**USER, "fsGroup": 1001}, "440")
        case("should be consumable in multiple volumes in a pod", consumed, *given)


@replays("[sig-storage] ConfigMap binary data should be reflected in volume")
def binary(t):
    config_map(t, "mixed", binaryData={"dump.bin": "3q0="})
    pod = t.pod("cat /one/data-1; xxd -p /one/dump.bin", **mounted({"one": source("configMap", "mixed")}))
    equal("content", t.output(pod), "value-1dead\n")


@replays("[sig-storage] Secrets should be able to mount in a volume regardless of a different secret existing with same name in different namespace")
def same_name(t):
    other = t.namespace + "-other"
    t.create("namespaces", {"metadata": {"name": other}})
    t.extra.append(("namespaces", other))
    t.create("secrets", {"metadata": {"name": "given"}, "data": {"data-2": "eA=="}}, namespace=other)
    consumed(t, secret, "secret", False)


@replays("[sig-storage] ConfigMap should be immutable if `immutable` field is set", config_map, "configmaps")
@replays("[sig-storage] Secrets should be immutable if `immutable` field is set", secret, "secrets")
def immutable(t, make, plural):
    def change(**fields):
        return t.change(plural, "fixed", lambda item: item.update(fields))
    value = make(t, "fixed")["data"]["data-1"]
    change(data={"new": value})
    change(immutable=True)
    t.refused(422, "field is immutable when `immutable` is set", change, data={"other": value})
    t.refused(422, "field is immutable when `immutable` is set", change, immutable=False)
    t.patch(plural, "fixed", {"metadata": {"labels": {"still": "possible"}}})
    t.delete(plural, "fixed")


# --- Fields of the Pod as files

def downward(projected, items, mode=None):
    whole = {"projected": {"sources": [{"downwardAPI": {"items": items}}]}} if projected else {"downwardAPI": {"items": items}}
    if mode is not None:
        next(iter(whole.values()))["defaultMode"] = mode
    return whole


def resource_file(name, container="main"):
    return {"path": name, "resourceFieldRef": {"containerName": container, "resource": RESOURCES[name]}}


def pod_name(t, projected, mode=None, item_mode=None, expected="644"):
    item = {"path": "podname", "fieldRef": {"fieldPath": "metadata.name"}, **({"mode": item_mode} if item_mode else {})}
    pod = t.pod("stat -Lc %a /one/podname; cat /one/podname", name="named", **mounted({"one": downward(projected, [item], mode)}))
    equal("mode and content", t.output(pod), f"{expected}\nnamed")


def resource_value(t, projected, name, expected):
    pod = t.pod(f"cat /one/{name}", **mounted({"one": downward(projected, [resource_file(name)])}))
    if expected:
        pod["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "250m", "memory": "32Mi"}, "limits": {"cpu": "1250m", "memory": "64Mi"}}
        return equal("content", t.output(pod), expected)
    equal("what the node can give", int(t.output(pod)) > 0, True)


def modified(t, projected, field):
    volume = downward(projected, [{"path": field, "fieldRef": {"fieldPath": "metadata." + field}}])
    t.ready(t.pod(name="reader", **{field: {"key1": "value1"}}, **mounted({"one": volume})))
    contains("at first", t.exec("reader", f"cat /one/{field}"), 'key1="value1"')
    t.patch("pods", "reader", {"metadata": {field: {"key3": "value3"}}})
    t.until("the change is seen", lambda: 'key3="value3"' in t.exec("reader", f"cat /one/{field}"))


for prefix, projected in (("[sig-storage] Downward API volume should ", False), ("[sig-storage] Projected downwardAPI should ", True)):
    replays(prefix + "provide podname only", projected)(pod_name)
    replays(prefix + "set DefaultMode on files", projected, 0o400, None, "400")(pod_name)
    replays(prefix + "set mode on item file", projected, None, 0o400, "400")(pod_name)
    for text, name, expected in (("cpu limit", "CPU_LIMIT", "2"), ("cpu request", "CPU_REQUEST", "1"),
                                 ("memory limit", "MEMORY_LIMIT", "67108864"), ("memory request", "MEMORY_REQUEST", "33554432")):
        replays(prefix + "provide container's " + text, projected, name, expected)(resource_value)
    for text in ("cpu", "memory"):
        replays(prefix + f"provide node allocatable ({text}) as default {text} limit if the limit is not set", projected, text.upper() + "_LIMIT", "")(resource_value)
    replays(prefix + "update labels on modification", projected, "labels")(modified)
    replays(prefix + "update annotations on modification", projected, "annotations")(modified)


@replays("[sig-storage] Projected combined should project all components that make up the projection API")
def combined(t):
    config_map(t)
    secret(t)
    sources = [{"secret": {"name": "keys", "items": [{"key": "data-1", "path": "secret-data"}]}},
               {"configMap": {"name": "settings", "items": [{"key": "data-1", "path": "configmap-data"}]}},
               {"downwardAPI": {"items": [{"path": "podname", "fieldRef": {"fieldPath": "metadata.name"}}]}}]
    pod = t.pod("cat /all/podname /all/secret-data /all/configmap-data", name="combined", **mounted({"all": {"projected": {"sources": sources}}}))
    equal("content", t.output(pod), "combinedvalue-1value-1")


# --- emptyDir

def empty(t, user, mode, medium):
    script = f"f=/one/file; echo new > $f; chmod {mode} $f; stat -c %a $f; cat $f; stat -f -c %T /one"
    volume = {"emptyDir": {"medium": "Memory"} if medium == "tmpfs" else {}}
    context = {"runAsUser": user, "seLinuxOptions": {"level": "s0"}}
    said = t.output(t.pod(script, securityContext=context, **mounted({"one": volume}))).split()
    equal("mode and content", said[:2], [mode, "new"])
    equal("tmpfs", said[2] == "tmpfs", medium == "tmpfs")


for who, user in (("root", 0), ("non-root", 1001)):
    for mode in ("644", "666", "777"):
        for medium in ("default", "tmpfs"):
            replays(f"[sig-storage] EmptyDir volumes should support ({who},0{mode},{medium})", user, mode, medium)(empty)


@replays("[sig-storage] EmptyDir volumes volume on default medium should have the correct mode", {})
@replays("[sig-storage] EmptyDir volumes volume on tmpfs should have the correct mode", {"medium": "Memory"})
def empty_mode(t, fields):
    equal("permissions", t.output(t.pod("stat -c %a /one", **mounted({"one": {"emptyDir": fields}})))[-4:], "777\n")


@replays("[sig-storage] EmptyDir volumes pod should support shared volumes between containers")
def shared(t):
    pod = t.pod("until [ -e /one/file ]; do sleep 0.1; done; sleep 1000", name="sharing", **mounted({"one": {"emptyDir": {}}}))
    writer = {"name": "sub", "image": IMAGE, "command": ["sh", "-c", "echo Hello > /two/file; sleep 1000"], "volumeMounts": [{"name": "one", "mountPath": "/two"}]}
    pod["spec"]["containers"].append(writer)
    t.ready(pod)
    t.until("the file is there", lambda: t.exec("sharing", "cat /one/file || true") == "Hello\n")


WRAPPER = "[sig-storage] EmptyDir wrapper volumes should not "


@replays(WRAPPER + "conflict")
def no_conflict(t):
    config_map(t)
    secret(t)
    t.ready(t.pod(**mounted({"one": source("secret", "keys"), "two": source("configMap", "settings")})))


@replays(WRAPPER + "cause race condition when used for configmaps")
def no_race(t):
    volumes = {}
    for i in range(50):
        config_map(t, f"racey-{i}", {"data-1": "value-1"})
        volumes[f"racey-{i}"] = source("configMap", f"racey-{i}", [{"key": "data-1", "path": "data-1"}])
    pod = t.pod(labels={"name": "racey"}, **mounted(volumes))
    template = {"metadata": {"labels": {"name": "racey"}}, "spec": pod["spec"]}
    t.create("replicationcontrollers", {"metadata": {"name": "racey"}, "spec": {"replicas": 5, "selector": {"name": "racey"}, "template": template}})
    t.until("all five run", lambda: [p["status"].get("phase") for p in t.list("pods", "name=racey")] == ["Running"] * 5)


# --- subPath of volumes that the node writes

SUBPATH = "[sig-storage] Subpath Atomic writer volumes should support subpaths with "
ITEMS = [{"key": "data-1", "path": "sub/file"}]
FIELDS = [{"path": "sub/file", "fieldRef": {"fieldPath": "metadata.labels['say']"}}]


@replays(SUBPATH + "configmap pod", source("configMap", "settings", ITEMS))
@replays(SUBPATH + "configmap pod with mountPath of existing file", source("configMap", "settings", ITEMS), "sub/file", "/etc/passwd")
@replays(SUBPATH + "secret pod", source("secret", "keys", ITEMS))
@replays(SUBPATH + "projected pod", source("configMap", "settings", ITEMS, projected=True))
@replays(SUBPATH + "downward pod", downward(False, FIELDS))
def sub_path(t, volume, path="sub", at="/at"):
    config_map(t)
    secret(t)
    mount = {"name": "one", "mountPath": at, "subPath": path}
    read = f"cat {at}" if path != "sub" else f"cat {at}/file"
    pod = t.pod(read, labels={"say": "value-1"}, volumes=[{"name": "one", **volume}], more={"volumeMounts": [mount]})
    equal("content", t.output(pod), CONFIG["data-1"])
