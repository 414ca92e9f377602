// SPDX-License-Identifier: GPL-2.0-or-later
// A file system that the daemon has mounted for itself.
#pragma once

#include <string>

namespace coracle::port {

// The mount is in no mount table, so it ends with this object or with the process. Destroying it
// can block for as long as its disk or server does not answer.
class PrivateMount {
 public:
  virtual ~PrivateMount() = default;
  virtual const std::string& path() const = 0;  // valid only in this process
};

}  // namespace coracle::port
