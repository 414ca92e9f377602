# SPDX-License-Identifier: GPL-2.0-or-later
"""The base of the servers that the laptop runs for the cluster."""
import http.server

from network import LAPTOP
from system import background


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, timeout = "HTTP/1.1", 60

    def log_message(self, *_):
        pass

    def send_head(self, code, length=0, headers=None):
        self.send_response(code)
        for key, value in ({"Content-Type": "application/json", "Content-Length": length} | (headers or {})).items():
            self.send_header(key, value)
        self.end_headers()


def serve(port, handler, tls=None):
    server = http.server.ThreadingHTTPServer((LAPTOP, port), handler)
    server.handle_error = lambda *_: None  # clients vanish all the time
    if tls:
        server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    background(server.serve_forever, 5)
