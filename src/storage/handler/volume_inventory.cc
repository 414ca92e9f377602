// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/handler/volume_inventory.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/search.h"
#include "base/sort.h"
#include "cluster/status_answer.h"
#include "port/may_exist.h"
#include "storage/handler/claim_directory.h"
#include "storage/handler/staging.h"
#include "storage/node/local/state_job.h"
#include "storage/node/local/stray_copies.h"
#include "storage/node/replication/kept_replicas.h"
#include "storage/node/volumes/directory_size.h"

namespace coracle::nodeapi {
namespace {

constexpr size_t kInventoryRequestsMax = 8;
constexpr size_t kKeptPageItems = 200;
constexpr size_t kListedNamesMax = 200;
constexpr uint64_t kCountedEntriesMax = 10'000;  // The command waits for the count.

// JSON holds only UTF-8, and a file name need not be that.
std::string as_json_text(std::string name) {
  json::Tree tree;
  if (!tree.parse(join({"\"", name, "\""})))
    std::ranges::replace_if(
        name, [](char c) { return c < ' ' || c > '~'; }, '?');
  return name;
}

Result<std::string> describe_directory(port::Disk& disk, const std::string& path) {
  json::Tree tree;
  const json::Node answer = tree.make_object();
  const json::Node names = answer.array("names");
  node::DirectorySize size{.entries_left = kCountedEntriesMax};
  size_t listed = 0;
  if (port::may_exist(disk, path)) {
    const std::unique_ptr<port::Tree> claim = TRY(disk.tree(path));
    TRY(node::for_each_name(*claim, "", [&](const std::string& name) -> Result<bool> {
      if (!is_claim_data(*claim, name)) return true;
      if (++listed <= kListedNamesMax) names.append(as_json_text(name));
      if (listed > kCountedEntriesMax) return size.is_complete = false;
      node::add_size(*claim, name, size);
      return true;
    }));
  }
  answer.set("hasAllNames", listed <= kListedNamesMax);
  answer.set("files", static_cast<int64_t>(size.files));
  answer.set("bytes", static_cast<int64_t>(size.bytes));
  answer.set("isComplete", size.is_complete);
  return json::write(answer);
}

using BodyCallback = Callback<const Result<std::string>&>;

class InventoryJob : public node::StateJob {
 protected:
  InventoryJob(const VolumeHost& host, BodyCallback on_body)
      : StateJob(host.node, host.kept),
        on_body_(std::move(on_body)) {}
  virtual Result<std::string> answer() = 0;
  // As of a claim that is newer than a restored backup.
  bool is_orphaned_replica(const std::string& volume) {
    return volume.starts_with("pvc-") && !contains(volume, "/") &&
           !node::find_replica_image(store_, volume).empty() &&
           facts_of(volume).place == node::VolumePlace::kAbsent;
  }

 private:
  void run() final { body_ = answer(); }
  void done() final { on_body_(body_); }

  BodyCallback on_body_;
  Result<std::string> body_{std::string()};
};

// The IDs of records are hexadecimal, so they sort before the directories, which begin with "pvc-".
class ListKeptJob final : public InventoryJob {
 public:
  ListKeptJob(const VolumeHost& host, BodyCallback on_body, std::string after)
      : InventoryJob(host, std::move(on_body)),
        after_(std::move(after)),
        clock_(host.kept.clock_reading()) {}

 private:
  Result<std::string> answer() override {
    std::vector<std::string> ids = TRY(store_.ids());
    for (const std::string& directory :
         {store_.storage_directory(), store_.data_directory() + node::kReplicasDirectory}) {
      if (!port::may_exist(store_.disk(), directory)) continue;
      for (std::string& name : TRY(store_.disk().list(directory))) {
        if (name.starts_with("pvc-")) ids.push_back(std::move(name));
      }
    }
    sort(ids);
    json::Tree tree;
    const json::Node items = tree.make_object().array("items");
    size_t examined = 0;
    for (const std::string& id : ids) {
      if (id <= after_) continue;
      if (node::is_kept_id(id))
        add_record(id, items);
      else if (const std::optional<node::StrayCopy> copy = find_stray_copy(store_, *this, id))
        add_item(items, id, copy->owner, copy->reason());
      else if (is_orphaned_replica(id))
        add_item(items, id, {}, "Orphaned");
      if (++examined < kKeptPageItems) continue;
      tree.root().object("metadata").set("continue", id);
      break;
    }
    return json::write(tree.root());
  }
  static json::Node add_item(json::Node items,
                             const std::string& id,
                             const node::DirectoryOwner& owner,
                             std::string_view reason) {
    const json::Node item = items.append_object();
    item.set("id", id);
    item.set("reason", reason);
    owner.to_json(item);
    for (const std::string_view key : {"namespace", "claim"})
      item.set(key, std::string(item[key].string()));
    return item;
  }
  // A share is not mounted for a listing.
  void add_record(const std::string& id, json::Node items) const {
    const Result<node::KeptRecord> record = store_.read(id);
    if (!record) return;
    const bool is_remote = !record->share.source.empty();
    const std::string path =
        join({is_remote ? record->share.source : record->home, "/", record->path()});
    if (!is_remote && !store_.disk().stat(path)) return;
    const json::Node item = add_item(items, id, record->owner, record->reason);
    item.set("path", path);
    item.set("keptAt", record->kept_at);
    if (record->is_image) item.set("replica", true);
    if (record->bytes) item.set("bytes", static_cast<int64_t>(*record->bytes));
    item.set("sequence", record->since.value_or(Duration{INT64_MAX}).ms());
    const Duration age = record->since && clock_ ? *clock_ - *record->since : Duration{};
    item.set("secondsLeft", std::clamp(node::kKeptFor - age, Duration{}, node::kKeptFor).seconds());
  }

  const std::string after_;
  const std::optional<Duration> clock_;
};

class DiscardJob final : public InventoryJob {
 public:
  DiscardJob(const VolumeHost& host, BodyCallback on_body, std::string id)
      : InventoryJob(host, std::move(on_body)),
        id_(std::move(id)),
        new_id_(node::kept_id(host.node.ports.random.next())) {}

 private:
  Result<std::string> answer() override {
    if (!is_transfer_source(id_)) TRY(store_.unpin(id_));
    if (is_orphaned_replica(id_)) {
      TRY(store_.check_not_pinned(id_));
      TRY(store_.disk().remove_tree(node::ReplicaPaths(store_.data_directory(), {}, id_).data));
      return std::string("{}");
    }
    const node::KeptRecord record =
        TRY(store_.read(node::is_kept_id(id_) ? id_ : TRY(keep_stray())));
    TRY(store_.remove(record, TRY(store_.open_home(record))));
    return std::string("{}");
  }
  // As kept data it is deleted whole, even if the power fails.
  Result<std::string> keep_stray() {
    const std::optional<node::StrayCopy> copy = find_stray_copy(store_, *this, id_);
    if (!copy) return fail(Code::kConflict, join({"the directory ", id_, " is in use, or gone"}));
    TRY(check_stray_is_unused(store_, id_));
    const node::KeptRecord record{new_id_, std::string(copy->reason()), copy->owner,
                                  store_.storage_directory()};
    TRY(store_.write(record));
    TRY(store_.keep(id_, record));
    TRY(store_.disk().remove(node::owner_file(store_.data_directory(), id_)));
    return new_id_;
  }

  const std::string id_;
  const std::string new_id_;
};

}  // namespace

// It has a queue of its own, because a disk or a share may hang. It outlives its response until
// its job has ended, as a ClaimDirectory must.
class VolumeInventory::Request final {
 public:
  Request(VolumeInventory& owner, http::Response& own)
      : response(&own),
        queue(owner.host_.node.ports.queues.create("volume-list", port::Priority::kNormal)),
        directory(owner.host_, *queue, {this, &Request::on_directory_opened}),
        owner_(owner) {}

  BodyCallback body_callback() { return {this, &Request::on_answered}; }

  http::Response* response;  // null once it is gone
  const std::unique_ptr<port::JobQueue> queue;
  ClaimDirectory directory;
  port::JobHandle job;

 private:
  void on_directory_opened(const Result<std::string>& path) {
    auto describe = [&disk = owner_.host_.node.ports.disk, path]() -> Result<std::string> {
      return path ? describe_directory(disk, *path) : path;
    };
    queue->submit(job,
                  port::make_job(port::IfCancelled::kSkip, std::move(describe),
                                 [this](const Result<std::string>& body) { on_answered(body); }));
  }
  void on_answered(const Result<std::string>& body) {
    if (http::Response* own = std::exchange(response, nullptr)) {
      if (body)
        own->answer(200, "application/json", *body);
      else
        cluster::answer_status(*own, body.error());
    }
    owner_.cleaner_->arm(owner_.host_.now());
  }

  VolumeInventory& owner_;
};

VolumeInventory::VolumeInventory(const VolumeHost& host)
    : host_(host),
      cleaner_(host.node.ports.clock.timer(*this)) {}

VolumeInventory::~VolumeInventory() = default;

Result<VolumeInventory::Request*> VolumeInventory::add(http::Response& response) {
  if (!host_.node.is_confirmed)
    return fail(Code::kUnavailable, "the node waits for the state of the cluster");
  if (requests_.size() >= kInventoryRequestsMax)
    return fail(Code::kTooManyRequests, "too many requests about volumes; try again later");
  return &requests_.emplace_back(*this, response);
}

Result<> VolumeInventory::describe(const std::string& volume, http::Response& response) {
  TRY(add(response))->directory.open(volume);
  return {};
}

Result<> VolumeInventory::list_kept(std::string after, http::Response& response) {
  Request& request = *TRY(add(response));
  request.queue->submit(
      request.job, std::make_unique<ListKeptJob>(host_, request.body_callback(), std::move(after)));
  return {};
}

Result<> VolumeInventory::discard(std::string id, http::Response& response) {
  Request& request = *TRY(add(response));
  request.queue->submit(
      request.job, std::make_unique<DiscardJob>(host_, request.body_callback(), std::move(id)));
  return {};
}

void VolumeInventory::on_gone(http::Response& response) {
  for (Request& request : requests_) {
    if (request.response == &response) request.response = nullptr;
  }
}

void VolumeInventory::on_alarm(port::Timer&) {
  requests_.remove_if([](const Request& each) {
    return each.response == nullptr && !each.job.is_pending() && !each.directory.is_opening();
  });
}

}  // namespace coracle::nodeapi
