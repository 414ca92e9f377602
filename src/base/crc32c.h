// SPDX-License-Identifier: GPL-2.0-or-later
// crc32c() of bytes.h uses the instruction of SSE 4.2 where there is one, and tables elsewhere.
#pragma once

#include <cstdint>
#include <string_view>

namespace coracle {

uint32_t crc32c_by_tables(std::string_view bytes, uint32_t seed);

}  // namespace coracle
