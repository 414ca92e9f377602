// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/variables.h"

#include <algorithm>

namespace coracle::node {

namespace {

// Calls `take` with each piece of the expanded text.
template <class Take>
void for_each_piece(std::string_view text, const Variables& variables, Take take) {
  const size_t last_close = text.rfind(')');
  for (size_t at = 0; at < text.size();) {
    const size_t dollar = std::min(text.find('$', at), text.size());
    take(text.substr(at, dollar - at));
    const std::string_view start = text.substr(dollar, 2);
    if (start == "$(" && last_close != std::string_view::npos && last_close > dollar) {
      at = text.find(')', dollar) + 1;
      const std::string* value = variables.find(text.substr(dollar + 2, at - dollar - 3));
      take(value != nullptr ? std::string_view(*value) : text.substr(dollar, at - dollar));
    } else {
      take(start.substr(0, 1));
      at = dollar + (start == "$$" ? 2 : 1);
    }
  }
}

}  // namespace

Variables::Variables(std::initializer_list<value_type> all) {
  for (const value_type& variable : all)
    push_back(variable);
}

void Variables::push_back(value_type variable) {
  const auto [position, is_new] = positions_.try_emplace(variable.first, all_.size());
  if (is_new)
    all_.push_back(std::move(variable));
  else
    all_[position->second].second = std::move(variable.second);
}

const std::string* Variables::find(std::string_view name) const {
  const auto position = positions_.find(name);
  return position == positions_.end() ? nullptr : &all_[position->second].second;
}

std::string expand(std::string_view text, const Variables& variables) {
  std::string out;
  for_each_piece(text, variables, [&out](std::string_view piece) { out += piece; });
  return out;
}

uint64_t expanded_size(std::string_view text, const Variables& variables) {
  uint64_t size = 0;
  for_each_piece(text, variables, [&size](std::string_view piece) { size += piece.size(); });
  return size;
}

}  // namespace coracle::node
