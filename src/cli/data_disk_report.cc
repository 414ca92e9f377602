// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/data_disk_report.h"

#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/io/json_output.h"
#include "port/linux/check/data_disk_check.h"

namespace coracle::cli {

Result<> report_data_disk(const Config& config) {
  const port_linux::Finding disk = port_linux::check_writable_without_writing(config.data_dir);
  if (disk.present) return {};
  const std::string text = join({disk.detail, "\nremedy: ", disk.remedy});
  if (disk.has_timed_out) return fail(Code::kUnavailable, text);
  (wants_json(config) ? print_error : print)(join({"warning: ", text, "\n\n"}));
  return {};
}

}  // namespace coracle::cli
