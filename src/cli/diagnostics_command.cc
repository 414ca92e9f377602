// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle diagnostics`: the state of this device as text, without credentials. It needs none of
// the usual tools, which small images lack.
#include <cerrno>
#include <cstdio>

#include <sys/klog.h>

#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/io/run_program.h"
#include "cli/remote/terminal_text.h"
#include "config/option_values.h"
#include "config/release.h"
#include "port/host_network.h"
#include "port/linux/machine.h"
#include "port/linux/nft/ruleset_text.h"
#include "port/linux/os_error.h"

namespace coracle::cli {

namespace {

constexpr std::string_view kDiagnosticFiles =
    "/proc/version /etc/os-release /proc/uptime /proc/loadavg /proc/meminfo /proc/pressure/memory "
    "/proc/pressure/io /proc/net/dev /etc/resolv.conf /proc/diskstats";

void print_section(std::string_view title, const Result<std::string>& content) {
  std::string text =
      join({"## ", title, "\n", trim(content ? *content : content.error().message), "\n\n"});
  print(take_terminal_text(text));
  static_cast<void>(std::fflush(stdout));  // The next section may hang.
}

std::string given_options_text(const Config& config) {
  std::string text;
  for (const Option& option : options()) {
    const std::string value = public_value(config, option);
    if (is_given(config, option.name) && value != "/dev/null")
      text += join({option.name, ": ", value, "\n"});
  }
  return text;
}

Result<std::string> links_and_routes_text(port::HostNetwork& network) {
  const port::NetworkState state = TRY(network.read_state());
  std::string text;
  for (const port::LinkState& link : state.links) {
    text += join({"link ", link.name, link.is_up ? " up" : " down",
                  link.has_carrier ? "" : " no-carrier", " mtu ", std::to_string(link.mtu),
                  link.master.empty() ? "" : " master ", link.master});
    for (const Cidr& address : link.addresses)
      text += " " + address.text();
    text += "\n";
  }
  for (const port::RouteState& route : state.routes)
    text += join({"route ", route.destination.text(),
                  route.gateway ? " via " + route.gateway->text() : "", " dev ", route.link,
                  " metric ", std::to_string(route.metric), "\n"});
  return text;
}

// Mount options can hold passwords, so only the first, ro or rw, is shown.
Result<std::string> mounts_text(port::Disk& disk) {
  const std::string mounts = TRY(disk.read_file("/proc/self/mounts"));
  std::string text;
  for (const std::string_view line : split(mounts, '\n'))
    text += join({line.substr(0, line.find(',')), "\n"});
  return text;
}

// The kernel's command line can hold a join token, and the kernel repeats it.
Result<std::string> kernel_log_text() {
  constexpr int kReadAll = 3;
  std::string log(64 * 1024, '\0');
  const int got = ::klogctl(kReadAll, log.data(), static_cast<int>(log.size()));
  if (got < 0) return port_linux::os_error(errno, "syslog");
  log.resize(static_cast<size_t>(got));
  std::string text;
  for (const std::string_view line : split(log, '\n')) {
    const bool has_options = line.find("ommand line") != std::string_view::npos ||
                             (line.find("coracle.") != std::string_view::npos &&
                              line.find("coracle.service") == std::string_view::npos);
    if (!has_options) text += join({line, "\n"});
  }
  return text;
}

Result<std::string> space_text(port::Disk& disk, const std::string& directory) {
  const port::Space space = TRY(disk.space(directory));
  return join({std::to_string(space.available >> 20), " of ", std::to_string(space.total >> 20),
               " MiB and ", std::to_string(space.inodes_free), " of ", std::to_string(space.inodes),
               " inodes are free", space.read_only ? "; read-only" : ""});
}

}  // namespace

Result<int> run_diagnostics(const Arguments& arguments) {
  const Config& config = arguments.config;
  port_linux::Machine machine;
  port::Disk& disk = machine.disk();
  print_section("version", join({kRelease.version, " ", kSource.commit}));
  print_section("time", rfc3339(machine.clock().wall()));
  print_section("options", given_options_text(config));
  for (const std::string_view path : split(kDiagnosticFiles, ' '))
    print_section(path, disk.read_file(std::string(path)));
  print_section("links and routes", links_and_routes_text(machine.host_network()));
  const Result<std::string> rules = run_program({{"nft", "list", "ruleset"}});
  print_section("nftables rules", rules ? rules : port_linux::ruleset_text());
  print_section("kernel log", kernel_log_text());
  print_section("mounts", mounts_text(disk));
  for (const std::string* directory : {&config.run_dir, &config.data_dir})
    print_section("disk of " + *directory, space_text(disk, *directory));
  return 0;
}

}  // namespace coracle::cli
