# SPDX-License-Identifier: GPL-2.0-or-later
"""versions.py VERSION FILES FILE_BYTES LARGE_BYTES CHANGED_BYTES: writes one version of a layer as a tar stream.

The layer has FILES small files of hexadecimal text, and one large file of random bytes with some runs of zeros. Versions differ in
all file times, and in CHANGED_BYTES of each kind: in files that are spread evenly, and in the middle of the large one, whose rest moves.
"""
import io
import random
import sys
import tarfile


def noise(size, *seed):
    return random.Random(repr(seed)).randbytes(size)


def main(version, files, file_bytes, large_bytes, changed_bytes):
    def add(name, content=b"", kind=tarfile.REGTYPE):
        info = tarfile.TarInfo(name)
        info.type, info.size, info.mode, info.mtime = kind, len(content), 0o755, 1_700_000_000 + version
        tar.addfile(info, io.BytesIO(content))

    with tarfile.open(fileobj=sys.stdout.buffer, mode="w|") as tar:
        add("app", kind=tarfile.DIRTYPE)
        for i in range(files):
            is_changed = i % (files * file_bytes // changed_bytes) == 0
            size = random.Random(i).randint(file_bytes // 4, file_bytes * 3 // 4)
            add(f"app/file-{i:06}", noise(size, i, is_changed and version).hex().encode())
        if large_bytes:
            parts = [noise(large_bytes // 8, i) + bytes(1020 + i) for i in range(8)]
            parts.insert(4, noise(changed_bytes + version, "changed", version))
            add("app/large", b"".join(parts))


main(*map(int, sys.argv[1:]))
