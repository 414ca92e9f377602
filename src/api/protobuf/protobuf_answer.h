// SPDX-License-Identifier: GPL-2.0-or-later
// Answers in protobuf: the envelopes and frames around what the encoder makes of compact JSON.
#pragma once

#include <string>
#include <string_view>

#include "api/kind.h"
#include "base/result.h"

namespace coracle::api {

extern const Message kPartialObjectMetadata;

// False for custom resources, as upstream, and for Coracle's own kinds: no client has their
// numbers.
bool has_protobuf(const Kind& kind);

// A whole document (an object, a Status, metadata only), in the envelope k8s\0. An error if there
// is no message for its kind, or no field for one of its members.
Result<std::string> protobuf_answer(std::string_view json);

// One event of a watch, with its length in front. A stream cannot change to JSON, so this returns
// the name of a member that it had to leave out, if any.
std::string_view append_protobuf_event(std::string& out,
                                       std::string_view type,
                                       std::string_view json);

// All of a list that comes before its items, which are repetitions of kProtobufListItems.
std::string protobuf_list_head(std::string_view version,
                               std::string_view kind,
                               std::string_view metadata_json,
                               uint64_t items_bytes);
inline constexpr uint32_t kProtobufListItems = 2;

}  // namespace coracle::api
