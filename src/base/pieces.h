// SPDX-License-Identifier: GPL-2.0-or-later
// Like split() in a for loop, but without a vector. A client's text can have a million separators.
#pragma once

#include <iterator>
#include <string_view>

namespace coracle {

class Pieces {
 public:
  Pieces(std::string_view text, char separator) : rest_(text), separator_(separator) {}

  Pieces begin() const { return *this; }
  static std::default_sentinel_t end() { return {}; }
  bool operator==(std::default_sentinel_t) const { return is_over_; }
  std::string_view operator*() const { return rest_.substr(0, rest_.find(separator_)); }
  Pieces& operator++() {
    const size_t at = rest_.find(separator_);
    is_over_ = at == std::string_view::npos;
    if (!is_over_) rest_.remove_prefix(at + 1);
    return *this;
  }

 private:
  std::string_view rest_;
  char separator_;
  bool is_over_ = false;
};

}  // namespace coracle
