// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/recovery/revocation_file.h"

#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/recovery/revocations.h"
#include "json/utf8.h"

namespace coracle::cluster {

namespace {

constexpr const char* kRevocationsFile = "/revocations.json";
constexpr const char* kFormerRevocationsFile = "/revocations.former.json";
constexpr size_t kRevocationsBytesMax = size_t{8} << 20;
constexpr Duration kStateRetry = seconds(1);
constexpr Duration kFailureRetry = minutes(1);

// A start that changes nothing writes nothing.
Result<> save_revocations(port::Disk& disk, const std::string& data_dir, const Revocations& now) {
  const std::string path = data_dir + kRevocationsFile;
  const Result<std::string> text = disk.read_file(path, kRevocationsBytesMax);
  if (Result<Revocations> saved = text ? parse_revocations(*text) : text.error()) {
    if (saved->cluster != now.cluster) TRY(disk.rename(path, data_dir + kFormerRevocationsFile));
    saved->version = now.version;
    if (saved->text() == now.text()) return {};
  }
  return disk.replace_file(path, now.text(), 0600);
}

}  // namespace

Result<std::vector<std::string>> read_revocation_files(port::Disk& disk,
                                                       const std::string& data_dir) {
  std::vector<std::string> texts;
  for (const char* name : {kRevocationsFile, kFormerRevocationsFile}) {
    const Result<std::string> bytes = disk.read_file(data_dir + name, kRevocationsBytesMax);
    if (!bytes && bytes.error().code == Code::kNotFound) continue;
    const Result<std::string_view> text = bytes ? json::utf8_text(*bytes) : bytes.error();
    if (const auto parsed = text ? parse_revocations(*text) : text.error(); !parsed)
      return fail(
          Code::kCorrupt,
          join({"cannot read the revocations in ", data_dir, name, ": ", parsed.error().message,
                "; copy that file from another server, or remove it and revoke again what "
                "was revoked after the backup"}));
    texts.emplace_back(*text);
  }
  return texts;
}

RevocationFile::RevocationFile(Host host, store::Store& store, std::string data_dir)
    : host_(host),
      store_(store),
      data_dir_(std::move(data_dir)),
      timer_(host.clock().timer(*this)) {
  subscription_ += store_.subscribe({this, &RevocationFile::on_change});
  timer_->arm(host_.clock().now() + kStateRetry);
}

void RevocationFile::on_change(const api::Change& change) {
  if (concerns_revocations(change)) timer_->arm(host_.clock().now());
}

// Until the store has caught up, it may know less than the file.
void RevocationFile::on_alarm(port::Timer&) {
  if (!store_.may_serve_cached()) return timer_->arm(host_.clock().now() + kStateRetry);
  Result<Revocations> now = read_revocations(store_);
  if (!now) return timer_->arm(host_.clock().now() + kFailureRetry);
  const auto save = [&disk = host_.disk(), data_dir = data_dir_, revocations = std::move(*now)] {
    return save_revocations(disk, data_dir, revocations);
  };
  const auto report = [this](const Result<>& saved) {
    if (saved) return;
    LOG(kWarn, "cluster: cannot save the revocations", kv("error", saved.error().message));
    timer_->arm(host_.clock().now() + kFailureRetry);
  };
  host_.queue(port::QueueName::kNodeState)
      .submit(saves_, port::make_job(port::IfCancelled::kRun, save, report));
}

}  // namespace coracle::cluster
