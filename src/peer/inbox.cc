// SPDX-License-Identifier: GPL-2.0-or-later
#include "peer/inbox.h"

#include <utility>

#include "base/bytes.h"
#include "peer/bounds.h"
#include "raft/wire.h"

namespace coracle::peer {
namespace {

constexpr size_t kReplyTextMax = 512;

Result<> nonsense(std::string_view what) {
  return fail(Code::kCorrupt, join({"peer protocol error: ", what}));
}

}  // namespace

Result<> Inbox::take(const Frame& frame, std::string& answer) {
  TRY(take_frame(frame, answer));
  give_credit(answer);
  return {};
}

void Inbox::resume() {
  std::string answer;
  if (has_end_) end(stream_, answer);
  give_credit(answer);
  if (!answer.empty() && answers_ != nullptr) answers_->send_answer(answer);
}

bool Inbox::waits_for_disk() const {
  return delivery_.receiving == this && delivery_.events != nullptr &&
         delivery_.events->is_writing_snapshot();
}

Result<> Inbox::take_frame(const Frame& frame, std::string& answer) {
  const std::string_view payload = frame.payload;
  if (frame.type == FrameType::kMessage) return take_message(payload);
  if (frame.type == FrameType::kPart || frame.type == FrameType::kLastPart) {
    TRY(take_part(payload));
    if (frame.type == FrameType::kPart) return {};
    return take_message(std::exchange(long_message_, {}));
  }
  const uint32_t stream = get_u32(payload.data());  // frame sizes were judged by the reader
  switch (frame.type) {
    case FrameType::kSnapshotBegin:
      return begin(stream, payload.substr(4), answer);
    case FrameType::kSnapshotChunk:
      return take_chunk(stream, payload.substr(4), answer);
    case FrameType::kSnapshotEnd:
      end(stream, answer);
      return {};
    case FrameType::kSnapshotBreak:
      if (is_current(stream)) close();
      return {};
    default:
      return nonsense("unexpected frame");
  }
}

// The connection vouches for who sends; a message in another name is an attack or a bug.
Result<raft::Message> Inbox::decode(std::string_view bytes) const {
  raft::Message message = TRY(raft::decode_message(bytes));
  // A wish for another leader names that one, whoever passes it on.
  if (message.from != from_ && message.type != raft::MessageType::kTransferLeader)
    return fail(Code::kCorrupt, "raft: message has the wrong sender ID");
  TRY(raft::admissible(message, self_));
  return message;
}

Result<> Inbox::take_message(std::string_view bytes) {
  raft::Message message = TRY(decode(bytes));
  if (message.type == raft::MessageType::kSnapshot)
    return nonsense("snapshot message without data");
  if (delivery_.events != nullptr) delivery_.events->on_message(from_, std::move(message));
  return {};
}

Result<> Inbox::take_part(std::string_view bytes) {
  if (long_message_.size() + bytes.size() > kMessageBytesMax) return nonsense("message too large");
  long_message_.append(bytes);
  consumed_ += bytes.size();
  return {};
}

void Inbox::give_credit(std::string& answer) {
  if (consumed_ < kWindowBytes / 4 || waits_for_disk()) return;
  std::string credit;
  put_u32(credit, static_cast<uint32_t>(std::exchange(consumed_, 0)));
  put_frame(answer, FrameType::kCredit, credit);
}

bool Inbox::is_current(uint32_t stream) const {
  return delivery_.receiving == this && stream == stream_;
}

void Inbox::reply(uint32_t stream, const Result<>& outcome, std::string& answer) {
  std::string payload;
  put_u32(payload, stream);
  payload.push_back(outcome ? 1 : 0);
  if (!outcome) payload.append(std::string_view(outcome.error().message).substr(0, kReplyTextMax));
  put_frame(answer, FrameType::kSnapshotReply, payload);
}

Result<> Inbox::begin(uint32_t stream, std::string_view bytes, std::string& answer) {
  raft::Message message = TRY(decode(bytes));
  if (message.type != raft::MessageType::kSnapshot)
    return nonsense("snapshot data without a snapshot message");
  if (delivery_.events == nullptr) return {};
  if (delivery_.receiving == this) close();  // the sender began anew
  if (delivery_.receiving != nullptr) {
    reply(stream, fail(Code::kUnavailable, "another snapshot is being received"), answer);
    return {};
  }
  const Result<> begun = delivery_.events->on_snapshot_begin(from_, message);
  if (!begun) return reply(stream, begun, answer), Result<>();
  delivery_.receiving = this;
  announcement_ = std::move(message);
  stream_ = stream;
  checksum_ = 0;
  has_end_ = false;
  return {};
}

// Of a stream that was refused some chunks are still on their way: taken, and thrown away.
Result<> Inbox::take_chunk(uint32_t stream, std::string_view bytes, std::string& answer) {
  const std::string_view chunk = bytes.substr(4);
  consumed_ += chunk.size();
  if (consumed_ > 2 * kWindowBytes) return nonsense("more data than the window allows");
  if (!is_current(stream)) return {};
  checksum_ = crc32c(chunk, checksum_);
  if (checksum_ != get_u32(bytes.data())) {
    close();
    reply(stream, fail(Code::kCorrupt, "checksum does not match"), answer);
    return {};
  }
  const Result<> taken = delivery_.events->on_snapshot_chunk(from_, chunk);
  if (taken) return {};
  if (delivery_.receiving == this) delivery_.receiving = nullptr;
  reply(stream, taken, answer);
  return {};
}

void Inbox::end(uint32_t stream, std::string& answer) {
  if (!is_current(stream) || delivery_.events == nullptr) return;
  has_end_ = waits_for_disk();
  if (has_end_) return;
  delivery_.receiving = nullptr;
  reply(stream, delivery_.events->on_snapshot_end(from_, std::move(announcement_)), answer);
}

void Inbox::close() {
  if (delivery_.receiving != this) return;
  delivery_.receiving = nullptr;
  if (delivery_.events != nullptr) delivery_.events->on_snapshot_broken(from_);
}

}  // namespace coracle::peer
