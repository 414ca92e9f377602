// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/object_store.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/sort.h"
#include "pki/digest.h"

namespace coracle::backup {

Error ObjectStore::endless_listing(std::string_view prefix) const {
  return fail(Code::kTooLarge, join({"the listing of ", url_of(prefix),
                                     " is too long; use a folder for each cluster"}));
}

Result<std::vector<std::string>> ObjectStore::list_names(std::string_view folder,
                                                         std::string_view start) {
  constexpr size_t kNamesMax = 20'000;
  std::vector<std::string> names;
  TRY(list(join({folder, start}), Listing::kChildren, [&](const ObjectEntry& object) -> Result<> {
    const std::string_view rest = std::string_view(object.path).substr(folder.size());
    const std::string_view name = rest.substr(0, rest.find('/'));
    if (names.size() == kNamesMax) return endless_listing(folder);
    if (!name.empty() && (names.empty() || names.back() != name)) names.emplace_back(name);
    return {};
  }));
  sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

Result<std::string> ObjectStore::get_small(std::string_view path, port::Extent range) {
  node::ScratchFile file;
  TRY(get(path, range, file));
  return file.read_text(0, static_cast<size_t>(file.size()));
}

Result<> ObjectStore::put_small(std::string_view path, std::string_view bytes) {
  node::ScratchFile file;
  TRY(file.append(bytes));
  return put(path, file, pki::sha256(bytes));
}

}  // namespace coracle::backup
