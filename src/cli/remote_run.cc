// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/remote_run.h"

#include <algorithm>
#include <cstdio>

#include <unistd.h>

#include "backup/cli/backup_source.h"
#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/image_record.h"
#include "cli/io/archive_file.h"
#include "cli/io/pause.h"
#include "cli/io/progress_bar.h"
#include "cli/remote/command_call.h"
#include "cli/remote/terminal_text.h"
#include "cli/retire/retirement.h"
#include "config/option_values.h"
#include "control/credential_handler.h"
#include "json/tree.h"
#include "pki/certificate.h"
#include "pki/integrity.h"
#include "pki/join_token.h"

namespace coracle::cli {

namespace {

using api::RemoteCommand;

constexpr std::string_view kClientFlags =
    "kubeconfig context node server config boot-config kernel-cmdline data-dir run-dir pid-file";

constexpr Duration kMentionSilenceAfter = seconds(25);

bool has_client_file(const RemoteCommand& command) {
  return command.is(RemoteCommand::kUploads) || command.is(RemoteCommand::kDownloads);
}

Result<> refuse_device_flags(const RemoteCommand& command, std::span<const std::string> words) {
  for (const std::string_view word : words) {
    if (!word.starts_with("--")) continue;
    const std::string_view name = word.substr(0, word.find('=')).substr(2);
    if (!has_word(kClientFlags, ' ', name) && !has_word(command.flags, ' ', name))
      return fail(Code::kBadRequest,
                  join({"flag --", name, " is not supported by this command through the API"}));
  }
  return {};
}

CommandRequest command_request(const RemoteCommand& command, const Arguments& arguments) {
  const Config& config = arguments.config;
  CommandRequest request{config.node, command.name()};
  request.shows_progress = ::isatty(STDERR_FILENO) != 0 && !has_client_file(command);
  request.arguments.assign(arguments.positional.begin() + (command.subcommand.empty() ? 0 : 1),
                           arguments.positional.end() - (has_client_file(command) ? 1 : 0));
  if (request.command == "token-revoke") {  // The audit log has the arguments.
    if (const auto token = pki::parse_join_token(request.arguments[0]))
      request.arguments[0] = token->id;
  }
  for (const Option& option : options()) {
    if (!has_word(command.flags, ' ', option.name) || !is_given(config, option.name)) continue;
    for (const std::string& value : option_values(config, option))
      request.arguments.push_back(join({"--", option.name, "=", value}));
  }
  return request;
}

void use_kubeconfig_defaults(const ApiSession& session, bool names_claim, Config& config) {
  if (config.server.empty()) {
    config.server = session.url();
    config.given.emplace_back("server");
  }
  if (config.claim_namespace.empty() && names_claim && !session.default_namespace().empty()) {
    config.claim_namespace = session.default_namespace();
    config.given.emplace_back("namespace");
  }
}

// `status` and `token` also work as ordinary requests, for users who were given just those rights.
// Whoever may use Secrets in order to run Pods, as with the role edit, was not given that right for
// join tokens.
bool runs_as_requests(ApiSession& session, const RemoteCommand& command, int status) {
  if (command.is(RemoteCommand::kDirect)) return status == 200 || status == 404;
  if (status != 403 || (command.verb != "status" && command.verb != "token")) return false;
  const auto may = [&](std::string_view attributes) {
    http::Request review =
        session.new_request("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews");
    review.body = join({R"({"spec":{"resourceAttributes":{)", attributes, "}}}"});
    const Result<std::string> answer = session.ask(review);
    json::Tree tree;
    return answer && tree.parse(*answer) && tree.root()["status"]["allowed"].boolean();
  };
  if (command.verb == "status") return may(R"("resource":"nodes","verb":"list")");
  const std::string_view verb = command.subcommand == "revoke" ? "delete" : command.subcommand;
  return may(join({R"("namespace":"kube-system","resource":"secrets","verb":")", verb, "\""})) &&
         !may(R"("namespace":"kube-system","resource":"pods","verb":"create")");
}

// Moves the bytes of a call that has started, until it is over.
Result<int> exchange_streams(port_linux::Machine& machine,
                             CommandCall& call,
                             ArchiveInput& input,
                             ArchiveOutput* output,
                             std::string* printed = nullptr) {
  ProgressBar progress;
  std::string buffer(input.bytes != nullptr ? 16 * 1024 : 0, '\0');
  Mono active = machine.clock().now();
  bool has_printed = false;
  for (uint64_t bytes = 0;; machine.run()) {
    has_printed = has_printed || call.is_over() || !call.output.empty() || !call.errors.empty();
    if (input.bytes != nullptr && call.input_capacity() > 0) active = machine.clock().now();
    if (machine.clock().now() - active > kMentionSilenceAfter && !std::exchange(has_printed, true))
      call.errors =
          join({"still running on ", call.node(),
                "; if this takes too long, `coracle health` there shows whether its disk hangs\n"});
    if (output != nullptr) {
      TRY(output->write(call.output));
      progress.show_bytes(bytes += std::exchange(call.output, {}).size(), 0);
    }
    if (!call.output.empty() || !call.errors.empty()) progress.erase();
    const std::string text = take_terminal_text(call.output);
    print(text);
    if (printed != nullptr) *printed += text;
    if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) return 1;  // the caller reports why
    print_error(take_terminal_text(call.errors, true));
    if (call.is_over()) return call.exit_status();
    while (input.bytes != nullptr && call.input_capacity() > 0) {
      const size_t wanted = std::min(buffer.size(), call.input_capacity());
      const size_t got = TRY(input.bytes->read(buffer.data(), wanted));
      call.send_input({buffer.data(), got});
      progress.show_bytes(bytes += got, input.size);
      if (got == 0) input.bytes.reset();
    }
  }
}

Result<int> follow_image_load(port_linux::Machine& machine,
                              ApiSession& session,
                              CommandCall& call,
                              ArchiveInput& input) {
  std::string printed;
  const int status = TRY(exchange_streams(machine, call, input, nullptr, &printed));
  if (status != 0) return status;
  if (const Result<> recorded = record_loaded_images(machine, session, call.node(), printed);
      !recorded)
    print_error(join({"warning: other nodes will not take the image from this one: ",
                      recorded.error().message, "\n"}));
  return 0;
}

Result<int> follow_call(port_linux::Machine& machine,
                        ApiSession& session,
                        CommandCall& call,
                        const RemoteCommand& command,
                        const std::string& file) {
  if (is_s3_url(file))
    return fail(Code::kBadRequest, "an s3:// URL is not supported here; name a file");
  ArchiveInput input;
  if (command.is(RemoteCommand::kUploads)) input = TRY(open_archive_file(file));
  if (command.name() == "image-load") return follow_image_load(machine, session, call, input);
  if (!command.is(RemoteCommand::kDownloads))
    return exchange_streams(machine, call, input, nullptr);
  ArchiveOutput output(file);
  TRY(output.open());
  const int status = TRY(exchange_streams(machine, call, input, &output));
  if (status != 0) return status;
  TRY(output.commit(machine.disk()));
  if (file != "-") print_error(join({"wrote ", file, "\n"}));
  return 0;
}

// The new administrator's kubeconfig would exist only on the servers.
Result<> refuse_own_revocation(ApiSession& session,
                               const RemoteCommand& command,
                               const Arguments& arguments) {
  if (command.name() == "node-revoke" && !arguments.config.force)
    return check_own_certificate(session, arguments.positional[1]);
  if (command.name() != "credential-revoke" || arguments.config.force) return {};
  const std::string& subject = arguments.positional[1];
  const Result<pki::CertificateFacts> own = pki::read_certificate(session.certificate_pem());
  const Result<std::string> serial = pki::serial_number(session.certificate_pem());
  if (!own || !serial ||
      (subject != own->common_name && subject != serial->substr(0, control::kCredentialIdLength)))
    return {};
  return fail(Code::kConflict,
              "this would revoke the kubeconfig in use; first switch to one from `coracle "
              "kubeconfig --user NAME --group system:masters`, or add --force");
}

// No value: the command is to run in this process.
Result<std::optional<int>> call_device(const RemoteCommand& command, Arguments& arguments) {
  Config& config = arguments.config;
  port_linux::Machine machine;
  Config connection = config;
  if (command.verb == "kubeconfig") connection.server.clear();  // It is for the new file.
  const std::unique_ptr<ApiSession> session = TRY(ApiSession::open(machine, connection));
  TRY(refuse_own_revocation(*session, command, arguments));
  pause(machine, {});  // The loop's time has stood still while a credential plugin ran.
  use_kubeconfig_defaults(*session, arguments.positional.size() > 1, config);
  CommandCall call(machine, *session, command_request(command, arguments));
  while (!call.has_started() && !call.is_over())
    machine.run();
  if (!call.has_started()) {
    if (config.node.empty() && runs_as_requests(*session, command, call.status()))
      return std::optional<int>();
    return call.exit_status().error();
  }
  if (command.is(RemoteCommand::kPerDevice) && config.node.empty())
    print_error(join({"on server ", call.node(), "; --node chooses another device\n"}));
  Result<int> status = follow_call(machine, *session, call, command,
                                   has_client_file(command) ? arguments.positional.back() : "");
  if (!status && !call.exit_status() && !command.is(RemoteCommand::kReadOnly))
    status.error().message += "; the command may have taken effect";
  return std::optional(TRY(std::move(status)));
}

}  // namespace

Result<int> run_remotely(const Verb& verb,
                         const RemoteCommand& command,
                         Arguments arguments,
                         std::span<const std::string> words) {
  if (!command.is(RemoteCommand::kDirect)) TRY(refuse_device_flags(command, words));
  if (has_client_file(command) && arguments.positional.back().empty())
    return usage_error(verb, arguments.positional);
  const std::optional<int> status = TRY(call_device(command, arguments));
  if (status) return *status;
  // The cluster of the kubeconfig need not be that of a daemon on this machine.
  arguments.config.run_dir = "/dev/null";
  return verb.run(arguments);
}

}  // namespace coracle::cli
