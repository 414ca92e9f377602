// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle version`.
#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/io/json_output.h"
#include "config/release.h"
#include "json/tree.h"
#include "pki/library.h"

namespace coracle::cli {

Result<int> run_version(const Arguments& arguments) {
  constexpr std::string_view kApiVersion = "v1.36";
  const std::string_view version = &kRelease.version[0];
  if (!wants_json(arguments.config)) {
    print(join({"coracle ", version, " (Kubernetes API ", kApiVersion, "), commit ",
                short_commit(kSource.commit), "\n"}));
    return 0;
  }
  json::Tree tree;
  const json::Node report = tree.make_object();
  report.set("version", version);
  report.set("kubernetesVersion", kApiVersion);
  report.set("gitCommit", kSource.commit);
  report.set("commitDate", kSource.date);
  report.set("mbedtlsVersion", pki::library_version());
  print_json(report);
  return 0;
}

}  // namespace coracle::cli
