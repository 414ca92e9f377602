// SPDX-License-Identifier: GPL-2.0-or-later
// Reads a list of the API in pages, because the parser limits the size of a document.
#pragma once

#include <memory>
#include <string>

#include "cli/remote/api_session.h"

namespace coracle::cli {

inline constexpr const char* kWithoutManagers = "application/json;drop=metadata.managedFields";

struct ListRequest {
  std::string path;
  std::string query = {};
  std::string accept = kWithoutManagers;
  bool may_be_stale = false;  // Then it is served without a quorum too.
};

// for (PagedList list(session, {path}); TRY(list.next());) { ... list.items() ... }
class PagedList {
 public:
  PagedList(ApiSession& session, ListRequest request)
      : session_(session),
        request_(std::move(request)) {}

  Result<bool> next();  // false: the page before was the last
  json::Node page() const { return tree_->root(); }
  json::Node items() const { return page()["items"]; }

 private:
  ApiSession& session_;
  const ListRequest request_;
  std::unique_ptr<json::Tree> tree_;
  size_t limit_ = 256;
};

}  // namespace coracle::cli
