// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/identity.h"

#include <algorithm>

#include "api/certificate_signers.h"
#include "api/monitoring/certificate_metrics.h"
#include "base/bytes.h"
#include "base/log.h"
#include "cluster/key_set.h"
#include "cluster/node_identity.h"
#include "pki/integrity.h"
#include "pki/member_name.h"

namespace coracle::cluster {

namespace {

// One that could not be kept, as on a full disk, serves all the same and is made again at the next
// start.
void try_to_keep(KeyStorage storage, const std::string& path, const pki::KeyAndCertificate& pair) {
  if (const Result<> saved = save_pair(storage, path, pair); !saved)
    LOG(kError, "daemon: cannot save the certificate", kv("path", path),
        kv("error", saved.error().message));
}

Result<pki::KeyAndCertificate> load(KeyStorage storage, const std::string& path) {
  pki::KeyAndCertificate pair;
  pair.key_pem = TRY(storage.read_file(path + ".key"));
  pair.certificate_pem = TRY(storage.read_file(path + ".crt"));
  return pair;
}

void append_block(std::string& bundle, std::string_view block) {
  if (!bundle.ends_with('\n')) bundle += '\n';
  bundle += block;
}

struct Issuing {
  const pki::KeyAndCertificate& authority;
  KeyStorage storage;
  port::Random& random;
  Wall now;
  Duration life;
};

// A power cut may have come between the two.
bool belong_together(const pki::KeyAndCertificate& pair, port::Random& random) {
  const Result<std::string> own = pki::public_key_pem(pair.key_pem, random);
  const Result<std::string> certified = pki::certificate_public_key(pair.certificate_pem);
  return own && certified && *own == *certified;
}

bool is_fit(const Issuing& by,
            const pki::KeyAndCertificate& pair,
            const pki::CertificateOptions& wanted) {
  const auto facts = pki::read_certificate(pair.certificate_pem);
  if (!facts || facts->common_name != wanted.common_name) return false;
  if (!belong_together(pair, by.random)) return false;
  if (!pair.certificate_pem.ends_with("-----\n") || !pki::check_key(pair.key_pem, by.random) ||
      !pki::check_issued_by(pair.certificate_pem, by.authority.certificate_pem))
    return false;
  const Wall renew_at{facts->not_after.ns - by.life.ns / 3};
  if (by.now >= renew_at || by.now < facts->not_before) return false;
  for (const std::string& name : wanted.dns_names) {
    if (std::ranges::find(facts->names, name) == facts->names.end()) return false;
  }
  for (const Ip& address : wanted.addresses) {
    if (std::ranges::find(facts->names, address.text()) == facts->names.end()) return false;
  }
  return true;
}

Result<pki::KeyAndCertificate> leaf(const Issuing& by,
                                    const std::string& path,
                                    pki::CertificateOptions wanted) {
  auto kept = load(by.storage, path);
  if (kept && is_fit(by, *kept, wanted)) return std::move(kept).value();
  wanted.not_before = Wall{};  // also valid if `now` turns out to have been ahead
  wanted.not_after = by.now + by.life;
  pki::KeyAndCertificate made = TRY(pki::issue(wanted, by.authority, by.random));
  try_to_keep(by.storage, path, made);
  return made;
}

}  // namespace

Result<Identity> load_or_make_identity(const IdentityOptions& options,
                                       KeyStorage storage,
                                       port::Random& random,
                                       Wall now) {
  TRY(storage.make_directory(options.directory));
  const SharedKeys keys =
      TRY(load_shared_keys(options.directory, options.creation, storage, random, now));
  const Issuing by{keys.current.ca, storage, random, now, options.life};
  Identity identity;
  identity.ca_bundle = identity.ca_pem = keys.current.ca.certificate_pem;
  identity.ca_key_pem = keys.current.ca.key_pem;
  identity.peer_authority = keys.current.peer_ca;
  identity.peer_bundle = keys.current.peer_ca.certificate_pem;
  identity.token_keys = identity.service_account_key = keys.current.service_account_key;
  identity.ca_chain = keys.chain;
  identity.rotation = keys.rotation;
  if (keys.rotation) {
    const KeySet& other = keys.rotation->switched ? keys.rotation->from : keys.rotation->to;
    append_block(identity.ca_bundle, other.ca.certificate_pem);
    append_block(identity.peer_bundle, other.peer_ca.certificate_pem);
    append_block(identity.token_keys, other.service_account_key);
  }
  pki::CertificateOptions server;
  server.common_name = kApiServerSubject;
  server.dns_names = options.dns_names;
  server.addresses = options.addresses;
  server.usage = pki::Usage::kServer;
  identity.server = TRY(leaf(by, options.directory + "/server", server));
  pki::CertificateOptions admin;
  admin.common_name = "admin";
  admin.organizations = {"system:masters"};
  identity.admin = TRY(leaf(by, options.directory + "/admin", admin));
  pki::CertificateOptions kubelet_client;
  kubelet_client.common_name = api::kServersAsClient;
  identity.kubelet_client = TRY(leaf(by, options.directory + "/kubelet-client", kubelet_client));
  identity.server.certificate_pem += keys.chain;
  identity.kubelet_client.certificate_pem += keys.chain;
  return identity;
}

void record_expiries(const Identity& identity) {
  api::record_expiry(api::OwnCertificate::kCa, identity.ca_pem);
  api::record_expiry(api::OwnCertificate::kPeerCa, identity.peer_authority.certificate_pem);
  api::record_expiry(api::OwnCertificate::kServing, identity.server.certificate_pem);
  api::record_expiry(api::OwnCertificate::kClient, identity.kubelet_client.certificate_pem);
  api::record_expiry(api::OwnCertificate::kAdmin, identity.admin.certificate_pem);
}

Result<pki::KeyAndCertificate> member_certificate(const IdentityOptions& options,
                                                  const pki::KeyAndCertificate& peer_authority,
                                                  const std::string& common_name,
                                                  KeyStorage storage,
                                                  port::Random& random,
                                                  Wall now) {
  const Issuing by{peer_authority, storage, random, now, options.life};
  pki::CertificateOptions wanted;
  wanted.common_name = common_name;
  wanted.organizations = {std::string(pki::kMembersOrganization)};
  wanted.usage = pki::Usage::kServerAndClient;
  return leaf(by, options.directory + "/peer", wanted);
}

Result<> discard_admin_certificate(const IdentityOptions& options, KeyStorage storage) {
  return storage.remove(options.directory + "/admin.crt");
}

}  // namespace coracle::cluster
