// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/pull/partial_pull.h"

#include <algorithm>

#include "image/node/partial/planned_content.h"
#include "image/node/pull/chunk_search.h"

namespace coracle::node {
namespace {

constexpr size_t kSelectedChunksMax = 4096;
constexpr size_t kPartialCopyBytes = 16 * 1024;

// The text of a downloaded table.
struct TableText {
  TableText(ResumableFile& from, uint64_t size, port::JobContext& worker, uint64_t bytes_max)
      : compressed(from.file(), 0, size),
        decompressed(compressed, &worker),
        text(decompressed, worker, bytes_max) {}

  FileSource compressed;
  DecompressedSource decompressed;
  BoundedSource text;
};

}  // namespace

PartialPull::PartialPull(const ImportContext& context,
                         std::vector<RegistrySession*> sessions,
                         const ResolvedImage& image,
                         const std::vector<std::string>& lower,
                         const ChunkSources& sources)
    : context_(context),
      blob_(image.blobs[lower.size()]),
      lower_(lower),
      sources_(sources),
      progress_(context.worker, {image.blob_bytes(lower.size()), *blob_.size}),
      ranges_(context.worker, std::move(sessions), blob_.digest, progress_),
      toc_(context, context.paths.download(image.partial_file(lower.size(), kTocSuffix))),
      tar_split_(context,
                 context.paths.download(image.partial_file(lower.size(), kTarSplitSuffix))),
      chunks_(context, context.paths.download(image.partial_file(lower.size(), kChunksSuffix))),
      plan_(context) {}

Result<uint64_t> PartialPull::unpack(LayerImport& import) {
  const Result<> unpacked = run(import);
  for (ResumableFile* file : {&toc_, &tar_split_, &chunks_}) {
    if (!unpacked && is_registry_unreachable(unpacked.error()))
      file->keep();
    else
      file->discard();
  }
  if (!unpacked) return unpacked.error();
  return *blob_.size - std::min(*blob_.size, download_bytes_);
}

Result<> PartialPull::run(LayerImport& import) {
  const ChunkedTables& tables = blob_.tables;
  TRY(download_table(toc_, tables.toc, tables.toc_digest));
  const std::string tar_split_digest = TRY(read_toc());
  TRY(search());
  // Missing chunks are written twice, which a small saving does not justify.
  if (plan_.missing_download_bytes() + tables.tar_split.size > *blob_.size / 10 * 9)
    return fail(Code::kNotFound, "too few of its chunks were found");
  TRY(context_.space.require(plan_.missing_content_bytes() + plan_.content_bytes()));
  download_bytes_ += tables.toc.size + tables.tar_split.size + plan_.missing_download_bytes();
  TRY(download_table(tar_split_, tables.tar_split, tar_split_digest));
  TRY(download_chunks());
  return assemble(import);
}

// What an earlier attempt has left may be damaged, and is then downloaded again.
Result<> PartialPull::download_table(ResumableFile& into,
                                     port::Extent table,
                                     const std::string& digest) {
  const uint64_t stored = TRY(into.open());
  for (uint64_t start = digest.empty() ? 0 : stored;; start = 0) {
    if (start < table.size) ranges_.select({{table.offset + start, table.size - start}});
    std::array<char, kPartialCopyBytes> buffer;
    for (uint64_t at = start; at < table.size;) {
      const size_t got = TRY(ranges_.read(buffer.data(), buffer.size()));
      TRY(into.write_at(at, {buffer.data(), got}));
      at += got;
    }
    FileSource content(into.file(), 0, table.size);
    HashedSource hashed(content);
    TRY(hashed.drain());
    if (digest.empty() || hashed.digest() == digest) return {};
    if (start == 0) return fail(Code::kCorrupt, "a zstd:chunked table does not match its digest");
  }
}

Result<std::string> PartialPull::read_toc() {
  TableText table(toc_, blob_.tables.toc.size, context_.worker, unpacked_bytes_max(blob_));
  TocReader toc(table.text, blob_.tables.toc.offset);
  TRY(plan_.read(toc, unpacked_bytes_max(blob_)));
  return toc.tar_split_digest();
}

Result<> PartialPull::search() {
  TRY(plan_.build_index());
  const uint64_t missing = plan_.missing_download_bytes();
  TRY(spool_.open());
  download_bytes_ = missing - plan_.missing_download_bytes();
  ChunkSearch search(context_, plan_, spool_, progress_);
  search.search_node(sources_);
  if (sources_.site != nullptr) {
    std::vector<std::string> searched = sources_.names;
    searched.insert(searched.end(), lower_.begin(), lower_.end());
    search.search_site(*sources_.site, std::move(searched));
  }
  plan_.drop_index();
  return context_.worker.check_cancelled();
}

Result<> PartialPull::download_chunks() {
  for (uint32_t next = 0; plan_.missing_content_bytes() > 0 && next < plan_.size();) {
    std::vector<port::Extent> frames;
    std::vector<uint32_t> numbers;
    for (PlannedChunk chunk; next < plan_.size() && numbers.size() < kSelectedChunksMax; ++next) {
      TRY(plan_.get(next, chunk));
      if (chunk.place != PlannedChunk::Place::kMissing) continue;
      frames.push_back(chunk.frames);
      numbers.push_back(next);
    }
    ranges_.select(std::move(frames));
    DecompressedSource content(ranges_, &context_.worker);
    for (const uint32_t number : numbers)
      TRY(receive_chunk(content, number));
    TRY(read_whole(content, 0));
  }
  return {};
}

Result<> PartialPull::receive_chunk(ByteSource& content, uint32_t number) {
  PlannedChunk chunk;
  TRY(plan_.get(number, chunk));
  pki::Sha256 hash;
  std::array<char, kPartialCopyBytes> buffer;
  for (uint64_t left = chunk.size; left > 0;) {
    const auto count = static_cast<size_t>(std::min<uint64_t>(left, buffer.size()));
    TRY(read_all(content, buffer.data(), count));
    hash.add({buffer.data(), count});
    TRY(spool_.append({buffer.data(), count}));
    left -= count;
  }
  if (finish_chunk_digest(hash) != chunk.digest)
    return fail(Code::kCorrupt, "a chunk does not match its digest");
  return spool_.accept_as(chunk);
}

Result<> PartialPull::assemble(LayerImport& import) {
  const uint64_t bytes_max = unpacked_bytes_max(blob_);
  TableText table(tar_split_, blob_.tables.tar_split.size, context_.worker, bytes_max);
  PlannedContent content(context_.disk, plan_, sources_, chunks_.file(), progress_);
  AssembledTar tar(table.text, content);
  return import.unpack_tar(tar, bytes_max, lower_);
}

}  // namespace coracle::node
