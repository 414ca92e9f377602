# SPDX-License-Identifier: GPL-2.0-or-later
"""claim_tree.py fill|change|describe|describe-without-holes DIR

It makes entries of every kind, changes them, or prints all that a copy must keep."""
import hashlib
import mmap
import os
import socket
import stat
import struct
import sys
import time


def write(name, content, offset=0):
    with open(os.open(name, os.O_WRONLY | os.O_CREAT, 0o644), "wb") as file:
        file.seek(offset)
        file.write(content)


def fill():
    deep = "/".join(["long-" * 20] * 5)
    for name in (deep, "empty", "shared"):
        os.makedirs(name)
    for name in (deep + "/file", ".wh.kept", ".wh..wh..opq", b"\xff\n x", "shared/plain", "shared.txt", "setuid"):
        write(name, os.urandom(700))
    write("large", os.urandom(1_500_001))
    write("nothing", b"")
    write("zeros", bytes(65536))
    for offset in (8192, 5 << 30, 99 << 30):
        write("sparse", b"data", offset)
    os.truncate("sparse", 100 << 30)
    write("ends-with-data", b"end", 1 << 20)
    os.link(deep + "/file", "second-name")
    os.symlink("/etc", "absolute")
    os.symlink("../" * 50, "up")
    os.mkfifo("fifo")
    os.mknod("null", stat.S_IFCHR | 0o600, os.makedev(1, 3))
    socket.socket(socket.AF_UNIX).bind("socket")
    os.chown("setuid", 3_000_000, 70)
    os.lchown("up", 5, 6)
    os.chmod("setuid", 0o6750)
    os.setxattr("setuid", "security.capability", struct.pack("<5I", 0x2000001, 1 << 10, 0, 0, 0))
    os.setxattr("large", "user.a=b%", b"\0\n\xff")
    os.setxattr("empty", "trusted.overlay.opaque", b"y")
    entries = ((1, 7, -1), (2, 5, 1000), (4, 5, -1), (16, 5, -1), (32, 0, -1))
    acl = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *each) for each in entries)
    os.setxattr("shared", "system.posix_acl_default", acl)
    os.setxattr("shared.txt", "system.posix_acl_access", acl)
    os.chown(".", 999, 998)
    os.chmod(".", 0o2771)


def change():
    """Prints a line, and waits for the end of its input. Then it makes changes that sizes and modification times do not show."""
    for name in ("one", "two"):
        os.mkdir(name)
        write(name + "/file", name.encode())
        os.utime(name + "/file", (1, 1))
    mapped = mmap.mmap(os.open("zeros", os.O_RDWR), 0)
    mapped[0] = 1
    time.sleep(2.1)  # A move reads younger files again in any case.
    print("ready", flush=True)
    sys.stdin.read()
    mapped[0] = 2
    before = os.stat("large")
    write("large", b"changed", 700_000)
    os.utime("large", ns=(before.st_atime_ns, before.st_mtime_ns))
    for old, new in (("one", "swap"), ("two", "one"), ("swap", "two"), ("shared", "renamed"), ("absolute", "shared")):
        os.rename(old, new)
    os.remove("second-name")
    write("second-name", b"no link")
    os.truncate("sparse", 1 << 30)
    os.truncate("sparse", 100 << 30)
    os.removexattr("large", "user.a=b%")


def digest(path):
    """Covers the places of the holes too."""
    total, end = hashlib.sha256(), 0
    with open(path, "rb", buffering=0) as file:
        if sys.argv[1] == "describe-without-holes":
            return hashlib.file_digest(file, "sha256").hexdigest()
        while True:
            try:
                start = file.seek(end, os.SEEK_DATA)
            except OSError:
                return total.hexdigest()
            end = file.seek(start, os.SEEK_HOLE)
            total.update(b"%d " % start + os.pread(file.fileno(), end - start, start))


def describe(path, first_names):
    found = os.lstat(path)
    if stat.S_ISSOCK(found.st_mode):
        return
    attributes = sorted((name, os.getxattr(path, name, follow_symlinks=False)) for name in os.listxattr(path, follow_symlinks=False))
    content = (found.st_size, digest(path)) if stat.S_ISREG(found.st_mode) else os.path.islink(path) and os.readlink(path)
    print(path, oct(found.st_mode), found.st_uid, found.st_gid, found.st_mtime_ns, found.st_rdev, attributes, content,
          first_names.setdefault(found.st_ino, path))
    for name in sorted(os.listdir(path)) if stat.S_ISDIR(found.st_mode) else ():
        describe(path + b"/" + name, first_names)


os.chdir(sys.argv[2])
if sys.argv[1] == "fill":
    fill()
elif sys.argv[1] == "change":
    change()
else:
    describe(b".", {})
