// SPDX-License-Identifier: GPL-2.0-or-later
// Selected ranges of a registry's blob as one stream, which goes on after a dropped connection.
// Many ranges share a request, unless the server turns out to take only one, as S3 does.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "image/node/partial/partial_progress.h"
#include "image/node/partial/range_parts.h"
#include "image/node/registry/registry_session.h"
#include "image/node/registry/response_body.h"

namespace coracle::node {

class BlobRanges final : public ByteSource {
 public:
  // `sessions` are tried in order.
  BlobRanges(port::JobContext& worker,
             std::vector<RegistrySession*> sessions,
             std::string_view digest,
             PartialProgress& progress);
  ~BlobRanges() override { end_response(); }
  BlobRanges(const BlobRanges&) = delete;
  BlobRanges& operator=(const BlobRanges&) = delete;

  void select(std::vector<port::Extent> ranges);  // ascending, and none is empty
  // Unless is_registry_unreachable() holds for an error, another attempt will not help.
  Result<size_t> read(char* out, size_t bytes) override;

 private:
  Result<size_t> read_once(char* out, size_t bytes);
  size_t list_ranges(size_t count_max, uint64_t gap_max, std::string& header) const;
  Result<> request(const std::string& range);
  Result<http::ResponseHead> send(const std::vector<http::Header>& headers);
  void end_response();

  port::JobContext& worker_;
  std::vector<RegistrySession*> sessions_;
  const std::string path_;
  PartialProgress& progress_;
  RegistrySession* session_;  // that was asked last
  std::string location_;      // that has answered, after redirects
  std::vector<port::Extent> ranges_;
  size_t next_ = 0;  // of ranges_, which is cut as it is read
  bool takes_many_ = true;
  bool has_sent_many_ = false;  // The server has, so a later failure has another cause.
  std::optional<ResponseBody> body_;
  std::optional<RangeParts> parts_;
};

}  // namespace coracle::node
