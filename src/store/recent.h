// SPDX-License-Identifier: GPL-2.0-or-later
// Short answers to reads that come again and again and hardly ever change: with every Pod that is
// written its Namespace, the LimitRanges there, the Services that may select it. Each holds until
// something below its key is written; of too many the oldest is forgotten.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/object.h"

namespace coracle::store {

class Recent {
 public:
  using Objects = std::vector<api::ObjectRef>;

  // `key` is that of an object or what the keys of a list begin with. Null: not known. Valid until
  // the next call.
  const Objects* find(std::string_view key) const;
  void keep(std::string key, Objects objects);  // does nothing if that would be much
  void forget(std::string_view key);            // the object with this key is written
  // The same for keys that hold nothing: each create asks twice for its own, and each request for
  // the record of its user, which most users lack.
  bool is_absent(std::string_view key) const;
  void keep_absent(std::string_view key);
  void clear();
  // Counts a read. True from the third in a row of one key, as when clients poll an object.
  bool is_repeated(std::string_view key);

 private:
  struct Answer {
    std::string key;
    Objects objects;
  };
  std::vector<Answer> answers_;      // in no order
  std::vector<std::string> absent_;  // by hash; empty until the first is kept
  size_t oldest_ = 0;
  std::string last_key_;
  bool repeated_ = false;
};

}  // namespace coracle::store
