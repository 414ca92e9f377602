# SPDX-License-Identifier: GPL-2.0-or-later
"""Cases that grow the number of objects. Each creates a population in a new cluster, restarts the daemons, and deletes it."""
import collections
import json
import re
import time

import bulk
import examples
import objects
import populations
from cluster import PATIENCE_SECONDS, Broken, read
from fields import numbered
from verdicts import FACTOR, GROWTH_MAX, Failed, message_of, named_limit

# Smaller work is raised to this before it is compared: it is what the daemons do by themselves in a few seconds.
WORK_MIN = 20_000_000
# The cluster counts as settled when it does less in half a second. Some work has a fixed rate, and goes on for hours.
SETTLED_WORK_MAX = 4_000_000
# A lone server holds no election. With others, a turn of its event loop that takes this much CPU time would cause one.
TURN_SECONDS_MAX = 0.75
AUTOSCALER_PERIOD_SECONDS = 15
SHORTAGE = "is short of memory"
TOO_MANY_LINKS = "variables of Services (see enableServiceLinks): the container exceeds the limit of"
PROGRESS_METRICS = {"writes": "etcd_server_proposals_committed_total", "attempts to schedule": "scheduler_schedule_attempts_total"}
MARKED = "?labelSelector=many%3Dyes"
NAMESPACE = "/api/v1/namespaces/" + examples.NAMESPACE
DEFINITION = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/customs.example.com"


class Trial:
    """One population at one size."""

    def __init__(self, cluster, kinds, population, pause=0):
        self.cluster, self.kinds, self.population = cluster, kinds, population
        self.pause = pause  # for which all objects exist during the creation and the deletion
        self.owner_uid = ""
        self.refusal = None
        self.was_short_of_memory = False
        self.costs = {}
        self.longest_phase = 0  # in seconds
        self.peaks = collections.Counter()  # of each daemon's heap, in MiB

    def prepare(self, name, body):
        """The URL and the text of an object, with the placeholders that differ between objects."""
        kind = self.kinds[name]
        url = kind.url.replace(f"/{examples.NAMESPACE}/", f"/{body['metadata'].get('namespace', examples.NAMESPACE)}/")
        text = json.dumps(body | {"apiVersion": kind.api_version, "kind": kind.kind})
        return url, numbered(text.replace("%node", populations.NOWHERE).replace("%owner", self.owner_uid), 0)

    def create_fixtures(self):
        for name, body in self.population.fixtures:
            answer = self.cluster.request("POST", *self.prepare(name, body))
            if answer.status != 201:
                raise Failed(f"the fixture {name} is refused: {message_of(answer)}")
            self.owner_uid = self.owner_uid or json.loads(answer.text)["metadata"]["uid"]

    def create(self, count):
        """Returns for how many numbers the objects were created before the first refusal."""
        members = [self.prepare(*each) for each in self.population.members]

        def work(connection, numbers):
            previous = {"name": "owner", "uid": self.owner_uid}
            for done, number in enumerate(numbers):
                for url, text in members:
                    if "%previous" in text:
                        text = text.replace("%previousname", previous["name"]).replace("%previous", previous["uid"])
                    text = text.replace("%n", str(number)).replace('"%ownport"', str(1024 + number % 64_000))
                    text = text.replace("%ownaddress", f"10.{100 + (number >> 16)}.{number >> 8 & 255}.{number & 255}")
                    answer = self.post(connection, url.replace("%n", str(number)), text)
                    if answer.status != 201:
                        self.refusal = self.refusal or answer
                    if self.refusal:
                        return done
                if "%previous" in members[-1][1]:
                    previous = json.loads(answer.text)["metadata"]
            return len(numbers)

        created = sum(bulk.in_parallel(self.cluster, range(count), work))
        if self.refusal and SHORTAGE not in self.refusal.text:
            named_limit(self.refusal)
        return created

    @staticmethod
    def post(connection, url, text):
        """A new namespace takes Pods once it has its ServiceAccount."""
        end = time.monotonic() + PATIENCE_SECONDS
        while (answer := connection.request("POST", url, text)).status == 403 and "service account" in answer.text:
            if time.monotonic() > end:
                break
            time.sleep(0.05)
        return answer

    def residents(self):
        pods = (self.cluster.get(f"{objects.CORE}/pods/resident-{node}") for node in ("h1", "h2"))
        return [pod and pod["status"].get("containerStatuses", [{}])[0] for pod in pods]

    def restart(self):
        """Both devices lose power, and their Pods must run again, unless the variables of thousands of Services exceed their limit."""
        def is_back(container):
            state = container.get("state", {})
            return (container.get("restartCount") and "running" in state) or TOO_MANY_LINKS in state.get("waiting", {}).get("message", "")

        self.cluster.restart()
        self.poll("the resident Pods to run again", lambda: all(each and is_back(each) for each in self.residents()))

    def first_of(self, url):
        with self.cluster.not_counted():  # A selector may read all objects.
            return (self.cluster.get(url + "&limit=1") or {}).get("items")

    def delete_collection(self, kind):
        if kind.kind == "Namespace":  # It has no such verb.
            names = [each["metadata"]["name"] for each in self.cluster.get(kind.url + MARKED)["items"]]
            bulk.in_parallel(self.cluster, names, lambda connection, some: [connection.request("DELETE", f"{kind.url}/{name}")
                                                                            for name in some])
            return
        while (answer := self.cluster.request("DELETE", kind.url + MARKED + "&gracePeriodSeconds=0")).status == 504:
            pass  # A request ends after a minute.
        if answer.status != 200:
            raise Failed(f"the deletion of all of {kind.name} is refused: {message_of(answer)}")

    def delete(self):
        deletion = self.population.deletion
        kinds = [self.kinds[name] for name, _ in self.population.members]
        if deletion == "collection":
            self.delete_collection(kinds[0])
        elif deletion == "namespace":
            self.cluster.request("DELETE", NAMESPACE)
            for kind in kinds:
                if NAMESPACE[7:] not in kind.url:
                    self.delete_collection(kind)
            self.await_absence(NAMESPACE)
        elif deletion == "definition":
            self.cluster.request("DELETE", DEFINITION)
            self.await_absence(DEFINITION)
        elif deletion != "collector":
            owner = self.kinds[self.population.fixtures[0][0]].url + "/owner"
            self.cluster.request("DELETE", f"{owner}?propagationPolicy={deletion}")
            self.await_absence(owner)
            if deletion == "Orphan":
                self.delete_collection(kinds[0])
        for kind in kinds:
            self.poll(f"all of {kind.name} to be deleted", lambda: not self.first_of(kind.url + MARKED))

    def await_absence(self, url):
        self.poll(url + " to be deleted", lambda: self.cluster.request("GET", url).status == 404)

    def poll(self, what, condition):
        """It gives up only when the daemons have been settled for long, so no verdict depends on speed."""
        began = settled_since = time.monotonic()
        while not condition():
            if not self.is_settled(0.1 if time.monotonic() < began + 2 else 0.5):
                settled_since = time.monotonic()
            if time.monotonic() > min(settled_since + PATIENCE_SECONDS, began + 20 * PATIENCE_SECONDS):
                raise Broken(f"waited in vain for {what} ({'; '.join(cost.busiest() for cost in self.cluster.costs())})")

    def is_settled(self, seconds):
        if self.population.is_periodic():
            return self.writes_nothing(seconds)
        before = sum(daemon.work() for daemon in self.cluster.daemons)
        time.sleep(seconds)
        self.cluster.check_alive()
        return sum(daemon.work() for daemon in self.cluster.daemons) - before < 2 * seconds * SETTLED_WORK_MAX

    def is_waiting_for_the_machine(self):
        """On a busy machine a daemon may do little only because it gets no processor or disk."""
        for _ in range(5):
            if not any(daemon.is_running() for daemon in self.cluster.daemons):
                return False
            time.sleep(0.02)
        return not self.population.is_periodic()

    def writes_nothing(self, seconds):
        """Apart from heartbeats and a few Events."""
        before = self.metric("etcd_server_proposals_committed_total")
        time.sleep(4 * seconds)
        return self.metric("etcd_server_proposals_committed_total") - before < 100 * seconds

    def series(self, name):
        with self.cluster.not_counted():
            return [int(value) for value in re.findall(f"^{name}(?:{{.*}})? (\\d+)", self.cluster.request("GET", "/metrics").text, re.M)]

    def metric(self, name):
        (value,) = self.series(name)
        return value

    def phase(self, name, action):
        self.cluster.step = name
        began, term = time.monotonic(), self.metric("coracle_raft_term")
        for daemon in self.cluster.daemons:
            daemon.begin()
        time.sleep(self.pause if name == "deletion" else 0)
        result = action()
        time.sleep(self.pause if name == "creation" else 0)
        self.poll(f"the daemons to settle after the {name}", lambda: self.is_settled(0.5) and not self.is_waiting_for_the_machine())
        if name != "restart" and self.metric("coracle_raft_term") != term:
            raise Failed(f"the {name} caused an election")
        for daemon, cost in zip(self.cluster.daemons, self.cluster.costs()):
            self.costs[name, daemon.role] = cost
            self.peaks[daemon.role] = max(self.peaks[daemon.role], daemon.take_peak() >> 20)
            seconds, busiest = daemon.take_longest_turn(self.cluster.symbols)
            if seconds > TURN_SECONDS_MAX:
                raise Failed(f"in the {name}, the {daemon.role} took {seconds:.1f} s for one turn, as for an election ({busiest})")
        self.longest_phase = max(self.longest_phase, time.monotonic() - began)
        work = ", ".join(f"{role} {cost.work // 1_000_000}" for (phase, role), cost in self.costs.items() if phase == name)
        counts = ", ".join(f"{sum(self.series(metric))} {what}" for what, metric in PROGRESS_METRICS.items())
        print(f"  {name}: {time.monotonic() - began:.1f} s; millions of work: {work}; so far {counts}",
              file=self.cluster.progress, flush=True)
        return result

    def comparable_phases(self):
        """What controllers could not create while memory was short, they create after the restart."""
        if self.population.deletion == "collector":  # It begins at a fixed time, in whichever phase.
            return [("creation", "restart", "deletion")]
        if self.was_short_of_memory or self.population.has_overlapping_phases():
            return [("creation", "restart"), ("deletion",)]
        return [("creation",), ("restart",), ("deletion",)]

    def work(self, phases, role):
        return sum(self.costs[phase, role].work for phase in phases)

    def run(self, count):
        self.cluster.start()
        objects.create_fixtures(self.cluster)
        self.create_fixtures()
        created = self.phase("creation", lambda: self.create(count))
        self.was_short_of_memory = "refusing new objects" in read(self.cluster.daemons[0].directory + "/log")
        self.phase("restart", self.restart)
        self.phase("deletion", self.delete)
        return created


def compare(cluster, large, count):
    """Runs the population of `large` with a tenth of `count`. Returns the largest growth, and a description of it."""
    # A short phase could miss all periodic work. A longer pause would hide quadratic work.
    pause = AUTOSCALER_PERIOD_SECONDS if large.population.is_periodic() and large.longest_phase > AUTOSCALER_PERIOD_SECONDS else 0
    small = Trial(cluster, large.kinds, large.population, pause)
    small.run(-(-count // FACTOR))
    growth, phases, role = max((large.work(phases, daemon.role) / max(small.work(phases, daemon.role), WORK_MIN), phases, daemon.role)
                               for phases in large.comparable_phases() for daemon in cluster.daemons)
    busiest = large.costs[phases[-1], role].busiest()
    return growth, (f"the {role}'s work in the {' and '.join(phases)} grows {growth:.0f} times, "
                    f"to {large.work(phases, role):,} at {count} objects ({busiest})")


def check(cluster, kinds, population, count):
    large = Trial(cluster, kinds, population)
    created = large.run(count)
    result = {"size": created, "peaks": large.peaks}
    growth, description = compare(cluster, large, created)
    if large.refusal:
        result["refused"] = message_of(large.refusal)[:300]
    if growth > GROWTH_MAX:
        # Races decide how often controllers repeat their work, whereas quadratic work shows every time.
        second = Trial(cluster, kinds, population)
        result["first measurement"] = description
        growth, description = compare(cluster, second, second.run(count))
    if growth > GROWTH_MAX:
        raise Failed(description)
    return result | {"growth": round(growth, 1)}


def cases(cluster, kinds, count):
    by_name = {kind.name: kind for kind in kinds}
    stored = [kind for kind in kinds if cluster.get(kind.url + "?limit=1") is not None]
    chosen = {f"{kind.name} {'distinct' if are_distinct else 'identical'}": populations.of_kind(kind, are_distinct)
              for kind in stored for are_distinct in (False, True)}
    return {f"many {name}": lambda population=population: check(cluster, by_name, population, count)
            for name, population in (chosen | populations.RELATIONS).items()}
