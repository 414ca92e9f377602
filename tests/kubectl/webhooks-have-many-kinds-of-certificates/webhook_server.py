# SPDX-License-Identifier: GPL-2.0-or-later
"""webhook_server.py OPTION...: a webhook that admits every request with a warning. `openssl s_server` with these options does its TLS."""
import json
import re
import signal
import subprocess
import sys

signal.signal(signal.SIGTERM, lambda *_: sys.exit())
server = subprocess.Popen(["openssl", "s_server", "-quiet", *sys.argv[1:]], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
try:
    length = 0
    for line in server.stdout:
        if header := re.match(rb"content-length: *(\d+)", line, re.I):
            length = int(header[1])
        if line == b"\r\n":
            review = json.loads(server.stdout.read(length))
            review["response"] = {"uid": review.pop("request")["uid"], "allowed": True, "warnings": ["the webhook answered"]}
            body = json.dumps(review).encode()
            server.stdin.write(b"HTTP/1.1 200 OK\r\ncontent-type: application/json\r\nconnection: close\r\n"
                               b"content-length: %d\r\n\r\n%s" % (len(body), body))
            server.stdin.flush()
finally:
    server.kill()
    server.wait()
