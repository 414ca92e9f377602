// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle update status`: the progress of UpdatePlans.
#include "api/kinds/update/update_plan.h"
#include "base/bytes.h"
#include "cli/io/json_output.h"
#include "cli/io/printable.h"
#include "cli/remote/api_session.h"
#include "cli/remote/paged_list.h"
#include "update/cli/commands.h"

namespace coracle::cli {
namespace {

void print_update_row(std::string_view node, std::string_view state, std::string_view message) {
  const std::string row = join({control::cell(node, 24), control::cell(state, 13), message});
  print(join({"  ", printable(trim(row)), "\n"}));
}

void print_update_plan(json::Node status) {
  const int64_t nodes = status["nodes"].integer();
  const int64_t updated = status["updated"].integer();
  print(join({printable(join({status["name"].string(), ": ", status["phase"].string()})), ", ",
              std::to_string(updated), " of ", std::to_string(nodes), " nodes updated\n"}));
  if (status["message"]) print_update_row(status["message"].string(), {}, {});
  if (status["phase"].string() == api::kUpdateStopped)
    print("  To continue, raise spec.retry, or name a bundle with another digest.\n");
  const json::Node pending = status["pending"];
  if (pending.size() == 0) return;
  print_update_row("NODE", "STATE", "MESSAGE");
  for (const json::Node node : pending)
    print_update_row(node["name"].string(), node["state"].string(), node["message"].string());
  const int64_t unlisted = nodes - updated - static_cast<int64_t>(pending.size());
  if (unlisted > 0) print(join({"  and ", std::to_string(unlisted), " more\n"}));
}

}  // namespace

Result<int> run_update(const Arguments& arguments) {
  port_linux::Machine machine;
  const auto session = TRY(ApiSession::open(machine, arguments.config));
  json::Tree tree;
  const std::string_view wanted =
      arguments.positional.size() > 1 ? std::string_view(arguments.positional[1]) : "";
  const json::Node report = tree.detached_object();
  const json::Node plans = report.array("items");
  for (PagedList list(*session, {"/apis/coracle.io/v1/updateplans"});;) {
    if (!TRY(list.next())) break;
    for (const json::Node plan : list.items()) {
      const json::Node name = plan["metadata"]["name"];
      if (wanted.empty() || name.string() == wanted)
        plans.append(plan.object("status")).prepend("name", name);
    }
  }
  if (plans.size() == 0 && !wanted.empty())
    return fail(Code::kNotFound, join({"there is no update plan \"", wanted, "\""}));
  if (wants_json(arguments.config)) {
    print_json(report);
    return 0;
  }
  if (plans.size() == 0) print("There is no update plan.\n");
  for (const json::Node status : plans)
    print_update_plan(status);
  return 0;
}

}  // namespace coracle::cli
