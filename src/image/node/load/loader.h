// SPDX-License-Identifier: GPL-2.0-or-later
// Loads archives one after another, on a job queue of their own.
#pragma once

#include <string>

#include "image/node/load/image_archive.h"
#include "image/node/store/images.h"

namespace coracle::node {

class Loader {
 public:
  Loader(const ImagePorts& ports, Images& images)
      : disk_(ports.disk),
        images_(images),
        job_queue_(ports.queues.create_interruptible("image-load")) {}

  // The request's platform is set. A load goes on if its task is destroyed. On success a
  // non-empty `import_mark` is added to the store's imports.
  void load(LoadRequest request, SpaceReserve reserve, ImageTask& task, std::string import_mark);

 private:
  class LoadJob;

  port::Disk& disk_;
  Images& images_;
  std::unique_ptr<port::InterruptibleQueue> job_queue_;
  port::JobHandle waiting_;
};

}  // namespace coracle::node
