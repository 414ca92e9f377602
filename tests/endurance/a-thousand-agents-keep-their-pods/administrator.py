# SPDX-License-Identifier: GPL-2.0-or-later
"""administrator.py SERVER...: a get, a list and a write on each server in turn, until SIGTERM. Prints their p99 in milliseconds."""
import itertools
import signal
import sys
import time

import api

signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
servers = [api.Server(address, api.context(), timeout=30) for address in sys.argv[1:]]
for server in servers:
    server.ask("GET", "/version")  # the handshake
requests = [("GET", "/api/v1/nodes/herd-1"), ("GET", "/api/v1/namespaces/fleet/pods?limit=10"),
            ("PUT", "/api/v1/namespaces/default/configmaps/administrator")]
times = []
for (method, path), server in itertools.cycle(itertools.product(requests, servers)):
    body = {"metadata": {"name": "administrator"}, "data": {"at": str(time.time())}} if method == "PUT" else None
    began = time.monotonic()
    status, answer = server.ask(method, path, body)
    times.append(time.monotonic() - began)
    assert status == 200, answer
    if signal.sigtimedwait([signal.SIGTERM], 0.01):
        break
print(f"{sorted(times)[len(times) * 99 // 100] * 1000:.1f}")
