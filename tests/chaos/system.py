# SPDX-License-Identifier: GPL-2.0-or-later
"""Commands, files and threads."""
import collections
import contextlib
import os
import pathlib
import random
import subprocess
import threading
import time
import traceback

from report import violation

WORK = pathlib.Path(os.environ["WORK"])


class Outcome(collections.namedtuple("Outcome", "code out errors")):
    def __bool__(self):
        return self.code == 0


def run(command, timeout=120):
    """Runs a script or a list of words. Standard output and standard error stay apart."""
    words = ["sh", "-c", command] if isinstance(command, str) else command
    try:
        done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace", timeout=timeout)
    except subprocess.TimeoutExpired:
        return Outcome(124, "", f"no end within {timeout} s")
    return Outcome(done.returncode, done.stdout.strip(), done.stderr.strip())


def must(outcome):
    assert outcome, outcome
    return outcome.out


def until(seconds, test, pause=0.5):
    """The first true result of `test`, or its last one."""
    end = time.monotonic() + seconds
    while not (result := test()) and time.monotonic() < end:
        time.sleep(pause)
    return result


def read(path):
    """Empty if the file is gone, as those in /proc can be at any moment."""
    try:
        with open(path, errors="replace") as file:
            return file.read()
    except OSError:
        return ""


def read_link(path):
    try:
        return os.readlink(path)
    except OSError:
        return ""


def replace_file(path, text):
    temporary = WORK / f"new-{threading.get_ident()}"
    temporary.write_text(text)
    os.rename(temporary, path)


def send_signal(pid, number):
    if pid is not None:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


@contextlib.contextmanager
def reporting_errors():
    """An error of the test itself fails the run, too."""
    try:
        yield
    except Exception:
        violation("the test could not go on: " + traceback.format_exc())


def background(work, *arguments):
    def guarded():
        with reporting_errors():
            work(*arguments)
    thread = threading.Thread(target=guarded, daemon=True)
    thread.start()
    return thread


def in_parallel(calls):
    for thread in [background(call) for call in calls]:
        thread.join()


def fork_random(rng):
    return random.Random(rng.random())


def repeat(work, pause, rng, stop):
    """Calls work(rng) in a thread, about every `pause` seconds, until the event `stop` is set."""
    def loop():
        while not stop.wait(rng.uniform(0.5, 1.5) * pause):
            with reporting_errors():
                work(rng)
    return background(loop)
