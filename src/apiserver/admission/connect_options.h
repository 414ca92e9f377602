// SPDX-License-Identifier: GPL-2.0-or-later
// The options of exec, attach, port-forward and proxies: the object of a CONNECT in admission.
#pragma once

#include <string>
#include <string_view>

#include "apiserver/request.h"

namespace coracle::apiserver {

// From the URL into request.body.
void decode_connect_options(Request& request);
const api::Message& connect_options_message(const Request& request);

// What the request is carried out with: as in the URL, unless admission patched the options.
std::string stream_query(const Request& request);
std::string proxy_path(const Request& request);

// The path of a proxy request up to and including "/proxy".
std::string_view proxy_prefix(const Request& request);

}  // namespace coracle::apiserver
