# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs the replays side by side, each in a namespace of its own: run.py [--count] [PART OF A NAME...]"""
import concurrent.futures
import glob
import importlib
import os
import sys
import time
import traceback

import cluster
from replay import REPLAYS

AT_ONCE = 24  # they mostly wait


def run(replay):
    begin, wrong = time.monotonic(), ""
    test = cluster.Test()
    try:
        test.open()
        replay.function(test)
    except Exception:  # whatever it is, it is told with the name of the test
        wrong = traceback.format_exc(limit=-3)
    try:
        wrong += test.told() if wrong else ""
        test.close()
    except Exception:
        wrong += traceback.format_exc(limit=-3)
    return replay, wrong, time.monotonic() - begin


def main():
    here = os.path.dirname(os.path.abspath(__file__))
    for path in sorted(glob.glob(here + "/[a-z]*_tests.py")):
        importlib.import_module(os.path.basename(path)[:-3])
    parts = [word for word in sys.argv[1:] if word != "--count"]
    chosen = [r for r in REPLAYS if not parts or any(part in r.name for part in parts)]
    if "--count" in sys.argv:
        print(len(chosen))
        return
    cluster.tls_context()  # before the threads: it writes files
    failed = 0
    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        # The slow ones first, those that nobody may disturb last and one after another.
        beside = pool.map(run, sorted((r for r in chosen if not r.alone), key=lambda r: -r.seconds))
        done = [*beside, *map(run, (r for r in chosen if r.alone))]
        for replay, wrong, seconds in done:
            if wrong and len(chosen) > AT_ONCE and not run(replay)[1]:
                wrong += "\nflaky: it passed when it was run again alone"
            if wrong or os.environ.get("VERBOSE") or len(chosen) < 20:
                print(f"{'FAILED' if wrong else 'ok'} ({seconds:.1f} s) {replay.name}")
                print("".join(f"    {line}\n" for line in wrong.splitlines()), end="")
            failed += bool(wrong)
    print(f"conformance: {len(chosen) - failed} passed, {failed} failed, 0 skipped")
    sys.exit(1 if failed or not chosen else 0)


main()
