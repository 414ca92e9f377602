# SPDX-License-Identifier: GPL-2.0-or-later
"""What a client on the hosts' link sees of virtual addresses.

holders ADDRESS           prints the hardware addresses that answer ARP or a neighbour solicitation
outage PKI COMMAND URL... runs COMMAND, and prints the milliseconds until each URL has answered; PKI has the API's certificates
"""
import http.client
import socket
import ssl
import subprocess
import sys
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

LINK = "br0"


def holders(address: str) -> set[str]:
    if ":" in address:
        target = socket.inet_pton(socket.AF_INET6, address)
        sock = socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6)  # the kernel checks the checksums
        sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
        group = socket.inet_ntop(socket.AF_INET6, bytes.fromhex("ff0200000000000000000001ff") + target[13:])
        sock.sendto(b"\x87" + bytes(7) + target, (group, 0, 0, socket.if_nametoindex(LINK)))
        kind, target_at, mac_at = (0, b"\x88"), 8, 26
    else:
        target = socket.inet_aton(address)
        sock = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
        sock.bind((LINK, 0x0806))
        request = bytes.fromhex("0001080006040001") + sock.getsockname()[4] + bytes(10) + target
        sock.sendto(request, (LINK, 0x0806, 0, 0, b"\xff" * 6))
        kind, target_at, mac_at = (7, b"\x02"), 14, 8
    found = set()
    end = time.monotonic() + 0.2
    while (left := end - time.monotonic()) > 0:
        sock.settimeout(left)
        try:
            answer = sock.recv(1500)
        except TimeoutError:
            break
        if answer[kind[0]:].startswith(kind[1]) and answer[target_at:].startswith(target):
            found.add(answer[mac_at:mac_at + 6].hex(":"))
    return found


def answers(url: str, context: ssl.SSLContext) -> bool:
    parts = urllib.parse.urlsplit(url)
    connection = (http.client.HTTPSConnection(parts.netloc, timeout=0.1, context=context) if parts.scheme == "https"
                  else http.client.HTTPConnection(parts.netloc, timeout=0.1))
    try:
        connection.sock = socket.create_connection((parts.hostname, connection.port), 0.05)
        connection.sock.settimeout(0.5)  # the kernel of a daemon that hangs still accepts
        if parts.scheme == "https":
            connection.sock = context.wrap_socket(connection.sock, server_hostname=parts.hostname)
        connection.sock.settimeout(5)
        connection.request("GET", parts.path or "/")
        return connection.getresponse().status == 200
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


def outage(pki: str, command: str, urls: list[str]) -> list[int]:
    context = ssl.create_default_context(cafile=f"{pki}/ca.crt")
    context.load_cert_chain(f"{pki}/admin.crt", f"{pki}/admin.key")
    for url in urls:  # which also fills the neighbour cache
        if not any(answers(url, context) for _ in range(100)):
            sys.exit(f"{url} does not answer beforehand")
    begin = time.monotonic()
    subprocess.run(command, shell=True, check=True)

    def wait_for(url: str) -> int:
        while not answers(url, context):
            if time.monotonic() - begin > 20:
                sys.exit(f"{url} does not answer any more")
            time.sleep(0.02)
        return round((time.monotonic() - begin) * 1000)

    with ThreadPoolExecutor(len(urls)) as pool:
        return list(pool.map(wait_for, urls))


if sys.argv[1] == "holders":
    print(*sorted(holders(sys.argv[2])))
else:
    print(*outage(sys.argv[2], sys.argv[3], sys.argv[4:]))
