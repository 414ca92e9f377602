# SPDX-License-Identifier: GPL-2.0-or-later
"""fill.py SERVER FIRST END: creates the Secrets sFIRST and following in $NS, each of 512 KiB as stored."""
import base64
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "cluster"))
from api import Server, context  # noqa: E402

server = Server(sys.argv[1], context(), 60)
value = base64.b64encode(os.urandom(384 * 1024)).decode()
for number in range(int(sys.argv[2]), int(sys.argv[3])):
    secret = {"metadata": {"name": f"s{number}"}, "data": {"release": value}}
    status, answer = server.ask("POST", f"/api/v1/namespaces/{os.environ['NS']}/secrets", secret)
    if status != 201:
        sys.exit(f"s{number}: {status} {answer}")
