# SPDX-License-Identifier: GPL-2.0-or-later
"""Each paragraph of a story is run against both sides; when they have come to rest, their facts must be the same."""
import os
import pathlib
import re
import subprocess
import sys
import time

from facts import facts_of
from side import REAL_NODE, Side

HERE = pathlib.Path(__file__).parent
STORY = os.environ["NS"]  # and its namespace
QUIET, PATIENCE = 1.2, 12  # seconds: without a change; for a difference to go away
KNOWN = [re.compile(line) for line in (HERE / "known.txt").read_text().splitlines() if line and not line.startswith("#")]
SIDES = [Side(7443, os.environ["WORK"] + "/upstream.kubeconfig"), Side(6443, os.environ["KUBECONFIG"])]


def tell(paragraph):
    """What went wrong with the commands themselves."""
    shells = [subprocess.Popen(["bash", "-ec", f". {HERE}/words.sh\n{paragraph}"], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True,
                               env={**os.environ, "KUBECONFIG": side.kubeconfig}) for side in SIDES]
    said = [shell.communicate()[1] for shell in shells]
    time.sleep(QUIET)
    while any(time.monotonic() - side.changed < QUIET for side in SIDES):
        time.sleep(0.1)
    return [f"{sign} failed: {text.strip()}" for sign, shell, text in zip("-+", shells, said) if shell.returncode]


def differences(before, shows_places):
    """Lines with - are upstream's alone, those with + ours."""
    def belongs(each):
        about = each.get("involvedObject", each["metadata"])
        return about.get("namespace", STORY) == STORY and each["metadata"]["uid"] not in before and about["name"] != REAL_NODE
    theirs, ours = (facts_of(filter(belongs, side.all()), shows_places) for side in SIDES)
    lines = [f"- {fact}" for fact in theirs - ours] + [f"+ {fact}" for fact in ours - theirs]
    return {line for line in lines if not any(known.search(line) for known in KNOWN)}


def main():
    text = (HERE / "stories" / f"{STORY}.sh").read_text()
    report = tell("prepare")
    before = {each["metadata"]["uid"] for side in SIDES for each in side.all()}
    seen = set()
    for paragraph in ["begin", *text.split("\n\n")]:
        failures = tell(paragraph)
        until = time.monotonic() + PATIENCE
        while (new := differences(before, "# places: shown" in text) - seen) and time.monotonic() < until:
            time.sleep(0.5)
        if new or failures:
            report.append(f"  after `{paragraph.strip().splitlines()[-1][:110]}`")
            report += ["    " + line for line in failures + sorted(new, key=lambda line: line[2:])]
        seen.update(new)
    print(f"{STORY:40} {'FAILED' if report else 'ok'}", *report, sep="\n")
    return bool(report)


sys.exit(main())
