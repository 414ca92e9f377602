// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>

#include "api/kind.h"
#include "api/schema/errors.h"

namespace coracle::api {

extern const Kind kMutatingWebhookConfiguration, kValidatingWebhookConfiguration;

// clientConfig, also of conversions: apiserver pkg/util/webhook/validation.go
void check_hook_client(json::Node client, const std::string& path, Errors& errors);

}  // namespace coracle::api
