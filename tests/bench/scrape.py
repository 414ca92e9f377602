#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Scrapes port 10250 of this machine as Prometheus does, over one connection and with gzip, and prints the daemon's CPU time for a
scrape as lines for bench/report.py. Usage: bench/scrape.py PID CA_FILE TOKEN_FILE"""
import http.client
import json
import ssl
import sys
from pathlib import Path

ROUNDS = 50
SCRAPES = {"scrape.cadvisor": ["/metrics/cadvisor"], "scrape.summary": ["/stats/summary"],
           "scrape.cpu": ["/metrics", "/metrics/cadvisor", "/metrics/probes"]}


def cpu_ms(pid: str) -> float:
    return sum(int(task.read_text().split()[0]) for task in Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e6


def scrape(connection: http.client.HTTPSConnection, token: str, paths: list[str]) -> None:
    for path in paths:
        connection.request("GET", path, headers={"Authorization": f"Bearer {token}", "Accept-Encoding": "gzip"})
        response = connection.getresponse()
        response.read()
        if response.status != 200:
            sys.exit(f"bench_scrape: {path}: status {response.status}")


def main() -> None:
    pid, ca_file, token_file = sys.argv[1:]
    token = Path(token_file).read_text().strip()
    connection = http.client.HTTPSConnection("127.0.0.1", 10250, context=ssl.create_default_context(cafile=ca_file))
    for name, paths in SCRAPES.items():
        scrape(connection, token, paths)
        before = cpu_ms(pid)
        for _ in range(ROUNDS):
            scrape(connection, token, paths)
        print(json.dumps({"name": name, "value": (cpu_ms(pid) - before) / ROUNDS, "unit": "ms"}))


main()
