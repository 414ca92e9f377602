// SPDX-License-Identifier: GPL-2.0-or-later
// What /metrics tells, by upstream's names: requests by verb and resource, how long they took, what
// is in flight. Bounded: resources that are not served share one row, and so do rows beyond
// kRowsMax.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "apiserver/request.h"
#include "base/limits.h"
#include "base/time.h"
#include "budget/budget.h"

namespace coracle::apiserver {

class Meter {
 public:
  uint64_t audited = 0;

  void count(const Request& request, int code);
  void time(const Request& request, Duration taken);
  std::string text(const budget::Budget& budget) const;

 private:
  static constexpr size_t kRowsMax = 1024;
  static constexpr size_t kVerbs = 8;
  // Some of upstream's buckets, in milliseconds.
  static constexpr std::array<int64_t, 8> kBounds = {5, 25, 100, 400, 1000, 3000, 10000, 30000};
  struct Row {
    Verb verb;
    const api::Kind* kind;  // null: no object
    api::Subresource subresource;
    int code;
    uint64_t count;
  };
  struct Times {
    std::array<uint64_t, kBounds.size() + 1> buckets = {};
    int64_t sum_us = 0;
  };
  std::vector<Row> rows_;
  std::vector<Times> times_;  // by verb; made with the first one
};

}  // namespace coracle::apiserver
