// SPDX-License-Identifier: GPL-2.0-or-later
// The head and the lines of a watch's response.
#pragma once

#include <string>
#include <string_view>

#include "apiserver/format.h"
#include "http/server.h"

namespace coracle::apiserver {

void start_watch_response(http::Response& response, bool is_protobuf);
void append_plain_event(std::string& out,
                        std::string_view type,
                        std::string_view normal_text,
                        uint64_t version);
std::string error_event(const Error& error, Format format = {});
Error too_old(uint64_t wanted, uint64_t newest);

// `annotations` is empty, or the result of the next function.
std::string bookmark_object(const api::Kind& kind,
                            uint64_t version,
                            std::string_view annotations,
                            Format format);
// The further annotation is for agents, and is left out if its value is empty.
std::string initial_end_annotations(std::string_view key, std::string_view value);

}  // namespace coracle::apiserver
