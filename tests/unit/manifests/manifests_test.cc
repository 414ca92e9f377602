// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "base/bytes.h"
#include "manifests/api/manifest_file.h"
#include "manifests/controller/manifest_record.h"
#include "manifests/controller/prune_delay.h"

namespace coracle::cluster {
namespace {

using namespace std::string_view_literals;

std::string manifest_summary(std::string_view text) {
  const Result<std::vector<api::ManifestObject>> objects = api::parse_manifest(text);
  if (!objects) return objects.error().message;
  std::string summary;
  for (const api::ManifestObject& object : *objects)
    summary += join({object.name, "@", std::to_string(object.line), " "});
  return summary;
}

std::string manifest_map(std::string_view name) {
  return join({"apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ", name, "}\n"});
}

TEST(ManifestFile, SplitsDocumentsAndLists) {
  EXPECT_EQ(manifest_summary("# only a comment\n"), "");
  EXPECT_EQ(manifest_summary(join({"%YAML 1.2\n---\n# a\n", manifest_map("a"), "--- # b\n\n",
                                   manifest_map("b"), "...\n---\n"})),
            "a@4 b@9 ");
  EXPECT_EQ(manifest_summary(manifest_map("a") + "data:\n  text: |\n    ---\n"), "a@1 ");
  EXPECT_EQ(manifest_summary(R"({"kind": "List", "items": [
	{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "\ud83d\ude00"}}]})"),
            "😀@1 ");
}

TEST(ManifestFile, ReadsWhatWindowsSaves) {
  std::string utf16 = "\xFF\xFE";
  for (const char c : "kind: A\r\napiVersion: v1\r\nmetadata:\r\n  name: "sv)
    utf16 += {c, '\0'};
  EXPECT_EQ(manifest_summary(utf16 + std::string("\x3D\xD8\x00\xDE"sv)), "😀@1 ");
  const std::string marked = "\xEF\xBB\xBF" + manifest_map("a");
  EXPECT_EQ(manifest_summary(join({marked, "---\r\n", manifest_map("b")})), "a@1 b@5 ");
  EXPECT_EQ(manifest_summary(join({marked, "---\r\n", marked})),
            "line 5: a byte order mark within the file; remove it");
  for (const std::string_view blank : {"\xEF\xBB\xBF\r\n"sv, "\xFF\xFE\n\0"sv, "\0\0\0"sv})
    EXPECT_EQ(manifest_summary(blank), "line 1: the file is empty");
}

TEST(ManifestFile, ACommentNamesTheNamespaceOfLaterObjectsInEachEncoding) {
  const std::string text = join({"# coracle.io/namespace: one\r\n", manifest_map("a"), "---\r\n",
                                 manifest_map("b"), "# coracle.io/namespace: two\r---\n",
                                 manifest_map("c, namespace: own"), "---\n", manifest_map("d")});
  std::string little = "\xFF\xFE";
  std::string big = "\xFE\xFF";
  for (const char c : text) {
    little += {c, '\0'};
    big += {'\0', c};
  }
  for (const std::string& bytes : {text, "\xEF\xBB\xBF" + text, little, big}) {
    const Result<std::vector<api::ManifestObject>> objects = api::parse_manifest(bytes);
    ASSERT_TRUE(objects) << objects.error().message;
    std::string namespaces;
    for (const api::ManifestObject& object : *objects)
      namespaces += object.ns + " ";
    EXPECT_EQ(namespaces, "one one own two ");
  }
}

TEST(ManifestFile, NamesTheLineOfAnError) {
  const std::string first = manifest_map("a") + "---\n";
  EXPECT_EQ(manifest_summary(""), "line 1: the file is empty");
  EXPECT_EQ(manifest_summary(first + "a: 1\nb: c: d\n"),
            "line 6: invalid YAML: mapping values are not allowed in this context");
  EXPECT_EQ(manifest_summary(first + "# caf\xE9\n"),
            "line 5: invalid YAML: incomplete UTF-8 octet sequence; save it as UTF-8 text");
  EXPECT_EQ(manifest_summary(first + std::string(8, '\0')),
            "line 5: invalid YAML: control characters are not allowed; save it as UTF-8 text");
  EXPECT_EQ(manifest_summary(first + "\nkind: Pod\n"), "line 6: apiVersion is missing");
  EXPECT_EQ(manifest_summary(manifest_map("a") + manifest_map("b")).substr(0, 24),
            "line 1: duplicate field ");
}

// Every server states its digest until nothing changes. Returns the digest in force.
std::string settle_digests(ManifestRecord& record,
                           const std::map<std::string, std::string>& files) {
  ManifestServers servers;
  for (const auto& [server, digest] : files)
    servers.members.insert(server);
  for (int round = 0; round < 4; ++round) {
    const ManifestRecord before = record;
    for (const auto& [server, digest] : files) {
      servers.self = server;
      record = with_own_digest(record, digest, servers);
    }
    if (record == before) return record.digest;
  }
  return "never settles";
}

TEST(ManifestRecord, FollowsTheLastChangeOfAFile) {
  ManifestRecord record;
  EXPECT_EQ(settle_digests(record, {{"a", "1"}, {"b", "1"}, {"c", "1"}}), "1");
  EXPECT_EQ(settle_digests(record, {{"a", "1"}, {"b", "2"}, {"c", "1"}}), "2");
  EXPECT_EQ(settle_digests(record, {{"a", "2"}, {"b", "2"}, {"c", "1"}}), "2");
  EXPECT_EQ(record.generation, 2U);
  EXPECT_EQ(settle_digests(record, {{"a", "1"}, {"b", "2"}, {"c", "1"}}), "1");
}

TEST(ManifestRecord, TakesANewServersVersionOnlyWhenNobodyHasTheOldOne) {
  ManifestRecord record;
  EXPECT_EQ(settle_digests(record, {{"b", "1"}}), "1");
  EXPECT_EQ(settle_digests(record, {{"a", "2"}, {"b", "1"}}), "1");
  EXPECT_EQ(settle_digests(record, {{"a", "2"}}), "2");
}

TEST(ManifestRecord, IsPrunedByTheLastRemovalButNotByALostServer) {
  ManifestRecord record;
  EXPECT_EQ(settle_digests(record, {{"a", "1"}, {"b", "1"}}), "1");
  EXPECT_EQ(settle_digests(record, {{"a", ""}, {"b", "1"}}), "1");
  EXPECT_EQ(settle_digests(record, {{"a", ""}, {"c", ""}}), "1");
  EXPECT_EQ(settle_digests(record, {{"a", ""}, {"b", ""}}), "");
}

TEST(ManifestRecord, SettlesAfterAnyChangeOfThreeServers) {
  const std::string digests[] = {"", "1", "2", "3"};
  const auto files = [&](size_t bits) -> std::map<std::string, std::string> {
    return {{"a", digests[bits & 3]}, {"b", digests[bits >> 2 & 3]}, {"c", digests[bits >> 4]}};
  };
  for (size_t from = 0; from < 64; ++from) {
    for (size_t to = 0; to < 64; ++to) {
      ManifestRecord record;
      settle_digests(record, files(from));
      const std::string digest = settle_digests(record, files(to));
      bool is_held = to == 0 && digest.empty();
      for (const auto& [server, own] : files(to))
        is_held = is_held || (!own.empty() && own == digest);
      ASSERT_TRUE(is_held) << from << " to " << to << ": " << digest;
    }
  }
}

TEST(PruneDelay, NeedsAMinuteOfCompleteScansWithoutAChange) {
  const ManifestScan with{{{"a", {"/a", "1", {}}}, {"b", {"/b", "1", {}}}}, {}};
  const ManifestScan without{{{"b", {"/b", "1", {}}}}, {}};
  ManifestScan incomplete = without;
  incomplete.is_complete = false;
  PruneDelay delay;
  const auto is_over_at = [&](int64_t second, const ManifestScan& from, const ManifestScan& to) {
    delay.observe(from, to, Mono() + seconds(second));
    return delay.is_over("a");
  };
  EXPECT_FALSE(is_over_at(1000, {}, without));  // the first scan after a start
  EXPECT_FALSE(is_over_at(1010, without, with));
  EXPECT_FALSE(is_over_at(1100, with, without));
  EXPECT_TRUE(delay.is_over("b"));
  EXPECT_FALSE(is_over_at(1159, without, without));
  EXPECT_TRUE(is_over_at(1160, without, without));
  EXPECT_FALSE(is_over_at(1170, without, incomplete));
  EXPECT_FALSE(is_over_at(1300, incomplete, incomplete));
  EXPECT_FALSE(is_over_at(1310, incomplete, without));
  EXPECT_TRUE(is_over_at(1370, without, without));
}

}  // namespace
}  // namespace coracle::cluster
