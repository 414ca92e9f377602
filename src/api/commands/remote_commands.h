// SPDX-License-Identifier: GPL-2.0-or-later
// The commands of the program that the API runs on a device. The daemon there starts the program
// itself, so a command behaves as it does in a shell on that device:
//
//   POST /apis/coracle.io/v1/commands/NODE/member-remove?arg=gw3    Upgrade: coracle-command
//
// RBAC sees `create` on the resource commands/member-remove, with the name NODE.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace coracle::api {

inline constexpr std::string_view kCommandsPath = "/apis/coracle.io/v1/commands/";
inline constexpr std::string_view kCommandProtocol = "coracle-command";  // command_frames.h
inline constexpr std::string_view kAnyServer = "-";  // as NODE: the server that takes the request
inline constexpr std::string_view kCommandNodeHeader = "coracle-node";  // of the response
// Set for the program if its client shows standard error on a terminal.
inline constexpr const char* kShowProgressVariable = "CORACLE_SHOW_PROGRESS";

struct RemoteCommand {
  enum Trait : uint8_t {
    kReadOnly = 1,   // It changes nothing, so it runs without a quorum too.
    kPerDevice = 2,  // Its result depends on the device.
    kUploads = 4,    // Its last operand is a file of the client, which becomes standard input.
    kDownloads = 8,  // Likewise for standard output.
    kCleansUp = 16,  // It is not killed when its client leaves.
    // It consists of API requests, which an administrator makes directly once it is audited.
    kDirect = 32,
  };

  std::string_view verb;
  std::string_view subcommand;
  std::string_view flags;  // that a client may give; none names a file or program of the device
  uint8_t traits = 0;
  uint8_t operands_max = 0;  // without the client's file

  bool is(Trait trait) const { return (traits & trait) != 0; }
  std::string name() const;  // "member-remove"
};

std::span<const RemoteCommand> remote_commands();
const RemoteCommand* find_remote_command(std::string_view name);

// The program's arguments. Each of `given` is an operand or --FLAG=VALUE.
Result<std::vector<std::string>> command_arguments(const RemoteCommand& command,
                                                   std::span<const std::string> given);

}  // namespace coracle::api
