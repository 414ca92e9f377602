// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/commands/command_frames.h"

#include "base/bytes.h"

namespace coracle::api {

std::string command_frame(CommandChannel channel, std::string_view payload) {
  std::string frame(1, static_cast<char>(channel));
  put_u32(frame, static_cast<uint32_t>(payload.size()));
  frame += payload;
  return frame;
}

std::string_view CommandFrameReader::next(std::string_view& bytes) {
  constexpr size_t kHeaderBytes = 5;
  for (; remaining_ == 0 && !bytes.empty(); bytes.remove_prefix(1)) {
    header_ += bytes.front();
    if (header_.size() < kHeaderBytes) continue;
    channel_ = static_cast<CommandChannel>(header_[0]);
    remaining_ = get_u32(header_.data() + 1);
    header_.clear();
  }
  const std::string_view piece = bytes.substr(0, remaining_);
  bytes.remove_prefix(piece.size());
  remaining_ -= piece.size();
  return piece;
}

}  // namespace coracle::api
