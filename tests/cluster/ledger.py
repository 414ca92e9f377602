# SPDX-License-Identifier: GPL-2.0-or-later
"""ledger.py write|check DIRECTORY...: counts in files that are changed in place, and in a fixed order.

Each turn writes its number into every slot: first into those of a mapped file in each directory, without a system call, and then into
those of an ordinary file. At any one instant the slots therefore hold a number, and behind some point the number before it.
"""
import mmap
import os
import struct
import sys
import time

FILE_BYTES = int(os.environ.get("LEDGER_MIB", "8")) << 20
SLOTS = range(0, FILE_BYTES, FILE_BYTES // 16)


def create(path):
    with open(path, "wb") as file:
        for _ in range(FILE_BYTES >> 20):
            file.write(os.urandom(1 << 20))
        for slot in SLOTS:
            file.seek(slot)
            file.write(bytes(8))
    return os.open(path, os.O_RDWR)


def write(directories):
    mapped = [mmap.mmap(create(directory + "/mapped"), 0) for directory in directories]
    plain = [create(directory + "/plain") for directory in directories]
    open(directories[0] + "/started", "w").close()
    for turn in range(1, 1 << 62):
        number = struct.pack("<Q", turn)
        for pages in mapped:
            for slot in SLOTS:
                pages[slot:slot + 8] = number
        for descriptor in plain:
            for slot in SLOTS:
                os.pwrite(descriptor, number, slot)
        if turn % 8 == 0:
            time.sleep(0.002)


def check(directories):
    numbers = []
    for name in ("mapped", "plain"):
        for directory in directories:
            with open(f"{directory}/{name}", "rb") as file:
                numbers += [struct.unpack("<Q", os.pread(file.fileno(), 8, slot))[0] for slot in SLOTS]
    if numbers != sorted(numbers, reverse=True) or numbers[0] - numbers[-1] > 1 or numbers[-1] == 0:
        sys.exit(f"the files are not of one instant: {numbers}")
    print(numbers[-1])


(write if sys.argv[1] == "write" else check)(sys.argv[2:])
