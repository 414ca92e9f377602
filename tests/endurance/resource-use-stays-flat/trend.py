# SPDX-License-Identifier: GPL-2.0-or-later
"""trend.py SAMPLES: prints the median (for memory, the minimum) of each fifth of each series, and fails if one has grown."""
import collections
import statistics
import sys

# The fifth that the last one is compared with, and the growth that is allowed. Servers grow until the first Events have expired,
# which takes 85 minutes, so that fifth must begin later.
LIMITS = {"memory": (3, 128), "disk": (3, 400)}  # KiB
COUNT_LIMIT = (1, 2)

series = collections.defaultdict(list)
with open(sys.argv[1], encoding="utf-8") as samples:
    for line in samples:
        host, resource, amount = line.split()
        series[resource, host].append(int(amount))
assert series, "no samples"
has_grown = False
for (resource, host), amounts in sorted(series.items()):
    level_of = min if resource == "memory" else statistics.median_low
    levels = [level_of(amounts[len(amounts) * i // 5:len(amounts) * (i + 1) // 5]) for i in range(5)]
    baseline, growth = LIMITS.get(resource, COUNT_LIMIT)
    grows = levels[-1] > levels[baseline] + growth
    has_grown = has_grown or grows
    print(resource, host, *levels, "FAILED: it grows" if grows else "")
sys.exit(has_grown)
