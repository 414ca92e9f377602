// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/runner/task.h"

#include <algorithm>

#include "api/key_codec.h"
#include "controllers/runner/table.h"

namespace coracle::controllers {

std::string encode_task(const Task& task) {
  const std::span<const Controller* const> all = all_controllers();
  std::string bytes(1, static_cast<char>(std::ranges::find(all, task.controller) - all.begin()));
  api::encode_key(bytes, task.key);
  return bytes;
}

Task decode_task(std::string_view bytes) {
  return {all_controllers()[static_cast<uint8_t>(bytes[0])], api::decode_key(bytes.substr(1))};
}

}  // namespace coracle::controllers
