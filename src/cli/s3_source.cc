// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/s3_source.h"

#include <utility>

#include "cli/cli.h"
#include "cluster/offsite/backup_download.h"
#include "cluster/offsite/backup_name.h"

namespace coracle::cli {

namespace {

class DownloadedBytes final : public node::ByteSource {
 public:
  explicit DownloadedBytes(std::unique_ptr<cluster::BackupDownload> download)
      : download_(std::move(download)) {}
  Result<size_t> read(char* out, size_t bytes) override {
    return download_->reader.read(out, bytes);
  }

 private:
  std::unique_ptr<cluster::BackupDownload> download_;
};

Result<S3Source> open_in_series(port_linux::Machine& machine,
                                const Config& config,
                                std::string_view url,
                                std::string_view series) {
  auto download = TRY(cluster::open_backup_download(machine, config, url, series));
  print_error(download->notes);
  S3Source source{nullptr, download->reader.size(), download->url, download->is_state};
  source.bytes = std::make_unique<DownloadedBytes>(std::move(download));
  return source;
}

}  // namespace

bool is_s3_url(std::string_view text) {
  return text.starts_with(cluster::kS3Scheme);
}

Result<S3Source> open_any_backup(port_linux::Machine& machine,
                                 const Config& config,
                                 std::string_view url) {
  return open_in_series(machine, config, url, cluster::kStateSeries);
}

Result<S3Source> open_state_backup(port_linux::Machine& machine,
                                   const Config& config,
                                   std::string_view url) {
  Result<S3Source> source = open_any_backup(machine, config, url);
  if (source && !source->is_state)
    return fail(Code::kBadRequest, "this is the backup of a claim: use `coracle volume import`");
  return source;
}

Result<S3Source> open_claim_backup(port_linux::Machine& machine,
                                   const Config& config,
                                   std::string_view url,
                                   std::string_view ns,
                                   std::string_view claim) {
  Result<S3Source> source = open_in_series(machine, config, url, cluster::claim_series(ns, claim));
  if (source && source->is_state)
    return fail(Code::kBadRequest, "this is a backup of the cluster state: use `coracle restore`");
  return source;
}

}  // namespace coracle::cli
