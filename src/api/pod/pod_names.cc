// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/pod_names.h"

#include "base/bytes.h"

namespace coracle::api {
namespace {

std::string line_of(const Object& pod) {
  return join({pod.ns(), "/", pod.name(), "\n"});
}

}  // namespace

size_t PodNames::find(std::string_view line) const {
  size_t at = lines_.find(line);
  while (at != std::string::npos && at > 0 && lines_[at - 1] != '\n')
    at = lines_.find(line, at + 1);
  return at;
}

void PodNames::add(const Object& pod) {
  const std::string line = line_of(pod);
  if (find(line) == std::string::npos) lines_ += line;
}

void PodNames::remove(const Object& pod) {
  const std::string line = line_of(pod);
  const size_t at = find(line);
  if (at != std::string::npos) lines_.erase(at, line.size());
}

std::vector<PodNames::Name> PodNames::list() const {
  std::vector<Name> names;
  for (const std::string_view line : split(lines_, '\n')) {
    const size_t slash = line.find('/');
    if (slash != std::string_view::npos)
      names.push_back({line.substr(0, slash), line.substr(slash + 1)});
  }
  return names;
}

}  // namespace coracle::api
