# SPDX-License-Identifier: GPL-2.0-or-later
"""A webhook for the custom resource Thing: it sets spec.seen, refuses negative sizes, and converts between versions."""
import base64
import json
import random
import ssl
import time

from http_server import Handler, serve
from network import LAPTOP
from report import counts
from system import WORK, must, run

PORT = 8443
URL = f"https://{LAPTOP}:{PORT}"


class Webhook(Handler):
    failure_rate = 0  # of calls that hang or end without an answer

    def do_POST(self):
        counts["webhook calls"] += 1
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        if random.random() < Webhook.failure_rate:
            time.sleep(random.choice([0, 4]))
            self.close_connection = True
            return
        body = json.dumps(review | {"response": self.respond(request) | {"uid": request["uid"]}}).encode()
        self.send_head(200, len(body))
        self.wfile.write(body)

    def respond(self, request):
        if self.path.startswith("/convert"):
            converted = [each | {"apiVersion": request["desiredAPIVersion"]} for each in request["objects"]]
            return {"result": {"status": "Success"}, "convertedObjects": converted}
        if self.path.startswith("/mutate"):
            patch = b'[{"op":"add","path":"/spec/seen","value":true}]'
            return {"allowed": True, "patchType": "JSONPatch", "patch": base64.b64encode(patch).decode()}
        return {"allowed": request["object"]["spec"]["size"] >= 0}


def ca_bundle():
    return base64.b64encode((WORK / "hook.crt").read_bytes()).decode()


def start():
    must(run(f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {WORK}/hook.key -out {WORK}/hook.crt "
             f"-subj /CN=hook -days 900 -addext subjectAltName=IP:{LAPTOP},DNS:hook.chaos.svc"))
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(WORK / "hook.crt", WORK / "hook.key")
    serve(PORT, Webhook, tls)
