// SPDX-License-Identifier: GPL-2.0-or-later
// What CNI plugins need of the operating system. It lasts as long as the process, and all calls are
// safe on any thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/ip.h"
#include "base/result.h"
#include "base/time.h"

namespace coracle::port {

struct PluginCommand {
  std::vector<std::string> arguments;  // [0] is an absolute path
  std::vector<std::string> environment;
  std::string directory;
  // The process holds a lock on this file, by which a later daemon can find it.
  std::string lock_file;
  std::string input = {};
};

struct PluginExit {
  int code = 0;
  int signal = 0;
  std::string output;
  std::string errors;  // the beginning of its standard error
};

// Runs the programs of one job. A call that fails kills the program's process group.
class PluginRunner {
 public:
  virtual ~PluginRunner() = default;
  // It blocks. An exit code other than 0 is no error here, but more than 64 KiB of output are.
  virtual Result<PluginExit> run(const PluginCommand& command, Duration timeout) = 0;
  // Starts a program that outlives this process, and blocks until it has created `socket`.
  virtual Result<> start_daemon(const PluginCommand& command,
                                const std::string& socket,
                                Duration timeout) = 0;
  virtual void interrupt() = 0;  // The current call and all later ones fail.
  virtual bool is_interrupted() const = 0;
};

class PluginHost {
 public:
  virtual std::unique_ptr<PluginRunner> new_runner() = 0;
  virtual bool is_running(const std::string& lock_file) = 0;
  virtual void kill(const std::string& lock_file) = 0;  // its whole process group

  // Mounts a Pod's network namespace on a new file, so that it outlives the Pod's processes.
  virtual Result<> pin_namespace(const std::string& network_namespace, const std::string& file) = 0;
  virtual bool is_pinned(const std::string& file) = 0;
  virtual void unpin_namespace(const std::string& file) = 0;
  // True only if no link has this name or this hardware address: a Pod may change either.
  virtual bool lacks_link(const std::string& network_namespace,
                          std::string_view name,
                          std::string_view mac) = 0;
  // Makes eth0's gateways the only default routes of their families again.
  virtual Result<> restore_default_routes(const std::string& network_namespace) = 0;
  // Replaces the default route of the gateway's family. `kept` still takes the former one's path.
  virtual Result<> set_default_route(const std::string& network_namespace,
                                     const std::string& link,
                                     const Ip& gateway,
                                     const std::vector<Cidr>& kept) = 0;

 protected:
  ~PluginHost() = default;
};

}  // namespace coracle::port
