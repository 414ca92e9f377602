# SPDX-License-Identifier: GPL-2.0-or-later
"""Sends very many requests through several connections, faster than http.client can."""
import socket
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import PATIENCE_SECONDS, SERVER, Answer, Broken

CONNECTIONS = 32


class Connection:
    def __init__(self, tls):
        self.socket = tls.wrap_socket(socket.create_connection((SERVER, 6443), PATIENCE_SECONDS), server_hostname=SERVER)
        self.input = self.socket.makefile("rb")

    def request(self, method, path, body=""):
        """Repeats the request while the server asks for that."""
        head = f"{method} {path} HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n"
        end = time.monotonic() + PATIENCE_SECONDS
        while True:
            self.socket.sendall((head + body).encode())
            answer = self.read_answer()
            if answer.status != 429 or time.monotonic() > end:
                return answer
            time.sleep(0.1)

    def read_answer(self):
        status, length = self.input.readline()[9:12], 0
        if not status:
            raise ConnectionResetError("the server has closed the connection")
        while (line := self.input.readline()) not in (b"\r\n", b""):
            if line[:15].lower() == b"content-length:":
                length = int(line[15:])
        return Answer(int(status), self.input.read(length).decode())

    def close(self):
        self.input.close()
        self.socket.close()


def in_parallel(cluster, items, work):
    """Calls work(connection, some of the items) for each connection, and returns the results."""
    tls = cluster.tls()

    def run(first):
        connection = Connection(tls)
        try:
            return work(connection, items[first::CONNECTIONS])
        finally:
            connection.close()

    try:
        with ThreadPoolExecutor(CONNECTIONS) as threads:
            return list(threads.map(run, range(min(CONNECTIONS, len(items)))))
    except OSError as error:
        time.sleep(0.2)
        cluster.check_alive()
        raise Broken(f"no answer: {error!r}") from error
