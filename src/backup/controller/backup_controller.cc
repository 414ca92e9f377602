// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/backup_controller.h"

#include "api/credential_records.h"

namespace coracle::backup {

BackupController::BackupController(const ServerContext& context,
                                   const Nodes& nodes,
                                   api::Client& client,
                                   std::string node_name)
    : context_(context),
      nodes_(nodes),
      client_(client),
      node_name_(std::move(node_name)),
      review_(context.host.clock().timer(*this)),
      secret_(context.store, client, context.host.clock(), context.config.s3_options_secret) {
  subscription_ += context_.store.subscribe({this, &BackupController::on_change});
  subscription_ +=
      context_.store.membership().subscribe_to_standing({this, &BackupController::on_standing});
  review_after({});
}

void BackupController::stop() {
  review_.reset();
  writer_.reset();
  requests_.fail_all(fail(Code::kUnavailable, "the server is stopping"));
}

void BackupController::review_after(Duration delay) {
  if (review_) review_->arm(context_.host.clock().now() + delay);
}

void BackupController::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  const bool is_secret = &object.kind() == &api::kSecret && object.name() == settings_.secret &&
                         object.ns() == api::kRecordNamespace;
  if (is_secret || cluster::is_settings_record(object)) review_after({});
  if (!settings_.is_on() && &object.kind() == &api::kPersistentVolumeClaim && review_ &&
      !review_->armed())
    review_after(seconds(1));
  if (writer_ != nullptr) writer_->on_change(change);
}

// A record that cannot be read changes nothing. A rehearsal must not touch the real site's backups.
void BackupController::read_settings() {
  const cluster::SettingValues values = cluster::stored_settings(context_.store).values;
  if (values.empty() || context_.config.rehearsal) return;
  Result<BackupSettings> read = BackupSettings::parse(values);
  invalid_settings_ = read ? std::string() : read.error().message;
  if (!read) return;
  secret_.reconcile(read->secret, context_.store.leading_term() != 0 &&
                                      values.contains(cluster::kS3ConfigSecret));
  if (*read == settings_) return;
  settings_ = std::move(*read);
  writer_.reset();
}

std::string BackupController::writer_name() const {
  if (settings_.secret.empty()) return settings_.server;
  const store::Membership& membership = context_.store.membership();
  const store::Standing standing = membership.standing();
  if (standing.leader == standing.self) return standing.leading ? node_name_ : std::string();
  const auto leader = std::ranges::find(membership.members(), standing.leader, &store::Member::id);
  return leader == membership.members().end() ? std::string() : leader->name;
}

void BackupController::on_alarm(port::Timer&) {
  read_settings();
  const bool writes = settings_.is_on() && writer_name() == node_name_;
  if (!writes) writer_.reset();
  if (writer_ == nullptr)
    requests_.fail_all(
        fail(Code::kUnavailable, "the leader or the settings have changed meanwhile"));
  if (writes && writer_ == nullptr) {
    writer_ = std::make_unique<BackupWriter>(
        BackupWriter::Parts{context_, nodes_, client_, requests_, node_name_}, settings_,
        [this] { on_writer_status(); });
  } else {
    on_writer_status();
  }
}

Result<> BackupController::check_holder() const {
  const std::vector<store::Member>& members = context_.store.membership().members();
  if (settings_.directory.empty() || !settings_.secret.empty() || settings_.server == node_name_ ||
      std::ranges::count(members, settings_.server, &store::Member::name) > 0)
    return {};
  return fail(Code::kConflict, join({"backup-repository names ", settings_.server,
                                     ", which is not a server of this cluster; start the server "
                                     "that has the disk with `backup-repository: ",
                                     settings_.directory, "`"}));
}

std::string BackupController::problem_of_settings() const {
  if (context_.store.leading_term() == 0 || context_.config.rehearsal) return {};
  if (!invalid_settings_.empty()) return invalid_settings_;
  if (!settings_.secret.empty() && !settings_.directory.empty())
    return "backup-repository is ignored while the cluster has a bucket; set `etcd-s3: false` or "
           "`backup-repository: none`";
  if (const Result<> held = check_holder(); !held) return held.error().message;
  if (settings_.is_on()) return {};
  const std::vector<ScheduledClaim> claims = labelled_claims(context_.store, {});
  if (claims.empty()) return {};
  return join({series_title(claims.front().series),
               " is labelled for backup, but uploads are off; set etcd-s3 or backup-repository"});
}

void BackupController::on_writer_status() {
  if (!context_.store.is_indexed()) return review_after(kIndexPoll);
  port::Clock& clock = context_.host.clock();
  if (!failure_) failure_.emplace(client_, clock, node_name_, "BackupUploadFailed");
  if (!warning_) warning_.emplace(client_, clock, node_name_, "BackupWarning");
  const std::string problem = writer_ != nullptr ? writer_->problem() : std::string();
  failure_->set(problem.empty() ? problem_of_settings() : problem);
  warning_->set(writer_ != nullptr ? writer_->warning() : std::string());
}

std::string BackupController::status_line() const {
  if (context_.config.rehearsal)
    return "rehearsal: this server reaches no other device, and writes to no repository\n";
  if (!settings_.is_on()) return {};
  const bool is_bucket = !settings_.secret.empty();
  const std::string elsewhere =
      is_bucket ? "uploaded by the leader" : "written by " + settings_.server;
  return join({is_bucket ? "backup in S3: " : "backup repository: ",
               writer_ != nullptr ? writer_->summary() : elsewhere, "\n"});
}

Result<std::string> BackupController::describe_target() const {
  if (context_.config.rehearsal)
    return fail(Code::kConflict,
                "a rehearsal does not use the cluster's settings for backups; to read them, give "
                "their place: s3://BUCKET/FOLDER or a directory");
  TRY(check_holder());
  Target target = TRY(read_target(context_.store, settings_, 0));
  target.server = writer_name();
  target.is_written_here = target.server == node_name_;
  return target.json();
}

Result<> BackupController::add_request(uint64_t token, const std::vector<std::string>& words) {
  if (writer_ == nullptr)
    return fail(Code::kUnavailable, "another server writes the backups by now");
  if (words[0] == kDeleteCommand) {
    requests_.add_deletion(
        token,
        {.kind = Task::Kind::kDelete, .backup_id = words.back(), .is_forced = words.size() > 2});
  } else if (words.size() > 1) {
    requests_.add_backup(token, {words.begin() + 1, words.end()});
  } else {
    if (!context_.store.is_indexed())
      return fail(Code::kUnavailable, "the server has only just started; try again in a moment");
    std::set<std::string> all{std::string(kStateSeries)};
    for (ScheduledClaim& claim : labelled_claims(context_.store, {}))
      all.insert(std::move(claim.series));
    requests_.add_backup(token, std::move(all));
  }
  writer_->on_request();
  return {};
}

bool BackupController::take_command(uint64_t token,
                                    const std::vector<std::string>& words,
                                    RequestReplies& replies) {
  if (words.empty() ||
      (words[0] != kTargetCommand && words[0] != kNowCommand && words[0] != kDeleteCommand))
    return false;
  replies_ = &replies;
  if (words[0] == kTargetCommand)
    replies.reply(token, describe_target());
  else if (const Result<> added = add_request(token, words); !added)
    requests_.refuse(token, added.error());
  return true;
}

}  // namespace coracle::backup
