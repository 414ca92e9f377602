// SPDX-License-Identifier: GPL-2.0-or-later
// Checking a server's keys and certificates takes about twenty operations on the curve, most of its
// start on a slow core. Each result depends only on the bytes, so digests of those that passed, or
// were just made, let the next start skip that work. Any changed byte is checked in full.
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace coracle::pki {

class PassedChecks {
 public:
  // `stored` is an earlier text(). Damage to it can only cause more checks.
  explicit PassedChecks(std::string stored) : stored_(std::move(stored)) {}

  // Only what was used or added, so it does not grow from start to start.
  const std::string& text() const { return used_; }
  bool has_additions() const { return has_additions_; }

  // While it exists, this thread's calls into pki use `checks`. TLS handshakes never do.
  class Scope {
   public:
    explicit Scope(PassedChecks& checks);
    ~Scope();
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;
  };

 private:
  friend class CostlyCheck;
  std::string stored_;
  std::string used_;
  bool has_additions_ = false;
};

// One check of certain PEM texts. Outside a Scope it has never passed before.
class CostlyCheck {
 public:
  enum class Kind : char { kKey = 'k', kSignature = 's', kIssuer = 'i' };
  CostlyCheck(Kind kind, std::string_view subject, std::string_view issuer = {});

  bool passed_before() const;
  void record_pass() const;

 private:
  std::string line_;
};

}  // namespace coracle::pki
