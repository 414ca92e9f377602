// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/recovery/restored_keys.h"

#include "base/bytes.h"
#include "cluster/key_set.h"

namespace coracle::cluster {

namespace {

using PkiFiles = std::map<std::string, std::string>;

// The pins of the CAs that a server with these files trusts. They differ during a rotation.
struct TrustedPins {
  std::string oldest;
  std::string newest;
};

TrustedPins pins_of(PkiFiles files) {
  if (const Result<RotationKeys> both = parse_rotation_keys(files["rotation.json"], {}))
    return {bundle_pins(both->from.ca.certificate_pem), bundle_pins(both->to.ca.certificate_pem)};
  const std::string pin = bundle_pins(files["ca.crt"]);
  return {pin, pin};
}

bool has_keys(const PkiFiles& files, std::string_view pin, port::Random& random) {
  const TrustedPins pins = pins_of(files);
  return (pins.oldest == pin || pins.newest == pin) && check_key_files(files, random);
}

Result<PkiFiles> make_key_files(Host host, const std::string& absent_directory) {
  port::FileSet staged;
  TRY(load_shared_keys(absent_directory, Creation::kMissing, {host.disk(), staged}, host.random(),
                       host.clock().wall()));
  PkiFiles files;
  for (const port::SavedFile& file : staged.files)
    files[file.path.substr(absent_directory.size() + 1)] = file.contents.value_or("");
  return files;
}

}  // namespace

Result<RestoredKeys> choose_restored_keys(Host host,
                                          const Config& config,
                                          ClusterFiles backup,
                                          std::string_view secrets_keys,
                                          const RevocationMerge& lists) {
  RotationRecord known = lists.rotation;
  const std::string restored = pins_of(backup.pki).oldest;
  // The records of release 0.2.0 name only the CA that the last rotation has replaced.
  if (lists.is_rotation_later && !known.has_replaced(restored) && restored != known.new_pin)
    known.former_pins.push_back(restored);
  if (config.rehearsal || !known.has_replaced(restored))
    return RestoredKeys{std::move(backup),
                        {},
                        "restored the CAs, the signing keys and the networks: agents and "
                        "kubeconfigs keep working\n"};
  std::string report =
      "restored the networks, and kept the rotation of the CA: agents and the newer kubeconfigs "
      "keep working\n";
  const std::string pin = known.signing_pin();
  Result<ClusterFiles> device = read_cluster_files(host.disk(), config);
  if (device && has_keys(device->pki, pin, host.random())) {
    backup.pki = std::move(device->pki);
  } else if (!has_keys(backup.pki, pin, host.random())) {
    if (!config.new_ca)
      return fail(
          Code::kConflict,
          join({"the CA was rotated after this backup, and the former one must not come back. "
                "Copy the directory pki from a former server to ",
                config.data_dir,
                ", or first restore a backup from after the rotation and move its store away; "
                "then run this command again. Otherwise add --new-ca, and afterwards join every "
                "agent again and replace every kubeconfig"}));
    backup.pki = TRY(make_key_files(host, config.data_dir + "/restoring/pki"));
    known.former_pins.push_back(known.old_pin);
    known.old_pin = pin;
    known.new_pin = pins_of(backup.pki).newest;
    known.phase = RotationPhase::kComplete;
    known.secrets_keys_digest = newest_key_digest(secrets_keys);  // so that it is replaced too
    report =
        "restored the networks, and created new CAs: join every agent again, replace every "
        "kubeconfig, and export secrets.key again once the server runs\n";
  }
  // The last phase runs again, because it renews the tokens that the backup has.
  if (known.phase == RotationPhase::kComplete) known.phase = RotationPhase::kFinishing;
  return RestoredKeys{std::move(backup), std::move(known), std::move(report)};
}

}  // namespace coracle::cluster
