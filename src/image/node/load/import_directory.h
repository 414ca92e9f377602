// SPDX-License-Identifier: GPL-2.0-or-later
// Loads the archives that are dropped into <data-dir>/import/. The files stay where they are; the
// store remembers name, size and modification time, so that each is loaded once.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "image/api/task.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::node {

class ImportHost {
 public:
  virtual std::vector<std::string>& import_marks() = 0;
  virtual void import_archive(const std::string& path,
                              const std::string& mark,
                              ImageTask& task) = 0;
  virtual void on_import_failed(const std::string& message) = 0;

 protected:
  ~ImportHost() = default;
};

class ImportDirectory final : ImageTaskListener {
 public:
  ImportDirectory(port::Disk& disk, port::JobQueue& job_queue, std::string path, ImportHost& host)
      : disk_(disk),
        job_queue_(job_queue),
        path_(std::move(path)),
        host_(host) {}

  void start();  // loads what is there
  // Loads the files that have not changed since the last call: others may still be being copied.
  void scan();

 private:
  struct File {
    std::string mark;
    bool is_stable = false;
    size_t scans_until_retry = 0;
    bool has_failed = false;
  };
  using Listing = std::map<std::string, port::FileStat>;
  static Result<Listing> list(port::Disk& disk, const std::string& path);
  void take(const Result<Listing>& listing);
  void load_next();
  void report_failure(const std::string& name, const std::string& cause);
  void on_image_task_done(ImageTask& task) override;

  port::Disk& disk_;
  port::JobQueue& job_queue_;
  std::string path_;
  ImportHost& host_;
  std::map<std::string, File> files_;
  std::string loading_;  // the name of the file; empty if none is being loaded
  std::string loading_mark_;
  ImageTask task_{*this};
  port::JobHandle scanning_;
};

}  // namespace coracle::node
