// SPDX-License-Identifier: GPL-2.0-or-later
// Gets the images that a Pod's containers need, with the kubelet's pull policies, access rules and
// events (pkg/kubelet/images). There are two differences. An image that was loaded or is part of
// the firmware is never pulled. And a container that has run before starts from the same image when
// the registry is unreachable. However an image was found, the image policy has the last word.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "api/client.h"
#include "image/node/node_images.h"
#include "node/pod/used_images.h"

namespace coracle::node {

class PodImagesListener {
 public:
  enum class Severity : uint8_t { kNormal, kWarning };
  virtual void on_pull_ended() = 0;  // ensure() has news
  virtual void on_image_event(Severity severity,
                              std::string_view reason,
                              const std::string& message,
                              std::string_view container) = 0;

 protected:
  ~PodImagesListener() = default;
};

struct EnsuredImages {
  enum class State : uint8_t { kReady, kPulling, kFailed };
  State state = State::kReady;
  ContainerImages images = {};
  std::string_view reason = {};  // of kFailed: the container's waiting reason
  std::string message = {};
  Duration retry_after = {};  // that the registry asked for
};

class PodImages final : ImageTaskListener {
 public:
  PodImages(const api::Client& client,
            port::Clock& clock,
            NodeImages& images,
            UsedImages used,
            PodImagesListener& listener);

  // The container's own image and those of the image volumes that it mounts. After kReady or
  // kFailed, the next call starts over.
  EnsuredImages ensure(json::Node pod, json::Node container);
  // While set, a container starts from the image that it ran before, whatever its pull policy. A
  // node that boots without a quorum may have no network at all, and must not wait for a registry.
  void set_offline(bool offline) { offline_ = offline; }
  void record_start(json::Node pod, json::Node container, const ContainerImages& images);
  bool is_pulling(std::string_view container) const;
  // Whether ensure() would succeed without a registry.
  bool is_available(json::Node pod, json::Node container) const;
  void cancel_pulls_of_loaded_images();
  void cancel_pulls() {
    pulls_.clear();
    checks_.clear();
  }
  void add_images_in_use(json::Node pod, std::set<std::string>& ids) const;

 private:
  struct Need {
    std::string_view container;
    std::string_view reference;
    std::string_view policy;
  };
  struct Pull {
    Pull(const Need& need, Mono now, ImageTaskListener& listener)
        : container(need.container),
          reference(need.reference),
          started(now),
          task(listener) {}
    std::string container;
    std::string reference;
    Mono started;
    ImageTask task;
    bool is_reported = false;
  };
  struct SignatureCheck {
    explicit SignatureCheck(ImageTaskListener& listener) : task(listener) {}
    std::string container;
    std::string image_id;
    std::vector<api::SigningKeys> required;
    ImageTask task;
    port::JobHandle job;
  };
  static std::vector<Need> needs_of(json::Node pod, json::Node container);
  void on_image_task_done(ImageTask&) override { listener_.on_pull_ended(); }
  EnsuredImages ensure_one(json::Node pod, const Need& need);
  EnsuredImages check_signatures(const Need& need, const Image& image);
  void forget_checks(std::string_view container);
  const Image* local_image(json::Node pod, const Need& need) const;
  EnsuredImages start_pull(json::Node pod, const Need& need);
  EnsuredImages finish_pull(const Need& need, Pull& pull);
  // `problems` receives the names of the Secrets that are missing or unusable.
  std::vector<PullSecret> secrets_of(json::Node pod, std::string& problems) const;
  void report(const Need& need, std::string_view reason, const std::string& message);
  void warn(const Need& need, std::string_view reason, const std::string& message);

  const api::Client& client_;
  port::Clock& clock_;
  NodeImages& images_;
  UsedImages used_;
  PodImagesListener& listener_;
  std::vector<std::unique_ptr<Pull>> pulls_;
  std::vector<std::unique_ptr<SignatureCheck>> checks_;
  bool offline_ = false;
};

bool names_pull_secret(json::Node pod, std::string_view secret);

}  // namespace coracle::node
