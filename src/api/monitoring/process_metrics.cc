// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/monitoring/process_metrics.h"

#include <charconv>

#include "base/bytes.h"

namespace coracle::api {

std::string read_kernel_file(port::Disk& disk, const std::string& path) {
  Result<std::string> text = disk.read_file(path);
  return text ? std::move(*text) : std::string();
}

uint64_t keyed_number(std::string_view text, std::string_view key) {
  for (size_t at = text.find(key); at != text.npos; at = text.find(key, at + 1)) {
    const size_t end = at + key.size();
    const size_t digits = text.find_first_not_of(" \t", end);
    if ((at > 0 && text[at - 1] != '\n') || digits == end || digits == text.npos) continue;
    uint64_t value = 0;
    std::from_chars(text.data() + digits, text.data() + text.size(), value);
    return value;
  }
  return 0;
}

std::vector<uint64_t> numbers_in(std::string_view line) {
  std::vector<uint64_t> numbers;
  for (const std::string_view word : split(trim(line), ' ')) {
    if (!word.empty()) numbers.push_back(parse_unsigned(word).value_or(0));
  }
  return numbers;
}

ProcessStats read_own_process(port::Disk& disk) {
  // proc(5) counts from 1, and the first two fields end with the name, which may hold blanks.
  constexpr size_t kUserTime = 14 - 3;
  constexpr size_t kSystemTime = 15 - 3;
  constexpr size_t kStartTime = 22 - 3;
  const std::string stat = read_kernel_file(disk, "/proc/self/stat");
  std::vector<uint64_t> fields = numbers_in(std::string_view(stat).substr(stat.rfind(')') + 1));
  fields.resize(kStartTime + 1);
  const std::string status = read_kernel_file(disk, "/proc/self/status");
  const Wall booted =
      unix_time(static_cast<int64_t>(keyed_number(read_kernel_file(disk, "/proc/stat"), "btime")));
  return {booted, booted + kKernelTick * static_cast<int64_t>(fields[kStartTime]),
          kKernelTick * static_cast<int64_t>(fields[kUserTime] + fields[kSystemTime]),
          keyed_number(status, "VmRSS:") * 1024, keyed_number(status, "VmSize:") * 1024};
}

void write_process_metrics(port::Disk& disk, metrics::Text& out) {
  const ProcessStats process = read_own_process(disk);
  out.family("process_cpu_seconds_total", metrics::Type::kCounter, "CPU time of the daemon.");
  out.sample({}, process.cpu);
  out.family("process_start_time_seconds", metrics::Type::kGauge, "When the daemon started.");
  out.sample({}, process.started - Wall{});
  out.gauge("process_resident_memory_bytes", "Resident memory.", process.resident_bytes);
  out.gauge("process_virtual_memory_bytes", "Virtual memory.", process.virtual_bytes);
  if (const auto open = disk.list("/proc/self/fd"))
    out.gauge("process_open_fds", "Open file descriptors.", open->size());
  out.gauge("process_max_fds", "Limit of open file descriptors.",
            keyed_number(read_kernel_file(disk, "/proc/self/limits"), "Max open files"));
  if (const std::string io = read_kernel_file(disk, "/proc/self/io"); !io.empty())
    out.counter("coracle_process_written_bytes_total", "Bytes that the daemon sent to storage.",
                keyed_number(io, "write_bytes:"));
}

void write_build_info(const BuildInfo& build, metrics::Text& out) {
  out.family("coracle_build_info", metrics::Type::kGauge, "The release of Coracle, in labels.");
  out.sample(metrics::labels({{"revision", build.commit}, {"version", build.release}}), 1);
  const std::string_view git_version = build.git_version;
  std::vector<std::string_view> parts = split(git_version.substr(!git_version.empty()), '.');
  parts.resize(2);
  out.family("kubernetes_build_info", metrics::Type::kGauge, "The version, in labels.");
  out.sample(metrics::labels({{"git_commit", build.commit},
                              {"git_version", git_version},
                              {"major", parts[0]},
                              {"minor", parts[1]},
                              {"platform", build.platform}}),
             1);
}

std::string sli_metrics(std::span<const HealthCheck> checks) {
  metrics::Text out;
  out.family("kubernetes_healthcheck", metrics::Type::kGauge, "1 if a health check passes.");
  for (const HealthCheck& check : checks)
    out.sample(metrics::labels({{"name", check.name}, {"type", check.type}}), check.is_good);
  return out.take();
}

}  // namespace coracle::api
