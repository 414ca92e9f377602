// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/lost_snapshots.h"

#include <algorithm>
#include <cstdlib>

namespace coracle::backup {
namespace {

constexpr std::string_view kLostSnapshotsFile = "lost-snapshots";
constexpr Duration kLostDataKeptFor = minutes(7 * 24 * 60);

Result<bool> has_old_data(Repository& repository) {
  if (!repository.has_entry("data")) return false;
  ObjectStore& store = repository.store();
  const ObjectPage page =
      TRY(store.list_page(repository.path_of("data/"), Listing::kDescendants, {}));
  return std::ranges::any_of(page.objects, [&](const ObjectEntry& pack) {
    return pack.modified && store.now() - *pack.modified > kUnusedDataAge;
  });
}

}  // namespace

Result<std::string> check_for_lost_snapshots(Repository& repository, bool has_snapshots) {
  ObjectStore& store = repository.store();
  const std::string path = repository.path_of(kLostSnapshotsFile);
  Wall found = store.now();
  if (repository.has_entry(kLostSnapshotsFile))
    found = parse_rfc3339(trim(TRY(store.get_small(path, {0, 64})))).value_or(found);
  else if (has_snapshots || !TRY(has_old_data(repository)))
    return std::string();
  else
    TRY(store.put_small(path, rfc3339(found) + "\n"));
  if (std::abs((store.now() - found).seconds()) >= kLostDataKeptFor.seconds()) {
    static_cast<void>(store.remove(path));
    return std::string();
  }
  return join({repository.url(), " had data but no snapshots at ", rfc3339(found),
               ", so no space is freed for a week. If they were lost, put them back. To end this "
               "warning, delete ",
               store.url_of(path)});
}

}  // namespace coracle::backup
