// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/member_file.h"

#include <algorithm>

#include "base/bytes.h"
#include "cluster/agent_identity.h"
#include "cluster/key_storage.h"
#include "json/checksum.h"
#include "pki/digest.h"
#include "store/disk/damage.h"
#include "store/disk/vault.h"

namespace coracle::cluster {

namespace {

// The newest first.
std::vector<std::string> secrets_key_digests(port::Disk& disk, const std::string& data_dir) {
  const auto keys = store::read_secrets_keys(disk, data_dir + kSecretsKeyFile);
  std::vector<std::string> digests;
  if (!keys) return digests;
  for (const std::string& key : *keys)
    digests.push_back(hex(pki::sha256(hex(key)).substr(0, 8)));
  return digests;
}

}  // namespace

std::string MemberFile::text() const {
  json::Tree tree;
  const json::Node root = tree.make_object();
  root.set("cluster", std::to_string(cluster));
  root.set("member", std::to_string(member));
  root.set("secretsKeyDigest", secrets_key_digest);
  root.set("build", build);
  for (const port::Endpoint& server : others)
    root.array("others").append(std::string_view(endpoint_text(server)));
  return json::write_checked(root);
}

MemberFile member_file_of(const store::Joining& membership) {
  MemberFile file{membership.cluster, membership.member, {}, {}};
  for (const store::Member& member : membership.members) {
    const Result<port::Endpoint> endpoint = parse_server(member.api_address);
    if (member.id != membership.member && endpoint) file.others.push_back(*endpoint);
  }
  return file;
}

std::optional<MemberFile> read_member_file(port::Disk& disk, const std::string& data_dir) {
  const Result<std::string> text = disk.read_file(data_dir + kMemberFile);
  if (!text) return std::nullopt;
  json::Tree tree;
  const Result<json::Node> root = json::parse_checked(tree, *text);
  if (!root) return std::nullopt;
  MemberFile file;
  file.cluster = parse_unsigned((*root)["cluster"].string()).value_or(0);
  file.member = parse_unsigned((*root)["member"].string()).value_or(0);
  file.secrets_key_digest = (*root)["secretsKeyDigest"].string();
  file.build = (*root)["build"].string();
  for (const json::Node server : (*root)["others"]) {
    if (const auto endpoint = parse_server(server.string())) file.others.push_back(*endpoint);
  }
  return file;
}

std::string newest_secrets_key_digest(port::Disk& disk, const std::string& data_dir) {
  const std::vector<std::string> digests = secrets_key_digests(disk, data_dir);
  return digests.empty() ? std::string() : digests.front();
}

bool has_secrets_key(port::Disk& disk, const std::string& data_dir, const std::string& digest) {
  const std::vector<std::string> digests = secrets_key_digests(disk, data_dir);
  return digest.empty() || digests.size() >= store::kSecretsKeysMax ||
         std::ranges::find(digests, digest) != digests.end();
}

Result<MemberFile> read_known_members(port::Disk& disk, const std::string& data_dir) {
  const Result<store::Joining> remains = store::read_remains(data_dir + "/store", disk);
  std::optional<MemberFile> recorded = read_member_file(disk, data_dir);
  if (!remains) return recorded ? Result<MemberFile>(std::move(*recorded)) : remains.error();
  MemberFile known = member_file_of(*remains);
  if (!recorded || recorded->cluster != known.cluster) return known;
  for (const port::Endpoint& server : recorded->others) {
    if (std::ranges::count(known.others, endpoint_text(server), endpoint_text) == 0)
      known.others.push_back(server);
  }
  return known;
}

}  // namespace coracle::cluster
