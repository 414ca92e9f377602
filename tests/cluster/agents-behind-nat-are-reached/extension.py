# SPDX-License-Identifier: GPL-2.0-or-later
"""An admission webhook, a conversion webhook and an aggregated API on port 8443. Usage: extension.py CERTIFICATE KEY"""
import http.server
import json
import socket
import ssl
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self, value: object) -> None:
        body = json.dumps(value).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        self.answer("served behind NAT" if self.path.endswith("/things") else {"kind": "APIResourceList", "resources": []})

    def do_POST(self) -> None:
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        response = {"uid": request["uid"]}
        if review["kind"] == "AdmissionReview":
            response |= {"allowed": False, "status": {"message": "refused behind NAT"}}
        else:
            change = {"apiVersion": request["desiredAPIVersion"], "note": "converted behind NAT"}
            response |= {"result": {"status": "Success"}, "convertedObjects": [each | change for each in request["objects"]]}
        self.answer(review | {"response": response})


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(sys.argv[1], sys.argv[2])
http.server.ThreadingHTTPServer.address_family = socket.AF_INET6  # which serves IPv4 too
server = http.server.ThreadingHTTPServer(("", 8443), Handler)
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
