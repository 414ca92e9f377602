// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/plugin_host.h"

#include <algorithm>
#include <cerrno>

#include <fcntl.h>
#include <sys/mount.h>
#include <unistd.h>

#include "base/bytes.h"
#include "port/linux/netlink/namespace.h"
#include "port/linux/netlink/route.h"
#include "port/linux/plugin_runner.h"

namespace coracle::port_linux {
namespace {

Result<> replace_default_route(Netlink& inside,
                               int index,
                               const Ip& gateway,
                               const std::vector<Cidr>& kept) {
  for (const RouteRow& route : TRY(list_routes(inside))) {
    if (route.destination.prefix != 0 || route.destination.is_ip6() != gateway.is_ip6()) continue;
    for (const Cidr& range : kept) {
      if (is_our_route(route) && route.link != index && range.is_ip6() == gateway.is_ip6())
        TRY(put_route(inside, {range, route.link, route.gateway}));
    }
    TRY(delete_route(inside, route));
  }
  return put_route(inside, {Cidr(any_address(gateway.is_ip6()), 0), index, gateway})
      .with("gateway " + gateway.text());
}

class LinuxPluginHost final : public port::PluginHost {
 public:
  std::unique_ptr<port::PluginRunner> new_runner() override { return new_plugin_runner(); }
  bool is_running(const std::string& lock_file) override { return plugin_pid(lock_file) > 0; }
  void kill(const std::string& lock_file) override { kill_plugin(lock_file); }

  Result<> pin_namespace(const std::string& network_namespace, const std::string& file) override {
    unpin_namespace(file);
    const Fd made(::open(file.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0600));
    if (!made.valid() ||
        ::mount(network_namespace.c_str(), file.c_str(), nullptr, MS_BIND, nullptr) != 0)
      return os_error(errno, "mount the Pod's network namespace");
    if (!is_pinned(file)) return fail(Code::kUnavailable, "the Pod's network namespace is gone");
    return {};
  }
  bool is_pinned(const std::string& file) override { return is_other_network_namespace(file); }
  // Removing the file also detaches the copies of the mount in other mount namespaces.
  void unpin_namespace(const std::string& file) override {
    ::umount2(file.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW);
    ::unlink(file.c_str());
  }

  bool lacks_link(const std::string& network_namespace,
                  std::string_view name,
                  std::string_view mac) override {
    const Result<NetworkVisit> visit = NetworkVisit::enter(network_namespace);
    Result<Netlink> inside = visit ? Netlink::open(NETLINK_ROUTE) : visit.error();
    const Result<std::vector<LinkRow>> links = inside ? list_links(*inside) : inside.error();
    std::string digits = lower_case(mac);
    std::erase(digits, ':');
    return links && std::ranges::none_of(*links, [&](const LinkRow& link) {
             return link.name == name || hex(link.mac) == digits;
           });
  }

  // Our only routes without a gateway are those that lead to the gateways.
  Result<> restore_default_routes(const std::string& network_namespace) override {
    const NetworkVisit visit = TRY(NetworkVisit::enter(network_namespace));
    Netlink inside = TRY(Netlink::open(NETLINK_ROUTE));
    for (const RouteRow& route : TRY(list_routes(inside))) {
      if (is_our_route(route) && !route.gateway && route.destination.prefix > 0)
        TRY(replace_default_route(inside, route.link, route.destination.address, {}));
    }
    return {};
  }
  Result<> set_default_route(const std::string& network_namespace,
                             const std::string& link,
                             const Ip& gateway,
                             const std::vector<Cidr>& kept) override {
    const NetworkVisit visit = TRY(NetworkVisit::enter(network_namespace));
    Netlink inside = TRY(Netlink::open(NETLINK_ROUTE));
    const int index = TRY(link_index(inside, link));
    return replace_default_route(inside, index, gateway, kept);
  }
};

}  // namespace

port::PluginHost& plugin_host() {
  static constinit LinuxPluginHost host;
  return host;
}

}  // namespace coracle::port_linux
