// SPDX-License-Identifier: GPL-2.0-or-later
// The writes that are refused while a server is short of memory.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "apiserver/request.h"
#include "store/store.h"

namespace coracle::apiserver {

class MemoryShortage final {
 public:
  explicit MemoryShortage(store::Store& store) {
    subscription_ += store.subscribe({this, &MemoryShortage::on_change});
  }
  MemoryShortage(const MemoryShortage&) = delete;
  MemoryShortage& operator=(const MemoryShortage&) = delete;

  void set_problem(std::string problem);  // empty: the shortage has ended
  Result<> admit_create(const Request& request) const;
  Result<> admit_update(const Request& request) const;  // once the text to be stored is known

 private:
  void on_change(const api::Change& change);
  bool is_replacement(std::string_view uid) const;
  bool is_exempt(const Request& request) const;

  std::string problem_;
  // Pods that have left a node during the shortage and were not replaced, by their controller's
  // UID.
  std::map<std::string, size_t, std::less<>> lost_pods_;
  // The UIDs of the newest Pods that replace them, which may need claims, and of those claims.
  std::vector<std::string> replacements_;
  Handle subscription_;
};

}  // namespace coracle::apiserver
