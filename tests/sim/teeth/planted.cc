// SPDX-License-Identifier: GPL-2.0-or-later
// Linked only into the simulators with planted faults. CORACLE_TOOTH holds the number of the fault
// in base/tooth.h; without it there is none.
#include <cstdio>
#include <cstdlib>
#include <iterator>

#include "base/bytes.h"
#include "base/tooth.h"

#ifdef CORACLE_TEETH
namespace coracle {
namespace {

Tooth chosen_tooth() noexcept {
  const char* text = std::getenv("CORACLE_TOOTH");
  const auto number = parse_unsigned(text != nullptr ? text : "0");
  if (number && *number < std::size(kTeeth)) return static_cast<Tooth>(*number);
  std::fprintf(stderr, "CORACLE_TOOTH must be a number below %zu\n", std::size(kTeeth));
  std::exit(2);
}

}  // namespace

Tooth planted = chosen_tooth();

}  // namespace coracle
#endif
