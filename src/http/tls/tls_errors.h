// SPDX-License-Identifier: GPL-2.0-or-later
// Messages for the errors of mbedTLS. Where the cause may be a feature that the library lacks, they
// name the feature.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace coracle::http {

Error tls_error(std::string_view what, int code);

// The description of the unencrypted fatal alert that `records` begins with, or -1.
int leading_alert(std::string_view records);

// Why a server may have ended a client's handshake with this alert; empty if the alert has nothing
// to do with the features of this build.
std::string explain_server_alert(int alert, bool offered_tls13);

}  // namespace coracle::http
