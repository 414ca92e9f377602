// SPDX-License-Identifier: GPL-2.0-or-later
// The images that a Pod's containers were last started with, kept in <pod>/images.json. Unlike the
// Pod's record the file is synced: it is what lets the Pod start after a power cut while the
// registry is unreachable.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::node {

class UsedImages {
 public:
  enum class Origin : uint8_t {
    kNew,
    kAdopted
  };  // The file of an adopted Pod is read, which blocks.
  UsedImages(port::Disk& disk,
             port::JobQueue& job_queue,
             std::string pod_directory,
             Origin origin = Origin::kAdopted);

  std::string_view id_of(std::string_view container, std::string_view reference) const;  // or empty
  const std::map<std::string, std::string>& all() const { return ids_; }
  // `ids` maps the references that the container uses to image IDs. Writes only what has changed.
  void set(std::string_view container, const std::map<std::string, std::string>& ids);

 private:
  port::Disk& disk_;
  port::JobQueue& job_queue_;
  std::string directory_;
  std::map<std::string, std::string> ids_;  // by "<container> <reference>"
};

}  // namespace coracle::node
