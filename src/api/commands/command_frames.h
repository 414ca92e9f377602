// SPDX-License-Identifier: GPL-2.0-or-later
// The protocol of a remote command after its HTTP upgrade. A frame is one byte for the channel, the
// payload's size in four bytes (little-endian), and the payload. Unknown channels are skipped.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/time.h"

namespace coracle::api {

// The payload of kExit is the exit status in one byte, and that of kInputEnd any one byte.
enum class CommandChannel : uint8_t { kInput, kOutput, kError, kExit, kInputEnd, kInputReceipt };

// Each byte of kInputReceipt stands for this much input that has reached the device.
inline constexpr size_t kInputReceiptBytes = 4096;

// A device that has nothing to send sends an empty frame this often.
inline constexpr Duration kCommandKeepalive = seconds(10);

std::string command_frame(CommandChannel channel, std::string_view payload);

// Keeps no payload, so a peer cannot make it allocate.
class CommandFrameReader {
 public:
  // Takes the next piece of a payload from the front of `bytes`. Empty: `bytes` is used up.
  std::string_view next(std::string_view& bytes);
  CommandChannel channel() const { return channel_; }  // of that piece

 private:
  std::string header_;
  CommandChannel channel_ = CommandChannel::kInput;
  size_t remaining_ = 0;
};

}  // namespace coracle::api
