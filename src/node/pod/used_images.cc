// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/used_images.h"

#include <memory>

#include "base/bytes.h"
#include "base/log.h"
#include "json/tree.h"
#include "json/writer.h"
#include "port/jobs.h"

namespace coracle::node {
namespace {

constexpr const char* kFile = "/images.json";

class WriteJob final : public port::Job {
 public:
  WriteJob(port::Disk& disk, std::string directory, std::string text)
      : disk_(disk),
        directory_(std::move(directory)),
        text_(std::move(text)) {}
  void run() override {
    result_ = disk_.replace_file(directory_ + kFile, text_, 0600);
    if (result_) result_ = disk_.sync_directory(directory_.substr(0, directory_.rfind('/')));
  }
  void done() override {
    if (!result_)
      LOG(kWarn, "node: cannot record the images of a pod", kv("error", result_.error().message));
  }

 private:
  port::Disk& disk_;
  std::string directory_;
  std::string text_;
  Result<> result_;
};

}  // namespace

UsedImages::UsedImages(port::Disk& disk,
                       port::JobQueue& job_queue,
                       std::string pod_directory,
                       Origin origin)
    : disk_(disk),
      job_queue_(job_queue),
      directory_(std::move(pod_directory)) {
  if (origin == Origin::kNew) return;
  const Result<std::string> text = disk.read_file(directory_ + kFile);
  json::Tree tree;
  if (!text || !tree.parse(*text)) return;
  for (const json::Node entry : tree.root())
    ids_.emplace(entry.key(), entry.string());
}

std::string_view UsedImages::id_of(std::string_view container, std::string_view reference) const {
  const auto found = ids_.find(join({container, " ", reference}));
  return found == ids_.end() ? std::string_view() : found->second;
}

void UsedImages::set(std::string_view container, const std::map<std::string, std::string>& ids) {
  const std::string prefix = join({container, " "});
  std::map<std::string, std::string> changed = ids_;
  std::erase_if(changed, [&](const auto& entry) { return entry.first.starts_with(prefix); });
  for (const auto& [reference, id] : ids)
    changed[prefix + reference] = id;
  if (changed == ids_) return;
  ids_ = std::move(changed);
  std::string text;
  json::Writer out(text);
  out.begin_object();
  for (const auto& [key, id] : ids_)
    out.member(key, std::string_view(id));
  out.end_object();
  job_queue_.submit(std::make_unique<WriteJob>(disk_, directory_, std::move(text)));
}

}  // namespace coracle::node
