# SPDX-License-Identifier: GPL-2.0-or-later
"""directory_s3.py PORT DIRECTORY [COMMAND...]: an S3 server without signatures, whose one bucket is a directory.

COMMAND runs after each change of an object, before the response. So it sees every state that a power cut could leave.
"""
import os
import subprocess
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, unquote, urlsplit
from xml.sax.saxutils import escape

ONE_CHANGE_AT_A_TIME = threading.Lock()


def listing(prefix, has_delimiter):
    entries = set()
    for folder, _, names in os.walk("."):
        for key in (os.path.join(folder, name)[2:] for name in names):
            slash = key.find("/", len(prefix))
            if key.startswith(prefix) and has_delimiter and slash >= 0:
                entries.add(f"<CommonPrefixes><Prefix>{escape(key[:slash + 1])}</Prefix></CommonPrefixes>")
            elif key.startswith(prefix):
                modified = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(os.path.getmtime(key)))
                entries.add(f"<Contents><Key>{escape(key)}</Key><Size>{os.path.getsize(key)}</Size>"
                            f"<LastModified>{modified}</LastModified></Contents>")
    return f"<ListBucketResult>{''.join(sorted(entries))}</ListBucketResult>".encode()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def key(self):
        return unquote(urlsplit(self.path).path).split("/", 2)[2]

    def answer(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def changed(self):
        if sys.argv[3:]:
            subprocess.run([*sys.argv[3:], self.command, self.key()], check=False)

    def do_HEAD(self):
        self.answer(200 if os.path.isfile(self.key()) else 404)

    def do_GET(self):
        query = parse_qs(urlsplit(self.path).query)
        with ONE_CHANGE_AT_A_TIME:
            if "list-type" in query:
                return self.answer(200, listing(query.get("prefix", [""])[0], "delimiter" in query))
            if not os.path.isfile(self.key()):
                return self.answer(404)
            with open(self.key(), "rb") as file:
                return self.answer(200, file.read())

    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        with ONE_CHANGE_AT_A_TIME:
            os.makedirs(os.path.dirname(self.key()), exist_ok=True)
            with open(self.key(), "wb") as file:
                file.write(body)
            self.changed()
        self.answer(200)

    def do_DELETE(self):
        with ONE_CHANGE_AT_A_TIME:
            if os.path.isfile(self.key()):
                os.remove(self.key())
                self.changed()
        self.answer(204)


os.chdir(sys.argv[2])
ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
