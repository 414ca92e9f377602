# SPDX-License-Identifier: GPL-2.0-or-later
"""front.py ADDRESS REGISTRY WORK: an HTTPS server in front of a real registry.

auth.test      the token service of the docker-registry that plays Docker Hub
front.test     serves /v2/MODE/NAME/... from the registry's /v2/NAME/..., as the class of that mode says
cdn.test       blob storage behind signed URLs; like S3, it refuses a request with an Authorization header
upstream.test  a second registry that front.test redirects to

Each request is a line of WORK/requests.log: host, method, path, Range and authorization scheme.
"""
import base64
import collections
import http.server
import json
import os
import socket
import ssl
import subprocess
import sys
import time
import urllib.error
import urllib.parse
import urllib.request

ADDRESS, REGISTRY, WORK = sys.argv[1:]
ALICE = "Basic " + base64.b64encode(b"alice:wonderland").decode()
SIGNATURE = "X-Signature=a%2Fb+c%3D&Expires=1"
TOKEN_USES = {}  # the number of requests that each token is still good for
COUNTS = collections.Counter()


def signed_token(access):
    def encode(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")

    with open(f"{WORK}/pki/tokens.crt") as pem:
        certificate = "".join(line.strip() for line in pem if "-----" not in line)
    now = int(time.time())
    claims = {"iss": "tests", "aud": "hub", "nbf": now - 10, "iat": now, "exp": now + 300, "access": access}
    text = b".".join(encode(json.dumps(part).encode()) for part in ({"typ": "JWT", "alg": "RS256", "x5c": [certificate]}, claims))
    signature = subprocess.check_output(["openssl", "dgst", "-sha256", "-sign", f"{WORK}/pki/tokens.key"], input=text)
    return (text + b"." + encode(signature)).decode()


class Plain:
    """Passes a request on. The subclasses are the modes."""
    token_field, token_uses, scope = "token", 100, None

    def __init__(self, request, path):
        self.request, self.path = request, path
        self.mode = type(self).__name__.lower()
        self.is_blob = "/blobs/" in path

    def serve(self):
        status, headers, body = self.fetch()
        is_config = status == 200 and body.startswith(b"{")  # A range of a layer may begin with any byte.
        if status in (200, 206) and self.is_blob and not is_config:
            return self.send_layer(status, headers, body)
        return self.request.reply(status, headers, body)

    def fetch(self, names=("Accept", "Range")):
        asked = {name: self.request.headers[name] for name in names if name in self.request.headers}
        try:
            response = urllib.request.urlopen(urllib.request.Request(f"http://{REGISTRY}/v2/{self.path}", headers=asked))
        except urllib.error.HTTPError as error:
            response = error
        kept = ("Content-Type", "Content-Range", "Docker-Content-Digest")
        return response.status, {name: response.headers[name] for name in kept if name in response.headers}, response.read()

    def send_layer(self, status, headers, body):
        self.request.reply(status, headers, body)

    def send_part(self, status, headers, body, count):
        self.request.reply(status, headers, body[:count], len(body))
        self.request.close_connection = True

    def is_first(self):
        COUNTS[self.mode, self.path] += 1
        return COUNTS[self.mode, self.path] == 1

    def token(self):
        return self.request.headers.get("Authorization", "").removeprefix("Bearer ")

    def has_token(self):
        TOKEN_USES[self.token()] = left = TOKEN_USES.get(self.token(), 0) - 1
        return left >= 0 and self.token().startswith(self.request.headers["Host"])

    def challenge(self):
        scope = f',scope="{self.scope}"' if self.scope else ""
        realm = f"https://{self.request.headers['Host']}/token/{self.mode}/"
        self.request.refuse(401, "authentication required", {"WWW-Authenticate": f'Bearer realm="{realm}",service="front"{scope}'})

    def grants(self, parameters):
        return any(scope.startswith(f"repository:{self.mode}/") for scope in parameters["scope"])

    def redirect_to_storage(self, status):
        self.request.reply(status, {"Location": f"https://cdn.test/{self.path}?{SIGNATURE}"}, b"<a>moved</a>")


class Expiring(Plain):
    """Each token ends after two requests, long before the time that it states."""
    token_field, token_uses = "access_token", 2

    def serve(self):
        return super().serve() if self.has_token() else self.challenge()


class OAuth(Expiring):
    def grants(self, parameters):
        return self.request.command == "POST" and parameters["refresh_token"] == ["re+fresh"]


class Ghcr(Plain):
    """Names a placeholder as the scope, hides OCI manifests from clients that do not accept them, and redirects blobs."""
    scope = "repository:user/image:pull"

    def serve(self):
        if not self.has_token():
            return self.challenge()
        if self.is_blob:
            return self.redirect_to_storage(307)
        if "application/vnd.oci.image.index.v1+json" not in self.request.headers.get("Accept", ""):
            return self.request.refuse(404, "OCI index found, but Accept header does not support OCI indexes")
        return super().serve()


class Quay(Plain):
    """Wants the login at its token service, and redirects blobs with 302."""

    def serve(self):
        if not self.has_token():
            return self.challenge()
        return self.redirect_to_storage(302) if self.is_blob else super().serve()

    def grants(self, parameters):
        return self.request.headers["Authorization"] == ALICE


class K8s(Plain):
    """Redirects manifests too, to a registry with a token service of its own."""
    scope = "repository:upstream/images:pull"

    def serve(self):
        if self.request.headers["Host"] == "upstream.test":
            return super().serve() if self.has_token() else self.challenge()
        if self.is_blob:
            return self.redirect_to_storage(307)
        return self.request.reply(307, {"Location": f"//upstream.test/v2/k8s/{self.path}"})

    def grants(self, parameters):
        return "Authorization" not in self.request.headers and self.scope in parameters["scope"]


class Ecr(Plain):
    """Basic authentication with a URL as the realm; blobs come from S3."""

    def serve(self):
        if self.request.headers["Authorization"] != ALICE:
            return self.request.reply(401, {"Www-Authenticate": 'Basic realm="https://front.test/",service="ecr"'}, b"Not Authorized\n")
        return self.redirect_to_storage(307) if self.is_blob else super().serve()


class EcrPublic(Plain):
    """Has one scope for everything, sends no digest, and answers an expired token with 400."""
    scope, token_uses = "aws", 2

    def serve(self):
        if not self.token():
            return self.challenge()
        if not self.has_token():
            return self.request.refuse(400, "Your authorization token has expired")
        status, headers, body = self.fetch()
        headers.pop("Docker-Content-Digest", None)
        return self.request.reply(status, headers, body)

    def grants(self, parameters):
        return "aws" in parameters["scope"]


class Limited(Plain):
    """Refuses a client for good if it returns before Retry-After."""
    until = None

    def serve(self):
        if Limited.until is None:
            Limited.until = time.monotonic() + 2
            return self.request.refuse(429, "too many requests", {"Retry-After": "2"})
        return self.request.refuse(403, "too early") if time.monotonic() < Limited.until else super().serve()


class Exhausted(Plain):
    def serve(self):
        self.request.refuse(429, "You have reached your pull rate limit", {"Retry-After": "1800"})


class Drop(Plain):
    def send_layer(self, status, headers, body):
        self.send_part(status, headers, body, 700_000)


class NoRange(Plain):
    def fetch(self, names=("Accept",)):
        return super().fetch(names)

    def send_layer(self, status, headers, body):
        self.send_part(status, headers, body, len(body) // 2 if self.is_first() else len(body))


class SingleRange(Plain):
    """Answers a request for several ranges with the whole blob, as S3 does. 200 kB are under way when the client notices."""

    def serve(self):
        if "," not in self.request.headers.get("Range", ""):
            return super().serve()
        return self.send_part(*self.fetch(()), 200_000)


class JoinRanges(Plain):
    """Answers it with one range that covers them all."""

    def serve(self):
        asked = self.request.headers.get("Range", "")
        if "," not in asked:
            return super().serve()
        self.request.headers.replace_header("Range", asked.split("-")[0] + "-" + asked.split("-")[-1])
        return self.send_part(*self.fetch(), 200_000)


class FirstRange(Plain):
    def serve(self):
        if "Range" in self.request.headers:
            self.request.headers.replace_header("Range", self.request.headers["Range"].split(",")[0])
        super().serve()


class RefuseMany(Plain):
    def serve(self):
        return self.request.refuse(416, "one range only") if "," in self.request.headers.get("Range", "") else super().serve()


class Flaky(Plain):
    def send_layer(self, status, headers, body):
        self.send_part(status, headers, body, 30_000)


class HeldChunks(Plain):
    """Creates the file WORK/held before it sends a large range, and waits until that is removed."""

    def send_layer(self, status, headers, body):
        if len(body) > 50_000 and self.is_first():
            open(f"{WORK}/held", "w").close()
        while os.path.exists(f"{WORK}/held"):
            time.sleep(0.05)
        super().send_layer(status, headers, body)


class Slow(Plain):
    """Sends half of a layer, and then trickles until the file WORK/release exists."""

    def send_layer(self, status, headers, body):
        sent = 0 if status == 206 else len(body) // 2
        self.send_part(status, headers, body, sent)
        while not os.path.exists(f"{WORK}/release"):
            self.request.wfile.write(body[sent:sent + 100])
            sent += 100
            time.sleep(0.1)
        self.request.wfile.write(body[sent:])


class Stall(Plain):
    def send_layer(self, status, headers, body):
        if not self.is_first():
            return super().send_layer(status, headers, body)
        self.send_part(status, headers, body, len(body) // 2)
        return self.request.rfile.read()


class Corrupt(Plain):
    def send_layer(self, status, headers, body):
        self.request.reply(status, headers, body[:5000] + bytes([body[5000] ^ 1]) + body[5001:])


class Truncated(Plain):
    def send_layer(self, status, headers, body):
        self.request.reply(status, headers, body[:-100])


class Endless(Plain):
    def send_layer(self, status, headers, body):
        self.request.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
        while True:
            self.request.wfile.write(b"%x\r\n%s\r\n" % (len(body), body))


class Downgrade(Plain):
    def serve(self):
        self.request.reply(307, {"Location": f"http://{REGISTRY}/v2/{self.path}"})


class Loop(Plain):
    def serve(self):
        self.request.reply(307, {"Location": self.request.path})


class Portal(Plain):
    def serve(self):
        self.request.reply(200, {"Content-Type": "text/html"}, b"<html>Please log in</html>")


MODES = {mode.__name__.lower(): mode for mode in (OAuth, *Plain.__subclasses__())}


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def reply(self, status, headers, body=b"", length=None):
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(body) if length is None else length}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def refuse(self, status, message, headers=None):
        self.reply(status, headers or {}, json.dumps({"errors": [{"code": "DENIED", "message": message}]}).encode())

    def issue_hub_token(self, parameters):
        login = self.headers["Authorization"]
        if login not in (None, ALICE):
            return self.reply(401, {}, b'{"details": "incorrect username or password"}')
        names = [scope.split(":")[1] for scope in parameters["scope"]]
        access = [{"type": "repository", "name": name, "actions": ["pull"]} for name in names if login or name.startswith("library/")]
        return self.reply(200, {}, json.dumps({"token": signed_token(access), "expires_in": 300}).encode())

    def issue_token(self, mode, parameters):
        if not mode.grants(parameters):
            return self.refuse(403, "requested access to the resource is denied")
        token = self.headers["Host"] + os.urandom(1500).hex()
        TOKEN_USES[token] = mode.token_uses
        return self.reply(200, {}, json.dumps({mode.token_field: token}).encode())

    def handle_request(self):
        host, (path, _, query) = self.headers["Host"], self.path.partition("?")
        with open(f"{WORK}/requests.log", "a") as log:
            print(host, self.command, path, self.headers["Range"], str(self.headers["Authorization"]).split()[0], file=log)
        form = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        parameters = collections.defaultdict(list, urllib.parse.parse_qs(form or query))
        if host == "auth.test":
            return self.issue_hub_token(parameters)
        if host == "cdn.test":
            is_valid = query == SIGNATURE and "Authorization" not in self.headers
            return Plain(self, path[1:]).serve() if is_valid else self.reply(400, {}, b"<Error>Only one auth mechanism allowed</Error>")
        _, root, mode, rest = path.split("/", 3)
        return self.issue_token(MODES[mode](self, rest), parameters) if root == "token" else MODES[mode](self, rest).serve()

    do_GET = do_HEAD = do_POST = handle_request


def main():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{WORK}/pki/server.crt", f"{WORK}/pki/server.key")
    http.server.ThreadingHTTPServer.address_family = socket.AF_INET6 if ":" in ADDRESS else socket.AF_INET
    server = http.server.ThreadingHTTPServer((ADDRESS, 443), Request)
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.serve_forever()


main()
