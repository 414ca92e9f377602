// SPDX-License-Identifier: GPL-2.0-or-later
// How a node lies in memory: a cJSON node with the sizes of its two strings behind it, so that
// comparing keys and reading values never measures. Only for src/json.
#pragma once

#include <cstdint>
#include <string_view>

#include <cJSON.h>

namespace coracle::json {

struct Item : cJSON {
  uint32_t key_size;
  uint32_t text_size;

  std::string_view key() const { return {string, key_size}; }
  std::string_view text() const { return {valuestring, text_size}; }
  Item* first() const { return static_cast<Item*>(child); }
  Item* following() const { return static_cast<Item*>(next); }
  bool is(int wanted) const { return (type & 0xFF) == wanted; }
  bool is_container() const { return is(cJSON_Object) || is(cJSON_Array); }
};

}  // namespace coracle::json
