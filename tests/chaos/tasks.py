# SPDX-License-Identifier: GPL-2.0-or-later
"""What an operator does during the faults, one task after another."""
import ipaddress
import random
import re
import time

import client
import workloads
from devices import DATA, Device, devices, named, servers
from network import API_VIP
from report import counts, say
from system import must, until


def on_any_server(attempt, what, without=None):
    """Repeats attempt(server) on servers that have no fault, until it succeeds."""
    results = [None]

    def once():
        idle = [server for server in servers() if server is not without and not server.busy.locked()]
        return idle and (results.append(attempt(random.choice(idle))) or results[-1])
    assert until(240, once, 2), f"{what} did not succeed: {results[-1]}"
    return results[-1]


def command(words, done_before=None, without=None):
    """`done_before` matches the refusal that follows an attempt whose answer was lost."""
    def attempt(server):
        outcome = server.coracle(words, 30)
        if not outcome:
            say(f"coracle {words} on {server.name}: {outcome.errors[:300]}")
        return outcome._replace(code=0) if done_before and re.search(done_before, outcome.errors) else outcome
    return on_any_server(attempt, "coracle " + words, without).out


def join_options(device):
    token = command(f"token create --role {device.role}", without=device)
    return {"token": token, "join": [server.ip for server in servers() if server is not device] + [API_VIP]}


def pod_range(device):
    status, node = client.ask("GET", "/api/v1/nodes/" + device.name)
    return node.get("spec", {}).get("podCIDR") if status == 200 else None


def uses_range_of_its_node(device):
    wanted, bridge = pod_range(device), device.run("ip -4 -o addr show coracle0").out
    used = {ipaddress.ip_interface(each).network for each in re.findall(r"inet (10\.42\.\S+)", bridge)}
    return wanted and used == {ipaddress.ip_network(wanted)}


def rejoin(rng):
    """A server is removed and joins again, with a blank card or without its store."""
    device, is_blank = named(rng.choice(["h1", "h3"])), rng.random() < 0.5
    with device.busy:
        say(f"task: {device.name} is removed, and joins with {'a blank' if is_blank else 'its'} card")
        command(f"member remove {device.name}", "no member|not a member|not found", device)
        options = join_options(device)
        if is_blank:
            device.cut_power()
            device.flash()
            device.boot()
        else:
            must(device.coracle("supervisor stop"))
            device.run(f"mv {DATA}/store {DATA}/store.former")
        device.start(**options)
        assert until(240, lambda: client.ask("GET", "/readyz", None, device.ip)[0] == 200, 1), f"{device.name} does not join again"


def rotate(_):
    say("task: the key of the Secrets and the CA are rotated")
    command("secrets rotate")
    command("certificate rotate-ca", "already")
    on_any_server(client.log_in, "coracle kubeconfig")
    time.sleep(5)
    command("certificate rotate-ca --finish", "no rotation|no CA rotation")
    on_any_server(client.log_in, "coracle kubeconfig")


def replace_node(rng):
    """A Node is deleted while its device is off, a new device gets its Pod range, and the first one returns."""
    absent, successor = rng.choice(devices), Device(8, "agent")
    with absent.busy, successor.busy:
        taken = until(180, lambda: pod_range(absent))
        say(f"task: the Node {absent.name} is deleted, and {successor.name} takes {taken}")
        absent.cut_power()
        absent.has_stale_range = True
        client.delete("/api/v1/nodes/" + absent.name)
        successor.power_on(**join_options(successor))
        devices.append(successor)
        workloads.put_static(None)
        given = until(180, lambda: pod_range(successor))
        assert given == taken, f"{successor.name} got {given}, so nobody competes for {taken}"
        time.sleep(rng.choice([0, 3, 10]))
        absent.power_on()
        assert until(240, lambda: uses_range_of_its_node(absent), 1), f"{absent.name} does not use the Pod range of its Node"
        time.sleep(5)  # for Pods with former addresses to stop
        absent.has_stale_range = False


TASKS = {"rejoin": rejoin, "rotate": rotate, "replace": replace_node}


def perform(names, seconds, rng):
    for name in rng.sample(names, len(names)):
        time.sleep(seconds * rng.uniform(0.02, 0.1))
        TASKS[name](rng)
        counts["tasks"] += 1
        say("done:", name)
