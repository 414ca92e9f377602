// SPDX-License-Identifier: GPL-2.0-or-later
// All of a layer's tar stream but the content of its files. With the unpacked layer that gives the
// stream back byte for byte, so other nodes can check it against its diff ID. Runs on workers.
//
// The file is a gzip stream of records: u32 literal bytes, u32 path bytes, u64 offset, u64 size,
// the literal bytes, the path. A record stands for its literal bytes, then that part of that file.
#pragma once

#include <memory>
#include <string>

#include "archive/decompress.h"
#include "archive/source.h"
#include "archive/space_guard.h"
#include "archive/tar.h"

namespace coracle::node {

// Passes a tar stream on, and writes that file.
class HeaderRecorder final : public ByteSource {
 public:
  HeaderRecorder(ByteSource& from, port::File& into, SpaceGuard& space);
  ~HeaderRecorder() override;
  HeaderRecorder(const HeaderRecorder&) = delete;
  HeaderRecorder& operator=(const HeaderRecorder&) = delete;

  Result<size_t> read(char* out, size_t bytes) override;
  // The next bytes of the stream are this part of this file of the layer.
  Result<> expect_content(std::string_view path, TarExtent extent);
  Result<> finish();  // reads the rest of the stream

 private:
  struct Deflater;
  Result<> write_record(std::string_view path, TarExtent extent);
  Result<> compress(std::string_view bytes, bool is_last);

  ByteSource& from_;
  port::File& into_;
  SpaceGuard& space_;
  std::unique_ptr<Deflater> deflater_;
  std::string literal_;
  uint64_t content_left_ = 0;
};

// The tar stream of an unpacked layer. It differs from the original if that had two entries for one
// file, or if the layer is damaged.
class RebuiltLayer final : public ByteSource {
 public:
  static Result<std::unique_ptr<ByteSource>> open(port::Disk& disk,
                                                  const std::string& layer,
                                                  const std::string& headers);
  RebuiltLayer(std::unique_ptr<port::Tree> layer,
               std::unique_ptr<port::File> headers,
               uint64_t headers_bytes);
  Result<size_t> read(char* out, size_t bytes) override;
  // The layer's file from which the last read came. Empty if it came from the headers.
  std::string_view last_path() const { return last_path_; }

 private:
  Result<bool> next_record();

  std::unique_ptr<port::Tree> layer_;
  std::unique_ptr<port::File> headers_;
  FileSource compressed_;
  DecompressedSource records_;
  std::string literal_;
  std::string_view unread_;  // of literal_
  std::string path_;
  std::string_view last_path_;
  std::unique_ptr<port::File> file_;
  TarExtent extent_;  // what is left of it
};

}  // namespace coracle::node
