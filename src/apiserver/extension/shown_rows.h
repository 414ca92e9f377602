// SPDX-License-Identifier: GPL-2.0-or-later
// Rows of the store for a list or a watch, in the version that is asked for. Where a webhook
// converts, it is asked about many at a time and the reader waits.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apiserver/extension/conversion.h"
#include "apiserver/format.h"

namespace coracle::apiserver {

class ShownRows final : port::TurnEnd {
 public:
  // `reader` gets on_drained() when the rows that it awaits are ready. The rows are charged to the
  // answer of `exchange`.
  ShownRows(Parts& parts,
            const api::Kind& as,
            std::unique_ptr<store::Rows> rows,
            Stream& reader,
            http::Response* response);

  enum class Read : uint8_t { kRow, kEnd, kWait };
  Result<Read> next(store::Rows::Row& row);
  uint64_t version() const { return rows_->version(); }
  void charge_also(size_t bytes) { reader_bytes_ = bytes; }  // from the next slice on

 private:
  // After a slice of stored bytes, next() says kWait until the next turn of the loop, however
  // little of them the reader has sent.
  void on_turn_end() override;
  Result<bool> next_stored(store::Rows::Row& row);
  bool reserve_slice();
  size_t held_bytes() const;

  size_t reader_bytes_ = 0;
  size_t slice_bytes_ = 0;
  size_t largest_bytes_ = 0;  // of a row
  bool is_reserved_ = true;   // for this slice
  Result<Read> fill();
  void on_converted(Texts& texts, const Error* why);

  Parts& parts_;
  const api::Kind& as_;
  const std::unique_ptr<store::Rows> rows_;
  Stream& reader_;
  http::Response* const response_;
  const bool converts_;
  std::unique_ptr<Conversion> conversion_;
  // What was read ahead, if it is converted.
  Texts keys_;
  std::vector<uint64_t> versions_;
  Texts texts_;
  Result<> outcome_;
  size_t at_ = 0;
};

}  // namespace coracle::apiserver
