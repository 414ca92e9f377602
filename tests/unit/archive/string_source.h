// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <algorithm>
#include <string>

#include "archive/source.h"

namespace coracle::node {

// Its reads are short, and end at no block boundary.
class StringSource final : public ByteSource {
 public:
  explicit StringSource(std::string bytes) : bytes_(std::move(bytes)) {}
  Result<size_t> read(char* out, size_t bytes) override {
    const size_t part = bytes_.copy(out, std::min(bytes, size_t{700}), at_);
    at_ += part;
    return part;
  }

 private:
  std::string bytes_;
  size_t at_ = 0;
};

}  // namespace coracle::node
