// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/recent.h"

#include <algorithm>
#include <utility>

namespace coracle::store {

namespace {
constexpr size_t kAnswersMax = 32;
constexpr size_t kAnswerBytesMax = 4096;
}  // namespace

const Recent::Objects* Recent::find(std::string_view key) const {
  for (const Answer& answer : answers_) {
    if (answer.key == key) return &answer.objects;
  }
  return nullptr;
}

void Recent::keep(std::string key, Objects objects) {
  size_t bytes = 0;
  for (const api::ObjectRef& object : objects)
    bytes += object->bytes();
  if (bytes > kAnswerBytesMax || find(key) != nullptr) return;
  if (answers_.size() < kAnswersMax) {
    answers_.push_back({std::move(key), std::move(objects)});
    return;
  }
  answers_[oldest_++ % kAnswersMax] = {std::move(key), std::move(objects)};
}

bool Recent::is_repeated(std::string_view key) {
  if (key == last_key_) return std::exchange(repeated_, true);
  last_key_ = key;
  repeated_ = false;
  return false;
}

void Recent::forget(std::string_view key) {
  std::erase_if(answers_, [key](const Answer& answer) { return key.starts_with(answer.key); });
}

}  // namespace coracle::store
