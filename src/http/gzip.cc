// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/gzip.h"

#include <zlib.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/pieces.h"
#include "http/syntax.h"

namespace coracle::http {

bool accepts_gzip(std::string_view accept_encoding) {
  for (std::string_view each : Pieces(accept_encoding, ',')) {
    const size_t semicolon = each.find(';');
    if (!is_same_ignoring_case(trim(each.substr(0, semicolon)), "gzip")) continue;
    if (semicolon == each.npos) return true;
    const std::string weight =
        lower_case(trim(each.substr(semicolon + 1)));  // q=0 forbids (RFC 9110 12.5.3)
    return weight.find_first_not_of("q=0.") != weight.npos;
  }
  return false;
}

GzipStream::GzipStream() : stream_(std::make_unique<z_stream>()) {
  constexpr int kGzipWindowBits = 14 + 16;  // 16 KiB reach back to the previous Pod of a list
  constexpr int kMemoryLevel = 6;
  // Fails only without memory or with another zlib than the header's.
  ASSERT(deflateInit2(stream_.get(), Z_BEST_SPEED, Z_DEFLATED, kGzipWindowBits, kMemoryLevel,
                      Z_DEFAULT_STRATEGY) == Z_OK);
}

GzipStream::~GzipStream() {
  deflateEnd(stream_.get());
}

std::string GzipStream::compress(std::string_view bytes, bool last) {
  constexpr uInt kStep = 16 * 1024;
  std::string out;
  stream_->next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream_->avail_in = static_cast<uInt>(bytes.size());
  do {
    out.resize(out.size() + kStep);
    stream_->next_out = reinterpret_cast<Bytef*>(out.data() + out.size() - kStep);
    stream_->avail_out = kStep;
    ASSERT(deflate(stream_.get(), last ? Z_FINISH : Z_NO_FLUSH) != Z_STREAM_ERROR);
    out.resize(out.size() - stream_->avail_out);
  } while (stream_->avail_out == 0);
  return out;
}

std::string gzip(std::string_view bytes) {
  return GzipStream().compress(bytes, true);
}

}  // namespace coracle::http
