# SPDX-License-Identifier: GPL-2.0-or-later
"""name_server.py ADDRESS PORT ANSWER: gives every name the address ANSWER, except those below the search domain."""
import socket
import struct
import sys

server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind((sys.argv[1], int(sys.argv[2])))
while True:
    query, client = server.recvfrom(2048)
    question = query[12:query.index(b"\0", 12) + 5]
    exists = b"\4site\7example\0" not in question.lower()
    has_answer = exists and question.endswith(b"\0\1\0\1")
    header = query[:2] + struct.pack(">5H", 0x8180 if exists else 0x8183, 1, has_answer, 0, 0)
    record = struct.pack(">3HIH", 0xC00C, 1, 1, 5, 4) + socket.inet_aton(sys.argv[3])
    server.sendto(header + question + (record if has_answer else b""), client)
