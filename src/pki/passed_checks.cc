// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/passed_checks.h"

#include "base/bytes.h"
#include "base/result.h"
#include "base/search.h"
#include "pki/digest.h"

namespace coracle::pki {
namespace {

thread_local PassedChecks* checks_in_scope = nullptr;

}  // namespace

PassedChecks::Scope::Scope(PassedChecks& checks) {
  ASSERT(checks_in_scope == nullptr);
  checks_in_scope = &checks;
}

PassedChecks::Scope::~Scope() {
  checks_in_scope = nullptr;
}

// The prefix keeps the digest apart from the secrets that are derived from a key's text.
CostlyCheck::CostlyCheck(Kind kind, std::string_view subject, std::string_view issuer) {
  if (checks_in_scope == nullptr) return;
  const char letter = static_cast<char>(kind);
  line_ = hex(sha256(
      join({"passed check ", {&letter, 1}, std::to_string(subject.size()), " ", subject, issuer})));
  line_ += '\n';
}

bool CostlyCheck::passed_before() const {
  if (checks_in_scope == nullptr) return false;
  if (contains(checks_in_scope->used_, line_)) return true;
  if (!contains(checks_in_scope->stored_, line_)) return false;
  checks_in_scope->used_ += line_;
  return true;
}

void CostlyCheck::record_pass() const {
  if (checks_in_scope == nullptr || passed_before()) return;
  checks_in_scope->used_ += line_;
  checks_in_scope->has_additions_ = true;
}

}  // namespace coracle::pki
