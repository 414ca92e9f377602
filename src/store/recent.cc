// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/recent.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"

namespace coracle::store {

namespace {
constexpr size_t kAnswersMax = 32;
constexpr size_t kAnswerBytesMax = 4096;
constexpr size_t kAbsentMax = 64;
constexpr size_t kAbsentKeyBytesMax = 128;

size_t absent_slot(std::string_view key) {
  return crc32c(key) % kAbsentMax;
}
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

bool Recent::is_absent(std::string_view key) const {
  return !absent_.empty() && absent_[absent_slot(key)] == key;
}

void Recent::keep_absent(std::string_view key) {
  if (key.size() > kAbsentKeyBytesMax) return;
  absent_.resize(kAbsentMax);
  absent_[absent_slot(key)] = key;
}

void Recent::clear() {
  answers_.clear();
  absent_.clear();
}

void Recent::forget(std::string_view key) {
  if (is_absent(key)) absent_[absent_slot(key)].clear();
  std::erase_if(answers_, [key](const Answer& answer) { return key.starts_with(answer.key); });
}

}  // namespace coracle::store
