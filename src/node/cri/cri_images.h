// SPDX-License-Identifier: GPL-2.0-or-later
// CRI's image service behind the node's image table, so that pull policies, access rules, Node
// status and garbage collection are the same as with crun.
//
// An image that has a repository digest counts as pulled, any other as loaded. CRI does not record
// whose credentials pulled an image; <data>/cri-images.json does.
#pragma once

#include <list>
#include <map>
#include <set>
#include <string>

#include "image/api/credentials.h"
#include "image/api/runtime_images.h"
#include "image/node/store/images.h"
#include "node/cri/cri_client.h"
#include "port/jobs.h"

namespace coracle::node {

class CriImages final : public RuntimeImages {
 public:
  CriImages(const CriPorts& ports,
            CriClient& client,
            port::JobQueue& job_queue,
            const std::string& data);

  void mirror_into(Images& table) override { table_ = &table; }
  void pull(PullRequest request, ImageTask& task) override;
  void remove(std::vector<std::string> ids, ImageOutcome outcome, ImageTasks& tasks) override;
  const std::string& directory() const override { return directory_; }

  void refresh();
  void keep(std::string_view sandbox_image) { sandbox_image_ = sandbox_image; }

 private:
  struct Pull {
    enum class Stage : uint8_t { kListing, kQueued, kPulling, kPulled };
    std::string name;
    std::string repository;
    std::vector<PullSecret> secrets;  // still to be tried, in order; then none is
    ImageTasks tasks;
    Stage stage = Stage::kListing;
    uint64_t listing = 0;  // the number of the ListImages that it waits for
    CriCall call;
    std::string image_ref;
    std::vector<std::string> grant_keys;
    std::optional<Error> first_error;
  };
  struct Removal {
    std::vector<std::string> ids;
    ImageOutcome outcome;
    ImageTasks tasks;
    CriCall call;
  };
  void load_grants();
  void save_grants();
  void on_list(const grpc::Status& status, grpc::Message reply);
  Image read_image(grpc::Message listed) const;
  void record_grants(const Pull& pull, const std::vector<Image>& images);
  void finish_pulled(Pull& pull);
  void start_pulls();
  void request(Pull& pull);
  void on_pulled(Pull& pull, const grpc::Status& status, grpc::Message reply);
  void remove_next(Removal& removal);

  const CriPorts ports_;
  CriClient& client_;
  port::JobQueue& job_queue_;
  const std::string grants_path_;
  Images* table_ = nullptr;
  std::string directory_;
  std::string sandbox_image_;
  // For each repository that was ever asked with a Pod's credentials: "<image ID> <key>".
  std::map<std::string, std::set<std::string>> grants_;
  bool are_grants_lost_ = false;  // their file is damaged: no image counts as public
  std::list<Pull> pulls_;
  std::list<Removal> removals_;
  CriCall list_call_;
  CriCall directory_call_;
  uint64_t listings_ = 0;  // that were started
  bool wants_list_ = false;
  port::JobHandle saves_;
};

}  // namespace coracle::node
