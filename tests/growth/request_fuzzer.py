# SPDX-License-Identifier: GPL-2.0-or-later
"""Cases that repeat one piece of a request's path, query, headers or body up to the limit of that part.

The allocation check of the test build is the judge of each request. The largest one that gets the usual answer must also have a
linear cost."""
import contextlib
import dataclasses
import http.client
import random
import re

import request_samples
from cluster import SERVER, Broken
from request_parts import connect
from verdicts import check_growth

PART_BYTES = {"path": 1 << 20, "query": 1 << 20, "headers": 1 << 20, "body": 3 << 20}  # docs/limits.md and bounds.md
TOKEN = re.compile(r"\r\n|%[0-9A-F]{2}|[A-Za-z0-9]+|.", re.S)
SEPARATORS = ",&/;\n"
BRACKETS = {"{": "}", "[": "]", "(": ")"}
BISECTIONS = 7


@dataclasses.dataclass(frozen=True)
class Mutation:
    """The part becomes: before, many of `piece`, middle, as many of `closing`, after."""
    before: str
    piece: str
    after: str
    middle: str = ""
    closing: str = ""
    is_numbered: bool = False  # Each copy's first word is made distinct.

    def copies(self, count):
        word = re.search(r"[A-Za-z0-9]+", self.piece)
        if not self.is_numbered or not word:
            return self.piece * count
        head, tail = self.piece[:word.end()], self.piece[word.end():]
        return "".join(f"{head}{index:x}{tail}" for index in range(count))

    def text(self, count):
        return self.before + self.copies(count) + self.middle + self.closing * count + self.after

    def most(self, limit):
        unit = len(self.piece) + len(self.closing) + 5 * self.is_numbered
        return max((limit - len(self.text(0)) - 1024) // unit, 1)


def closers(tokens):
    """The index of the closing bracket for that of each opening one."""
    found, open_at = {}, []
    for at, token in enumerate(tokens):
        if token in BRACKETS:
            open_at.append(at)
        elif open_at and token == BRACKETS[tokens[open_at[-1]]]:
            found[open_at.pop()] = at
    return found


def mutate(text, choices):
    """The piece is any few tokens, a whole item with its separator, or the opening of a bracket, which is then nested."""
    tokens = TOKEN.findall(text)
    ends = closers(tokens)
    first = choices.randrange(len(tokens))
    way = choices.choice(("tokens", "item", "item", "nesting") if ends else ("tokens", "item"))

    def span(begin, end):
        return "".join(tokens[begin:end])

    if way == "nesting":
        first = choices.choice(sorted(ends))
        inner = choices.choice([at for at in ends if first < at < ends[first]] or [None])
        begin, end = (first + 1, ends[first]) if inner is None else (inner, ends[inner] + 1)
        return Mutation(span(0, first), span(first, begin), span(ends[first] + 1, None), span(begin, end), span(end, ends[first] + 1))
    last, separator = first + choices.choice((1, 1, 2, 3, 6)), ""
    if way == "item":
        while first > 0 and tokens[first - 1][-1] not in SEPARATORS + "{[(":
            first -= 1
        last = first
        while last < len(tokens) and tokens[last][-1] not in SEPARATORS + "}])":
            last = ends.get(last, last) + 1
        is_followed = last < len(tokens) and tokens[last][-1] in SEPARATORS
        separator = tokens[last] if is_followed else tokens[first - 1] if tokens[first - 1][-1] in SEPARATORS else ","
    return Mutation(span(0, first), span(first, last) + separator, span(first, None), is_numbered=choices.random() < 0.5)


def send(cluster, sample, is_administrator):
    """Returns the status, or 0 if the daemon closed the connection before it had read everything."""
    body = sample.body.encode("latin-1")
    head = f"{sample.method} {sample.path}?{sample.query} HTTP/1.1\r\nHost: a\r\nContent-Length: {len(body)}\r\n{sample.headers}\r\n"
    with connect(cluster, is_administrator, address=sample.address or (SERVER, 6443)) as connection:
        with contextlib.suppress(OSError):
            connection.sendall(head.encode("latin-1") + body)
        answer = http.client.HTTPResponse(connection)
        try:
            answer.begin()
            if "watch=1" not in sample.query and answer.status != 101:
                answer.read()
            return answer.status
        except TimeoutError as error:
            raise Broken("no answer") from error
        except (OSError, http.client.HTTPException):
            return 0
        finally:
            cluster.wait_until_idle()


def check(cluster, samples, seed):
    choices = random.Random(seed)
    sample = choices.choice(choices.choice(samples))
    parts = ["path", "query", "headers"] + ["body"] * 9 * bool(sample.body)
    part = choices.choice(parts)
    mutation = mutate(getattr(sample, part), choices)
    if part == "query" and "dryRun" in sample.query:  # A write stays a dry run.
        mutation = dataclasses.replace(mutation, after=mutation.after + "&dryRun=All")
    is_administrator = choices.random() < 0.85

    def ask(count):
        cluster.step = f"{sample.method} {sample.path}, {count} times {mutation.piece!r} after {mutation.before[-40:]!r} in the {part}"
        return send(cluster, dataclasses.replace(sample, **{part: mutation.text(count)}), is_administrator)

    usual, low, high = ask(2), 2, mutation.most(PART_BYTES[part])
    if ask(high) == usual:
        low = high
    for _ in range(BISECTIONS if low < high else 0):
        middle = int((low * high) ** 0.5)
        low, high = (middle, high) if ask(middle) == usual else (low, middle)
    _, growth = check_growth(cluster, ask, low)
    return {"status": usual, "size": low, "growth": round(growth, 1), "request": cluster.step}


def cases(cluster, kinds, seed, count):
    samples = [request_samples.FIXED, request_samples.FIXED, request_samples.creates(kinds)]
    return {f"fuzz {seed}.{number}": lambda number=number: check(cluster, samples, f"{seed}.{number}") for number in range(count)}
