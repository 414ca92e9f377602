// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/remote/paged_list.h"

#include "base/bytes.h"

namespace coracle::cli {

// A page that the parser refuses is asked for in parts.
Result<bool> PagedList::next() {
  const std::string token(tree_ != nullptr ? page()["metadata"]["continue"].string() : "");
  if (tree_ != nullptr && token.empty()) return false;
  for (bool is_first_try = true;; is_first_try = false) {
    std::string query =
        join({request_.query, request_.query.empty() ? "" : "&", "limit=", std::to_string(limit_)});
    if (!token.empty()) query += "&continue=" + http::percent_encode(token);
    if (token.empty() && is_first_try && request_.may_be_stale) query += "&resourceVersion=0";
    const std::string text = TRY(session_.get(request_.path, query, request_.accept));
    tree_ = std::make_unique<json::Tree>();
    Result<json::Node> parsed = tree_->parse(text);
    if (parsed) return true;
    if ((limit_ /= 4) == 0) return std::move(parsed).with(request_.path).error();
  }
}

}  // namespace coracle::cli
