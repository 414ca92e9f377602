// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle image`: asks the running daemon; without one it works on the store itself.
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "base/bytes.h"
#include "base/log.h"
#include "base/owned.h"
#include "cli/cli.h"
#include "cli/command_table.h"
#include "cli/io/json_output.h"
#include "cli/io/pause.h"
#include "cli/io/progress_bar.h"
#include "config/image_settings.h"
#include "control/local_image_store.h"
#include "node/agent.h"

namespace coracle::cli {

namespace {

using Access = control::LocalImageStore::Access;

constexpr Duration kAskAgain = milliseconds(100);
constexpr size_t kAsksMost = 100;

bool daemon_lives(port_linux::Machine& machine, const std::string& pid_file) {
  const auto text = machine.disk().read_file(pid_file);
  const auto pid = text ? parse_unsigned(trim(*text)) : std::nullopt;
  return pid && machine.processes().start_time(static_cast<int64_t>(*pid));
}

// A daemon that is starting is waited for: it may have looked through the store already and would
// not know what is loaded beside it. One that waits itself, for servers to join, has not.
Result<std::string> ask_patiently(port_linux::Machine& machine,
                                  const Config& config,
                                  const std::vector<std::string>& words) {
  for (size_t asked = 1;; ++asked) {
    Result<std::string> answer =
        control::ask_daemon(machine, control::control_path(config.run_dir), words);
    const bool is_absent = !answer && answer.error().code == Code::kNotFound;
    if (!is_absent || asked == kAsksMost || !daemon_lives(machine, config.pid_file)) return answer;
    pause(machine, kAskAgain);
  }
}

Result<> copy_stream(std::FILE* from, port::File& to, node::SpaceGuard& space) {
  std::array<char, 64 * 1024> buffer;
  while (const size_t got = std::fread(buffer.data(), 1, buffer.size(), from)) {
    TRY(space.charge(got));
    TRY(to.append({buffer.data(), got}));
  }
  if (std::ferror(from) != 0) return fail(Code::kIo, std::strerror(errno));
  if (TRY(to.size()) == 0) return fail(Code::kIo, "the input is empty");
  return {};
}

void close_stream(std::FILE* stream) {
  if (stream != stdin) static_cast<void>(std::fclose(stream));
}

class ImageCommand {
 public:
  ImageCommand(port_linux::Machine& machine, const Config& config, node::ImageOptions options)
      : machine_(machine),
        disk_(machine.disk()),
        config_(config),
        options_(std::move(options)) {}

  Result<std::string> run_on_node(const std::string& verb, const std::string& argument);
  Result<std::string> unpack_for_firmware(const std::string& path);

 private:
  Result<> open_store(Access access);
  Result<std::string> ask(const std::vector<std::string>& words);
  Result<std::string> load(const std::string& path);
  Result<std::string> load_file(const std::string& path);
  Result<std::string> load_stream(const std::string& path);

  port_linux::Machine& machine_;
  port::Disk& disk_;
  const Config& config_;
  node::ImageOptions options_;
  std::unique_ptr<control::LocalImageStore> store_;  // null: the daemon is asked
};

Result<std::string> ImageCommand::run_on_node(const std::string& verb,
                                              const std::string& argument) {
  Result<std::string> listing = ask_patiently(machine_, config_, {"image", "ls"});
  if (!listing && listing.error().code == Code::kNotFound) {
    if (verb == "rm" || verb == "prune")
      return fail(Code::kUnavailable, verb +
                                          " needs the running server or agent to determine which "
                                          "images Pods use; start it first");
    if (verb == "pull") TRY(check_image_settings(disk_, config_));
    TRY(open_store(verb == "ls" ? Access::kRead : Access::kChange));
  } else if (!listing) {
    return listing;
  } else if (verb == "ls") {
    return wants_json(config_) ? ask_for_json(machine_, config_, {"image", "ls"}) : listing;
  }
  if (wants_json(config_)) return ask({std::string(control::kJsonPrefix), "image", "ls"});
  if (verb == "load") return load(argument);
  if (argument.empty()) return ask({"image", verb});
  return ask({"image", verb, argument});
}

Result<std::string> ImageCommand::unpack_for_firmware(const std::string& path) {
  if (config_.firmware_dir.empty())
    return fail(Code::kBadRequest, "firmware-dir must not be empty");
  options_ = {.directory = config_.firmware_dir, .platform = options_.platform};
  // The directories above it belong to the firmware's root file system, and are for everyone.
  TRY(disk_.make_directories(options_.directory, 0755));
  TRY(open_store(Access::kChange));
  return load(path);
}

Result<> ImageCommand::open_store(Access access) {
  store_ = std::make_unique<control::LocalImageStore>(machine_, options_);
  TRY(store_->open(access));
  set_log_level(Level::kError);  // The answer says what the daemon would log.
  return {};
}

Result<std::string> ImageCommand::ask(const std::vector<std::string>& words) {
  ProgressBar progress;
  if (store_ != nullptr) return store_->ask(words, {&progress, &ProgressBar::on_notice});
  return control::ask_daemon(machine_, control::control_path(config_.run_dir), words,
                             {&progress, &ProgressBar::on_notice});
}

Result<std::string> ImageCommand::load(const std::string& path) {
  if (path == "-" || path == "/dev/stdin") return load_stream("-");
  if (TRY(disk_.stat(path)).type == port::FileType::kFifo) return load_stream(path);
  return load_file(TRY(absolute_path(disk_, path)));
}

Result<std::string> ImageCommand::load_file(const std::string& path) {
  return ask({"image", "load", path, config_.image_name, config_.platform});
}

// An archive is read in an order of its own, so a stream is first copied into the store's tmp/.
Result<std::string> ImageCommand::load_stream(const std::string& path) {
  const Owned<std::FILE, close_stream> stream(path == "-" ? stdin : std::fopen(path.c_str(), "re"));
  if (stream == nullptr) return fail(Code::kIo, join({path, ": ", std::strerror(errno)}));
  const node::StorePaths paths{options_.directory};
  const std::string copy = paths.temporary(machine_.random());
  const auto file = TRY(disk_.open(copy, port::OpenMode::kCreateNew));
  node::SpaceGuard space(disk_, paths.root, node::space_reserve(disk_, options_));
  Result<> copied =
      copy_stream(stream.get(), *file, space).with(path == "-" ? "standard input" : path);
  Result<std::string> answer = copied ? load_file(copy) : std::move(copied).error();
  static_cast<void>(disk_.remove(copy));
  return answer;
}

Result<> check_usage(const std::vector<std::string>& words, const Config& config) {
  const std::string& verb = words[0];
  const bool loads = verb == "load" || verb == "unpack";
  if (words.back().empty()) return usage_error(*find_verb("image"), words);
  if (!loads && (!config.image_name.empty() || !config.platform.empty()))
    return fail(Code::kBadRequest, "--name and --platform are options of load and unpack");
  if (!config.image_name.empty()) TRY(api::parse_image_reference(config.image_name));
  if (!config.platform.empty()) TRY(node::parse_platform(config.platform));
  return {};
}

}  // namespace

Result<int> run_image(const Arguments& arguments) {
  const Config& config = arguments.config;
  const std::vector<std::string>& words = arguments.positional;
  TRY(check_usage(words, config));
  port_linux::Machine machine;
  node::AgentOptions settings;
  TRY(apply_image_settings(config, settings));
  ImageCommand command(machine, config, node::image_options(machine.disk(), settings));
  const std::string argument = words.size() == 2 ? words[1] : "";
  const std::string answer = TRY(words[0] == "unpack" ? command.unpack_for_firmware(argument)
                                                      : command.run_on_node(words[0], argument));
  if (wants_json(config))
    TRY(print_json(answer));
  else
    print(answer);
  return 0;
}

}  // namespace coracle::cli
