// SPDX-License-Identifier: GPL-2.0-or-later
// Answers for clients that take nothing but protobuf: what was written as JSON, once more by the
// field numbers of the kind table.
#pragma once

#include <string>
#include <string_view>

#include "api/schema/schema.h"
#include "base/result.h"
#include "json/tree.h"

namespace coracle::api {

// The fields of an object (which passed check_fields), without envelope.
void encode_protobuf(const Message& message, json::Node object, std::string& out);

// A whole document (an object, a Status, metadata only), in the envelope k8s\0. An error if there
// is no message for its kind: upstream serves custom resources as JSON only, too.
Result<std::string> protobuf_answer(std::string_view json);
// The same for one event of a watch, with its length in front.
Result<std::string> protobuf_event(std::string_view json);

// Lists are written in pieces: the envelope, which says how long the rest is, then items and
// ListMeta in any order.
std::string protobuf_head(std::string_view version, std::string_view kind, size_t length);
Result<> append_protobuf_item(std::string& out, std::string_view json);
void append_protobuf_list_metadata(std::string& out, std::string_view json);

}  // namespace coracle::api
