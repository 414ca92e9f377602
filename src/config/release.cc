// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/release.h"

#include <algorithm>
#include <string>

#include "base/bytes.h"
#include "base/unsupported_release.h"
#include "store/replication/transport.h"

namespace coracle {

namespace {

struct Version {
  uint64_t major = 0;
  uint64_t minor = 0;
};

Version read_version(std::string_view text) {
  const std::vector<std::string_view> parts = split(text, '.');
  if (parts.size() < 2) return {};
  return {parse_unsigned(parts[0]).value_or(0), parse_unsigned(parts[1]).value_or(0)};
}

}  // namespace

const Release kRelease = {"coracle-release", CORACLE_VERSION, store::kProtocolNewest};
const Source kSource = {CORACLE_COMMIT, CORACLE_COMMIT_DATE};

std::string kubernetes_version(std::string_view release, std::string_view commit) {
  std::string metadata(release);
  std::ranges::replace_if(
      metadata, [](char c) { return c == '+' || c == '~' || c == '_'; }, '-');
  if (commit != "unknown") metadata += join({".g", short_commit(commit)});
  return "v1.36.2+coracle." + metadata;
}

std::string_view short_commit(std::string_view commit) {
  return commit.substr(0, 8);
}

std::string build_name() {
  return join({&kRelease.version[0], "+", short_commit(kSource.commit)});
}

Result<> check_release(bool server, std::string_view version, bool returns) {
  const uint64_t newer_max = server ? 1 : 0;
  const uint64_t older_max = server ? uint64_t{returns} : 3;
  const Version theirs = read_version(version);
  const Version ours = read_version(kRelease.version);
  const std::string what = join({server ? "a server" : "an agent", " of Coracle ",
                                 version.empty() ? "(no version)" : version,
                                 " cannot join a cluster of Coracle ", kRelease.version, "; "});
  if (version.empty() || theirs.major != ours.major)
    return fail(Code::kConflict, what + "bring the device to the version of the cluster first");
  if (theirs.major == 0 && theirs.minor < 2)
    return fail(Code::kConflict, unsupported_release("the joining device"));
  if (theirs.minor > ours.minor + newer_max)
    return fail(Code::kConflict, what + "upgrade the servers first");
  if (theirs.minor + older_max < ours.minor)
    return fail(Code::kConflict, what + "upgrade the device first");
  return {};
}

}  // namespace coracle
