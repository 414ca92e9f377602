// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/crun_runtime.h"

#include "api/pod/runtime_handler.h"
#include "base/bytes.h"
#include "node/runtime/container_start.h"

namespace coracle::node {

namespace {

constexpr size_t kConfigBytesMax = size_t{4} << 20;

void add_terminal_type(json::Node environment) {
  for (const json::Node line : environment) {
    if (line.string().starts_with("TERM=")) return;
  }
  environment.append("TERM=xterm");
}

// The OCI process of the bundle, with its user, environment and capabilities, but other arguments.
Result<std::string> joining_process(port::Disk& disk,
                                    const std::string& bundle,
                                    const std::vector<std::string>& words,
                                    bool terminal) {
  const std::string text = TRY(disk.read_file(bundle + "/config.json", kConfigBytesMax));
  json::Tree tree;
  const json::Node process = TRY(tree.parse(text))["process"];
  process.set("terminal", terminal);
  const json::Node arguments = process.array("args");
  arguments.clear();
  for (const std::string& word : words)
    arguments.append(std::string_view(word));
  if (terminal) add_terminal_type(process.array("env"));
  return json::write(process);
}

class CrunContainer final : public PendingContainer {
 public:
  explicit CrunContainer(ShimFacts shim) : shim_(std::move(shim)) {}

  int64_t volume_pid() const override { return shim_.pid; }
  Result<PreparedContainer> prepare(const ContainerConfig& config) override {
    PreparedBundle bundle = TRY(prepare_bundle(config, shim_));
    request_ = std::move(bundle.start);
    return std::move(bundle.container);
  }
  const port::ContainerStart& request() const { return request_; }

 private:
  const ShimFacts shim_;
  port::ContainerStart request_;
};

class CrunSandbox final : public RuntimeSandbox, port::SandboxEvents {
 public:
  CrunSandbox(port::Disk& disk,
              PodDirectories directories,
              std::shared_ptr<port::Runtime> crun,
              SandboxListener& listener)
      : disk_(disk),
        directories_(std::move(directories)),
        crun_(std::move(crun)),
        listener_(listener) {}

  Result<> create(port::Sandboxes& shims, const SandboxConfig& config) {
    const json::Node spec = config.pod["spec"];
    const port::SandboxOptions options{.directory = directories_.data + "/sandbox",
                                       .hostname = config.hostname,
                                       .host_network = spec["hostNetwork"].boolean(),
                                       .host_ipc = spec["hostIPC"].boolean(),
                                       .share_processes = spec["shareProcessNamespace"].boolean(),
                                       .mounts = config.mounts};
    shim_ = TRY(shims.create(options, *this));
    return {};
  }
  Result<> adopt(port::Sandboxes& shims) {
    shim_ = TRY(shims.adopt(directories_.data + "/sandbox", *this));
    return {};
  }

  std::string network_namespace() const override { return port::network_namespace_of(pid()); }
  int64_t pid() const override { return shim_->pid(); }
  std::unique_ptr<PendingContainer> new_container() const override {
    return std::make_unique<CrunContainer>(ShimFacts{pid(), shim_->first_pid(), crun_});
  }
  void start(PendingContainer& container) override {
    const port::ContainerStart& request = static_cast<CrunContainer&>(container).request();
    ASSERT(!request.id.empty());
    shim_->start(request);
  }
  void signal(const std::string& id, int signal) override { shim_->signal(id, signal); }
  void kill(const std::string& id) override { shim_->kill(id); }
  void forget(const std::string& id) override { shim_->forget(id); }
  void expect_end(Duration grace) override { shim_->expect_end(grace); }
  void end() override { shim_->end(); }
  Result<std::unique_ptr<port::Command>> exec(const ExecRequest& request,
                                              port::CommandEvents& events) override;
  Result<std::unique_ptr<port::Command>> attach(const std::string& id,
                                                bool input,
                                                port::CommandEvents& events) override {
    return shim_->attach(id, input, events);
  }
  std::unique_ptr<port::Stream> connect(const port::Endpoint& to,
                                        port::StreamEvents& events) override {
    return shim_->connect(to, events);
  }

 private:
  void on_ready() override { listener_.on_sandbox_ready(); }
  void on_container(const port::ContainerRecord& record) override {
    listener_.on_container({record});
  }
  void on_volume_failed() override { has_volume_failed_ = true; }
  void on_lost(std::string_view why) override {
    listener_.on_sandbox_lost({why, has_volume_failed_});
  }

  port::Disk& disk_;
  const PodDirectories directories_;
  const std::shared_ptr<port::Runtime> crun_;
  SandboxListener& listener_;
  std::unique_ptr<port::Sandbox> shim_;
  bool has_volume_failed_ = false;
};

Result<std::unique_ptr<port::Command>> CrunSandbox::exec(const ExecRequest& request,
                                                         port::CommandEvents& events) {
  const std::string bundle = join({directories_.run, "/bundles/", request.directory});
  port::CommandOptions options;
  options.id = request.id;
  options.process = TRY(joining_process(disk_, bundle, request.words, request.terminal));
  options.input = request.input;
  options.terminal = request.terminal;
  options.kill_descendants = request.timeout.has_value();
  options.scratch_directory = directories_.run;
  return shim_->run(options, events);
}

}  // namespace

std::string CrunRuntime::version() const {
  return join({"crun://", version_.empty() ? "unknown" : version_});
}

Result<> CrunRuntime::check_supported(json::Node pod) const {
  const std::string_view handler = pod["metadata"]["annotations"][api::kRuntimeHandler].string();
  if (handler.empty()) return {};
  return fail(Code::kBadRequest, join({"no runtime for \"", handler, "\" is configured"}));
}

Result<std::unique_ptr<RuntimeSandbox>> CrunRuntime::create(const SandboxConfig& config,
                                                            SandboxListener& listener) {
  auto sandbox = std::make_unique<CrunSandbox>(disk_, config.directories, crun_, listener);
  TRY(sandbox->create(shims_, config));
  return std::unique_ptr<RuntimeSandbox>(std::move(sandbox));
}

Result<std::unique_ptr<RuntimeSandbox>> CrunRuntime::adopt(const std::string&,
                                                           const PodDirectories& directories,
                                                           SandboxListener& listener) {
  auto sandbox = std::make_unique<CrunSandbox>(disk_, directories, crun_, listener);
  TRY(sandbox->adopt(shims_));
  return std::unique_ptr<RuntimeSandbox>(std::move(sandbox));
}

}  // namespace coracle::node
