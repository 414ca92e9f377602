#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs the sh blocks of a page in order, and compares their output with the page's. Usage: commands.py PAGE

run.sh has started the devices, and `ssh DEVICE COMMAND` runs a command on one. tests/README.md describes the notation.
"""
import os
import re
import shlex
import subprocess
import sys
import time

import markdown

WORK = os.environ["WORK"]
PATIENCE = 180  # seconds; only a hang takes this long
SETTLING = int(os.environ.get("SETTLING_SECONDS", PATIENCE))
DAEMON = re.compile(r"coracle (server|agent)\b[^\n]*\n")
ADMIN = "kubectl --kubeconfig /var/lib/coracle/admin.kubeconfig --request-timeout 10s"


class Failure(Exception):
    pass


def run(device, script):
    # A file and not a pipe, because `make run` leaves processes behind.
    with open(f"{WORK}/output", "w+", encoding="utf-8") as output:
        try:
            status = subprocess.call(["ssh", device, script], stdin=subprocess.DEVNULL, stdout=output, stderr=output, timeout=PATIENCE)
        except subprocess.TimeoutExpired:
            status = "a timeout"
        output.seek(0)
        return status, output.read()


def matches(expected, actual):
    """Compares without regard to the amount of white space. "..." stands for any text."""
    parts = [r"\s+".join(map(re.escape, part.split())) for part in expected.split("...")]
    return re.fullmatch(".*".join(parts), actual.strip(), re.S) is not None


class Session:
    """The reader's terminals. Variables that a block exports are set in all later ones."""

    def __init__(self):
        self.variables = {}

    def script(self, text):
        exports = "".join(f"export {name}={shlex.quote(value)}\n" for name, value in self.variables.items())
        return f"set -eo pipefail\n{exports}{text}"

    def execute(self, device, text, expected):
        names = re.findall(r"^export (\w+)=", text, re.M)
        save = "".join(f'printf %s "${name}" > {shlex.quote(WORK)}/variable-{name}\n' for name in names)
        deadline = time.monotonic() + SETTLING
        while True:
            status, output = run(device, self.script(text + save))
            # A block with expected output can be repeated, and a reader would not type it within milliseconds of the previous one.
            if expected is None or (status == 0 and matches(expected, output)) or time.monotonic() > deadline:
                break
            time.sleep(0.2)
        print(output, end="")
        if status != 0:
            raise Failure(f"ended with {status} on {device}")
        if expected is not None and not matches(expected, output):
            raise Failure(f"the output on {device} is not what the page shows:\n{expected}")
        for name in names:
            with open(f"{WORK}/variable-{name}", encoding="utf-8") as value:
                self.variables[name] = value.read()

    def start(self, devices, text):
        """Starts a daemon on each device, and waits as a reader would before going on."""
        daemons = {}
        for device in devices:
            with open(f"{WORK}/h{device[-1]}/log", "a", encoding="utf-8") as log:
                daemons[device] = subprocess.Popen(["ssh", device, self.script(text)], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        deadline = time.monotonic() + PATIENCE
        for device, daemon in daemons.items():
            server = device if "coracle server" in text else "gw1"
            ready = f"{ADMIN} get node {device} | grep -w Ready && coracle member list && ! coracle member list | grep learner"
            while run(server, ready)[0] != 0:
                if daemon.poll() is not None or time.monotonic() > deadline:
                    raise Failure(f"{device} did not become ready")
                time.sleep(0.2)


def run_page(path):
    blocks, prose = markdown.parse(path)
    for number, _ in markdown.indented_code(prose):
        raise SystemExit(f"{path}:{number}: use a fenced block, so that the command is tested")
    session, count = Session(), 0
    for block, following in zip(blocks, blocks[1:] + [None]):
        if block.language not in ("sh", "text", "yaml", "json"):
            raise SystemExit(f"{path}:{block.line}: mark the block as sh, text, yaml or json")
        if block.language != "sh" or re.search(r"<!-- not run: .+ -->\s*$", block.before):
            continue
        heading = re.match(r"# on (.+)\n", block.text)
        devices = heading.group(1).split(", ") if heading else ["gw1"]
        text = block.text[heading.end():] if heading else block.text
        has_output = following and following.language == "text" and not following.before.strip()
        print(f"-- line {block.line}, on {', '.join(devices)}\n{text}", end="")
        try:
            if DAEMON.fullmatch(text):
                session.start(devices, text)
            else:
                for device in devices:
                    session.execute(device, text, following.text if has_output else None)
        except Failure as failure:
            raise SystemExit(f"{path}:{block.line}: {failure}")
        count += 1
    if count == 0:
        raise SystemExit(f"{path}: no block was run")
    print(f"{count} blocks")


if __name__ == "__main__":
    sys.stdout.reconfigure(line_buffering=True)
    run_page(sys.argv[1])
