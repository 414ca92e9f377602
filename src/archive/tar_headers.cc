// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/tar_headers.h"

#include <algorithm>
#include <array>
#include <utility>

#include <zlib.h>

#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr size_t kRecordHeadBytes = 24;
constexpr size_t kLiteralBytesMax = 16 * 1024;
constexpr size_t kRecordPathBytesMax = 64 * 1024;
constexpr int kGzipWindow = 16 + 13;  // with this memory level, 48 KiB of state
constexpr int kGzipMemoryLevel = 5;

Error damaged_headers() {
  return fail(Code::kCorrupt, "the layer does not match its recorded tar headers");
}

}  // namespace

struct HeaderRecorder::Deflater {
  z_stream stream{};
  bool is_open = false;
  uint64_t written = 0;
};

HeaderRecorder::HeaderRecorder(ByteSource& from, port::File& into, SpaceGuard& space)
    : from_(from),
      into_(into),
      space_(space),
      deflater_(std::make_unique<Deflater>()) {
  deflater_->is_open = deflateInit2(&deflater_->stream, 3, Z_DEFLATED, kGzipWindow,
                                    kGzipMemoryLevel, Z_DEFAULT_STRATEGY) == Z_OK;
}

HeaderRecorder::~HeaderRecorder() {
  if (deflater_->is_open) deflateEnd(&deflater_->stream);
}

Result<size_t> HeaderRecorder::read(char* out, size_t bytes) {
  const uint64_t limit = content_left_ > 0 ? content_left_ : kLiteralBytesMax - literal_.size();
  const size_t got = TRY(from_.read(out, static_cast<size_t>(std::min<uint64_t>(bytes, limit))));
  if (content_left_ > 0)
    content_left_ -= got;
  else
    literal_.append(out, got);
  if (literal_.size() == kLiteralBytesMax) TRY(write_record({}, {}));
  return got;
}

Result<> HeaderRecorder::expect_content(std::string_view path, TarExtent extent) {
  content_left_ = extent.size;
  return extent.size == 0 ? Result<>() : write_record(path, extent);
}

Result<> HeaderRecorder::finish() {
  std::array<char, 4096> rest;
  for (size_t got = 1; got > 0;)
    got = TRY(read(rest.data(), rest.size()));
  TRY(write_record({}, {}));
  return compress({}, true);
}

Result<> HeaderRecorder::write_record(std::string_view path, TarExtent extent) {
  std::string record;
  put_u32(record, static_cast<uint32_t>(literal_.size()));
  put_u32(record, static_cast<uint32_t>(path.size()));
  put_u64(record, extent.offset);
  put_u64(record, extent.size);
  record.append(literal_).append(path);
  literal_.clear();
  return compress(record, false);
}

Result<> HeaderRecorder::compress(std::string_view bytes, bool is_last) {
  if (!deflater_->is_open) return fail(Code::kInternal, "cannot start zlib");
  z_stream& stream = deflater_->stream;
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  std::array<char, 8192> output;
  do {
    stream.next_out = reinterpret_cast<Bytef*>(output.data());
    stream.avail_out = static_cast<uInt>(output.size());
    deflate(&stream, is_last ? Z_FINISH : Z_NO_FLUSH);
    const size_t made = output.size() - stream.avail_out;
    if (made == 0) break;
    TRY(space_.charge(made));
    TRY(into_.write_at(deflater_->written, {output.data(), made}));
    deflater_->written += made;
  } while (stream.avail_out == 0);
  return {};
}

Result<std::unique_ptr<ByteSource>> RebuiltLayer::open(port::Disk& disk,
                                                       const std::string& layer,
                                                       const std::string& headers) {
  std::unique_ptr<port::Tree> tree = TRY(disk.tree(layer));
  std::unique_ptr<port::File> file = TRY(disk.open(headers, port::OpenMode::kRead));
  const uint64_t bytes = TRY(file->size());
  return std::unique_ptr<ByteSource>(
      std::make_unique<RebuiltLayer>(std::move(tree), std::move(file), bytes));
}

RebuiltLayer::RebuiltLayer(std::unique_ptr<port::Tree> layer,
                           std::unique_ptr<port::File> headers,
                           uint64_t headers_bytes)
    : layer_(std::move(layer)),
      headers_(std::move(headers)),
      compressed_(*headers_, 0, headers_bytes),
      records_(compressed_) {}

Result<size_t> RebuiltLayer::read(char* out, size_t bytes) {
  last_path_ = {};
  while (unread_.empty() && extent_.size == 0) {
    if (!TRY(next_record())) return size_t{0};
  }
  if (!unread_.empty()) {
    const size_t copied = unread_.copy(out, bytes);
    unread_.remove_prefix(copied);
    return copied;
  }
  const auto wanted = static_cast<size_t>(std::min<uint64_t>(bytes, extent_.size));
  if (TRY(file_->read_at(extent_.offset, out, wanted)) != wanted) return damaged_headers();
  last_path_ = path_;
  extent_.offset += wanted;
  extent_.size -= wanted;
  return wanted;
}

Result<bool> RebuiltLayer::next_record() {
  std::array<char, kRecordHeadBytes> head;
  if (TRY(records_.read(head.data(), 1)) == 0) return false;
  TRY(read_all(records_, head.data() + 1, head.size() - 1));
  const uint32_t literal_bytes = get_u32(head.data());
  const uint32_t path_bytes = get_u32(head.data() + 4);
  if (literal_bytes > kLiteralBytesMax || path_bytes > kRecordPathBytesMax)
    return damaged_headers();
  extent_ = {get_u64(head.data() + 8), get_u64(head.data() + 16)};
  literal_.resize(literal_bytes + path_bytes);
  TRY(read_all(records_, literal_.data(), literal_.size()));
  unread_ = std::string_view(literal_).substr(0, literal_bytes);
  if (extent_.size == 0) return true;
  path_ = literal_.substr(literal_bytes);
  // Opening a FIFO that has replaced the file would block.
  if (TRY(layer_->stat(path_)).type != port::FileType::kFile) return damaged_headers();
  file_ = TRY(layer_->open(path_, port::OpenMode::kRead, 0));
  return true;
}

}  // namespace coracle::node
