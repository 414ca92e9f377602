// SPDX-License-Identifier: GPL-2.0-or-later
// Who asks for certificates, and who may approve and sign (upstream's admission plugins
// CertificateSubjectRestriction, CertificateApproval and CertificateSigning). Nodes that renew
// their own client certificate are approved at once: upstream's approving controller asks the same
// question a moment later.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

Result<> admit_certificate_request(Parts& parts, Request& request);

}  // namespace coracle::apiserver
