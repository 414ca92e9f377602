#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""hold_connections.py HOST PORT READY_FILE GO_FILE: opens TCP connections and creates READY_FILE. Once GO_FILE exists it sends
bytes on each, and fails if one gets neither an answer, nor an end, nor a reset."""
import pathlib
import socket
import sys
import time

host, port, ready, go = sys.argv[1:]
connections = [socket.create_connection((host, int(port)), timeout=15) for _ in range(20)]
pathlib.Path(ready).touch()
give_up = time.monotonic() + 300
while not pathlib.Path(go).exists():
    if time.monotonic() > give_up:
        sys.exit("no signal to go on")
    time.sleep(0.1)
for connection in connections:
    try:
        connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
        connection.recv(1)
    except ConnectionError:
        pass
