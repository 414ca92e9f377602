// SPDX-License-Identifier: GPL-2.0-or-later
// The answer of a LIST on its way: rows, shaped one by one and sent in chunks. The next chunk is
// made when the last one has left, so memory does not grow with the list. A list that fits into one
// chunk is sent whole. A long one is compressed if the client accepts that.
#pragma once

#include <memory>
#include <string>

#include "apiserver/extension/shown_rows.h"
#include "apiserver/format.h"
#include "apiserver/rest/selection.h"
#include "http/gzip.h"

namespace coracle::apiserver {

struct ListPlan {
  Format format;
  Selection selection;
  std::string prefix;
  std::string after;
  uint64_t at = 0;  // exact version; 0: newest
  bool continued = false;
  int64_t server = 0;  // see ContinueToken
  int64_t began = 0;
  int64_t remaining = 0;  // as in the ContinueToken
};

// Protobuf says first how long all is: what follows the first chunk is read twice, to measure
// it and to send it.
class ListStream final : public Stream, port::Alarm {
 public:
  ListStream(Parts& parts, Exchange& exchange, ListPlan plan, std::unique_ptr<store::Rows> rows);

  void run();
  void on_drained() override { pump(); }

 private:
  const api::Kind& kind() const { return exchange_.request.spoken(); }

  void read(std::unique_ptr<store::Rows> rows);
  void append_head();
  void append_tail();
  void append_item(const store::Rows::Row& row);
  void encode_item(const store::Rows::Row& row);
  std::string tail_metadata() const;
  Result<ShownRows::Read> step();
  void pump();
  void await_client();
  void on_alarm(port::Timer& timer) override;
  void clear_chunk();
  size_t chunk_bytes() const;
  void send_chunk(bool last);
  void yield();
  void finish();
  void finish_measuring();
  void restart(Format format);
  void give_up(const Error& error);

  Parts& parts_;
  Exchange& exchange_;
  ListPlan plan_;
  uint64_t version_;
  const int64_t limit_;
  std::unique_ptr<ShownRows> rows_;
  std::string chunk_;
  std::string last_key_;
  int64_t items_ = 0;
  bool more_ = false;  // the limit cut the list short
  bool started_ = false;
  bool measures_;              // nothing is sent yet
  int64_t awaited_bytes_ = 0;  // of items that were measured and are yet to be encoded
  std::string encoded_key_;    // of the last item in the first chunk
  std::string omission_;       // a warning about the first member that protobuf has no field for
  const bool accepts_gzip_;
  std::unique_ptr<http::GzipStream> gzip_;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<port::Timer> stall_;
  size_t stalled_backlog_ = 0;
};

}  // namespace coracle::apiserver
