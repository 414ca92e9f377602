#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""hide_pid.py LISTEN RUNTIME: relays a CRI socket, and hides the PID in each sandbox's status, as CRI-O has none by default."""
import socket
import sys
import threading


def relay(source: socket.socket, target: socket.socket) -> None:
    try:
        while data := source.recv(1 << 20):
            hidden = data.replace(b'{"pid":', b'{"nil":')  # The same length keeps the framing valid.
            if hidden != data:
                print("hidden", flush=True)
            target.sendall(hidden)
        target.shutdown(socket.SHUT_RDWR)
    except OSError:
        pass


listener = socket.socket(socket.AF_UNIX)
listener.bind(sys.argv[1])
listener.listen()
while True:
    client = listener.accept()[0]
    runtime = socket.socket(socket.AF_UNIX)
    runtime.connect(sys.argv[2])
    for ends in (client, runtime), (runtime, client):
        threading.Thread(target=relay, args=ends, daemon=True).start()
