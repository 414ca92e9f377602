// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/resolver.h"

#include <algorithm>

#include <netdb.h>
#include <sys/socket.h>

#include "base/bytes.h"

namespace coracle::port_linux {
namespace {

constexpr size_t kLookupsMax = 128;  // Each has a thread, which cannot be interrupted.
constexpr size_t kAddressesMax = 16;

}  // namespace

Result<Addresses> look_up(const std::string& name) {
  addrinfo wanted{};
  wanted.ai_family = AF_UNSPEC;
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = getaddrinfo(name.c_str(), nullptr, &wanted, &found); error != 0)
    return fail(Code::kUnavailable, join({"lookup ", name, ": ", gai_strerror(error)}));
  // RFC 8305 4: the families alternate, so that one that is not routed costs one delay.
  Addresses families[2];
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    char text[NI_MAXHOST];
    if (getnameinfo(each->ai_addr, each->ai_addrlen, text, sizeof text, nullptr, 0,
                    NI_NUMERICHOST) == 0)
      families[each->ai_family == found->ai_family ? 0 : 1].emplace_back(text);
  }
  freeaddrinfo(found);
  Addresses addresses;
  for (size_t at = 0; at < kAddressesMax; ++at) {
    for (const Addresses& family : families) {
      if (at < family.size() && std::ranges::find(addresses, family[at]) == addresses.end())
        addresses.push_back(family[at]);
    }
  }
  return addresses;
}

Result<> Resolver::resolve(const std::string& name, Asker& asker) {
  // RFC 6761 6.3: this name needs no name server, so it is not held up by lookups that do.
  if (lookups_.size() >= kLookupsMax && !lookups_.contains(name) && name != "localhost") {
    return fail(Code::kTooManyRequests,
                join({"lookup ", name, ": the limit of 128 concurrent lookups is reached"}));
  }
  Lookup& lookup = lookups_[name];
  lookup.askers.push_back(asker);
  if (lookup.queue != nullptr) return {};
  lookup.queue = queues_.create("lookup", port::Priority::kNormal);
  lookup.queue->submit(lookup.job,
                       port::make_job(
                           port::IfCancelled::kSkip, [name] { return look_up(name); },
                           [this, name](const Result<Addresses>& found) { on_done(name, found); }));
  return {};
}

void Resolver::on_done(const std::string& name, const Result<Addresses>& addresses) {
  const auto done = lookups_.extract(name);  // An asker may ask for the name again.
  while (Asker* asker = done.mapped().askers.front()) {
    asker->unlink();
    asker->on_resolved(addresses);
  }
}

}  // namespace coracle::port_linux
