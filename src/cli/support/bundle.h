// SPDX-License-Identifier: GPL-2.0-or-later
// What a support bundle holds until it is written. Its summary is known last and must come first.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "cli/support/redactor.h"

namespace coracle::cli {

class Bundle {
 public:
  explicit Bundle(Wall created) : created_(created) {}

  Redactor& redactor() { return redactor_; }
  void add_file(std::string_view name, std::string_view redacted_content);

  enum Section : uint8_t { kProblems, kUnreachable, kWorkloads, kNotCollected, kSections };
  void report(Section section, std::string_view subject, std::string_view text);

  std::string summary() const;
  std::string archive() const;  // tar with gzip

 private:
  std::string compressed_entry(std::string_view name, std::string_view content) const;

  const Wall created_;
  Redactor redactor_;
  std::string entries_;  // one gzip member each
  std::vector<std::pair<std::string, std::string>> sections_[kSections];
};

}  // namespace coracle::cli
