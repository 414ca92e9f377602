// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/pull/chunk_search.h"

#include "base/log.h"
#include "image/api/string_list.h"
#include "image/node/pull/peer_fetch.h"

namespace coracle::node {
namespace {

constexpr uint64_t kSearchBytesMin = uint64_t{32} << 20;
constexpr uint64_t kSearchBytesPerMissingByte = 64;
constexpr size_t kSiteLayersMax = 256;
constexpr uint64_t kSearchedHeaderBytesMax = uint64_t{1} << 30;

}  // namespace

uint64_t ChunkSearch::allowance() const {
  const uint64_t missing = plan_.missing_download_bytes();
  return missing == 0 ? 0 : kSearchBytesMin + kSearchBytesPerMissingByte * missing;
}

bool ChunkSearch::is_worth_another_layer() const {
  return unrelated_bytes_ + repeated_bytes_ < allowance() && !context_.space.has_refused() &&
         context_.worker.check_cancelled();
}

// One large layer that has nothing to offer leaves half of the allowance for the others.
bool ChunkSearch::is_worth_reading_on() const {
  return 2 * unrelated_bytes_ - unrelated_before_layer_ < allowance();
}

void ChunkSearch::search_node(const ChunkSources& sources) {
  for (uint32_t i = 0; i < sources.names.size() && is_worth_another_layer(); ++i) {
    const StorePaths store = sources.store(i);
    const Result<std::unique_ptr<ByteSource>> stream = RebuiltLayer::open(
        context_.disk, store.layer(sources.names[i]), store.header_file(sources.names[i]));
    if (!stream) continue;
    stored_ = static_cast<const RebuiltLayer*>(stream->get());
    stored_number_ = i;
    static_cast<void>(search_layer(**stream));
    stored_ = nullptr;
  }
}

// Each node lists its newest layers first, so the nodes take turns.
void ChunkSearch::search_site(PeerFetch& site, std::vector<std::string> searched) {
  unrelated_bytes_ = repeated_bytes_ = 0;
  const size_t searched_max = searched.size() + kSiteLayersMax;
  for (size_t rank = 0; rank < kSiteLayersMax; ++rank) {
    for (KnownPeer& known : site.peers()) {
      if (known.has_failed || rank >= known.offer.layers.size()) continue;
      const std::string& name = known.offer.layers[rank];
      if (has_string(searched, name)) continue;
      if (searched.size() == searched_max || !is_worth_another_layer()) return;
      Result<> read = site.open_layer(known, name);
      if (read) read = search_layer(site.opened_layer());
      site.close_layer();
      spool_.reject();
      if (read) searched.push_back(name);
      if (read || read.error().code == Code::kNotFound) continue;
      known.has_failed = true;
      LOG(kInfo, "node: cannot get chunks from another node", kv("node", known.peer.name),
          kv("error", read.error().message));
    }
  }
}

Result<> ChunkSearch::search_layer(ByteSource& stream) {
  BoundedSource bounded(stream, context_.worker,
                        plan_.content_bytes() + allowance() + kSearchedHeaderBytesMax);
  TarReader tar(bounded);
  ChunkSplitter splitter(tar);
  unrelated_before_layer_ = unrelated_bytes_;
  TarEntry entry;
  while (is_worth_reading_on() && TRY(tar.next(entry))) {
    const bool is_dense = entry.extents.size() == 1 && entry.extents[0].size == entry.size;
    if (entry.type == TarType::kFile && is_dense) TRY(search_file(splitter));
  }
  return {};
}

Result<> ChunkSearch::search_file(ChunkSplitter& splitter) {
  splitter.begin_file();
  path_ = {};
  while (is_worth_reading_on()) {
    pki::Sha256 hash;
    uint64_t size = 0;
    ChunkSplitter::Piece piece;
    while (!piece.ends_chunk) {
      if (!TRY(splitter.next(piece))) return {};
      hash.add(piece.bytes);
      size += piece.bytes.size();
      progress_.add(piece.bytes.size());
      if (stored_ == nullptr && size <= plan_.missing_content_bytes())
        TRY(spool_.append(piece.bytes));
    }
    TRY(take_chunk(finish_chunk_digest(hash), {piece.offset + piece.bytes.size() - size, size}));
    spool_.reject();
  }
  return {};
}

Result<> ChunkSearch::take_chunk(const ChunkDigest& digest, port::Extent in_file) {
  PlannedChunk chunk;
  const bool is_planned = TRY(plan_.find(digest, chunk)) && chunk.size == in_file.size;
  if (!is_planned || chunk.place != PlannedChunk::Place::kMissing) {
    (is_planned ? repeated_bytes_ : unrelated_bytes_) += in_file.size;
    return {};
  }
  if (stored_ == nullptr) return spool_.accept_as(chunk);
  if (stored_->last_path().empty()) return {};
  if (path_.size == 0) TRY(plan_.add_path(stored_->last_path(), path_));
  chunk.place = PlannedChunk::Place::kLayer;
  chunk.source = stored_number_;
  chunk.offset = in_file.offset;
  chunk.path = path_;
  return plan_.set_found(chunk);
}

}  // namespace coracle::node
