// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/cli/archive_upload.h"

#include "archive/rooted_path.h"
#include "archive/tar.h"
#include "base/bytes.h"
#include "storage/cli/claim.h"

namespace coracle::cli {
namespace {

constexpr size_t kUploadFrameBytes = 64 * 1024;
constexpr std::string_view kBucketAdvice =
    "to restore from a bucket, give s3://BUCKET/FOLDER as the archive";

// The longest folder that is, or is above, both. The root is "".
std::string_view common_folder(std::string_view one, std::string_view other) {
  while (!one.empty() && other != one && !other.starts_with(join({one, "/"}))) {
    const size_t slash = one.rfind('/');
    one = one.substr(0, slash == std::string_view::npos ? 0 : slash);
  }
  return one;
}

}  // namespace

Result<> check_archive_location(std::string_view location) {
  const std::string lower = lower_case(location);
  if (!lower.starts_with("http://") && !lower.starts_with("https://")) return {};
  return refused(
      {"an http or https URL cannot be read; download a tar archive first, or, ", kBucketAdvice});
}

Result<size_t> ArchiveUpload::ShownInput::read(char* out, size_t bytes) {
  Result<size_t> got = input_.bytes->read(out, bytes);
  if (got) progress_.show_bytes(done_ += *got, input_.size);
  return got;
}

Result<> ArchiveUpload::check_format() {
  constexpr size_t kHeaderBytes = 512;
  std::string start;
  do {
    TRY(fill_buffer());
    start += buffer_;
  } while (!buffer_.empty() && start.size() < kHeaderBytes);
  buffer_ = std::move(start);
  shown_.erase_progress();
  const std::string_view head = std::string_view(buffer_).substr(0, kHeaderBytes);
  if (node::begins_like_tar(head)) return {};
  if (head.starts_with("CoracleS"))
    return refused(
        {"this file is an encrypted object of an S3 backup, and no tar archive; ", kBucketAdvice});
  if (head.starts_with("PK\3\4") || head.starts_with("PK\5\6"))
    return refused({"this is a zip file; unpack it, and import the result of `tar -c -C DIR .`"});
  // The node describes an archive that is empty or cut short.
  if (head.size() < kHeaderBytes || head.find_first_not_of('\0') == std::string_view::npos)
    return {};
  return refused({"this is no tar archive, or its first header is damaged"});
}

Result<> ArchiveUpload::fill_buffer() {
  used_ = 0;
  buffer_.resize(kUploadFrameBytes);
  buffer_.resize(TRY(archive_.read(buffer_.data(), buffer_.size())));
  return {};
}

Result<size_t> ArchiveUpload::read(char* out, size_t bytes) {
  if (outcome_ && used_ == buffer_.size() && !buffer_.empty()) {
    outcome_ = write_frame(buffer_);
    if (outcome_) outcome_ = fill_buffer();
  }
  if (!outcome_) return outcome_.error();
  const size_t count = buffer_.copy(out, bytes, used_);
  used_ += count;
  return count;
}

// A malformed archive is sent on, because the node says what is wrong with it.
void ArchiveUpload::find_only_folder() {
  node::TarReader tar(*this);
  node::TarEntry entry;
  for (bool is_first = true; is_first || !only_folder_.empty(); is_first = false) {
    const Result<bool> has_entry = tar.next(entry);
    if (!has_entry) only_folder_.clear();
    if (!has_entry || !*has_entry) return;
    const std::string folder =
        node::clean_path(entry.name + (entry.type == node::TarType::kDirectory ? "" : "/.."));
    only_folder_ = is_first ? folder : std::string(common_folder(only_folder_, folder));
  }
}

Result<> ArchiveUpload::send(ApiStream& stream) {
  stream_ = &stream;
  find_only_folder();
  if (!outcome_) return outcome_;
  while (!buffer_.empty()) {
    TRY(write_frame(buffer_));
    TRY(fill_buffer());
  }
  shown_.erase_progress();
  return {};
}

// An empty frame is the end.
Result<> ArchiveUpload::finish(std::string_view root) {
  if (!root.empty()) TRY(write_frame(root, api::kUploadRootFrame));
  return write_frame({});
}

Result<> ArchiveUpload::write_frame(std::string_view bytes, uint32_t flags) {
  std::string frame;
  put_u32(frame, static_cast<uint32_t>(bytes.size()) | flags);
  return stream_->write(frame.append(bytes));
}

}  // namespace coracle::cli
