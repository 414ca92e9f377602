# SPDX-License-Identifier: GPL-2.0-or-later
"""A server and an agent under a memory cap, requests to them, and what they spend."""
import bisect
import collections
import contextlib
import http.client
import json
import mmap
import os
import re
import ssl
import struct
import subprocess
import time

WORK = os.environ["WORK"]
SERVER = "172.30.0.1"
KEPT_BYTES_MAX = 20 << 20  # the watch history, the store's cache and the daemon itself
PATIENCE_SECONDS = int(os.environ.get("PATIENCE", "120"))  # It only ends a run that hangs; no verdict depends on speed.
SAMPLES, SAMPLE_FRAMES = 1024, 12  # as in counters.cc
PEAK_OFFSET = 40 + SAMPLES * SAMPLE_FRAMES * 4
TURN_OFFSET = PEAK_OFFSET + 8
http.client._MAXHEADERS = 10_000  # Each warning is a header.

Answer = collections.namedtuple("Answer", "status text")
Cost = collections.namedtuple("Cost", "work memory busiest")


class Broken(Exception):
    """The case has failed, and the cluster must be replaced."""


def memory_cgroup(host):
    """The one that with_memory_cap of tests/cluster/lib.sh makes."""
    return f"/sys/fs/cgroup{'/memory' if os.path.isdir('/sys/fs/cgroup/memory') else ''}/{os.environ['CGROUP_PARENT']}-cap{host}"


def read(path):
    try:
        with open(path, errors="replace") as file:
            return file.read()
    except OSError:
        return ""


def state_of(task):
    return read(f"/proc/{task}/stat").rpartition(") ")[2][:1]


class Symbols:
    def __init__(self):
        listing = subprocess.check_output(["nm", "-nC", "--defined-only", os.environ["CORACLE"]], text=True)
        rows = [line.split(" ", 2) for line in listing.splitlines()]
        self.addresses = [int(row[0], 16) for row in rows]
        self.names = [row[2].replace("(anonymous namespace)::", "").partition("(")[0] for row in rows]

    def busiest(self, stacks, depth=2):
        """The commonest innermost functions of the daemon itself."""
        counts = collections.Counter()
        for stack in stacks:
            names = (self.names[bisect.bisect(self.addresses, address) - 1] for address in stack if address)
            own = [name[9:] for name in names if name.startswith("coracle::") and "::json::Node::" not in name]
            counts[" < ".join(list(dict.fromkeys(own))[:depth])] += 1
        return "; ".join(f"{100 * count // len(stacks)} % {name}" for name, count in counts.most_common(2))


class Daemon:
    def __init__(self, role, host):
        self.role, self.directory, self.cgroup = role, f"{WORK}/h{host}", memory_cgroup(host)
        self.pid = next(pid for pid in read(self.cgroup + "/cgroup.procs").split() if read(f"/proc/{pid}/comm") == "coracle\n")
        with open(self.directory + "/counters", "r+b") as file:
            self.counters = mmap.mmap(file.fileno(), 0)
        self.start = (0, 0)
        self.excluded = 0
        self.earlier_kills = self.oom_kills()

    def work(self):
        return struct.unpack_from("Q", self.counters)[0]

    def heap(self):
        return struct.unpack_from("Qq", self.counters)[1]

    def take_peak(self):
        """The largest heap since the last call."""
        peak = struct.unpack_from("q", self.counters, PEAK_OFFSET)[0]
        struct.pack_into("q", self.counters, PEAK_OFFSET, self.heap())
        return peak

    def take_longest_turn(self, symbols):
        """The CPU seconds of the event loop's longest turn since the last call, and what it was busy with."""
        nanoseconds, *stack = struct.unpack_from(f"Q{SAMPLE_FRAMES}I", self.counters, TURN_OFFSET)
        struct.pack_into("Q", self.counters, TURN_OFFSET, 0)
        return nanoseconds / 1e9, symbols.busiest([stack], SAMPLE_FRAMES)

    def running_tasks(self):
        tasks = read(self.cgroup + "/tasks") or read(self.cgroup + "/cgroup.threads")
        return [task for task in tasks.split() if state_of(task) in ("R", "D")]

    def is_running(self):
        return bool(self.running_tasks())

    def activity(self):
        tasks = (f"{read(f'/proc/{task}/comm').strip()} {state_of(task)} {read(f'/proc/{task}/wchan')}" for task in self.running_tasks())
        return f"the {self.role} has done {self.work():,} of work, and runs: {', '.join(tasks) or 'nothing'}"

    def check_alive(self, symbols):
        if state_of(self.pid) in ("", "Z", "X"):
            lines = read(self.directory + "/log").splitlines()[:-4:-1]
            how = "ran out of memory" if self.oom_kills() > self.earlier_kills else f"died (last log line first: {lines})"
            raise Broken(f"the {self.role} {how} with a heap of {self.heap() >> 20} MiB ({self.cost(symbols).busiest()})")

    def oom_kills(self):
        events = read(self.cgroup + "/memory.oom_control") + read(self.cgroup + "/memory.events")
        return sum(int(line.split()[1]) for line in events.splitlines() if line.startswith("oom_kill "))

    def begin(self):
        work, heap, _, _, samples = struct.unpack_from("QqqqQ", self.counters)
        struct.pack_into("qq", self.counters, 16, heap, 0)
        self.start, self.excluded = (work, samples), 0

    def cost(self, symbols):
        work, _, _, rise, samples = struct.unpack_from("QqqqQ", self.counters)
        stacks = [struct.unpack_from(f"{SAMPLE_FRAMES}I", self.counters, 40 + at % SAMPLES * SAMPLE_FRAMES * 4)
                  for at in range(max(self.start[1], samples - SAMPLES), samples)]
        return Cost(work - self.start[0] - self.excluded, rise, lambda: symbols.busiest(stacks))


class Cluster:
    def __init__(self):
        self.symbols = Symbols()
        self.daemons = []
        self.connection = None
        self.step = ""  # the last request, for reports
        self.separates_steps = False
        self.progress = open(WORK + "/progress.log", "w")  # for whoever waits for a long case
        self.resident_watches = 0  # what the agent watches between cases

    def start(self):
        if not self.run_start_script():
            raise SystemExit("cannot start the cluster:\n" + read(WORK + "/start.log") + read(WORK + "/h1/log")[-2000:])
        self.attach()

    def restart(self):
        """Cuts the power of both devices. The counters start at zero."""
        if not self.run_start_script("--keep-data"):
            raise Broken("the daemons do not start again: " + read(WORK + "/start.log")[-300:] + read(WORK + "/h1/log")[-300:])
        self.attach()

    @staticmethod
    def run_start_script(*options):
        with open(WORK + "/start.log", "w") as log:
            return subprocess.call([os.path.dirname(__file__) + "/start_cluster.sh", *options], stdout=log, stderr=log) == 0

    def attach(self):
        self.daemons = [Daemon("server", 1), Daemon("agent", 2)]
        self.connection = http.client.HTTPSConnection(SERVER, 6443, timeout=PATIENCE_SECONDS, context=self.tls())

    def tls(self, is_administrator=True):
        context = ssl.create_default_context(cafile=WORK + "/h1/data/pki/ca.crt")
        if is_administrator:
            context.load_cert_chain(WORK + "/h1/data/pki/admin.crt", WORK + "/h1/data/pki/admin.key")
        return context

    def request(self, method, path, body=None, headers=None):
        self.step = f"{method} {path[:100]}"
        if body is not None and not isinstance(body, (str, bytes)):
            body = json.dumps(body)
        for is_last in (False, True):  # The server closes idle connections.
            try:
                self.connection.request(method, path, body, {"Content-Type": "application/json"} | (headers or {}))
                answer = self.connection.getresponse()
                return Answer(answer.status, answer.read().decode(errors="replace"))
            except (OSError, http.client.HTTPException) as error:
                self.connection.close()
                time.sleep(0.2)
                self.check_alive()
                if is_last or isinstance(error, TimeoutError):
                    raise Broken(f"no answer: {error!r}") from error

    def first_event(self, path, headers):
        """Opens a watch on a connection of its own, and closes it after one event."""
        self.step = f"WATCH {path[:100]}"
        with contextlib.closing(http.client.HTTPSConnection(SERVER, 6443, timeout=PATIENCE_SECONDS, context=self.tls())) as connection:
            try:
                connection.request("GET", path, headers=headers)
                return connection.getresponse().readline()
            except (OSError, http.client.HTTPException) as error:
                time.sleep(0.2)
                self.check_alive()
                raise Broken(f"no event: {error!r}") from error

    def get(self, path):
        answer = self.request("GET", path)
        return json.loads(answer.text) if answer.status == 200 else None

    def open_watches(self):
        return int(re.search(r'^apiserver_longrunning_requests\{verb="WATCH"\} (\d+)', self.request("GET", "/metrics").text, re.M)[1])

    def check_alive(self):
        for daemon in self.daemons:
            daemon.check_alive(self.symbols)

    def check_released(self):
        """A case has removed its objects, so only caches of a fixed size may be left."""
        self.wait_for(f"the heaps to shrink to {KEPT_BYTES_MAX >> 20} MiB",
                      lambda: all(each.heap() <= KEPT_BYTES_MAX for each in self.daemons), 60)

    def wait_until_idle(self):
        """No thread runs or waits for the disk, and the counters stand still, three times in a row."""
        end, before, calm = time.monotonic() + PATIENCE_SECONDS, None, 0
        while calm < 3:
            time.sleep(0.002 if calm or before is None else 0.005)
            now = [daemon.work() for daemon in self.daemons]
            calm = calm + 1 if now == before and not any(daemon.is_running() for daemon in self.daemons) else 0
            before = now
            if time.monotonic() > end:
                raise Broken("the daemons do not become idle: " + "; ".join(
                    [daemon.activity() for daemon in self.daemons] + [cost.busiest() for cost in self.costs()]))
        self.check_alive()

    def end_step(self):
        if self.separates_steps:
            self.wait_until_idle()

    @contextlib.contextmanager
    def not_counted(self):
        """For polls, whose number depends on time."""
        before = self.daemons[0].work()
        yield
        self.daemons[0].excluded += self.daemons[0].work() - before

    def wait_for(self, what, condition, seconds=PATIENCE_SECONDS, otherwise=None):
        """Returns the first true result of `condition`, which is asked only while the daemons are idle."""
        end, pause = time.monotonic() + seconds, 0.005
        while True:
            self.wait_until_idle()
            with self.not_counted():
                result = condition()
            if result:
                return result
            if time.monotonic() > end:
                if otherwise:
                    return otherwise
                raise Broken(f"waited in vain for {what}")
            time.sleep(pause)
            pause = min(2 * pause, 0.25)

    def costs(self):
        return [daemon.cost(self.symbols) for daemon in self.daemons]

    def measure(self, action, separates_steps):
        """Returns the action's result, and each daemon's Cost. With `separates_steps`, end_step() waits until the daemons are idle."""
        self.separates_steps = separates_steps
        # A watch that falls behind large objects ends. During its back-off the agent is idle, and would miss the action.
        self.wait_for("the agent to resume its watches", lambda: self.open_watches() >= self.resident_watches)
        self.wait_until_idle()
        for daemon in self.daemons:
            daemon.begin()
        try:
            result = action()
        finally:
            self.separates_steps = False
        self.wait_until_idle()
        return result, self.costs()
