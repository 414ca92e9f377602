# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds an event loop that waits for a frozen card. Only a read of the database may do that."""
import contextlib
import os
import time

from devices import DATA
from report import counts, say, violation
from system import read, read_link, until

BLOCKED_SECONDS = 2
READ_CALLS = {"x86_64": (0, 17), "aarch64": (63, 67), "armv7l": (3, 180)}  # read and pread64


def sleeping_call(pid):
    """The main thread's system call and how often it has slept, or None while it runs."""
    call = read(f"/proc/{pid}/syscall").split()
    switches = [line for line in read(f"/proc/{pid}/status").splitlines() if line.startswith("voluntary_ctxt_switches")]
    return (call, switches) if len(call) > 1 else None


def is_idle(pid):
    call = read(f"/proc/{pid}/syscall").split()
    return len(call) > 1 and read_link(f"/proc/{pid}/fd/{int(call[1], 16)}") == "anon_inode:[eventpoll]"


def kubelet_listeners(pid):
    """The inodes of the sockets that listen on port 10250. They change when the daemon restarts within its process."""
    rows = [line.split() for table in ("tcp", "tcp6") for line in read(f"/proc/{pid}/net/{table}").splitlines()]
    return {row[9] for row in rows if row[1].endswith(f":{10250:04X}") and row[3] == "0A"}


def file_of(pid, arguments):
    """The path among a call's first two arguments, else the file of its descriptor."""
    for address in arguments:
        with contextlib.suppress(OSError, OverflowError, ValueError), open(f"/proc/{pid}/mem", "rb", 0) as memory:
            memory.seek(address)
            if (text := memory.read(200).split(b"\0")[0]).startswith(DATA.encode()):
                return text.decode(errors="replace")
    return read_link(f"/proc/{pid}/fd/{arguments[0]}")


def judge(name, pid, call):
    number, arguments = int(call[0]), [int(word, 16) for word in call[1:3]]
    file, place = file_of(pid, arguments), read(f"/proc/{pid}/wchan")
    if file.startswith("socket:"):  # netlink, on a busy machine
        return
    text = f"{name}: the event loop waits for the frozen card in system call {number} on {file or 'no file'} ({place})"
    if number in READ_CALLS.get(os.uname().machine, ()) and file.startswith(DATA + "/store/") and ".db" in file:
        counts["blocked reads of the database"] += 1
        say(text)
    else:
        violation(text)


def freeze_and_observe(device, seconds):
    """A daemon may wait for its card while it starts, so only one that serves before and after is judged."""
    pid = device.daemon()
    listeners = kubelet_listeners(pid) if until(2, lambda: is_idle(pid), 0.05) else None
    device.freeze()
    try:
        time.sleep(max(0, seconds - BLOCKED_SECONDS))
        before = sleeping_call(pid)
        time.sleep(BLOCKED_SECONDS)
        if listeners and listeners == kubelet_listeners(pid):
            counts["loops observed on a frozen card"] += 1
            if before and not is_idle(pid) and before == sleeping_call(pid):
                judge(device.name, pid, before[0])
    finally:
        device.thaw()
