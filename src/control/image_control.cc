// SPDX-License-Identifier: GPL-2.0-or-later
#include "control/image_control.h"

#include <algorithm>

#include "base/bytes.h"
#include "control/table.h"
#include "json/tree.h"

namespace coracle::control {
namespace {

// One row of the listing per name. An image without a name has one row with an empty name.
std::vector<std::string> listed_names(const node::Image& image) {
  std::vector<std::string> names = image.names;
  if (!std::ranges::all_of(names, node::is_digest_name)) std::erase_if(names, node::is_digest_name);
  if (names.empty()) names.emplace_back();
  return names;
}

std::string_view listed_source(const node::Image& image, const std::string& name) {
  return node::source_name(image.is_pulled_as(name) ? node::ImageSource::kPulled : image.source);
}

// NAME  ID  SIZE KiB  SOURCE  DIGEST. Scripts read the first four fields, so the order stays.
std::string image_lines(const std::vector<node::Image>& images) {
  std::string out;
  for (const node::Image& image : images) {
    for (const std::string& name : listed_names(image)) {
      out += join({name.empty() ? "<none>" : name, "  ", node::digest_hex(image.id).substr(0, 12),
                   "  ", std::to_string((image.bytes + 1023) / 1024), " KiB  ",
                   listed_source(image, name), "  ",
                   image.digests.empty() ? "<none>" : image.digests.front(), "\n"});
    }
  }
  return out;
}

std::string images_json(const std::vector<node::Image>& images) {
  json::Tree tree;
  const json::Node items = tree.make_object().array("items");
  for (const node::Image& image : images) {
    for (const std::string& name : listed_names(image)) {
      const json::Node item = items.append_object();
      item.set_null("name");
      if (!name.empty()) item.set("name", name);
      item.set("id", image.id);
      item.set("sizeBytes", static_cast<int64_t>(image.bytes));
      item.set("source", listed_source(image, name));
      set_strings(item, "digests", image.digests);
    }
  }
  return json::write(tree.root());
}

std::string outcome_lines(std::string_view verb, const node::ImageOutcome& outcome) {
  if (verb == "rm") return "removed\n";
  if (verb == "pull") return join({"pulled ", outcome.names.front(), "  ", outcome.digest, "\n"});
  if (outcome.names.empty()) return "no unused pulled images\n";
  std::string out;
  for (const std::string& name : outcome.names)
    out += join({verb == "load" ? "loaded " : "removed ", name, "\n"});
  return out;
}

}  // namespace

bool is_image_command(const std::vector<std::string>& words) {
  return asks_for_json(words, "image ls") || (words.size() >= 2 && words[0] == "image");
}

bool ImageControl::take(uint64_t token, const std::vector<std::string>& words) {
  if (!is_image_command(words)) return false;
  const bool lists_json = asks_for_json(words, "image ls");
  if (images_ == nullptr) {
    replies_.answer(token, fail(Code::kUnavailable, "the node is not ready yet"));
    return true;
  }
  const std::string& verb = words[1];
  const size_t count = words.size();
  if (lists_json) {
    replies_.answer(token, images_json(images_->store().all()));
  } else if (verb == "load" && (count == 3 || count == 5)) {
    load(token, words);
  } else if (verb == "pull" && count == 3) {
    images_->pull_by_hand(words[2], new_task(token, verb));
  } else if (verb == "rm" && count == 3) {
    images_->remove(words[2], new_task(token, verb));
  } else if (verb == "prune" && count == 2) {
    images_->prune(new_task(token, verb));
  } else if (verb == "ls" && count == 2) {
    replies_.answer(token, image_lines(images_->store().all()));
  } else {
    return false;
  }
  return true;
}

node::ImageTask& ImageControl::new_task(uint64_t token, const std::string& verb) {
  node::ImageTaskListener& listener = *this;
  return *(requests_[token] = {verb, std::make_unique<node::ImageTask>(listener)}).task;
}

void ImageControl::load(uint64_t token, const std::vector<std::string>& words) {
  node::LoadRequest request{words[2]};
  if (words.size() == 5) request.name = words[3];
  if (words.size() == 5 && !words[4].empty()) {
    Result<node::Platform> platform = node::parse_platform(words[4]);
    if (!platform) return replies_.answer(token, std::move(platform).error());
    request.platform = std::move(*platform);
  }
  images_->load(std::move(request), new_task(token, words[1]));
}

uint64_t ImageControl::token_of(const node::ImageTask& task) const {
  return std::ranges::find_if(requests_,
                              [&](const auto& entry) { return entry.second.task.get() == &task; })
      ->first;
}

void ImageControl::on_image_task_done(node::ImageTask& task) {
  const auto request = requests_.extract(token_of(task));
  const Result<node::ImageOutcome>& outcome = *task.result();
  if (!outcome) return replies_.answer(request.key(), outcome.error());
  for (const std::string& warning : outcome->warnings)
    replies_.notify(request.key(), {.warning = warning});
  replies_.answer(request.key(), outcome_lines(request.mapped().verb, *outcome));
}

// A pull ends when the command that asked for it is interrupted, and the next one resumes it.
void ImageControl::on_pull_progress(node::ImageTask& task, node::PullProgress progress) {
  const uint64_t token = token_of(task);
  if (!replies_.notify(token, {.done = progress.done, .total = progress.total}))
    requests_.erase(token);
}

}  // namespace coracle::control
