// SPDX-License-Identifier: GPL-2.0-or-later
// Applies the image policy to an image of the store. No verdict is stored: each start of a
// container verifies the stored signatures with the keys that the policy has then.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "api/pod/image_policy.h"
#include "image/node/store/images.h"

namespace coracle::node {

// The image needs a signature for each item. A reference that has found it by an ID or a digest
// alone is also subject to the rules for the image's own names.
std::vector<api::SigningKeys> required_signatures(const api::ImagePolicy& policy,
                                                  const Images& store,
                                                  const Image& image,
                                                  std::string_view reference);

Error signatures_need_crun();

// Verifies in a job, and finishes `task`, which must outlive `handle`.
void start_signature_check(port::Disk& disk,
                           const Images& store,
                           const std::string& image_id,
                           std::vector<api::SigningKeys> required,
                           port::JobHandle& handle,
                           ImageTask& task);

}  // namespace coracle::node
