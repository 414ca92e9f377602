# SPDX-License-Identifier: GPL-2.0-or-later
"""What makes a case fail, apart from a death."""
import json
import re

FACTOR = 10
GROWTH_MAX = 15
# Smaller costs are raised to these before they are compared: a heartbeat or a flush of the store costs about as much.
WORK_MIN = 1_000_000
MEMORY_MIN = 512 << 10

LIMIT = re.compile(r"(?:limit|more than|at most|maximum|max\b|exceed|longer than|larger than|up to|less than|fewer than|in the range"
                   r"|must be under)\D{0,60}?(\d[\d,]*|\bone\b|\btwo\b)|(\d+) \w+ or (?:less|fewer)", re.I)


class Failed(Exception):
    """The case has failed, and the cluster is still good."""


class NotExercised(Exception):
    """The generator found no input that the server accepts."""


def message_of(answer):
    try:
        text = json.loads(answer.text)["message"]
    except (ValueError, KeyError, TypeError):
        text = answer.text
    text = re.sub(r"(.{1,24}?)\1{7,}", r"\1...", text[:200_000] if len(text) < 2000 else text[:600] + " ... " + text[-1200:])
    return f"{answer.status} {text}"


def named_limit(answer):
    """The number that a refusal names as its limit."""
    found = LIMIT.search(message_of(answer))
    if not found:
        raise Failed("the refusal names no limit: " + message_of(answer)[:400])
    number = found[1] or found[2]
    return {"one": 1, "two": 2}.get(number) or int(number.replace(",", ""))


def check_growth(cluster, action, size):
    """Runs `action` with a tenth of `size` and with `size`. Returns its last result and the largest growth."""
    # Timers add work to some measurements, and to more of them on a busy machine. A request may also meet a controller's write or a
    # flush at one size only. The daemons must survive that, but it is no growth, so the second try keeps them apart.
    for tries_left in (1, 0):
        _, small = cluster.measure(lambda: action(-(-size // FACTOR)), separates_steps=tries_left == 0)
        result, large = cluster.measure(lambda: action(size), separates_steps=tries_left == 0)
        worst, text = 0, ""
        for daemon, before, after in zip(cluster.daemons, small, large):
            for what, least in (("work", WORK_MIN), ("memory", MEMORY_MIN)):
                growth = getattr(after, what) / max(getattr(before, what), least)
                if growth > worst:
                    worst, cost = growth, after
                    text = f"the {daemon.role}'s {what} grows {growth:.0f} times, to {getattr(after, what):,} at size {size}"
        if worst <= GROWTH_MAX:
            return result, worst
        if tries_left == 0 or worst > 3 * GROWTH_MAX and cost.work > 100 * WORK_MIN:
            raise Failed(f"{text} ({cost.busiest()})")
