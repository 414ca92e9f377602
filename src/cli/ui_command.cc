// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle ui`: the server is in ui/, and the page in ui/page/.
#include <cstdio>

#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/io/run_program.h"
#include "cli/ui/page_server.h"
#include "config/environment.h"

namespace coracle::cli {

Result<int> run_ui(const Arguments& arguments) {
  const Config& config = arguments.config;
  port_linux::Machine machine;
  std::unique_ptr<ApiSession> session = TRY(ApiSession::open(machine, config));
  print_error(
      join({"The status of ", session->url(), " is at this address until you press Ctrl-C:\n"}));
  PageServer server(machine, std::move(session), config);
  TRY(server.listen(static_cast<uint16_t>(config.ui_port)));
  print(server.url() + "\n");
  static_cast<void>(std::fflush(stdout));
  const bool has_desktop =
      !environment_variable("DISPLAY").empty() || !environment_variable("WAYLAND_DISPLAY").empty();
  if (has_desktop && !config.no_browser) {
    const Result<std::string> opened =
        run_program({.arguments = {"xdg-open", server.single_use_url()}, .waits = false});
    if (!opened)
      print_error(join({"warning: cannot open a browser: ", opened.error().message, "\n"}));
  }
  machine.run();
  return 0;
}

}  // namespace coracle::cli
