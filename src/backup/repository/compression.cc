// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/compression.h"

#include <zstd.h>

#include "base/owned.h"

namespace coracle::backup {

struct Zstd::Contexts {
  Owned<ZSTD_CCtx, ZSTD_freeCCtx> compression;
  Owned<ZSTD_DCtx, ZSTD_freeDCtx> decompression;
};

Zstd::Zstd() : contexts_(std::make_unique<Contexts>()) {}
Zstd::~Zstd() = default;

std::string_view Zstd::compress(std::string_view plain) {
  constexpr int kLevel = 1;
  if (contexts_->compression == nullptr) contexts_->compression.reset(ZSTD_createCCtx());
  buffer_.resize(std::max(buffer_.size(), ZSTD_compressBound(plain.size())));
  const size_t size = ZSTD_compressCCtx(contexts_->compression.get(), buffer_.data(),
                                        buffer_.size(), plain.data(), plain.size(), kLevel);
  ASSERT(ZSTD_isError(size) == 0);
  return {buffer_.data(), size};
}

Result<std::string_view> Zstd::decompress(std::string_view frames, size_t plain_bytes) {
  if (contexts_->decompression == nullptr) contexts_->decompression.reset(ZSTD_createDCtx());
  buffer_.resize(std::max(buffer_.size(), plain_bytes));
  const size_t size = ZSTD_decompressDCtx(contexts_->decompression.get(), buffer_.data(),
                                          plain_bytes, frames.data(), frames.size());
  if (size != plain_bytes) return fail(Code::kCorrupt, "it cannot be decompressed");
  return std::string_view(buffer_.data(), size);
}

}  // namespace coracle::backup
