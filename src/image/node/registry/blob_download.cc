// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/registry/blob_download.h"

#include <algorithm>

#include <zlib.h>

#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr size_t kHeaderBytes = 8;
constexpr size_t kRecordBytesMax = 60 * 1024;
constexpr Duration kRecordTimeMax = milliseconds(250);  // keeps the progress moving on a slow link
constexpr Duration kSyncInterval = seconds(10);
constexpr size_t kRetriesMax = 4;  // in a row without a new byte; a stall counts as three

// zlib's is faster than crc32c() of base, and is linked anyway.
uint32_t checksum(std::string_view bytes) {
  return static_cast<uint32_t>(
      crc32(0, reinterpret_cast<const Bytef*>(bytes.data()), static_cast<uInt>(bytes.size())));
}

Error wrong_size(std::string_view actual, uint64_t expected) {
  return fail(Code::kCorrupt, join({"the blob has the wrong size: ", actual, " bytes instead of ",
                                    std::to_string(expected)}));
}

}  // namespace

BlobDownload::BlobDownload(const ImportContext& context,
                           std::vector<RegistrySession*> sessions,
                           Descriptor blob,
                           uint64_t progress_base)
    : context_(context),
      sessions_(std::move(sessions)),
      blob_(std::move(blob)),
      size_(blob_.size.value_or(0)),
      progress_base_(progress_base),
      synced_at_(context.worker.now()) {}

// The layer needs at least the blob's size once more when it is unpacked.
Result<> BlobDownload::open() {
  file_ = TRY(context_.disk.open(context_.paths.download(blob_.digest), port::OpenMode::kCreate));
  const uint64_t stored = std::min(size_, TRY(file_->size()));
  on_flash_ = stored > 0;
  return context_.space.require(size_ - stored + size_);
}

Result<size_t> BlobDownload::read(char* out, size_t bytes) {
  if (failure_) return *failure_;
  if (unread_.empty() && offset_ < size_) {
    if (Result<> next = next_record(); !next) return *(failure_ = std::move(next).error());
    context_.worker.set_progress(progress_base_ + offset_);
  }
  const size_t count = unread_.copy(out, bytes);
  unread_.remove_prefix(count);
  return count;
}

Result<> BlobDownload::next_record() {
  TRY(context_.worker.check_cancelled());
  if (replaying_ && !TRY(replay_record())) {
    replaying_ = false;
    // Truncating to zero would make ext4 flush the file when it is closed.
    if (TRY(file_->size()) > file_offset_) TRY(file_->truncate(file_offset_));
  }
  if (!replaying_) TRY(receive_record());
  unread_ = std::string_view(record_).substr(kHeaderBytes);
  return {};
}

Result<bool> BlobDownload::replay_record() {
  record_.resize(kHeaderBytes);
  if (TRY(file_->read_at(file_offset_, record_.data(), kHeaderBytes)) < kHeaderBytes) return false;
  const size_t length = get_u32(record_.data());
  if (length == 0 || length > kRecordBytesMax || length > size_ - offset_) return false;
  record_.resize(kHeaderBytes + length);
  char* data = record_.data() + kHeaderBytes;
  if (TRY(file_->read_at(file_offset_ + kHeaderBytes, data, length)) < length ||
      checksum({data, length}) != get_u32(record_.data() + 4))
    return false;
  file_offset_ += record_.size();
  offset_ += length;
  return true;
}

Result<> BlobDownload::receive_record() {
  const auto wanted = static_cast<size_t>(std::min<uint64_t>(kRecordBytesMax, size_ - offset_));
  const Mono deadline = context_.worker.now() + kRecordTimeMax;
  record_.resize(kHeaderBytes + wanted);
  size_t length = 0;
  Result<size_t> got = size_t{0};
  while (length < wanted && (length == 0 || context_.worker.now() < deadline)) {
    got = receive(record_.data() + kHeaderBytes + length, wanted - length);
    if (!got) break;
    length += *got;
    offset_ += *got;
  }
  record_.resize(kHeaderBytes + length);
  if (length > 0 && file_ != nullptr) TRY(append_record());
  TRY(std::move(got));
  return offset_ == size_ ? check_end() : Result<>();
}

Result<> BlobDownload::append_record() {
  const std::string_view data = std::string_view(record_).substr(kHeaderBytes);
  std::string header;
  put_u32(header, static_cast<uint32_t>(data.size()));
  put_u32(header, checksum(data));
  header.copy(record_.data(), kHeaderBytes);
  TRY(context_.space.charge(record_.size()));
  TRY(file_->write_at(file_offset_, record_));
  file_offset_ += record_.size();
  if (context_.worker.now() - synced_at_ >= kSyncInterval) keep();
  return {};
}

Result<size_t> BlobDownload::receive(char* out, size_t bytes) {
  for (size_t failures = 0;;) {
    Result<size_t> got = receive_once(out, bytes);
    if (got) return got;
    body_.reset();
    const Code code = got.error().code;
    if (code != Code::kUnavailable && code != Code::kTimeout) return got;
    const Duration wait = milliseconds(int64_t{250} << failures);
    failures += code == Code::kTimeout ? 3 : 1;
    if (failures > kRetriesMax || got.error().retry_after_s > 0)
      return std::move(got).with(join({"the download stopped after ", std::to_string(offset_),
                                       " of ", std::to_string(size_), " bytes"}));
    keep();
    TRY(context_.worker.wait(wait));
  }
}

Result<size_t> BlobDownload::receive_once(char* out, size_t bytes) {
  if (!body_) TRY(request_rest());
  while (true) {
    const size_t wanted =
        to_skip_ > 0 ? static_cast<size_t>(std::min<uint64_t>(to_skip_, bytes)) : bytes;
    const size_t got = TRY(body_->read(out, wanted));
    if (got == 0) return fail(Code::kUnavailable, "the response is truncated");
    if (to_skip_ == 0) return got;
    to_skip_ -= got;
  }
}

// The request goes to the registry each time: the signed URL that it redirected to may have
// expired.
Result<> BlobDownload::request_rest() {
  std::vector<http::Header> headers = {{"Accept-Encoding", "identity"}};
  if (offset_ > 0) headers.push_back({"Range", join({"bytes=", std::to_string(offset_), "-"})});
  if (blob_.digest.empty()) {
    RegistrySession& session = *sessions_.front();
    return begin_response(session, TRY(session.request_foreign(blob_.urls.front(), headers)));
  }
  std::optional<Error> first;
  for (RegistrySession* session : sessions_) {
    Result<http::ResponseHead> head = session->request("GET", "blobs/" + blob_.digest, headers);
    if (head) return begin_response(*session, *head);
    if (!first) first = std::move(head).error().with(session->endpoint().base.origin());
  }
  for (const std::string& url : blob_.urls) {
    const Result<http::ResponseHead> head = sessions_.front()->request_foreign(url, headers);
    if (head) return begin_response(*sessions_.front(), *head);
    first->message += "; " + head.error().message;
    if (is_registry_unreachable(head.error())) first->code = head.error().code;
  }
  return *first;
}

Result<> BlobDownload::begin_response(RegistrySession& session, const http::ResponseHead& head) {
  to_skip_ = offset_;
  std::string_view total = head.header("content-length");
  if (head.status == 206) {  // "bytes 100-199/200"
    const std::string_view range = head.header("content-range");
    const size_t space = range.find(' ') + 1;
    const auto start = parse_unsigned(range.substr(space, range.find('-') - space));
    if (!start || *start > offset_)
      return fail(Code::kCorrupt, "the registry returned the wrong byte range");
    to_skip_ -= *start;
    total = range.substr(range.find('/') + 1);
  }
  // Some storage services label a compressed layer with an encoding, and send it as it is.
  const bool is_encoded = has_content_encoding(head) && parse_unsigned(total) != size_;
  if (!is_encoded && parse_unsigned(total).value_or(size_) != size_)
    return wrong_size(total, size_);
  body_.emplace(session.client(), context_.worker, is_encoded);
  return {};
}

// A connection that breaks now has delivered everything.
Result<> BlobDownload::check_end() {
  char extra = 0;
  const Result<size_t> got = body_->read(&extra, 1);
  if (got && *got > 0) return wrong_size("more than " + std::to_string(size_), size_);
  return {};
}

void BlobDownload::keep() {
  if (file_ == nullptr || file_offset_ == 0) return;
  static_cast<void>(file_->sync());
  if (!on_flash_) static_cast<void>(context_.disk.sync_directory(context_.paths.downloads()));
  on_flash_ = true;
  synced_at_ = context_.worker.now();
}

void BlobDownload::discard() {
  file_.reset();
  static_cast<void>(context_.disk.remove(context_.paths.download(blob_.digest)));
}

}  // namespace coracle::node
