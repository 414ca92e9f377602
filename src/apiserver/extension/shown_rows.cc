// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/extension/shown_rows.h"

#include "api/crd/custom_kinds.h"
#include "apiserver/charges.h"
#include "base/limits.h"
#include "budget/request_scope.h"

namespace coracle::apiserver {
namespace {

constexpr size_t kAheadMax = 500;  // objects of one question
constexpr size_t kAheadBytesMax = 256 * 1024;

}  // namespace

ShownRows::ShownRows(Parts& parts,
                     const api::Kind& as,
                     std::unique_ptr<store::Rows> rows,
                     Stream& reader,
                     http::Response* response)
    : parts_(parts),
      as_(as),
      rows_(std::move(rows)),
      reader_(reader),
      response_(response),
      converts_(as.is_custom && !api::custom(as)->converter.empty()) {}

void ShownRows::on_turn_end() {
  const budget::RequestScope scope(parts_.budget.memory, "a slice of a list");
  slice_bytes_ = 0;
  is_reserved_ = false;
  if (response_ != nullptr) response_->hold(held_bytes());
  reader_.on_drained();
}

// The store keeps a row packed and unpacked, and a conversion keeps what was read ahead.
size_t ShownRows::held_bytes() const {
  return kListBytes + reader_bytes_ + 2 * largest_bytes_ + (converts_ ? 2 * kAheadBytesMax : 0);
}

// The next row may be larger than any before it, so a slice begins only while the share has room.
bool ShownRows::reserve_slice() {
  is_reserved_ = is_reserved_ || response_ == nullptr ||
                 response_->reserve(held_bytes() + limits::kSliceBytes);
  return is_reserved_;
}

Result<bool> ShownRows::next_stored(store::Rows::Row& row) {
  const bool found = TRY(rows_->next(row));
  if (!found) return false;
  slice_bytes_ += row.text.size();
  if (row.text.size() <= largest_bytes_) return true;
  largest_bytes_ = row.text.size();
  if (response_ != nullptr) response_->hold(held_bytes());
  return true;
}

Result<ShownRows::Read> ShownRows::next(store::Rows::Row& row) {
  if (slice_bytes_ >= limits::kSliceBytes) {
    parts_.clock.at_turn_end(*this);
    return Read::kWait;
  }
  if (!reserve_slice()) return Read::kWait;
  if (!converts_) return TRY(next_stored(row)) ? Read::kRow : Read::kEnd;
  if (conversion_) return Read::kWait;
  if (!outcome_) return outcome_.error();
  if (at_ == keys_.size()) return fill();
  row = {keys_[at_], texts_[at_], versions_[at_]};
  ++at_;
  return Read::kRow;
}

Result<ShownRows::Read> ShownRows::fill() {
  keys_.clear();
  versions_.clear();
  at_ = 0;
  Texts texts;
  store::Rows::Row row;
  for (size_t bytes = 0; bytes < kAheadBytesMax && texts.size() < kAheadMax;) {
    if (!TRY(next_stored(row))) break;
    keys_.emplace_back(row.key);
    versions_.push_back(row.version);
    texts.emplace_back(row.text);
    bytes += row.text.size();
  }
  if (texts.empty()) return Read::kEnd;
  conversion_ =
      std::make_unique<Conversion>(parts_, as_, Conversion::Done(this, &ShownRows::on_converted));
  conversion_->ask(std::move(texts));
  return Read::kWait;
}

void ShownRows::on_converted(Texts& texts, const Error* why) {
  texts_ = std::move(texts);
  if (why != nullptr) outcome_ = *why;
  conversion_.reset();
  reader_.on_drained();
}

}  // namespace coracle::apiserver
