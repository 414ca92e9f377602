# SPDX-License-Identifier: GPL-2.0-or-later
"""A resumed session has the identity of the session that earned its ticket, and no other."""
import base64
import json
import os
import re
import subprocess
import tempfile

from api_client import Checks, credentials

WORK = os.environ["WORK"]
SCRATCH = tempfile.mkdtemp(dir=WORK)
PATHS = credentials(f"{WORK}/resumer.kubeconfig", SCRATCH)
USER = ["-cert", PATHS["client-certificate"], "-key", PATHS["client-key"]]
INTRUDER = ["-cert", f"{WORK}/intruder.crt", "-key", f"{WORK}/intruder.key"]
REVIEW = json.dumps({"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"})
REQUEST = ("POST /apis/authentication.k8s.io/v1/selfsubjectreviews HTTP/1.1\r\nhost: test\r\nconnection: close\r\n"
           f"content-type: application/json\r\ncontent-length: {len(REVIEW)}\r\n\r\n{REVIEW}")
check = Checks()


def ask(version, *options):
    """Returns "new" or "reused", and the user that the server saw, or its status, or "refused"."""
    output = subprocess.run(["openssl", "s_client", "-connect", "127.0.0.1:6443", "-CAfile", PATHS["certificate-authority"],
                             "-ign_eof", version, *options], input=REQUEST.encode(), capture_output=True, timeout=120).stdout.decode()
    found = re.search(r'"username": ?"(.*?)"', output) or re.search(r"HTTP/1.1 (\d+)", output)
    return "reused" if "\nReused, " in output else "new", found[1] if found else "refused"


def expect(what, found, *wanted):
    check.that(what, found in wanted, f"got {found}, expected {wanted}")


def backdated(session):
    """A copy that claims to be ten minutes older. The server can decrypt its ticket, but declines it for the wrong age."""
    with open(session, encoding="ascii") as file:
        lines = file.read().splitlines()
    der = bytearray(base64.b64decode("".join(lines[1:-1])))
    created = re.search(rb"\xa1[\x06\x07]\x02[\x04\x05]\x00?(....)\xa2", der, re.S)
    der[created.start(1):created.end(1)] = (int.from_bytes(created[1], "big") - 600).to_bytes(4, "big")
    with open(f"{session}.old", "w", encoding="ascii") as file:
        file.write(f"{lines[0]}\n{base64.encodebytes(der).decode()}{lines[-1]}\n")
    return f"{session}.old"


def resume(version):
    first, second, anonymous, rejected = (f"{SCRATCH}/{name}{version}" for name in ("first", "second", "anonymous", "rejected"))
    expect(f"{version} full handshake", ask(version, *USER, "-sess_out", first), ("new", "resumer"))
    expect(f"{version} resumed", ask(version, "-sess_in", first, "-sess_out", second), ("reused", "resumer"))
    expect(f"{version} no certificate", ask(version, "-sess_out", anonymous), ("new", "401"))
    expect(f"{version} resumed without a certificate", ask(version, "-sess_in", anonymous), ("reused", "401"))
    expect(f"{version} unknown CA", ask(version, *INTRUDER, "-sess_out", rejected), ("new", "refused"))
    if os.path.exists(rejected):  # The ticket may leave before the alert.
        expect(f"{version} ticket of a rejected client", ask(version, "-sess_in", rejected)[1], "401", "refused")
    if version == "-tls1_3":
        expect("the ticket from a resumed session", ask(version, "-sess_in", second), ("reused", "resumer"))
        expect("a declined ticket", ask(version, "-sess_in", backdated(first)), ("new", "401"))
    return first


versions = ["-tls1_2"]
if os.environ.get("EXPECT_TLS13") or ask("-tls1_3")[1] != "refused":
    versions.append("-tls1_3")
sessions = {version: resume(version) for version in versions}
subprocess.run([os.environ["CORACLE"], "credential", "revoke", "resumer", "--data-dir", f"{WORK}/data",
                "--run-dir", f"{WORK}/run", "--kubeconfig", os.environ["KUBECONFIG"]], check=True)
for version, session in sessions.items():
    expect(f"{version} resumed after revocation", ask(version, "-sess_in", session), ("reused", "401"))
check.finish()
