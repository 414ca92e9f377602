// SPDX-License-Identifier: GPL-2.0-or-later
// How the text of an object is kept: with what objects say anyway left out, phrases and the codes
// of letters alike (phrases.h). The log, the rows, snapshots and what members send each other take
// a fifth to a half of the room. A byte costs as little to write and to read as
// with zstd and a dictionary, whose state takes 250 KiB and whose library 700.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace coracle::store {

bool is_packed(std::string_view text);
std::string pack(std::string_view text);                      // empty: it does not pay
Result<> unpack(std::string& text);                           // kCorrupt: pack() did not make it
Result<> unpack(std::string_view packed, std::string& text);  // reuses the memory of `text`

}  // namespace coracle::store
