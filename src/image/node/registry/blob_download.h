// SPDX-License-Identifier: GPL-2.0-or-later
// A blob of a registry as a stream that resumes with Range requests. What arrives is also appended
// to a file, from which a later attempt replays it: after a failure, a restart or a power cut.
//
// The file is a sequence of records: u32 length, u32 CRC-32 of the data, data. Reading stops at the
// first record that is not intact, so the file needs no sync to be safe. It is synced now and then
// only to bound what a power cut loses; a fast download is deleted before it reaches the flash.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "image/api/manifest.h"
#include "image/node/registry/registry_session.h"
#include "image/node/registry/response_body.h"
#include "image/node/store/layer_import.h"

namespace coracle::node {

class BlobDownload final : public ByteSource {
 public:
  // `sessions` are tried in order, then the blob's own URLs. The blob's size is known. Progress
  // counts from `progress_base`. A blob without a digest comes only from its first URL.
  BlobDownload(const ImportContext& context,
               std::vector<RegistrySession*> sessions,
               Descriptor blob,
               uint64_t progress_base);

  Result<> open();
  // Instead of open(), for a reader that keeps the bytes itself and has those before `offset`.
  void start_at(uint64_t offset) {
    offset_ = offset;
    replaying_ = false;
  }
  Result<size_t> read(char* out, size_t bytes) override;

  // Set when the download itself has failed, as opposed to whoever reads it.
  const std::optional<Error>& failure() const { return failure_; }
  bool is_on_flash() const { return on_flash_; }
  void keep();     // for the next attempt
  void discard();  // removes the file

 private:
  Result<> next_record();
  Result<bool> replay_record();
  Result<> receive_record();
  Result<> append_record();
  Result<size_t> receive(char* out, size_t bytes);
  Result<size_t> receive_once(char* out, size_t bytes);
  Result<> request_rest();
  Result<> begin_response(RegistrySession& session, const http::ResponseHead& head);
  Result<> check_end();

  ImportContext context_;
  std::vector<RegistrySession*> sessions_;
  Descriptor blob_;
  uint64_t size_;
  uint64_t progress_base_;
  std::unique_ptr<port::File> file_;
  uint64_t file_offset_ = 0;
  uint64_t offset_ = 0;  // in the blob, of the next byte to replay or to receive
  std::string record_;
  std::string_view unread_;  // of record_
  bool replaying_ = true;
  std::optional<ResponseBody> body_;  // that is being read
  uint64_t to_skip_ = 0;              // of a response that ignores the Range
  bool on_flash_ = false;
  Mono synced_at_;
  std::optional<Error> failure_;
};

}  // namespace coracle::node
