// SPDX-License-Identifier: GPL-2.0-or-later
#include "control/runtime_version.h"

#include <optional>

#include "base/bytes.h"

namespace coracle::control {

namespace {

constexpr size_t kVersionBytesMax = 4096;
constexpr Duration kPatience = seconds(5);
constexpr const char* kPlaces[] = {"/usr/bin/crun", "/usr/local/bin/crun", "/usr/sbin/crun",
                                   "/bin/crun"};

// "crun version 1.8.1\n..." -> "1.8.1"
std::string parse_version(std::string_view output) {
  constexpr std::string_view kMark = "version ";
  const size_t at = output.find(kMark);
  if (at == std::string_view::npos) return "unknown";
  const std::string_view rest = output.substr(at + kMark.size());
  return std::string(rest.substr(0, rest.find_first_of(" \n")));
}

}  // namespace

void RuntimeVersionQuery::start(std::string crun,
                                const std::string& directory,
                                Callback<std::string> done) {
  port::Disk& disk = machine_.disk();
  for (const char* place : kPlaces) {
    if (crun.empty() && disk.stat(place)) crun = place;
  }
  const auto stat = disk.stat(crun);
  if (!stat) return done.complete("unknown");
  stamp_ =
      join({crun, " ", std::to_string(stat->size), " ", std::to_string(stat->modified.ns), " "});
  path_ = directory + "/runtime-version";
  const auto known = disk.read_file(path_, kVersionBytesMax);
  if (known && known->starts_with(stamp_)) return done.complete(known->substr(stamp_.size()));
  port::SpawnOptions options;
  options.arguments = {crun, "--version"};
  options.capture_output = true;
  auto process = machine_.processes().spawn(options, *this);
  if (!process) return done.complete("unknown");
  process_ = std::move(*process);
  done_ = std::move(done);
  timer_->arm(machine_.clock().now() + kPatience);
}

void RuntimeVersionQuery::on_output(std::string_view bytes) {
  output_ += bytes.substr(0, kVersionBytesMax - output_.size());
}

void RuntimeVersionQuery::on_alarm(port::Timer&) {
  process_.reset();
  std::string version = parse_version(output_);
  // The file only saves time, so its loss is harmless.
  static_cast<void>(machine_.disk().write_file(path_, stamp_ + version, 0600));
  done_.complete(std::move(version));
}

std::string runtime_version(port_linux::Machine& machine,
                            const std::string& crun,
                            const std::string& directory) {
  std::optional<std::string> version;
  bool is_waiting = false;
  RuntimeVersionQuery query(machine);
  query.start(crun, directory, [&](std::string found) {
    version = std::move(found);
    if (is_waiting) machine.stop();
  });
  is_waiting = !version;
  if (is_waiting) machine.run();
  return version.value_or("unknown");
}

}  // namespace coracle::control
