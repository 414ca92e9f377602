// SPDX-License-Identifier: GPL-2.0-or-later
// The reviews that a node submits through its api::Client. They are answered and never stored, so
// they are not in the table of kinds.
#pragma once

#include "api/bodies.h"
#include "api/kind.h"

namespace coracle::api {

inline constexpr Kind kTokenReviewKind{.group = "authentication.k8s.io",
                                       .version = "v1",
                                       .name = "TokenReview",
                                       .plural = "tokenreviews",
                                       .singular = "tokenreview",
                                       .namespaced = false,
                                       .message = &kTokenReview};

inline constexpr Kind kSubjectAccessReviewKind{.group = "authorization.k8s.io",
                                               .version = "v1",
                                               .name = "SubjectAccessReview",
                                               .plural = "subjectaccessreviews",
                                               .singular = "subjectaccessreview",
                                               .namespaced = false,
                                               .message = &kSubjectAccessReview};

}  // namespace coracle::api
