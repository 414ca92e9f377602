// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/decompress.h"

#include <algorithm>

#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include "base/bytes.h"
#include "base/owned.h"

namespace coracle::node {

class Codec {
 public:
  virtual ~Codec() = default;
  // Consumes from the front of `input`, which may be empty, and returns the bytes written.
  virtual Result<size_t> decode(std::string_view& input, char* out, size_t bytes) = 0;
  virtual Result<> check_end() const = 0;  // fails if the input must not end here
};

namespace {

using namespace std::string_view_literals;

std::string_view compression_name(std::string_view head) {
  if (head.starts_with("\x1f\x8b")) return "gzip";
  const bool skippable_frame =
      head.size() >= 4 && (head[0] & 0xf0) == 0x50 && head.substr(1, 3) == "\x2a\x4d\x18";
  if (head.starts_with("\x28\xb5\x2f\xfd") || skippable_frame) return "zstd";
  if (head.starts_with("\xfd\x37\x7a\x58\x5a\0"sv)) return "xz";
  if (head.starts_with("BZh") && head.size() >= 10 && head.substr(4, 6) == "1AY&SY") return "bzip2";
  if (head.starts_with("\x04\x22\x4d\x18")) return "lz4";
  return {};
}

class PlainCodec final : public Codec {
 public:
  Result<size_t> decode(std::string_view& input, char* out, size_t bytes) override {
    const size_t count = input.copy(out, bytes);
    input.remove_prefix(count);
    return count;
  }
  Result<> check_end() const override { return {}; }
};

class GzipCodec final : public Codec {
 public:
  GzipCodec() {
    constexpr int kGzipOnly = 16;  // added to the window bits: no zlib or raw streams
    ASSERT(inflateInit2(&stream_, MAX_WBITS + kGzipOnly) == Z_OK);
  }
  ~GzipCodec() override { inflateEnd(&stream_); }
  GzipCodec(const GzipCodec&) = delete;
  GzipCodec& operator=(const GzipCodec&) = delete;

  // RFC 1952: members may follow each other. Zero padding may follow the last one.
  Result<size_t> decode(std::string_view& input, char* out, size_t bytes) override {
    if (member_ended_) {
      input.remove_prefix(std::min(input.find_first_not_of('\0'), input.size()));
      if (input.empty()) return size_t{0};
      inflateReset(&stream_);
    }
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(input.data()));
    stream_.avail_in = static_cast<uInt>(input.size());
    stream_.next_out = reinterpret_cast<Bytef*>(out);
    stream_.avail_out = static_cast<uInt>(bytes);
    const int status = inflate(&stream_, Z_NO_FLUSH);
    member_ended_ = status == Z_STREAM_END;
    if (status != Z_OK && status != Z_BUF_ERROR && !member_ended_)
      return fail(Code::kCorrupt, "gzip data is damaged");
    input.remove_prefix(input.size() - stream_.avail_in);
    return bytes - stream_.avail_out;
  }
  Result<> check_end() const override {
    if (!member_ended_) return fail(Code::kCorrupt, "gzip data is truncated");
    return {};
  }

 private:
  z_stream stream_{};
  bool member_ended_ = false;
};

// The library allocates the frame's window, and refuses one above 128 MiB.
class ZstdCodec final : public Codec {
 public:
  explicit ZstdCodec(port::JobContext* job) : job_(job), context_(ZSTD_createDCtx()) {
    ASSERT(context_ != nullptr);
  }

  Result<size_t> decode(std::string_view& input, char* out, size_t bytes) override {
    if (input.empty() && frame_ended_) return size_t{0};
    ZSTD_inBuffer from{input.data(), input.size(), 0};
    ZSTD_outBuffer to{out, bytes, 0};
    const size_t status = ZSTD_decompressStream(context_.get(), &to, &from);
    if (ZSTD_getErrorCode(status) == ZSTD_error_frameParameter_windowTooLarge)
      return fail(Code::kTooLarge,
                  "the zstd window is above 128 MiB; compress with --long=27 or less");
    if (ZSTD_isError(status) != 0)
      return fail(Code::kCorrupt, join({"zstd data cannot be read: ", ZSTD_getErrorName(status)}));
    frame_ended_ = status == 0;
    input.remove_prefix(from.pos);
    TRY(charge_window(to.pos));
    return to.pos;
  }
  Result<> check_end() const override {
    if (!frame_ended_) return fail(Code::kCorrupt, "zstd data is truncated");
    return {};
  }

 private:
  static constexpr size_t kChargeStep = size_t{1} << 20;

  // The window is allocated whole, but takes memory only where it has been written.
  Result<> charge_window(size_t written) {
    produced_ += written;
    const uint64_t window = ZSTD_sizeof_DCtx(context_.get());
    if (job_ == nullptr || std::min(produced_, window) <= charged_) return {};
    charged_ = static_cast<size_t>(std::min(produced_ + kChargeStep, window));
    Result<> reserved = job_->reserve_memory(charged_);
    if (reserved || reserved.error().code != Code::kTooLarge) return reserved;
    return fail(Code::kTooLarge, join({"the zstd window is too large: ", reserved.error().message,
                                       "; compress with a smaller window, or with gzip"}));
  }

  port::JobContext* job_;
  uint64_t produced_ = 0;
  size_t charged_ = 0;
  Owned<ZSTD_DCtx, ZSTD_freeDCtx> context_;
  bool frame_ended_ = false;
};

}  // namespace

bool is_compressed(std::string_view first_bytes) {
  return !compression_name(first_bytes).empty();
}

DecompressedSource::DecompressedSource(ByteSource& from, port::JobContext* job)
    : from_(from),
      job_(job),
      buffers_(std::make_unique<Buffers>()) {}

DecompressedSource::~DecompressedSource() = default;

Result<> DecompressedSource::detect() {
  auto& buffer = buffers_->input;
  while (input_.size() < kCompressionMagicBytes) {
    const size_t got =
        TRY(from_.read(buffer.data() + input_.size(), buffer.size() - input_.size()));
    if (got == 0) break;
    input_ = {buffer.data(), input_.size() + got};
  }
  const std::string_view name = compression_name(input_);
  if (name.empty()) codec_ = std::make_unique<PlainCodec>();
  if (name == "gzip") codec_ = std::make_unique<GzipCodec>();
  if (name == "zstd") codec_ = std::make_unique<ZstdCodec>(job_);
  if (codec_ != nullptr) return {};
  return fail(Code::kUnsupportedMediaType,
              join({name, " compression is not supported; use gzip, zstd or plain tar"}));
}

Result<bool> DecompressedSource::refill() {
  if (codec_ == nullptr) TRY(detect());
  auto& [input, output] = *buffers_;
  while (true) {
    const size_t decoded = TRY(codec_->decode(input_, output.data(), output.size()));
    output_ = {output.data(), decoded};
    if (!output_.empty()) return true;
    if (!input_.empty()) continue;
    const size_t got = TRY(from_.read(input.data(), input.size()));
    input_ = {input.data(), got};
    if (!input_.empty()) continue;
    TRY(codec_->check_end());
    return false;
  }
}

Result<size_t> DecompressedSource::read(char* out, size_t bytes) {
  if (output_.empty() && !TRY(refill())) return size_t{0};
  const size_t count = output_.copy(out, bytes);
  output_.remove_prefix(count);
  return count;
}

}  // namespace coracle::node
