// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/logs/log_buffers.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "base/bytes.h"
#include "base/log.h"
#include "node/api/container_paths.h"
#include "node/logs/log_reader.h"

namespace coracle::node {
namespace {

std::string log_name(const std::string& container, int64_t attempt) {
  return join({container, "/", std::to_string(attempt), ".log"});
}

// By the path that log shippers can follow in their containers.
std::string shipped_path(const NodeFiles& files, const std::string& uid, const std::string& name) {
  return join({files.data_directory, "/logs/", uid, "/", name});
}

std::vector<int64_t> kept_attempts(const ContainerState& state) {
  std::vector<int64_t> attempts = {state.attempt};
  if (state.before) attempts.push_back(state.before->attempt);
  return attempts;
}

void remove_old_files(port::Disk& disk, const std::string& directory, const ContainerState& state) {
  const std::vector<int64_t> kept = kept_attempts(state);
  const Result<std::vector<std::string>> names = disk.list(directory);
  for (const std::string& name : names ? *names : std::vector<std::string>()) {
    const std::optional<int64_t> attempt = parse_signed(name.substr(0, name.find('.')));
    if (attempt && std::ranges::find(kept, *attempt) == kept.end())
      static_cast<void>(disk.remove(join({directory, "/", name})));
  }
}

Result<> copy_log(port::Disk& disk, const std::string& buffer, const std::string& path) {
  const std::string text = TRY(disk.read_file(buffer));
  const Result<std::string> copy = disk.read_file(path, kLogBufferBytesMax);
  return copy && *copy == text ? Result<>() : disk.write_file(path, text, 0640);
}

}  // namespace

std::string all_log_buffers_directory(const NodeFiles& files) {
  return files.run_directory + "/logs";
}

std::string log_buffers_directory(const NodeFiles& files, const std::string& uid) {
  return join({all_log_buffers_directory(files), "/", uid});
}

std::string log_buffer(const NodeFiles& files,
                       const std::string& uid,
                       const std::string& container,
                       int64_t attempt) {
  std::string path = join({log_buffers_directory(files, uid), "/", log_name(container, attempt)});
  return is_log_buffer(files.disk, path) ? path : std::string();
}

Result<port::SandboxMount> prepare_log_buffer(const NodeFiles& files,
                                              const std::string& uid,
                                              const std::string& container,
                                              int64_t attempt) {
  port::Disk& disk = files.disk;
  const std::string directory = log_buffers_directory(files, uid);
  TRY(disk.make_directories(all_log_buffers_directory(files), 0750));
  TRY(disk.make_directories(join({directory, "/", container}), 0755));
  const std::unique_ptr<port::Tree> tree = TRY(disk.tree(directory));
  const std::string name = log_name(container, attempt);
  const std::string link = join({container, "/", std::to_string(attempt), ".link"});
  for (const std::string& path : {name, link})
    TRY(tree->remove(path));
  TRY(tree->make_symlink(shipped_path(files, uid, name), link));
  TRY(tree->open(name, port::OpenMode::kCreate, 0640));
  return port::SandboxMount{
      "buffer", join({directory, "/", name}), join({directory, "/", link}),
      join({std::to_string(kLogBufferBytesMax), ",", std::to_string(kLogBufferAgeMax.seconds())})};
}

void update_log_buffers(const NodeFiles& files, const PodRecord& record) {
  const std::string directory = log_buffers_directory(files, record.uid);
  const Result<std::unique_ptr<port::Tree>> tree = files.disk.tree(directory);
  if (!tree) return;
  for (const ContainerState& state : record.containers) {
    remove_old_files(files.disk, join({directory, "/", state.name}), state);
    if (!(*tree)->make_directory(state.name, 0755)) continue;
    for (const int64_t attempt : kept_attempts(state)) {
      const std::string name = log_name(state.name, attempt);
      if (!(*tree)->stat(name))
        static_cast<void>((*tree)->make_symlink(shipped_path(files, record.uid, name), name));
    }
  }
}

bool flush_log_buffers(const NodeFiles& files, const PodRecord& record) {
  if (!files.disk.stat(log_buffers_directory(files, record.uid))) return false;
  for (const ContainerState& state : record.containers) {
    remove_old_logs(files, record.uid, state);
    for (const int64_t attempt : kept_attempts(state)) {
      const std::string buffer = log_buffer(files, record.uid, state.name, attempt);
      if (buffer.empty() || (attempt == state.attempt && state.alive())) continue;
      const Result<> copied =
          copy_log(files.disk, buffer, log_path(files, record.uid, state.name, attempt));
      if (!copied)
        LOG(kWarn, "node: cannot write a container log", kv("error", copied.error().message));
    }
  }
  return true;
}

void remove_old_logs(const NodeFiles& files, const std::string& uid, const ContainerState& state) {
  remove_old_files(files.disk, join({files.pod_directory(uid), "/logs/", state.name}), state);
}

}  // namespace coracle::node
