// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/extension/shown_changes.h"

namespace coracle::apiserver {

const api::Change* ShownChanges::show(Parts& parts,
                                      const api::Change& change,
                                      const api::Kind& as) {
  const bool differs = is_converted(change.after->kind(), as) ||
                       (change.before && is_converted(change.before->kind(), as));
  if (!differs) return &change;
  if (phase_ != Phase::kAsking && as_ == &as && change_.version == change.version) return &change_;
  if (phase_ != Phase::kIdle) return nullptr;
  phase_ = Phase::kAsking;
  as_ = &as;
  change_ = change;
  Texts texts = {std::string(change.after->text())};
  if (change.before) texts.emplace_back(change.before->text());
  conversion_ =
      std::make_unique<Conversion>(parts, as, Conversion::Done(this, &ShownChanges::on_converted));
  conversion_->ask(std::move(texts));
  return nullptr;
}

Result<> ShownChanges::take(Texts& texts) {
  change_.after = TRY(api::make_object(*as_, std::move(texts[0]), change_.after->version()));
  if (change_.before)
    change_.before = TRY(api::make_object(*as_, std::move(texts[1]), change_.before->version()));
  return {};
}

// First those that waited for this change go on, then the next one is asked about.
void ShownChanges::on_converted(Texts& texts, const Error* why) {
  const Result<> taken = why != nullptr ? Result<>(*why) : take(texts);
  const std::unique_ptr<Conversion> over = std::move(conversion_);
  const api::Kind& as = *as_;
  if (!taken) as_ = nullptr;
  phase_ = Phase::kTelling;
  on_shown_(as, taken ? nullptr : &taken.error());
  phase_ = Phase::kIdle;
  on_shown_(as, nullptr);
}

}  // namespace coracle::apiserver
