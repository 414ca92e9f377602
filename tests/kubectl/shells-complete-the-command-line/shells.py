# SPDX-License-Identifier: GPL-2.0-or-later
"""Types command lines into bash and zsh on a terminal, asks fish, and compares what each of them offers."""
import os
import pathlib
import pty
import re
import select
import subprocess
import sys

# What is typed after "coracle ", and all that the last word can become.
CASES = {
    "c": "certificate check completion credential",
    "member ": "list promote remove",
    "member --run-dir /run/x ": "list promote remove",
    "member --run-dir=/run/x:y l": "list",
    "member -o json l": "list",
    "member remove ": "",
    "member list --out": "--output",
    "member list -o ": "json text",
    "member list --output j": "json",
    "member list --output=j": "json",
    "certificate --finish ro": "rotate-ca",
    "token create --role ": "agent server",
    "server --log-level ": "debug error info warn",
    "server --cluster-d": "--cluster-dns --cluster-domain",
    "server --node-name ": "",
    "server --data-dir v": "volumes",
    "server --config v": "v1.tar volumes",
    "agent --cluster-r": "",
    "image load v": "v1.tar volumes",
    "image rm v": "",
    "backup v": "v1.tar verify volumes",
    "backup verify v": "v1.tar volumes",
    "help st": "start status stop",
    "help --format ma": "man markdown",
    "completion ": "bash fish zsh",
}

# Tab inserts all matches. The function `coracle` then prints them.
REPORT = """coracle() { printf '\\n<%s>\\n' "RESULT $*"; }"""
BASH = f"""source ../scripts/bash; bind '"\\t": insert-completions'; {REPORT}"""
ZSH = ("autoload -U compinit; {load}; all() {{ _main_complete; compstate[insert]=all; }}; zle -C all complete-word all; "
       "bindkey '^I' all; {report}")


def read_result(terminal):
    seen = ""
    while not (found := re.search(r"<RESULT ([^>]*)>", seen)):
        if not select.select([terminal], [], [], 120)[0]:
            sys.exit(f"the shell does not answer: {seen!r}")
        seen += os.read(terminal, 65536).decode(errors="replace")
    return found[1].split()


def on_terminal(command, setup):
    pid, terminal = pty.fork()
    if pid == 0:
        os.execvp(command[0], command)
    os.write(terminal, f"{setup}; coracle ready\n".encode())
    read_result(terminal)
    for line in CASES:
        os.write(terminal, f"coracle {line}\t\n".encode())
        *before, last = line.split(" ")
        yield [word for word in read_result(terminal)[len(before):] if word != last]
    os.write(terminal, b"exit\n")
    os.waitpid(pid, 0)


def in_fish():
    script = "source ../scripts/fish; for line in $argv; complete -C \"coracle $line\"; echo END; end"
    answers = subprocess.check_output(["fish", "--no-config", "-c", script, *CASES], text=True).split("END\n")[:-1]
    for line, answer in zip(CASES, answers, strict=True):
        # fish also offers words that merely contain what was typed.
        yield [word for word in (row.split("\t")[0] for row in answer.splitlines()) if word.startswith(line.split(" ")[-1])]


def main():
    top = pathlib.Path(sys.argv[1])
    (top / "files/volumes").mkdir(parents=True, exist_ok=True)
    (top / "files/v1.tar").touch()
    (top / "scripts/_coracle").write_bytes((top / "scripts/zsh").read_bytes())
    os.chdir(top / "files")
    os.environ.update(HOME=str(top), TERM="vt100", INPUTRC=os.devnull)
    shells = {
        "bash": on_terminal(["bash", "--norc", "-i"], BASH),
        "zsh, sourced": on_terminal(["zsh", "-f", "-i"], ZSH.format(load="compinit -u; source ../scripts/zsh", report=REPORT)),
        "zsh, autoloaded": on_terminal(["zsh", "-f", "-i"], ZSH.format(load="fpath+=($HOME/scripts); compinit -uD", report=REPORT)),
        "fish": in_fish(),
    }
    wrong = []
    for shell, answers in shells.items():
        for (line, expected), words in zip(CASES.items(), answers, strict=True):
            offered = " ".join(sorted({word.rstrip("/=").split("=")[-1] for word in words}))
            if offered != expected:
                wrong.append(f"{shell}: `coracle {line}` offers '{offered}', expected '{expected}'")
    sys.exit("\n".join(wrong) or 0)


main()
