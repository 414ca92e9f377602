// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/process_stat.h"

#include "base/bytes.h"
#include "port/linux/disk.h"

namespace coracle::port_linux {

Result<ProcessStat> read_process_stat(const std::string& directory) {
  enum Field : size_t { kState = 3, kParent = 4, kSession = 6, kFlags = 9, kStartTime = 22 };
  constexpr uint64_t kExitingFlag = 4;  // PF_EXITING
  const std::string text = TRY(RealDisk().read_file(directory + "/stat", 4096));
  const size_t name_end = text.rfind(')');  // The name may hold spaces and parentheses.
  if (name_end == std::string::npos) return fail(Code::kIo, "/proc/PID/stat has no name");
  const auto fields = split(trim(std::string_view(text).substr(name_end + 1)), ' ');
  if (fields.size() <= kStartTime - kState) return fail(Code::kIo, "/proc/PID/stat is too short");
  const auto field = [&](Field number) { return fields[number - kState]; };
  const auto ticks = parse_unsigned(field(kStartTime));
  if (!ticks) return fail(Code::kIo, "/proc/PID/stat has no start time");
  return ProcessStat{.is_zombie = field(kState) == "Z",
                     .is_exiting = (parse_unsigned(field(kFlags)).value_or(0) & kExitingFlag) != 0,
                     .parent = parse_signed(field(kParent)).value_or(0),
                     .session = parse_signed(field(kSession)).value_or(0),
                     .start_ticks = *ticks};
}

}  // namespace coracle::port_linux
