// SPDX-License-Identifier: GPL-2.0-or-later
// Words for people about what went wrong between members.
#pragma once

#include <string>
#include <string_view>

#include "http/tls/tls_failure.h"
#include "raft/node_set.h"

namespace coracle::peer {

// What TLS complains about, followed by what helps; anything else as it is.
std::string with_remedy(std::string_view why, http::TlsFailure failure);

std::string copied(raft::NodeId member);  // to one of two devices with one identity
// To a member that was removed. Its bytes are part of the protocol, which has no other signal.
std::string removal(raft::NodeId member);

}  // namespace coracle::peer
