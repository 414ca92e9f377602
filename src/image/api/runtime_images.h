// SPDX-License-Identifier: GPL-2.0-or-later
// The images of an external container runtime, which take the place of the node's own store.
#pragma once

#include <string>
#include <vector>

#include "image/api/task.h"

namespace coracle::node {

class Images;
struct PullRequest;

class RuntimeImages {
 public:
  virtual void mirror_into(Images& table) = 0;  // from now on
  virtual void pull(PullRequest request, ImageTask& task) = 0;
  // Takes over the tasks, and finishes them with `outcome` or with the runtime's error.
  virtual void remove(std::vector<std::string> ids, ImageOutcome outcome, ImageTasks& tasks) = 0;
  virtual const std::string& directory() const = 0;  // on the file system that holds the images

 protected:
  ~RuntimeImages() = default;
};

}  // namespace coracle::node
