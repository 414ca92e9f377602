// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/recovery/revocation_merge.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/sort.h"
#include "cluster/record_update.h"
#include "cluster/recovery/revocations.h"
#include "cluster/tokens/bootstrap_token.h"
#include "store/view.h"

namespace coracle::cluster {

namespace {

// A record drops revoked certificates once it refuses all unlisted ones. If `known` is the later
// record, a certificate that only `user` lists is therefore revoked.
void merge_user(api::UserRecord& user, const api::UserRecord& known, bool is_later) {
  using Certificate = api::UserRecord::Certificate;
  const bool refuses_unlisted = known.unlisted_revoked && (is_later || !user.unlisted_revoked);
  for (Certificate& own : user.certificates) {
    const auto listed = std::ranges::find(known.certificates, own.serial, &Certificate::serial);
    own.revoked =
        own.revoked || (listed == known.certificates.end() ? refuses_unlisted : listed->revoked);
  }
  for (const Certificate& each : known.certificates) {
    const bool is_new =
        std::ranges::count(user.certificates, each.serial, &Certificate::serial) == 0;
    if (is_new && (is_later || !user.unlisted_revoked)) user.certificates.push_back(each);
  }
  user.name = known.name;
  user.unlisted_revoked = user.unlisted_revoked || known.unlisted_revoked;
}

// Reads the backup's state, and writes all changes in one transaction.
class RevocationMerger {
 public:
  RevocationMerger(Host host, const store::View& backup, store::Writer& writer, uint64_t version)
      : host_(host),
        backup_(backup),
        writer_(writer),
        version_(version) {}

  // `lists` is ordered by version.
  Result<size_t> merge(const std::vector<Revocations>& lists) {
    std::set<std::string> users;
    std::set<std::string> nodes;
    for (const Revocations& list : lists) {
      for (const api::UserRecord& user : list.users)
        users.insert(user.name);
      for (const api::NodeRecord& node : list.nodes)
        nodes.insert(node.name);
    }
    for (const std::string& name : users)
      TRY(update_user(name, lists));
    for (const std::string& name : nodes)
      TRY(update_node(name, lists));
    if (!lists.empty()) TRY(delete_join_tokens(lists.back()));
    return changed_;
  }

  uint64_t version() const { return version_; }
  Result<RotationRecord> own_rotation() const {
    const Record record = TRY(find_record(std::string(kRotationRecord)));
    json::Tree tree;
    RotationRecord rotation = read_rotation_record(api::parse_record(record.stored.object, tree));
    rotation.servers.clear();
    return rotation;
  }
  Result<> replace_rotation(const RotationRecord& rotation) {
    return write(TRY(find_record(std::string(kRotationRecord))), rotation.text());
  }

 private:
  struct Record {
    std::string name;
    store::Stored stored;  // without an object if the backup has none
    bool is_older_than(const Revocations& list) const {
      return !stored.object || stored.object->version() <= list.version;
    }
  };

  Result<Record> find_record(std::string name) const {
    const auto stored =
        TRY(backup_.find(api::storage_key(api::kConfigMap, api::kRecordNamespace, name)));
    return Record{std::move(name), stored.value_or(store::Stored())};
  }

  Result<> update_user(const std::string& name, const std::vector<Revocations>& lists) {
    const Record record = TRY(find_record(api::record_name("user", name)));
    json::Tree tree;
    api::UserRecord user = api::read_user_record(api::parse_record(record.stored.object, tree));
    const std::string before = user.text();
    for (const Revocations& list : lists) {
      const auto known = std::ranges::find(list.users, name, &api::UserRecord::name);
      if (known != list.users.end()) merge_user(user, *known, record.is_older_than(list));
    }
    return user.text() == before ? Result<>() : write(record, user.text());
  }

  // The later record also names the device that has replaced the revoked one.
  Result<> update_node(const std::string& name, const std::vector<Revocations>& lists) {
    const Record record = TRY(find_record(api::record_name("node", name)));
    json::Tree tree;
    api::NodeRecord node = api::read_node_record(api::parse_record(record.stored.object, tree));
    const std::string before = node.text();
    for (const Revocations& list : lists) {
      const auto known = std::ranges::find(list.nodes, name, &api::NodeRecord::name);
      if (known == list.nodes.end() || known->revocations < node.revocations) continue;
      if (known->revocations > node.revocations || record.is_older_than(list)) node = *known;
    }
    return node.text() == before ? Result<>() : write(record, node.text());
  }

  Result<> write(const Record& record, const std::string& document) {
    const store::Stored& old = record.stored;
    const std::string key = api::storage_key(api::kConfigMap, api::kRecordNamespace, record.name);
    const std::string text =
        record_object_text(old.object, record.name, document, host_.random(), host_.clock().wall());
    ++changed_;
    return writer_.put(
        {key, text, old.object ? old.create_rev : version_, version_, old.revisions + 1});
  }

  Result<> delete_join_tokens(const Revocations& newest) {
    const std::string first =
        api::storage_key(api::kSecret, kTokenNamespace, token_secret_name(""));
    for (store::Chunk chunk{{}, first}; !chunk.last;) {
      chunk = TRY(backup_.chunk(chunk.reached, store::prefix_end(first)));
      for (store::ViewRow& row : chunk.rows) {
        const auto token = TRY(api::make_object(api::kSecret, std::move(row.text), row.version));
        if (row.version > newest.version ||
            std::ranges::count(newest.join_tokens, token->uid()) > 0)
          continue;
        TRY(writer_.remove(row.key));
        ++changed_;
      }
    }
    return {};
  }

  Host host_;
  const store::View& backup_;
  store::Writer& writer_;
  const uint64_t version_;
  size_t changed_ = 0;
};

// Calls `edit(merger, backup)` within one transaction.
template <class Edit>
Result<> edit_store(Host host, const std::string& directory, const store::Vault& vault, Edit edit) {
  const std::string path = directory + "/state.db";
  const auto writer = TRY(store::Writer::open(path, host.disk().sqlite_vfs()));
  const auto reader = TRY(store::Reader::open(path, host.disk().sqlite_vfs()));
  const store::Memtable nothing_in_memory;
  const store::View backup(nothing_in_memory, *reader, &vault);
  const std::optional<store::Applied> applied = TRY(writer->applied());
  if (!applied) return fail(Code::kInternal, "the restored store has no state");
  TRY(writer->sync_commits(true));
  TRY(writer->begin());
  RevocationMerger merger(host, backup, *writer, applied->last.index);
  TRY(edit(merger, backup));
  return writer->commit(*applied);
}

// The versions of two lists say nothing about their order if a restore lies between them.
bool is_later(const RotationRecord& one, const RotationRecord& other) {
  if (one.new_pin == other.new_pin) return one.phase > other.phase;
  return !other.has_replaced(one.new_pin) && one.new_pin != other.old_pin;
}

}  // namespace

Result<RevocationMerge> merge_revocations(Host host,
                                          const std::string& directory,
                                          const store::Vault& vault,
                                          std::span<const std::string> texts) {
  RevocationMerge merged;
  const auto edit = [&](RevocationMerger& merger, const store::View& backup) -> Result<> {
    const auto system =
        TRY(backup.find(api::storage_key(api::kNamespace, {}, api::kRecordNamespace)));
    std::vector<Revocations> lists;
    for (const std::string& text : texts) {
      Revocations list = TRY(parse_revocations(text).with("cannot read a list of revocations"));
      if (system && list.cluster == system->object->uid()) lists.push_back(std::move(list));
    }
    sort(lists, [](const Revocations& a, const Revocations& b) { return a.version < b.version; });
    const RotationRecord own = merged.rotation = TRY(merger.own_rotation());
    for (const Revocations& list : lists) {
      if (list.rotation.phase == RotationPhase::kNone || !is_later(list.rotation, merged.rotation))
        continue;
      merged.rotation = list.rotation;
      merged.is_rotation_later =
          list.version > merger.version() && list.rotation.new_pin != own.new_pin;
    }
    merged.lists = lists.size();
    merged.changed = TRY(merger.merge(lists));
    return {};
  };
  TRY(edit_store(host, directory, vault, edit));
  return merged;
}

Result<> replace_rotation_record(Host host,
                                 const std::string& directory,
                                 const store::Vault& vault,
                                 const RotationRecord& rotation) {
  return edit_store(host, directory, vault,
                    [&rotation](RevocationMerger& merger, const store::View&) {
                      return merger.replace_rotation(rotation);
                    });
}

}  // namespace coracle::cluster
