# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares Coracle's answers with upstream's, and the differences with exceptions.txt. See README.md."""
import collections
import fnmatch
import itertools
import os
import sys

import probes
import roles
import servers
import special_cases

HERE = os.path.dirname(os.path.abspath(__file__))
RECORDING = os.path.join(HERE, "upstream.txt")
IDENTITIES = ("anonymous", "bootstrap-token", "serviceaccount", "view", "edit", "admin", "node")
REFUSED, INVALID, ALLOWED = "refused", "invalid", "allowed"


def verdict(status):
    """404, 405, 409 and the like come after authorization, and count as allowed."""
    return REFUSED if status in (401, 403) else INVALID if status == 422 else ALLOWED


def run_probes(server, resources, problems):
    """Returns {(identity, subject, action): (verdict, answer)}."""
    server.populate(resources)
    results = {}
    for probe in itertools.chain(probes.resource_probes(server, resources), probes.path_probes(), special_cases.special_probes(server)):
        if probe.valid:
            status, text = probe.send(server.root)
            is_newer = status == 404 and server.port != 6443 and probe.subject.startswith("mutatingadmissionpolic")
            if status >= 300 and status != 409 and not is_newer:
                problems.append(f"port {server.port} refuses an administrator's {probe.action} of {probe.subject}: {status} {text[:300]}")
        for identity in IDENTITIES:
            status, text = probe.send(server.clients[identity])
            results[identity, probe.subject, probe.action] = verdict(status), f"{status} {text[:200].strip()}"
    return results


def recording_of(results):
    """One line for each subject and action that somebody is not refused, with "!" before those who get 422."""
    passing = collections.defaultdict(list)
    for (identity, subject, action), (outcome, _) in results.items():
        if outcome != REFUSED:
            passing[subject, action].append(("!" if outcome == INVALID else "") + identity)
    lines = collections.defaultdict(list)
    for (subject, action), identities in passing.items():
        lines[subject, ",".join(identities)].append(action)
    header = "# Written by `run.sh BUILD --record`: what kube-apiserver does not refuse, as SUBJECT IDENTITIES ACTION...\n"
    return header + "".join(f"{subject} {who} {' '.join(actions)}\n" for (subject, who), actions in sorted(lines.items()))


def rows_of(path):
    with open(path, encoding="utf-8") as file:
        return [line.strip() for line in file if line.strip() and not line.startswith("#")]


def read_recording():
    results = collections.defaultdict(lambda: (REFUSED, "(recorded)"))
    for subject, identities, *actions in map(str.split, rows_of(RECORDING)):
        for identity, action in itertools.product(identities.split(","), actions):
            results[identity.lstrip("!"), subject, action] = INVALID if identity[0] == "!" else ALLOWED, "(recorded)"
    return results


def read_exceptions():
    """Returns a pattern (direction, identity, subject, action) for each combination that a row lists."""
    patterns = []
    for row in rows_of(os.path.join(HERE, "exceptions.txt")):
        fields, reason = row.split(" -- ")
        assert reason.strip(), row
        patterns += itertools.product(*(field.split(",") for field in fields.split()))
    return patterns


def compare(ours, theirs):
    """Returns the problems of each identity: differences without an exception, and exceptions without a difference."""
    strictness = [ALLOWED, INVALID, REFUSED]
    patterns, used = read_exceptions(), set()
    problems = {identity: [] for identity in IDENTITIES}
    for key, (outcome, answer) in ours.items():
        expected, expected_answer = theirs[key]
        if outcome == expected:
            continue
        difference = ("more" if strictness.index(outcome) < strictness.index(expected) else "less", *key)
        matching = {pattern for pattern in patterns if all(map(fnmatch.fnmatchcase, difference, pattern))}
        used |= matching
        if not matching:
            problems[key[0]].append(f"{' '.join(difference)}\n      Coracle:  {answer}\n      upstream: {expected_answer}")
    problems["exceptions.txt"] = [f"no such difference: {' '.join(pattern)}" for pattern in patterns if pattern not in used]
    return problems


def main():
    coracle = servers.coracle()
    resources = coracle.discover()
    problems = {"fixtures": []}
    our_roles = roles.read(coracle.root)
    ours = run_probes(coracle, resources, problems["fixtures"])
    if "--live" in sys.argv or "--record" in sys.argv:
        upstream = servers.upstream()
        their_roles = roles.read(upstream.root)
        theirs = run_probes(upstream, resources, problems["fixtures"])
        if "--record" in sys.argv:
            with open(RECORDING, "w", encoding="utf-8") as file:
                file.write(recording_of(theirs))
            roles.record(their_roles)
        recorded = read_recording()
        problems["upstream.txt"] = [f"outdated: {' '.join(key)}: {answer}" for key, (outcome, answer) in theirs.items()
                                    if recorded[key][0] != outcome]
    else:
        theirs, their_roles = read_recording(), roles.recorded()
    problems["default roles"] = roles.compare(our_roles, their_roles)
    problems.update(compare(ours, theirs))
    for name, found in problems.items():
        print(f"{name} {'FAILED' if found else 'ok'}")
        for problem in found:
            print(f"    {problem}")
    failed = sum(map(bool, problems.values()))
    print(f"access: {len(ours)} requests to {len(resources)} resources")
    print(f"access: {len(problems) - failed} passed, {failed} failed, 0 skipped")
    sys.exit(failed > 0)


if __name__ == "__main__":
    main()
