// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/host/users.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/sort.h"
#include "node/api/spec.h"

namespace coracle::node {

namespace {

constexpr size_t kAccountBytesMax = 1024 * 1024;

// The kernel takes the largest value to mean "keep the current ID", which is root's.
std::optional<uint32_t> id_of(std::string_view text) {
  const auto value = parse_unsigned(text);
  if (!value || *value >= UINT32_MAX) return std::nullopt;
  return static_cast<uint32_t>(*value);
}

bool is_number(std::string_view text) {
  if (text.starts_with('-')) text.remove_prefix(1);
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

struct Account {
  std::string_view name;
  uint32_t id = 0;
  std::vector<std::string_view> fields;

  std::string_view field(size_t index) const { return index < fields.size() ? fields[index] : ""; }
};

// Lines of passwd and group both start name:x:id.
std::optional<Account> read_account(std::string_view line) {
  Account account{{}, 0, split(trim(line), ':')};
  const auto id = id_of(account.field(2));
  account.name = account.field(0);
  if (!id || account.name.starts_with('#')) return std::nullopt;
  account.id = *id;
  return account;
}

// A number is never a name, so the image cannot change it. It needs no entry in the file.
Result<Account> find_account(std::string_view file,
                             std::string_view wanted,
                             std::string_view what) {
  const auto wanted_id = id_of(wanted);
  if (!wanted_id && is_number(wanted))
    return fail(Code::kBadRequest, join({"invalid ", what, " ID ", wanted.substr(0, 32),
                                         ": it must be between 0 and 4294967294"}));
  for (const std::string_view line : split(file, '\n')) {
    std::optional<Account> account = read_account(line);
    if (account && (wanted_id ? account->id == *wanted_id : account->name == wanted))
      return std::move(*account);
  }
  if (wanted_id) return Account{{}, *wanted_id, {}};
  return fail(Code::kBadRequest,
              join({"unable to find ", what, " ", wanted, ": no matching entries in ",
                    what == "user" ? "passwd" : "group", " file"}));
}

void add_memberships(ProcessUser& user, std::string_view groups, std::string_view name) {
  for (const std::string_view line : split(groups, '\n')) {
    const std::optional<Account> group = read_account(line);
    if (group && has_word(trim(group->field(3)), ',', name)) user.groups.push_back(group->id);
  }
}

json::Node either(json::Node container, json::Node pod, std::string_view field) {
  const json::Node own = container["securityContext"][field];
  return own ? own : pod["spec"]["securityContext"][field];
}

Result<> refuse_root(json::Node pod, json::Node container, std::string_view why) {
  return fail(Code::kForbidden,
              join({"container has runAsNonRoot and ", why, " (pod: \"", pod_label(pod),
                    "\", container: ", container["name"].string(), ")"}));
}

Result<> check_not_root(json::Node pod,
                        json::Node container,
                        const ProcessUser& user,
                        std::string_view image_user) {
  if (!either(container, pod, "runAsNonRoot").boolean()) return {};
  const bool is_set = static_cast<bool>(either(container, pod, "runAsUser"));
  if (user.uid == 0)
    return refuse_root(
        pod, container,
        is_set ? "container's runAsUser breaks non-root policy" : "image will run as root");
  if (!is_set && !id_of(image_user))
    return refuse_root(
        pod, container,
        join({"image has non-numeric user (", image_user, "), cannot verify user is non-root"}));
  return {};
}

void finish_groups(ProcessUser& user, json::Node pod) {
  for (const json::Node group : pod["spec"]["securityContext"]["supplementalGroups"])
    user.groups.push_back(static_cast<uint32_t>(group.integer()));
  if (const auto group = fs_group(pod)) user.groups.push_back(*group);
  sort(user.groups);
  user.groups.erase(std::unique(user.groups.begin(), user.groups.end()), user.groups.end());
}

}  // namespace

std::optional<uint32_t> fs_group(json::Node pod) {
  const json::Node group = pod["spec"]["securityContext"]["fsGroup"];
  if (!group.is_integer()) return std::nullopt;
  return static_cast<uint32_t>(group.integer());
}

std::string user_status(const ProcessUser& user) {
  std::vector<uint32_t> groups = user.groups;
  std::erase(groups, user.gid);
  std::string text = join({R"({"gid":)", std::to_string(user.gid), R"(,"supplementalGroups":[)",
                           std::to_string(user.gid)});
  for (const uint32_t group : groups)
    text += join({",", std::to_string(group)});
  return join({text, R"(],"uid":)", std::to_string(user.uid), "}"});
}

AccountFiles read_accounts(const LayerStack& image) {
  return {image.read_file("etc/passwd", kAccountBytesMax).value_or(""),
          image.read_file("etc/group", kAccountBytesMax).value_or("")};
}

Result<ProcessUser> process_user(json::Node pod,
                                 json::Node container,
                                 const Image& image,
                                 const AccountFiles& accounts) {
  const size_t colon = std::min(image.user.find(':'), image.user.size());
  const std::string image_user = image.user.substr(0, colon);
  const std::string image_group = image.user.substr(std::min(colon + 1, image.user.size()));
  const json::Node run_as_user = either(container, pod, "runAsUser");
  const json::Node run_as_group = either(container, pod, "runAsGroup");
  const std::string wanted = run_as_user          ? std::to_string(run_as_user.integer())
                             : image_user.empty() ? "0"
                                                  : image_user;
  const Account account = TRY(find_account(accounts.passwd, wanted, "user"));
  ProcessUser user;
  user.uid = account.id;
  user.gid = id_of(account.field(3)).value_or(0);
  if (!account.field(5).empty()) user.home = account.field(5);
  if (!account.name.empty() &&
      pod["spec"]["securityContext"]["supplementalGroupsPolicy"].string() != "Strict")
    add_memberships(user, accounts.group, account.name);
  if (run_as_group)
    user.gid = TRY(find_account({}, std::to_string(run_as_group.integer()), "group")).id;
  else if (!run_as_user && !image_group.empty())
    user.gid = TRY(find_account(accounts.group, image_group, "group")).id;
  TRY(check_not_root(pod, container, user, image_user));
  finish_groups(user, pod);
  return user;
}

}  // namespace coracle::node
