// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/device_settings.h"

#include <utility>

#include "base/bytes.h"

namespace coracle {

Result<node::DeviceOptions> device_options(const Config& config) {
  node::DeviceOptions options;
  options.data_directory = config.data_dir;
  options.run_directory = config.run_dir;
  for (const std::string& option : config.device) {
    node::DevicePattern pattern = TRY(node::parse_device_pattern(option));
    options.patterns.push_back(std::move(pattern));
  }
  for (const std::string& each : config.cdi_spec_dir) {
    if (!each.starts_with('/'))
      return fail(Code::kBadRequest,
                  join({"cdi-spec-dir: \"", each, "\" is not an absolute path"}));
  }
  if (!config.cdi_spec_dir.empty()) options.cdi_directories = config.cdi_spec_dir;
  std::string_view directory = config.device_plugin_dir;
  if (directory == "none") return options;
  // The kubelet's path exists once on a machine, and a daemon with another cgroup is not alone.
  options.listens_at_start = !directory.empty() || config.cgroup_parent == "coracle";
  if (directory.empty()) directory = "/var/lib/kubelet/device-plugins";
  while (directory.ends_with('/'))
    directory.remove_suffix(1);
  if (!directory.starts_with('/')) {
    return fail(Code::kBadRequest,
                join({"device-plugin-dir: invalid value \"", config.device_plugin_dir,
                      "\": use the absolute path of a directory, or none"}));
  }
  options.plugin_directory = directory;
  return options;
}

}  // namespace coracle
