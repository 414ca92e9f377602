#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What tools think of src/ and port/, in one of three ways.

tidy.py BUILD             every check but clang-analyzer. Many files are read as one, so that what costs most, the headers
                          of the library, is walked a few times instead of once a file
tidy.py BUILD --analyze   clang-analyzer, file by file, seconds each. A file is not looked at again until its text,
                          its own headers or the checks change
"""
import concurrent.futures
import hashlib
import os
import re
import subprocess
import sys
from fnmatch import fnmatch

sys.dont_write_bytecode = True
from cpp_names import declared_names, private_names

FOLDER = "build/tidy"
UNITS = 2  # one a core of the smallest machine that builds this
# The build's own options are for g++, and clang rejects some of them.
FLAGS = ["-std=c++2b", "-Wall", "-Wextra", "-Wpedantic", "-Wconversion", "-fno-exceptions", "-fno-rtti", "-D_FILE_OFFSET_BITS=64", "-D_GNU_SOURCE",
         '-DCORACLE_VERSION="-"', '-DCORACLE_COMMIT="-"', '-DCORACLE_COMMIT_DATE="-"', "-Isrc", "-I."]
# Apart from the advice on padding, these are for platforms and libraries that Coracle does not use. They take a quarter of the time.
UNUSED_CHECKERS = ["optin.performance.Padding", "osx.*", "optin.osx.*", "optin.mpi.*", "fuchsia.*", "webkit.*", "nullability.*",
                   "apiModeling.llvm.*", "apiModeling.google.*"]
# Reports that do not count: a part of the check's name, and patterns of the analyzed file and of the file that the report names.
FALSE_REPORTS = [
    # It judges each instance of a template alone, whose other instances move the parameter.
    ("performance-unnecessary-value-param", "*", "src/base/callback.h"),
    ("performance-unnecessary-value-param", "*", "src/node/pod/pod_jobs.h"),
    ("performance-unnecessary-value-param", "*", "src/storage/node/local/local_storage.cc"),
    # The original is erased while the copy is in use.
    ("performance-unnecessary-copy-initialization", "*", "src/http/head.cc"),
    # These files are older than the versions of the checks that report them.
    ("performance-move-const-arg", "*", "src/backup/server/backup_desk.cc"),
    ("readability-function-size", "*", "src/network/node/peer_routes.cc"),
    # It does not model reference counts, and destroys the value of a std::optional twice.
    ("cplusplus.NewDelete", "*", "src/api/object.*"),
    # A list member unlinks itself when it is deleted.
    ("cplusplus.NewDelete", "src/apiserver/local_client.cc", "src/base/list.h"),
    ("cplusplus.NewDelete", "src/apiserver/server.cc", "src/base/list.h"),
    # It loses track of a unique_ptr in an aggregate, such as the union of TRY.
    ("cplusplus.NewDelete", "src/controllers/summary.cc", "src/controllers/summary.cc"),
    ("cplusplus.NewDeleteLeaks", "src/apiserver/extension/outbound.cc", "src/apiserver/extension/outbound.cc"),
    ("cplusplus.NewDeleteLeaks", "src/storage/cli/volume_api.cc", "src/storage/cli/volume_api.cc"),
    ("cplusplus.NewDeleteLeaks", "src/http/blocking_client.cc", "src/http/blocking_client.cc"),
    ("cplusplus.NewDeleteLeaks", "port/sim/disk.cc", "port/sim/disk.cc"),
    # When TRY returns from an initializer, it destroys the variable that was never constructed.
    ("core.UndefinedBinaryOperatorResult", "src/controllers/node_ttl.cc", "src/api/object.h"),
    ("core.UndefinedBinaryOperatorResult", "src/api/pod/image_policy.cc", "src/api/object.h"),
    ("core.UndefinedBinaryOperatorResult", "src/backup/controller/state_backup.cc", "src/base/result.h"),
    ("core.UndefinedBinaryOperatorResult", "src/cluster/join/server_join.cc", "src/base/result.h"),
    ("core.UndefinedBinaryOperatorResult", "src/storage/handler/kept_copy.cc", "src/base/result.h"),
    ("core.UndefinedBinaryOperatorResult", "src/storage/handler/staging.cc", "src/base/result.h"),
    # It does not know that two empty vectors are equal.
    ("core.NullDereference", "src/store/relation_index.cc", "src/store/relation_index.cc"),
]


def headers_of(path, seen):
    """Our own headers that `path` includes, all the way down."""
    for target in re.findall(r'^\s*#\s*include\s+"([^"]+)"', open(path, encoding="utf-8").read(), re.M):
        for root in ("src", "."):
            header = os.path.normpath(os.path.join(root, target))
            if os.path.exists(header) and header not in seen:
                seen.add(header)
                headers_of(header, seen)
    return seen


def key_of(path):
    digest = hashlib.sha256(open(".clang-tidy", "rb").read())
    for name in [path] + sorted(headers_of(path, set())):
        digest.update(open(name, "rb").read())
    return digest.hexdigest()


def run_tidy(program: str, *words: str) -> str:
    run = subprocess.run([program, "--quiet", *words], capture_output=True, text=True)
    findings = [line for line in run.stdout.split("\n") if ": error:" in line or ": warning:" in line]
    return "\n".join(findings) or (f"clang-tidy ended with status {run.returncode}\n{run.stderr}" if run.returncode else "")


def precompile_library_headers(flags: list[str]) -> str:
    header = os.path.join(FOLDER, "library.h")
    with open(header, "w", encoding="utf-8") as out:
        out.writelines(f"#include <{name}>\n" for name in "algorithm deque functional map memory optional set span string vector".split())
    subprocess.run(["clang++-14", "-x", "c++-header", *flags, header, "-o", header + ".pch"], check=True)
    return header + ".pch"


def is_false_report(path: str, line: str) -> bool:
    return any(check in line.rpartition(" [")[2] and fnmatch(path, analyzed) and fnmatch(os.path.relpath(line.split(":")[0]), named)
               for check, analyzed, named in FALSE_REPORTS)


def without_false_reports(path: str, findings: str) -> str:
    return "\n".join(line for line in findings.splitlines() if not is_false_report(path, line))


def analyze(path, flags):
    stamp = os.path.join(FOLDER, path.replace("/", "_"))
    key = key_of(path)
    filtered_key = key + repr(FALSE_REPORTS)  # for a file that passes only because of that list
    if os.path.exists(stamp) and open(stamp).read() in (key, filtered_key):
        return ""
    checks = ",".join(["-*", "clang-analyzer-*"] + [f"-clang-analyzer-{name}" for name in UNUSED_CHECKERS])
    findings = run_tidy("clang-tidy-14", f"--checks={checks}", path, "--", *flags)
    if findings:
        key = filtered_key
    findings = without_false_reports(path, findings)
    if not findings:
        with open(stamp, "w") as out:
            out.write(key)
    return findings


def names_of_headers(room):
    names = subprocess.check_output(["git", "ls-files", f"{room}/*.h"], text=True).split()
    text = "".join(open(name, encoding="utf-8").read() for name in names)
    return set(re.findall(r"\b[A-Z]\w+", text)) | declared_names(text)


def write_unit(path, files):
    """One file that includes copies of many. A copy has a name of its own for what another file of its namespace, or a header of its room or of base, calls something else; a member is never meant. Headers come first, and lines keep their numbers."""
    headers, lines, known, private = {}, [], {}, {}
    for i, source in enumerate(files):
        text = open(source, encoding="utf-8").read()
        unconditional = re.sub(r"^#if.*?^#endif", "", text, flags=re.M | re.S)
        headers.update(dict.fromkeys(re.findall(r"^#\s*include\s+[<\"].*[>\"]", unconditional, re.M)))
        room = "/".join(source.split("/")[:2])
        names = private_names(text)
        if room not in known:
            known[room] = names_of_headers(room) | names_of_headers("src/base")
        taken = private.setdefault("".join(re.findall(r"^namespace ([\w:]+) \{", text, re.M)[:1]), set())
        for name in sorted(names & (taken | known[room])):
            text = re.sub(r"(?<![.>:/\w\"])" + name + r"\b", name + (f"{i}" if name[0] == "k" else f"_{i}" if name[0].islower() else f"{i}"), text)
            text = text.replace(f"{name}{i}::{name}(", f"{name}{i}::{name}{i}(")  # a constructor
        taken |= names
        copy = os.path.join(FOLDER, source)
        os.makedirs(os.path.dirname(copy), exist_ok=True)
        with open(copy, "w", encoding="utf-8") as out:
            out.write(text)
        lines.append(f'#include "{os.path.abspath(copy)}"')
        lines += [f"#undef {name}" for name in re.findall(r"^#\s*define\s+(\w+)", text, re.M)]
    with open(path, "w", encoding="utf-8") as out:
        out.write("\n".join(list(headers) + lines) + "\n")


def include_flags(build):
    with open(os.path.join(build, "compile_commands.json"), encoding="utf-8") as commands:
        return sorted(set(re.findall(r"(?:-isystem |-I)(?:/usr)\S+", commands.read())))


def tidy(number, files, flags):
    path = os.path.join(FOLDER, f"unit{number}.cc")
    write_unit(path, files)
    findings = run_tidy("clang-tidy-22", "--checks=-clang-analyzer-*,-bugprone-suspicious-include,-misc-unused-using-decls", path, "--", *flags)
    return without_false_reports(path, findings.replace(os.path.abspath(FOLDER) + "/", ""))


def main():
    build = sys.argv[1]
    os.makedirs(FOLDER, exist_ok=True)
    files = [f for f in subprocess.check_output(["git", "ls-files", "-co", "--exclude-standard", "src/*.cc", "port/*.cc"], text=True).split()
             if "/shim/" not in f]
    files.sort(key=os.path.getsize)  # so that units take equally long
    flags = FLAGS + [word for flag in include_flags(build) for word in flag.split()]
    with concurrent.futures.ThreadPoolExecutor(max_workers=2) as pool:
        if sys.argv[2:] == ["--analyze"]:
            flags += ["-include-pch", precompile_library_headers(flags)]
            results = list(pool.map(lambda f: analyze(f, flags), files))
        else:
            results = list(pool.map(lambda i: tidy(i, files[i::UNITS], flags), range(UNITS)))
    bad = [findings for findings in results if findings]
    print("\n".join(bad + [f"tidy: {len(files)} files in {len(results)} units, {len(bad)} with findings"]))
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())
