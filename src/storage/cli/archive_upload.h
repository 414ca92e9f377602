// SPDX-License-Identifier: GPL-2.0-or-later
// Sends the archive of an import to the claim's node, and looks at it on the way.
#pragma once

#include <string>

#include "archive/decompress.h"
#include "cli/io/archive_file.h"
#include "cli/io/progress_bar.h"
#include "storage/cli/api_stream.h"

namespace coracle::cli {

// Refuses a URL that import cannot read, and says what to give instead.
Result<> check_archive_location(std::string_view location);

class ArchiveUpload final : node::ByteSource {
 public:
  explicit ArchiveUpload(const ArchiveInput& input) : shown_(input) {}

  Result<> check_format();  // It reads the first bytes, and names what is no tar archive.
  Result<> send(ApiStream& stream);
  // After send(): the one folder that holds everything, in an archive without an entry for the
  // root, as `tar -c /var/lib/app` writes it. Otherwise it is empty.
  const std::string& only_folder() const { return only_folder_; }
  // The node begins to replace the data only now. A `root` becomes the claim's directory.
  Result<> finish(std::string_view root);

 private:
  class ShownInput final : public node::ByteSource {
   public:
    explicit ShownInput(const ArchiveInput& input) : input_(input) {}
    Result<size_t> read(char* out, size_t bytes) override;
    void erase_progress() { progress_.erase(); }

   private:
    const ArchiveInput& input_;
    ProgressBar progress_;
    uint64_t done_ = 0;
  };

  Result<size_t> read(char* out, size_t bytes) override;
  Result<> fill_buffer();
  Result<> write_frame(std::string_view bytes, uint32_t flags = 0);
  void find_only_folder();

  ShownInput shown_;
  node::DecompressedSource archive_{shown_};
  ApiStream* stream_ = nullptr;
  std::string buffer_;  // Empty at the end of the archive.
  size_t used_ = 0;
  Result<> outcome_;
  std::string only_folder_;
};

}  // namespace coracle::cli
