# SPDX-License-Identifier: GPL-2.0-or-later
"""The faults. Each is a function of a device, a duration and a random source, and has ended when it returns."""
import signal
import time

import event_loop
import network
import registry
from devices import DATA, devices, servers
from report import counts, say, violation
from system import fork_random, in_parallel, must, reporting_errors, run, send_signal

DURATIONS = [3, 3, 5, 5, 8, 8, 12, 20, 45]  # the last outlasts the watchdog and a Node's lease
DISK_PRESSURE_SECONDS = 300
STALL_SECONDS = 15  # the watchdog counts its 30 s from the last sign of life
end = 0.0  # of all faults, on the monotonic clock


def kill(device, _, rng):
    for _ in range(rng.choice([1, 1, 3])):
        send_signal(device.daemon(), signal.SIGKILL)
        time.sleep(rng.uniform(1, 3))


def restart(device, *_):
    must(device.coracle("supervisor stop"))
    device.start()


def reboot(device, *_):
    if not (outcome := device.coracle("stop")):
        violation(f"{device.name}: coracle stop: {outcome}")
    device.run(f"sync -f {DATA}")
    device.cut_power()
    device.power_on()


def power(device, seconds, _):
    device.cut_power()
    time.sleep(seconds)
    device.power_on()


def blackout(device, seconds, _):
    others = [each for each in devices if each.busy.acquire(blocking=False)]
    in_parallel(each.cut_power for each in [device] + others)
    time.sleep(min(seconds, 8))
    in_parallel(each.power_on for each in [device] + others)
    for each in others:
        each.busy.release()


def pause(device, seconds, _):
    pid = device.daemon()
    device.stalls += seconds >= STALL_SECONDS
    send_signal(pid, signal.SIGSTOP)
    time.sleep(seconds)
    send_signal(pid, signal.SIGCONT)


def partition(sent, received):
    def fault(device, seconds, _):
        with network.dropping(device, sent, received):
            time.sleep(seconds)
    return fault


def flap(device, _, rng):
    for _ in range(rng.randrange(1, 4)):
        down = f"sleep {rng.uniform(0.2, 3):.1f}"
        if rng.random() < 0.5:
            must(run(f"ip link set {device.port} down; {down}; ip link set {device.port} up"))
        else:
            must(device.run(f"ip link set eth0 down; {down}; ip link set eth0 up; ip route replace default via {device.subnet}.254"))
        time.sleep(rng.uniform(0.2, 3))


def new_address(device, _, rng):
    old, device.host = device.ip, (device.host + 20) % 100
    must(device.run(f"ip addr del {old}/24 dev eth0; sleep {rng.choice([0, 0, 2, 12])}; ip addr add {device.ip}/24 dev eth0; "
                    f"ip route replace default via {device.subnet}.254"))


def delayed_syncs(*milliseconds):
    def fault(device, seconds, rng):
        device.stalls += seconds >= STALL_SECONDS  # a daemon that starts meanwhile waits for its syncs
        device.delay_syncs(rng.choice(milliseconds))
        time.sleep(seconds)
        device.delay_syncs(0)
    return fault


def failing_syncs(device, seconds, _):
    (device.folder / "sync-fails").touch()
    time.sleep(seconds)
    (device.folder / "sync-fails").unlink()


def freeze(device, seconds, _):
    event_loop.freeze_and_observe(device, min(seconds, 20))  # before the watchdog ends a blocked daemon


def full_card(device, seconds, _):
    device.run(f"cd {DATA}; fallocate -l $(($(stat -f -c '%a*%S' .) - 300000)) filler; cat /dev/zero > filler2")
    time.sleep(seconds)
    must(device.run(f"rm {DATA}/filler {DATA}/filler2"))
    if end - time.monotonic() < DISK_PRESSURE_SECONDS:  # only a restart ends that condition sooner
        time.sleep(3)
        restart(device)


def wrong_clock(device, seconds, rng):
    day = 86400
    device.shift_clock(rng.choice([1000 - int(time.time()), -day, -300, 300, day, 400 * day]))
    time.sleep(seconds)
    device.shift_clock(0)


def registry_outage(_, seconds, rng):
    registry.Registry.outage = rng.choice(registry.OUTAGES)
    time.sleep(seconds)
    registry.Registry.outage = None


def flush_firewall(device, *_):
    must(device.run("nft flush ruleset"))


def kill_shim(device, _, rng):
    if shims := device.shims():
        send_signal(rng.choice(shims), signal.SIGKILL)


def transfer_leadership(device, _, rng):
    (device if device.role == "server" else rng.choice(servers())).coracle("leader transfer", 20)


FAULTS = {"kill": kill, "restart": restart, "reboot": reboot, "power": power, "blackout": blackout, "pause": pause,
          "cut": partition(True, True), "deaf": partition(False, True), "mute": partition(True, False), "flap": flap,
          "address": new_address, "slow": delayed_syncs(100, 500, 2000), "hang": delayed_syncs(10**6), "eio": failing_syncs,
          "freeze": freeze, "full": full_card, "clock": wrong_clock, "registry": registry_outage, "firewall": flush_firewall,
          "shim": kill_shim, "transfer": transfer_leadership}
ALL = list(FAULTS) + ["kill", "power"]
# No daemon should end because of these, so its leaks add up.
GENTLE = "pause cut deaf mute flap slow hang freeze clock registry firewall shim transfer".split()


def inject(kinds, longest, rng):
    """One fault after another until `end`. No kind repeats before all have had their turn."""
    due = []
    while time.sleep(rng.uniform(1, 4)) or time.monotonic() < end:
        due = due or rng.sample(kinds, len(kinds))
        kind, own = due.pop(), fork_random(rng)
        seconds = round(min(own.choice(DURATIONS), longest, max(3, end - time.monotonic())))
        device = next((each for each in own.sample(devices, len(devices)) if each.busy.acquire(blocking=False)), None)
        if device is None:
            due.append(kind)
            continue
        say(f"fault: {kind} {device.name}, {seconds} s")
        counts["faults"] += 1
        with reporting_errors():
            FAULTS[kind](device, seconds, own)
        say(f"over: {kind} {device.name}")
        device.busy.release()
