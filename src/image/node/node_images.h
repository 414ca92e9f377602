// SPDX-License-Identifier: GPL-2.0-or-later
// Everything that a node does with images, behind one object: the store, loads, pulls, the import
// directory and garbage collection. The agent owns one; so does `coracle image` when no daemon
// runs.
#pragma once

#include <string>

#include "image/node/load/import_directory.h"
#include "image/node/load/loader.h"
#include "image/node/peer/peer_client.h"
#include "image/node/pull/puller.h"
#include "image/node/store/collector.h"
#include "image/node/store/images.h"
#include "node/api/pressure.h"

namespace coracle::node {

struct ImageOptions {
  std::string directory;
  std::string firmware_directory = {};  // empty: none
  std::string import_directory = {};
  Platform platform = {};
  RegistryAccess registries = {};
  CollectionThresholds collection = {};
  Thresholds eviction = {};  // loads and pulls stop short of them
  std::shared_ptr<const SpareSpace> spare = {};
};

SpaceReserve space_reserve(port::Disk& disk, const ImageOptions& options);

class ImageHost : public ImageUsers {
 public:
  virtual void on_images_changed() = 0;
  virtual void on_image_warning(std::string_view reason, const std::string& message) = 0;
  virtual Result<api::ImagePolicy> image_policy() const { return api::ImagePolicy(); }

 protected:
  ~ImageHost() = default;
};

class NodeImages final : PullerHost, ImportHost {
 public:
  NodeImages(const ImagePorts& ports, ImageOptions options, ImageHost& host);

  void use_runtime(RuntimeImages& runtime);  // before open()
  Result<> open();
  Result<> open_read_only() { return store_.read(); }  // only store() may be used then
  void start_importing() { imports_.start(); }
  void tick();  // every few seconds: garbage collection and the import directory

  const Images& store() const { return store_; }
  FetchSettings fetch_settings() const override;
  port::Disk& disk() const { return disk_; }
  void mark_used(std::string_view id) { store_.mark_used(id); }

  void load(LoadRequest request, ImageTask& task) { load(std::move(request), task, {}); }
  void pull(PullRequest request, ImageTask& task);
  // On an administrator's request: with the node's credentials, and whatever happened before.
  void pull_by_hand(const std::string& name, ImageTask& task);
  void remove(const std::string& name, ImageTask& task);  // kConflict while a Pod uses it
  void prune(ImageTask& task) { collector_.prune(task); }
  bool free_all() { return collector_.free_all(); }

  // --- Sharing with other nodes
  void use_peers(PeerDirectory& peers) { puller_.use_peers(peers); }
  bool knows_repository(const api::ImageReference& reference) const;
  ImageOffer offer(const api::ImageReference& reference, const std::string& id) const;

 private:
  void load(LoadRequest request, ImageTask& task, std::string import_mark);
  bool free_space(std::string_view kept_repository) override;
  std::vector<std::string>& import_marks() override { return store_.imports(); }
  void import_archive(const std::string& path, const std::string& mark, ImageTask& task) override {
    load({path}, task, mark);
  }
  void on_import_failed(const std::string& message) override {
    host_.on_image_warning("ImageImportFailed", message);
  }

  port::Disk& disk_;
  ImageOptions options_;
  ImageHost& host_;
  Handle subscription_;
  Images store_;
  Loader loader_;
  Puller puller_;
  Collector collector_;
  ImportDirectory imports_;
};

}  // namespace coracle::node
