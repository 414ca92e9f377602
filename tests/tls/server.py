# SPDX-License-Identifier: GPL-2.0-or-later
"""Usage: server.py ADDRESS PORT KEY_PREFIX VERSION SCHEME. As server.go, but with OpenSSL, which prefers its own schemes."""
import http.server
import os
import socket
import sys

address, port, prefix, version, scheme = sys.argv[1:]
if scheme != "default" and "OPENSSL_CONF" not in os.environ:  # Python has no call for this, and OpenSSL reads the file at its start.
    with open(f"{port}.cnf", "w") as file:
        file.write(f"openssl_conf = a\n[a]\nssl_conf = b\n[b]\nsystem_default = c\n[c]\nSignatureAlgorithms = {scheme}\n")
    os.execve(sys.executable, [sys.executable, *sys.argv], {**os.environ, "OPENSSL_CONF": file.name})

import ssl  # noqa: E402


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self):
        os.write(1, f"{port} {self.path}\n".encode())
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_error(403)

    do_GET = do_HEAD = do_POST = do_PUT = answer


class Server(http.server.ThreadingHTTPServer):
    address_family = socket.AF_INET6 if ":" in address else socket.AF_INET


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(prefix + ".crt", prefix + ".key")
context.minimum_version = context.maximum_version = ssl.TLSVersion["TLSv" + version.replace(".", "_")]
server = Server((address, int(port)), Handler)
server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
server.serve_forever()
