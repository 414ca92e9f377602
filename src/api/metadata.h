// SPDX-License-Identifier: GPL-2.0-or-later
// The rules of metadata that hold for every kind (apimachinery pkg/api/validation/objectmeta.go).
#pragma once

#include "api/kind.h"
#include "api/schema/errors.h"

namespace coracle::api {

void validate_metadata(const Kind& kind, json::Node metadata, Errors& errors);
bool has_owner(std::string_view finalizer);  // a domain or Kubernetes
// Of new objects only, so that a stored object with a longer name can still be changed.
void validate_name_length(const Kind& kind, json::Node metadata, Errors& errors);
// Of new objects only: upstream lets many kinds have any finalizer later.
void validate_first_finalizers(const Kind& kind, json::Node metadata, Errors& errors);

// Against the stored object. What a client may leave out and never change (uid, creationTimestamp,
// deletionTimestamp, deletionGracePeriodSeconds) is taken over from `old` first, as upstream does
// here.
void validate_metadata_update(json::Node metadata, json::Node old, Errors& errors);

}  // namespace coracle::api
