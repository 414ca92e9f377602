// SPDX-License-Identifier: GPL-2.0-or-later
// One key of one controller.
#pragma once

#include <string>
#include <string_view>

#include "controllers/controller.h"

namespace coracle::controllers {

struct Task {
  const Controller* controller = nullptr;
  api::Key key;
  friend auto operator<=>(const Task&, const Task&) = default;
};

std::string encode_task(const Task& task);  // as api::encode_key()
Task decode_task(std::string_view bytes);

}  // namespace coracle::controllers
