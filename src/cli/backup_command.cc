// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle backup FILE` asks the running server; `coracle backup verify FILE` and `coracle restore
// FILE` need none.
#include "base/bytes.h"
#include "base/log.h"
#include "cli/cli.h"
#include "cluster/recovery/restore.h"
#include "config/layout.h"
#include "control/control.h"

namespace coracle::cli {

Result<int> run_backup(const Arguments& arguments) {
  const std::vector<std::string>& words = arguments.positional;
  const bool verifies = words[0] == "verify";
  if (words.size() != (verifies ? 2 : 1))
    return fail(Code::kBadRequest, "usage: coracle backup FILE | verify FILE");
  port_linux::Machine machine;
  const std::string path = TRY(absolute_path(machine.disk(), words.back()));
  if (verifies) {
    print(TRY(cluster::verify_backup(machine, arguments.config, path)));
  } else {
    print(TRY(control::ask_daemon(machine, control::control_path(arguments.config.run_dir),
                                  {"backup", path})));
  }
  return 0;
}

Result<int> run_restore(const Arguments& arguments) {
  set_log_level(Level::kWarn);
  port_linux::Machine machine;
  const Config& config = arguments.config;
  store::Member self;
  self.name = TRY(make_layout(config, machine.disk(), machine.links())).node_name;
  print(TRY(cluster::restore_cluster(machine, config, self, arguments.positional[0])));
  return 0;
}

}  // namespace coracle::cli
