// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle support-bundle`: the parts are in support/.
#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/io/archive_file.h"
#include "cli/support/device_collection.h"
#include "cli/support/object_collection.h"

namespace coracle::cli {

Result<int> run_support_bundle(const Arguments& arguments) {
  port_linux::Machine machine;
  const std::unique_ptr<ApiSession> session = TRY(ApiSession::open(machine, arguments.config));
  const std::string version = TRY(session->get("/version"));
  if (const auto nodes = session->get("/api/v1/nodes", "resourceVersion=0&limit=1");
      session->status() == 401 || session->status() == 403)
    return nodes.error();
  const Wall now = machine.clock().wall();
  std::string path = join({"coracle-support-", rfc3339(now), ".tar.gz"});
  std::erase(path, ':');
  if (!arguments.positional.empty()) path = arguments.positional[0];
  ArchiveOutput output(path);
  TRY(output.open());

  Bundle bundle(now);
  print_error("reading the cluster's objects\n");
  std::set<std::string> nodes = collect_objects(*session, bundle);
  bundle.add_file("cluster/version.json", version);
  if (const Result<std::string> metrics = session->get("/metrics", {}, "text/plain"))
    bundle.add_file("cluster/metrics.txt", bundle.redactor().scrub(*metrics));
  else
    bundle.report(Bundle::kNotCollected, "metrics", metrics.error().message);
  collect_from_devices(machine, *session, std::move(nodes), arguments.config.node, bundle);
  TRY(output.write(bundle.archive()));
  TRY(output.commit(machine.disk()));
  if (path != "-") print(join({bundle.summary(), "\nwrote ", path, "\n"}));
  return 0;
}

}  // namespace coracle::cli
