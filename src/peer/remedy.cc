// SPDX-License-Identifier: GPL-2.0-or-later
#include "peer/remedy.h"

#include "base/bytes.h"

namespace coracle::peer {

std::string with_remedy(std::string_view why, http::TlsFailure failure) {
  switch (failure) {
    case http::TlsFailure::kUnknownCa:
      return join({why,
                   ": the peer's certificate is from another cluster: empty its data directory and "
                   "join it with a token of this one"});
    case http::TlsFailure::kNoCertificate:
      return join({why, ": the peer is not a member of a cluster"});
    case http::TlsFailure::kRejected:
      return join({why,
                   ": the peer does not accept this member's certificate: see its log; if it is a "
                   "member of another cluster, join it with a token of this one"});
    case http::TlsFailure::kOther:
      break;
  }
  return std::string(why);
}

std::string copied(raft::NodeId member) {
  return join({"another device with the identity of member ", std::to_string(member),
               " is in the cluster: one data directory is a copy of the other; empty it and join "
               "that device again"});
}

// Part of the peer protocol: the receiver compares this text.
std::string removal(raft::NodeId member) {
  return join({"member ", std::to_string(member),
               " was removed from this cluster: to come back, empty its data directory and join it "
               "as a new member"});
}

}  // namespace coracle::peer
