// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/directory_stack.h"

#include "base/error_reason.h"

namespace coracle::nodeapi {

bool has_vanished(const Error& error) {
  return error.code == Code::kNotFound || has_reason(error, port::kEntryReplaced);
}

void DirectoryStack::enter(const std::string& path) {
  path_ = path;
  levels_.emplace_back();
}

void DirectoryStack::leave() {
  levels_.pop_back();
  path_.resize(levels_.size() > 1 ? path_.rfind('/') : 0);
}

Result<std::string> DirectoryStack::peek() {
  Level& level = levels_.back();
  while (true) {
    for (; level.next < level.page.names.size(); ++level.next) {
      if (level.page.names[level.next] > level.position) return level.page.names[level.next];
    }
    if (level.page.is_last) return std::string();
    TRY(read_page());
  }
}

// The ancestors together keep one page and a half. Those further up are listed again later.
Result<> DirectoryStack::read_page() {
  size_t held = 0;
  for (size_t i = levels_.size(); i-- > 0;) {
    Level& each = levels_[i];
    if (i + 1 == levels_.size() || held + each.bytes > page_bytes_ / 2 * 3) {
      each.page = {{}, false};
      each.next = each.bytes = 0;
    }
    held += each.bytes;
  }
  Level& level = levels_.back();
  Result<port::Tree::Page> page = tree_.list_after(path_, level.position, page_bytes_);
  if (!page && !has_vanished(page.error())) return page.error();
  level.page = page ? std::move(*page) : port::Tree::Page();
  for (const std::string& name : level.page.names)
    level.bytes += sizeof(std::string) + name.size();
  return {};
}

}  // namespace coracle::nodeapi
