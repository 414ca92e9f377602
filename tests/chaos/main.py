# SPDX-License-Identifier: GPL-2.0-or-later
"""One run: a cluster starts, works under faults, converges, is emptied and stops. The seed fixes the plan, but not the timing."""
import argparse
import functools
import glob
import os
import random
import re
import signal
import sys
import threading
import time

import churn
import client
import convergence
import faults
import invariants
import leaks
import manifests
import network
import records
import registry
import streams
import tasks
import webhook
import workloads
from devices import DATA, Device, devices, servers
from objects import FAR_NODE
from report import counts, say, violation, violations
from system import background, fork_random, in_parallel, read, repeat, reporting_errors, until

TOKEN = "chaos1.0123456789abcdef"


def parse_options():
    def some_of(known):
        def parse(text):
            names = [name for name in text.split(",") if name]
            if unknown := set(names) - set(known):
                raise argparse.ArgumentTypeError(f"unknown: {', '.join(unknown)}; expected some of {','.join(known)}")
            return names
        return parse
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, required=True)
    parser.add_argument("--seconds", type=int, default=80, help="how long the faults last")
    parser.add_argument("--servers", type=int, choices=(3, 5), default=3)
    parser.add_argument("--far", choices=("routed", "nat"), help="how the far agent is connected; by default, even seeds use NAT")
    parser.add_argument("--encryption", choices=("none", "wireguard"), help="by default, the seeds 2, 3, 6, 7 and so on use WireGuard")
    parser.add_argument("--faults", type=some_of(faults.FAULTS), default=faults.ALL, help="kinds, separated by commas")
    parser.add_argument("--gentle", action="store_true", help="only faults that end no daemon, so that its leaks add up")
    parser.add_argument("--tasks", type=some_of(tasks.TASKS), default=list(tasks.TASKS), help="the operator's, separated by commas")
    parser.add_argument("--patience", type=int, default=240, help="seconds that the cluster has to converge")
    parser.add_argument("--linger", type=int, default=0, help="seconds for which a cluster that does not converge stays up")
    return parser.parse_args()


def start_cluster(options, rng):
    is_behind_nat = options.far == "nat" if options.far else options.seed % 2 == 0
    network.add_far_subnet(is_behind_nat)
    encryption = options.encryption or ("wireguard" if options.seed % 4 >= 2 else "none")
    network.is_encrypted = encryption == "wireguard"
    if is_behind_nat and not network.is_encrypted:
        workloads.isolated_nodes.append(FAR_NODE)
    for service in (registry, webhook, records):
        service.start()
    devices.extend(Device(number, "server") for number in range(1, options.servers + 1))
    devices.extend([Device(6, "agent"), Device(7, "agent", network.FAR)])
    first = devices[0]
    first.power_on(token=TOKEN, **{"pod-encryption": encryption})
    assert until(120, lambda: client.log_in(first)), "the first server does not start"
    for device in devices[1:]:
        device.power_on(token=TOKEN, join=[first.ip, network.API_VIP])
    invariants.start()
    assert until(180, lambda: len(client.items("/api/v1/nodes")) == len(devices)), "not all devices join"
    workloads.create()
    for application in manifests.applications:
        application.install(rng)


def work_under_faults(options, rng):
    stop, faults.end = threading.Event(), time.monotonic() + options.seconds
    webhook.Webhook.failure_rate = 0.05
    activities = churn.ACTIVITIES | {streams.use_stream: 2, manifests.moved.move: 6}
    activities |= {functools.partial(workloads.update, name): pause for name, (_, pause) in workloads.UPDATES.items()}
    threads = [repeat(work, pause, fork_random(rng), stop) for work, pause in activities.items()]
    threads += [background(manifests.move_then_withdraw, fork_random(rng), options.seconds * rng.uniform(0.05, 0.4)),
                background(tasks.perform, options.tasks, options.seconds, fork_random(rng))]
    kinds, longest = (faults.GENTLE, 20) if options.gentle else (options.faults, max(faults.DURATIONS))
    injectors = [background(faults.inject, kinds, longest, fork_random(rng)) for _ in range(2) if kinds]
    time.sleep(options.seconds)
    stop.set()
    webhook.Webhook.failure_rate = 0
    for thread in injectors + threads:
        thread.join()
    say("the faults are over")
    workloads.put_latest()
    churn.remove_leftovers()


def check_backups():
    for server in servers():
        for name in map(os.path.basename, glob.glob(server.path(DATA + "/backups/*.backup"))):
            outcome = server.coracle(f"backup verify {DATA}/backups/{name}")
            counts["backups verified"] += bool(outcome)
            if not outcome and os.path.exists(server.path(f"{DATA}/backups/{name}")):  # else a newer one has replaced it
                violation(f"backup {name}: {outcome}")


def empty_cluster():
    invariants.release_claims()
    for device in devices:
        (device.folder / "pods/static.json").unlink()
    for application in manifests.applications:
        application.remove(application.files)
        client.delete("/api/v1/namespaces/" + application.name)
    client.delete("/api/v1/namespaces/chaos")


def check_logs():
    """The test sends only SIGKILL and SIGTERM. The watchdog sends SIGABRT, and the test build aborts when its event loop blocks."""
    time.sleep(1.5)  # for the copies of the logs
    alarming = r"killed by signal (?!9|15)|killing the daemon|blocking call on the event loop|Sanitizer|runtime error: |config: (an|check)"
    for device in devices:
        log = read(device.folder / "log")
        if device.stalls:
            log = re.sub(r"killing the daemon: no response(?s:.*?)killed by signal \d+", "", log, count=device.stalls)
        for line in log.splitlines():
            if re.search(alarming, line):
                violation(f"{device.name}: {line}")


def run_phases(options, rng):
    def settle(phase, is_empty=False):
        has_converged = convergence.settle(phase, options.patience, is_empty)
        if not has_converged and options.linger:
            say(f"lingering; the devices' first processes are {[(device.name, device.init) for device in devices]}")
            time.sleep(options.linger)
        return has_converged

    start_cluster(options, rng)
    if not settle("start"):
        return
    invariants.protect_claims()
    manifests.moved.remember_deployment()
    leaks.check("start")
    work_under_faults(options, rng)
    if not settle("pruned"):
        return
    manifests.moved.check_deployment_is_the_same()
    manifests.pruned.install(rng)
    churn.check_things()
    streams.check_every_node(rng)
    check_backups()
    if not settle("restored"):
        return
    leaks.check("restored")
    empty_cluster()
    if not settle("empty", is_empty=True):
        return
    leaks.check("empty")
    invariants.stop.set()
    in_parallel(functools.partial(leaks.check_stop, device) for device in devices)


def main():
    options = parse_options()
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(2))
    try:
        with reporting_errors():
            run_phases(options, random.Random(options.seed))
    finally:
        for device in devices:
            device.thaw()  # or its processes could never end
    check_logs()
    say(dict(sorted(counts.items())))
    say(", ".join(f"{counts[what]} {what}" for what in ("faults", "tasks", "manifest moves", "records", "whole streams")))
    return 1 if violations else 0


if __name__ == "__main__":
    sys.exit(main())
