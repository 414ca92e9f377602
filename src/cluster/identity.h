// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster's keys and certificates under <data-dir>/pki: made at the first start, kept, renewed
// when two thirds of their life are over or the names change. Directory 0700, files 0600.
#pragma once

#include <string>
#include <vector>

#include "base/ip.h"
#include "base/result.h"
#include "base/time.h"
#include "cluster/key_set.h"
#include "pki/certificate.h"
#include "port/disk.h"
#include "port/random.h"

namespace coracle::cluster {

struct Identity {
  std::string ca_pem;                     // cluster CA certificate
  std::string ca_key_pem;                 // signs for devices that join
  pki::KeyAndCertificate peer_authority;  // signs for members of the store, and nobody else
  pki::KeyAndCertificate kubelet_client;  // what agents know the API server by
  pki::KeyAndCertificate server;          // API server; its chain ends at the CA
  pki::KeyAndCertificate admin;           // CN=admin, O=system:masters
  std::string service_account_key;        // signs service-account tokens
  // What is trusted: that which signs comes first, then the other one of a rotation.
  std::string ca_bundle;
  std::string peer_bundle;
  std::string token_keys;
  std::string ca_chain;  // as in SharedKeys
  std::optional<RotationKeys> rotation;

  SharedKeys shared() const {
    return {{{ca_key_pem, ca_pem}, peer_authority, service_account_key}, ca_chain, rotation};
  }
  // Possession of it shows that a device is a server of the cluster and was not removed before the
  // latest rotation began.
  const std::string& newest_ca_key() const {
    return rotation ? rotation->to.ca.key_pem : ca_key_pem;
  }
};

struct IdentityOptions {
  std::string directory;
  std::vector<std::string> dns_names;  // of the API server
  std::vector<Ip> addresses;
  Duration life;  // of all certificates but the authority's
  Creation creation = Creation::kMissing;
};

// `now` is judged as max(build time, clock): a board that boots in 1970 gets certificates that are
// valid (D10).
Result<Identity> load_or_make_identity(const IdentityOptions& options,
                                       KeyStorage storage,
                                       port::Random& random,
                                       Wall now);

// Puts the dates of its certificates into the metrics.
void record_expiries(const Identity& identity);

// What this member shows to the others.
Result<pki::KeyAndCertificate> member_certificate(const IdentityOptions& options,
                                                  const pki::KeyAndCertificate& peer_authority,
                                                  const std::string& common_name,
                                                  KeyStorage storage,
                                                  port::Random& random,
                                                  Wall now);

// Makes the next load_or_make_identity() issue a new administrator's key and certificate.
Result<> discard_admin_certificate(const IdentityOptions& options, KeyStorage storage);

}  // namespace coracle::cluster
