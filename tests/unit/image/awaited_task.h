// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>

#include "image/api/task.h"

namespace coracle::node {

struct AwaitedTask final : ImageTaskListener {
  void on_image_task_done(ImageTask&) override {}

  // The names of the outcome with spaces between them, or the error.
  std::string text() const {
    if (!task.result()) return "(not finished)";
    if (!*task.result()) return task.result()->error().message;
    std::string names;
    for (const std::string& name : (*task.result())->names)
      names += (names.empty() ? "" : " ") + name;
    return names;
  }

  ImageTask task{*this};
};

}  // namespace coracle::node
