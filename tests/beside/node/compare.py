# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares what observe.py has written for Coracle's sides with the kubelet's, and prints what known.txt does not explain."""
import collections
import json
import pathlib
import re
import subprocess
import sys

RESULTS = pathlib.Path(sys.argv[1])
KNOWN = [line for line in (pathlib.Path(__file__).parent / "known.txt").read_text().splitlines() if line and not line.startswith("#")]
MACROS = subprocess.run(["gcc", "-dM", "-E", "-"], input="#include <sys/syscall.h>", stdout=subprocess.PIPE, text=True, check=True).stdout
CALLS = {number: name for name, number in re.findall(r"#define __NR_(\w+) (\d+)", MACROS)}


def normalized(line):
    # The kubelet merges the DNS options in a Go map, whose order is random.
    line = re.sub(r"(?<=^file /etc/resolv.conf: options ).*", lambda options: " ".join(sorted(options[0].split())), line)
    return re.sub(r"(?<=^refused call )\d+", lambda number: CALLS.get(number[0], number[0]), line)


def facts_of(side):
    facts = json.loads((RESULTS / f"{side}.json").read_text())
    return {(subject, normalized(line)) for subject, lines in facts.items() for line in lines}


def users_seen(facts):
    """The `user` that each running container's status must have, from what the container saw. containerd 1.6 reports none."""
    for subject, line in facts:
        if match := re.fullmatch(r"process (Uid|Gid|Groups): (.*)", line):
            numbers = [int(each) for each in match[2].split()]
            yield subject, f"{match[1]} {sorted(set(numbers))}"


def users_reported(facts):
    names = {"uid": "Uid", "gid": "Gid", "supplementalGroups": "Groups"}
    for subject, line in facts:
        if match := re.fullmatch(r"status\.\w+\[(.*)\]\.user\.linux\.(\w+) = \[?(.*?)\]?", line):
            yield f"{subject}/{match[1]}", f"{names[match[2]]} {sorted({int(each) for each in match[3].split(',') if each})}"


def differences(side):
    theirs, ours = facts_of("kubelet"), facts_of(side)
    found = [("-", *fact) for fact in theirs - ours] + [("+", *fact) for fact in ours - theirs]
    if side == "crun":
        wrong = set(users_seen(ours)) - set(users_reported(ours))
        found += [("-", subject, "status lacks " + line) for subject, line in wrong if not subject.startswith("exec")]
    print(f"{side}: {len(theirs & ours)} facts agree with the kubelet's")
    return found


def main():
    unexplained = collections.defaultdict(list)
    for side in ("crun", "containerd"):
        for sign, subject, line in differences(side):
            if not any(re.search(known, f"{side} {sign} {subject}: {line}") for known in KNOWN):
                unexplained[side, line, sign].append(subject)
    for (side, line, sign), subjects in sorted(unexplained.items()):
        more = f" (and in {len(subjects) - 1} more)" if len(subjects) > 1 else ""
        print(f"    {side} {sign} {min(subjects)}: {line}{more}")
    print(f"{'node':40} {'FAILED' if unexplained else 'ok'}")
    return bool(unexplained)


sys.exit(main())
