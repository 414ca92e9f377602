# SPDX-License-Identifier: GPL-2.0-or-later
"""stream.py serve: echoes on TCP port 7000.
stream.py ADDRESS FILE: keeps one connection to it busy, and adds a line to FILE for each echo. It ends when the connection breaks."""
import socket
import sys
import threading
import time

PAYLOAD = b"pod-payload " * 400


def echo(connection):
    while data := connection.recv(65536):
        connection.sendall(data)


if sys.argv[1] == "serve":
    server = socket.create_server(("::", 7000), family=socket.AF_INET6, dualstack_ipv6=True)
    while True:
        threading.Thread(target=echo, args=(server.accept()[0],), daemon=True).start()
with socket.create_connection((sys.argv[1], 7000)) as client, open(sys.argv[2], "w", buffering=1) as log:
    while True:
        client.sendall(PAYLOAD)
        assert client.recv(len(PAYLOAD), socket.MSG_WAITALL) == PAYLOAD
        print(round(time.monotonic() * 1000), file=log)
        time.sleep(0.1)
