# SPDX-License-Identifier: GPL-2.0-or-later
"""Pods append records to their claims, and report each one after its sync. Every reported record must stay."""
import collections

from http_server import Handler, serve
from network import LAPTOP
from report import counts
from system import read

PORT = 7000
reported = collections.defaultdict(list)  # by writer


def writer_script(writer):
    """A record names the container that wrote it, so that a lost one is never written again."""
    return f"""trap 'exit 0' TERM; httpd -p 80 -h /data; life=$(cut -c1-8 /proc/sys/kernel/random/uuid); n=0
        while :; do
          n=$((n+1))
          echo $life-$n >> /data/records && sync /data/records /data && timeout 3 wget -qO- http://{LAPTOP}:{PORT}/{writer}/$life-$n
          sleep 2 & wait $!
        done"""


class Reports(Handler):
    def do_GET(self):
        _, writer, record = self.path.split("/")
        reported[writer].append(record)
        counts["records"] += 1
        self.send_head(200)


def problems(writer, pid):
    """Compares the reports with the claim as the writer's process sees it."""
    expected = list(reported[writer])
    stored = {line.strip("\0") for line in read(f"/proc/{pid}/root/data/records").split()}
    if not stored.intersection(expected):
        yield f"{writer} has none of its {len(expected)} synced records"
    elif lost := [record for record in expected if record not in stored]:
        yield f"{writer} lost {len(lost)} of {len(expected)} synced records: {lost[:5]}"


def start():
    serve(PORT, Reports)
