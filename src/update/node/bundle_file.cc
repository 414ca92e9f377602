// SPDX-License-Identifier: GPL-2.0-or-later
#include "update/node/bundle_file.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr uint64_t kBundleBytesMax = uint64_t{64} << 30;
constexpr size_t kBundleBufferBytes = size_t{60} * 1024;
// These bound what a power cut loses, and how long a sync can delay the store's own.
constexpr Duration kBundleSyncInterval = seconds(10);
constexpr uint64_t kBundleSyncBytes = uint64_t{4} << 20;

}  // namespace

std::string bundle_path(std::string_view directory, std::string_view digest) {
  return join({directory, "/", digest_hex(digest), ".raucb"});
}

Result<bool> BundleFile::open() {
  port::Disk& disk = context_.disk;
  const std::string& directory = context_.paths.root;
  TRY(disk.make_directories(directory));
  if (Result<std::unique_ptr<port::File>> stored = disk.open(path_, port::OpenMode::kRead)) {
    file_ = std::move(*stored);
    if (const Result<std::string> found = read_digest(); found && *found == digest_) return true;
    TRY(context_.worker.check_cancelled());
  }
  for (const std::string& name : TRY(disk.list(directory))) {
    const std::string path = join({directory, "/", name});
    if (path != part_) TRY(disk.remove_tree(path));
  }
  file_ = TRY(disk.open(part_, port::OpenMode::kCreate));
  TRY(disk.sync_directory(directory));
  return false;
}

Result<uint64_t> BundleFile::reserve(uint64_t size) {
  if (size > kBundleBytesMax) return fail(Code::kTooLarge, "it is larger than 64 GiB");
  size_ = size;
  offset_ = TRY(file_->size());
  if (offset_ < size_) TRY(context_.space.require(size_ - offset_));
  return offset_;
}

Result<> BundleFile::append(ByteSource& rest) {
  std::string buffer(kBundleBufferBytes, '\0');
  Mono synced_at = context_.worker.now();
  for (uint64_t synced = offset_; offset_ < size_;) {
    const auto wanted = static_cast<size_t>(std::min<uint64_t>(buffer.size(), size_ - offset_));
    const size_t got = TRY(rest.read(buffer.data(), wanted));
    if (got == 0) return fail(Code::kUnavailable, "the response is truncated");
    TRY(context_.space.charge(got));
    TRY(file_->write_at(offset_, {buffer.data(), got}));
    context_.worker.set_progress(offset_ += got);
    const Mono now = context_.worker.now();
    if (offset_ - synced < kBundleSyncBytes && now - synced_at < kBundleSyncInterval) continue;
    TRY(file_->sync());
    synced = offset_;
    synced_at = now;
  }
  return {};
}

Result<> BundleFile::complete(ByteSource& rest) {
  const bool is_resumed = offset_ > 0;
  Result<> appended = append(rest);
  TRY(file_->sync());
  if (!appended) return appended;
  const std::string found = TRY(read_digest());
  // A rename that a power cut undoes is only repeated.
  if (found == digest_) return context_.disk.rename(part_, path_);
  TRY(file_->truncate(0));
  return fail(is_resumed ? Code::kCorrupt : Code::kInvalid,
              join({"its digest is ", found, ", not that of the plan"}));
}

Result<std::string> BundleFile::read_digest() {
  FileSource content(*file_, 0, TRY(file_->size()));
  BoundedSource cancellable(content, context_.worker, kBundleBytesMax);
  HashedSource hashed(cancellable);
  TRY(hashed.drain());
  return hashed.digest();
}

}  // namespace coracle::node
