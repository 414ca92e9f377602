// SPDX-License-Identifier: GPL-2.0-or-later
// The environment variables of a container, and references to them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace coracle::node {

// Variables in the order of their first definition. Names are unique.
class Variables {
 public:
  using value_type = std::pair<std::string, std::string>;

  Variables() = default;
  Variables(std::initializer_list<value_type> all);

  void push_back(value_type variable);  // replaces the value of one with the same name
  const std::string* find(std::string_view name) const;
  auto begin() const { return all_.begin(); }
  auto end() const { return all_.end(); }

 private:
  std::vector<value_type> all_;
  std::map<std::string, size_t, std::less<>> positions_;
};

// Replaces $(NAME); $$ is one dollar; unknown names stay as they are.
std::string expand(std::string_view text, const Variables& variables);
uint64_t expanded_size(std::string_view text, const Variables& variables);

}  // namespace coracle::node
