# SPDX-License-Identifier: GPL-2.0-or-later
"""The site: a LAN, a far subnet behind a router, and the test itself as that router and as a laptop on the LAN."""
import contextlib
import ctypes
import http.client
import socket
import time

from system import background, must, run

LAN, FAR = "172.30.0", "172.30.1"
BRIDGES = {LAN: "br0", FAR: "far"}
LAPTOP, API_VIP, WEB_ADDRESS = LAN + ".254", LAN + ".100", LAN + ".200"
POOL = [f"{LAN}.{host}" for host in range(200, 210)]
is_encrypted = False  # the Pod network


def add_far_subnet(is_behind_nat):
    must(run(f"""set -e; ip link add far address 02:00:00:00:01:fe up type bridge; ip addr add {FAR}.254/24 dev far
        cd /proc/sys/net; echo 1 > ipv4/ip_forward; echo 0 > ipv4/conf/all/send_redirects
        [ ! -d bridge ] || echo 0 > bridge/bridge-nf-call-iptables"""))
    if is_behind_nat:
        must(run(["nft", """add table ip site
            add chain ip site out { type nat hook postrouting priority 100; }
            add rule ip site out iifname far oifname br0 masquerade
            add chain ip site in { type filter hook forward priority 0; }
            add rule ip site in iifname br0 oifname far ct state new drop"""]))


@contextlib.contextmanager
def dropping(device, sent, received):
    """Drops in the switch, which includes ARP and the advertisements of virtual addresses. The laptop still reaches the device."""
    table = "cut" + device.name
    script = [f"add table {family} {table}; add chain {family} {table} c {{ type filter hook forward priority -1; }}"
              for family in ("bridge", "ip")]
    for is_dropped, port, address in ((sent, "iifname", "saddr"), (received, "oifname", "daddr")):
        if is_dropped:
            script += [f"add rule bridge {table} c {port} {device.port} drop", f"add rule ip {table} c ip {address} {device.ip} drop"]
    must(run(["nft", "; ".join(script)]))
    try:
        yield
    finally:
        must(run(["nft", f"delete table bridge {table}; delete table ip {table}"]))


def holders(address):
    """The devices that answer ARP for the address. The last byte of a device's MAC address is its number."""
    request_header, reply = bytes.fromhex("08060001080006040001"), 2
    wanted, found = socket.inet_aton(address), set()
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(0x806)) as link:
        link.bind((BRIDGES[LAN], 0))
        own = link.getsockname()[4]
        link.send(b"\xff" * 6 + own + request_header + own + socket.inet_aton(LAPTOP) + bytes(6) + wanted)
        link.settimeout(0.5)
        end = time.monotonic() + 1
        with contextlib.suppress(TimeoutError):
            while time.monotonic() < end:
                frame = link.recv(99)
                if frame[21] == reply and frame[28:32] == wanted:
                    found.add(f"h{frame[27]}")
    return sorted(found)


def fetch(address, path="/version", pid=None, port=80, timeout=3):
    """A page as the laptop gets it, or as the process `pid` would. None if that fails."""
    pages = []

    def get():  # in a thread of its own, which may change its namespace
        with contextlib.suppress(OSError, http.client.HTTPException):
            if pid:
                with open(f"/proc/{pid}/ns/net", "rb") as namespace:
                    assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0
            with contextlib.closing(http.client.HTTPConnection(address, port, timeout=timeout)) as connection:
                connection.request("GET", path)
                pages.append(connection.getresponse().read())
    background(get).join()
    return pages[0] if pages else None
