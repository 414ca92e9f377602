// SPDX-License-Identifier: GPL-2.0-or-later
// LIST: which rows of the store, at which version. list_stream.h sends them.
#pragma once

#include <memory>
#include <string>

#include "apiserver/exchange.h"
#include "apiserver/format.h"
#include "apiserver/rest/selection.h"

namespace coracle::apiserver {

Result<Next> list_objects(Parts& parts, Exchange& exchange);

std::string prefix_of(const Request& request);  // of the storage keys of its collection

// The newest state of what a list or watch selects; one name in one namespace is a read of it.
Result<std::unique_ptr<store::Rows>> newest_rows(Parts& parts,
                                                 const Request& request,
                                                 const Selection& selection);

// 504 Timeout with cause ResourceVersionTooLarge if `version` lies in the future.
Result<> check_not_in_future(uint64_t version, uint64_t newest);

// The `continue` token: base64url of {"v":"meta.k8s.io/v1","rv":7,"start":"default/web!"} ("!":
// after that key), with who made the first page and when.
struct ContinueToken {
  int64_t version = 0;    // -1: go on at the newest version
  std::string after;      // key below the list's prefix
  int64_t server = 0;     // only its clock knows `began`
  int64_t began = 0;      // seconds
  int64_t remaining = 0;  // objects after it, so that no later page counts them; 0: not known
};
std::string encode_continue(const ContinueToken& token);
Result<ContinueToken> decode_continue(std::string_view text);
// The storage key after which the request continues.
Result<std::string> continued_key(const Request& request, const ContinueToken& token);
// Of what comes after a storage key, whatever has changed since the first page.
std::string newest_from(const api::Kind& kind, std::string_view after);

}  // namespace coracle::apiserver
