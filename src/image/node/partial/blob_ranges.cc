// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/partial/blob_ranges.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr size_t kRangesPerRequestMax = 100;  // about 2 KiB of header
// A server that takes only one range answers a request for several with the whole blob, of which
// some is under way before the connection closes. A few ranges are not worth that risk.
constexpr size_t kRangesPerRequestMin = 16;
constexpr uint64_t kMultipartGapMax = 192;  // about the header of a part
constexpr size_t kRangeRetriesMax = 4;      // in a row without a new byte; a stall counts as three

Error ranges_unsupported() {
  return fail(Code::kNotAcceptable, "the registry does not serve byte ranges");
}

}  // namespace

BlobRanges::BlobRanges(port::JobContext& worker,
                       std::vector<RegistrySession*> sessions,
                       std::string_view digest,
                       PartialProgress& progress)
    : worker_(worker),
      sessions_(std::move(sessions)),
      path_(join({"blobs/", digest})),
      progress_(progress),
      session_(sessions_.front()) {}

void BlobRanges::select(std::vector<port::Extent> ranges) {
  ranges_ = std::move(ranges);
  next_ = 0;
}

Result<size_t> BlobRanges::read(char* out, size_t bytes) {
  if (next_ == ranges_.size()) return size_t{0};
  port::Extent& range = ranges_[next_];
  for (size_t failures = 0;;) {
    Result<size_t> got = read_once(out, static_cast<size_t>(std::min<uint64_t>(bytes, range.size)));
    if (got) {
      progress_.add(*got);
      range.offset += *got;
      range.size -= *got;
      if (range.size == 0 && ++next_ == ranges_.size()) end_response();
      return got;
    }
    parts_.reset();
    session_->disconnect();
    const Code code = got.error().code;
    if (code != Code::kUnavailable && code != Code::kTimeout) return got;
    const Duration wait = milliseconds(int64_t{250} << failures);
    failures += code == Code::kTimeout ? 3 : 1;
    if (got.error().retry_after_s > 0) return got;
    if (failures > kRangeRetriesMax) {
      // Unlike an outage, these may be how the server treats every Range header.
      const int status = session_->last_status();
      if (status == 500 || status == 501) return ranges_unsupported();
      return got;
    }
    TRY(worker_.wait(wait));
  }
}

Result<size_t> BlobRanges::read_once(char* out, size_t bytes) {
  const uint64_t offset = ranges_[next_].offset;
  if (parts_) {
    if (const size_t got = TRY(parts_->read_at(offset, out, bytes))) return got;
  }
  end_response();
  std::string header;
  const bool asks_many =
      takes_many_ && list_ranges(kRangesPerRequestMax, kMultipartGapMax, header) >=
                         (has_sent_many_ ? 2 : kRangesPerRequestMin);
  if (asks_many) {
    const Result<> asked = request(header);
    if (!asked && is_registry_unreachable(asked.error()) &&
        (has_sent_many_ || asked.error().retry_after_s > 0))
      return asked.error();
    const size_t got = asked ? TRY(parts_->read_at(offset, out, bytes)) : 0;
    if (got > 0) {
      takes_many_ = has_sent_many_ = parts_->is_multipart();
      return got;
    }
  }
  list_ranges(1, kRangeGapMax, header);
  TRY(request(header));
  if (asks_many) takes_many_ = false;  // Only now is it clear that the link was not at fault.
  if (const size_t got = TRY(parts_->read_at(offset, out, bytes))) return got;
  return ranges_unsupported();
}

// Writes the value of a Range header, and returns the number of ranges in it.
size_t BlobRanges::list_ranges(size_t count_max, uint64_t gap_max, std::string& header) const {
  header.clear();
  size_t count = 0;
  for (size_t i = next_; i < ranges_.size() && count < count_max; ++count) {
    const uint64_t start = ranges_[i].offset;
    uint64_t end = start;
    for (; i < ranges_.size() && ranges_[i].offset - end <= gap_max; ++i)
      end = ranges_[i].offset + ranges_[i].size;
    header +=
        join({count == 0 ? "bytes=" : ",", std::to_string(start), "-", std::to_string(end - 1)});
  }
  return count;
}

Result<> BlobRanges::request(const std::string& range) {
  end_response();
  const http::ResponseHead head = TRY(send({{"Accept-Encoding", "identity"}, {"Range", range}}));
  location_ = session_->last_location();
  if (head.status != 206) {
    session_->disconnect();
    return ranges_unsupported();
  }
  body_.emplace(session_->client(), worker_, false);
  parts_.emplace(*body_, head.header("content-range"));
  return {};
}

// A redirect costs more than a small range, so its target is used until it refuses.
Result<http::ResponseHead> BlobRanges::send(const std::vector<http::Header>& headers) {
  if (!location_.empty()) {
    Result<http::ResponseHead> head = session_->request_foreign(location_, headers);
    location_.clear();
    if (head || is_registry_unreachable(head.error())) return head;
  }
  std::optional<Error> first;
  for (RegistrySession* session : sessions_) {
    session_ = session;
    Result<http::ResponseHead> head = session->request("GET", path_, headers);
    if (head) return head;
    if (!first) first = std::move(head).error().with(session->endpoint().base.origin());
  }
  session_ = sessions_.front();
  return *first;
}

void BlobRanges::end_response() {
  if (parts_ && !parts_->finish()) session_->disconnect();
  parts_.reset();
}

}  // namespace coracle::node
