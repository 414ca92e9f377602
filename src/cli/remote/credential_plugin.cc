// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/remote/credential_plugin.h"

#include <unistd.h>

#include "base/bytes.h"
#include "cli/io/run_program.h"

namespace coracle::cli {

Result<> run_credential_plugin(json::Node cluster, json::Node user) {
  const json::Node exec = user["exec"];
  const std::string name = join({"credential plugin ", exec["command"].string()});
  ProgramCall call{{std::string(exec["command"].string())}};
  for (const json::Node argument : exec["args"])
    call.arguments.emplace_back(argument.string());
  for (const json::Node variable : exec["env"])
    call.environment.push_back(join({variable["name"].string(), "=", variable["value"].string()}));
  const std::string_view mode = exec["interactiveMode"].string();
  call.keeps_input = mode != "Never" && ::isatty(STDIN_FILENO) != 0;
  if (mode == "Always" && !call.keeps_input)
    return fail(Code::kUnavailable, name + " needs a terminal");

  json::Tree tree;
  const json::Node info = tree.make_object();
  info.set("apiVersion", exec["apiVersion"]);
  info.set("kind", "ExecCredential");
  info.object("spec").set("interactive", call.keeps_input);
  for (const std::string_view field : {"server", "tls-server-name", "certificate-authority-data"}) {
    if (exec["provideClusterInfo"].string() == "true")
      info["spec"].object("cluster").set(field, cluster[field]);
  }
  call.environment.push_back("KUBERNETES_EXEC_INFO=" + json::write(info));

  const std::string output = TRY(run_program(call).with("credential plugin"));
  const json::Node status = TRY(tree.parse_yaml_as_text(output).with(name))["status"];
  if (status["token"].string().empty() && !status["clientKeyData"])
    return fail(Code::kUnavailable, name + " has printed no token and no certificate");
  user.remove("exec");
  user.set("token", status["token"]);
  if (!status["clientKeyData"]) return {};
  user.set("client-certificate-data", base64(status["clientCertificateData"].string()));
  user.set("client-key-data", base64(status["clientKeyData"].string()));
  return {};
}

}  // namespace coracle::cli
