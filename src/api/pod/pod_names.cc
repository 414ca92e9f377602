// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/pod_names.h"

#include "base/bytes.h"

namespace coracle::api {
namespace {

std::string line_of(const Object& pod) {
  return join({pod.ns(), "/", pod.name(), "\n"});
}

}  // namespace

// A binary search over bytes: each probe goes back to the start of its line.
size_t PodNames::lower_bound(std::string_view line) const {
  const std::string_view all = lines_;
  size_t low = 0;
  for (size_t high = all.size(); low < high;) {
    const size_t middle = low + (high - low) / 2;
    const size_t begin = all.substr(0, middle).rfind('\n') + 1;
    const size_t end = all.find('\n', middle) + 1;
    if (all.substr(begin, end - begin) < line)
      low = end;
    else
      high = begin;
  }
  return low;
}

void PodNames::add(const Object& pod) {
  const std::string line = line_of(pod);
  const size_t at = lower_bound(line);
  if (lines_.compare(at, line.size(), line) != 0) lines_.insert(at, line);
}

void PodNames::remove(const Object& pod) {
  const std::string line = line_of(pod);
  const size_t at = lower_bound(line);
  if (lines_.compare(at, line.size(), line) == 0) lines_.erase(at, line.size());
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
