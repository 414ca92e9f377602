// SPDX-License-Identifier: GPL-2.0-or-later
// Compression of answers. Whether a client accepts it and whether it pays is decided here too, so
// that all answers agree.
#pragma once

#include <memory>
#include <string>
#include <string_view>

struct z_stream_s;

namespace coracle::http {

// As upstream (apiserver endpoints/handlers/responsewriters): only bodies above 128 KiB.
inline constexpr size_t kGzipBytesMin = 128 * 1024;

bool accepts_gzip(std::string_view accept_encoding);  // the header's value
std::string gzip(std::string_view bytes);             // RFC 1952, level 1

// Compresses a body piece by piece.
class GzipStream {
 public:
  static constexpr size_t kMemoryBytes = size_t{104} * 1024;

  GzipStream();
  ~GzipStream();
  GzipStream(const GzipStream&) = delete;
  GzipStream& operator=(const GzipStream&) = delete;

  // What is ready to be sent, which may be nothing unless this is the last piece.
  std::string compress(std::string_view bytes, bool last);

 private:
  std::unique_ptr<z_stream_s> stream_;
};

}  // namespace coracle::http
