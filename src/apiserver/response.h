// SPDX-License-Identifier: GPL-2.0-or-later
// Sends a whole response with the request's warnings. A JSON body becomes what the client accepts:
// YAML, protobuf, indented, or compressed.
#pragma once

#include <string_view>
#include <vector>

#include "apiserver/request.h"
#include "http/server.h"

namespace coracle::apiserver {

void add_warning_headers(const Request& request, std::vector<http::Header>& headers);

void send_response(const Request& request,
                   http::Response& response,
                   int status,
                   std::string_view type,
                   std::string_view body,
                   std::vector<http::Header> headers);

}  // namespace coracle::apiserver
