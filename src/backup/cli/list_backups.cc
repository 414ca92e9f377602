// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/space_guard.h"
#include "backup/cli/commands.h"
#include "cli/io/json_output.h"
#include "cli/io/printable.h"
#include "cli/io/table.h"

namespace coracle::cli {
namespace {

constexpr TableColumn kBackupColumns[] = {
    {"ID", "id"}, {"TIME", "time"}, {"CONTENT", "content"}, {"SIZE", "size"}, {"NOTE", "note"}};

std::string note_about(backup::Catalog& catalog, const backup::Backup& backup) {
  const std::span<const backup::Backup> series = catalog.series(backup.series);
  if (backup::last_before_shrinking(series) == &backup)
    return series.back().mount_depth < backup.mount_depth && series.back().bytes > 0
               ? "later ones lack its disk"
               : "later ones are much smaller";
  if (backup.owner != series.back().owner)
    return backup.series == backup::kStateSeries ? "before a restore or reset"
                                                 : "of an earlier claim or cluster";
  return backup.key != catalog.current().key ? "former key" : "";
}

void describe_backup(BackupSource& source, const backup::Backup& backup, json::Node item) {
  const std::vector<std::string_view> names = split(backup.series, '/');
  item.set("id", backup.id);
  item.set("time", rfc3339(backup.time));
  item.set("content",
           names.size() == 3 ? printable(join({names[1], "/", names[2]})) : "cluster state");
  if (names.size() == 3) item.set("namespace", names[1]);
  if (names.size() == 3) item.set("claim", names[2]);
  item.set("bytes", static_cast<int64_t>(backup.bytes));
  item.set("size", node::human_size(backup.bytes));
  item.set("note", note_about(source.catalog(), backup));
  item.set("url", source.url_of(backup));
  if (backup.is_in_repository())
    item.set("repository", source.catalog().generation_of(backup).repository.url());
}

}  // namespace

Result<int> list_backups(const Arguments& arguments) {
  const Config& config = arguments.config;
  const std::string operand = arguments.positional.size() > 1 ? arguments.positional[1] : "";
  port_linux::Machine machine;
  std::unique_ptr<BackupSource> source;
  std::string wanted =
      config.claim_namespace.empty() ? "" : backup::claim_series(config.claim_namespace, {});
  if (operand.find('/') != std::string::npos) {
    if (!is_backup_location(machine.disk(), operand))
      return fail(
          Code::kBadRequest,
          join(
              {operand,
               " is not a directory; for a claim, give only its name, and its namespace with -n"}));
    source = TRY(BackupSource::open(machine, config, operand));
  } else {
    if (!operand.empty()) wanted = TRY(named_series(config, operand)) + "/";
    const backup::Target target = TRY(cluster_target(machine, config));
    if (!other_holder(target).empty()) return run_on_server(target.server, arguments);
    source = TRY(BackupSource::open(machine, config, target, BackupSource::Cache::kUse));
  }
  backup::Catalog& catalog = source->catalog();
  TRY(catalog.load_all_parts());
  json::Tree tree;
  const json::Node items = tree.make_object().array("items");
  for (const backup::Backup& backup : catalog.backups()) {
    if ((backup.series + "/").starts_with(wanted))
      describe_backup(*source, backup, items.append_object());
  }
  if (!catalog.damage().empty()) print_error(join({"warning: ", catalog.damage(), "\n"}));
  if (catalog.has_locked_backups())
    print_error("warning: there are further backups that the keys in secrets.key do not open\n");
  if (wants_json(config))
    print_json(tree.root());
  else if (items.size() > 0)
    print_table(kBackupColumns, items);
  else
    print_error(join({"No backups", wanted.empty() ? "" : " below /", wanted, " in ",
                      catalog.context().store.url_of({}),
                      catalog.backups().empty()
                          ? ""
                          : "; `coracle backup list` without a claim shows the others",
                      ".\n"}));
  return 0;
}

}  // namespace coracle::cli
