# SPDX-License-Identifier: GPL-2.0-or-later
"""Protobuf message classes from lists of fields, which are numbered from 1. A * marks a repeated one."""
from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory


def make_types(messages: dict[str, str]) -> dict[str, Any]:
    file = descriptor_pb2.FileDescriptorProto(name="api.proto", syntax="proto3")
    for name, fields in messages.items():
        message = file.message_type.add(name=name)
        for number, (kind, field_name) in enumerate((each.split() for each in fields.split(", ") if each), 1):
            field = message.field.add(name=field_name, number=number, label=3 if kind[0] == "*" else 1)
            kind = kind.lstrip("*")
            field.type = {"int64": 3, "int32": 5, "bool": 8, "string": 9}.get(kind, 11)
            if kind in messages:
                field.type_name = "." + kind
    pool = descriptor_pool.DescriptorPool()
    pool.Add(file)
    factory = message_factory.MessageFactory(pool)
    return {name: factory.GetPrototype(pool.FindMessageTypeByName(name)) for name in messages}
