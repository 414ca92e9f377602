// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/extension/callee.h"

#include "api/service_name.h"
#include "apiserver/extension/outbound.h"
#include "base/bytes.h"
#include "base/ip.h"

namespace coracle::apiserver {
namespace {

constexpr Cidr kUncallable[] = {Cidr4{{0}, 8},
                                Cidr4{{127u << 24}, 8},
                                Cidr4{{169u << 24 | 254u << 16}, 16},
                                Cidr4{{224u << 24}, 3},
                                {Ip(Ip::Bytes{}), 127},  // :: and ::1
                                {Ip(Ip::Bytes{0xfe, 0x80}), 10},
                                {Ip(Ip::Bytes{0xff}), 8}};

// The name of the Service's port that `wanted` means, by name or by number.
std::optional<std::string> port_name(json::Node ports, std::string_view wanted) {
  for (const json::Node port : ports) {
    const bool named = port["name"].string() == wanted;
    if (named || std::to_string(port["port"].integer()) == wanted)
      return std::string(port["name"].string());
  }
  return std::nullopt;
}

// Draws one of all ready endpoints in a single pass. Those of IPv4 come first: servers reach them
// on every node, those of IPv6 perhaps only on their own. Among those of a family, one that failed
// lately comes last: the Pods of a dead node stay ready until the node is given up.
class Draw final : public api::Visitor {
 public:
  Draw(Parts& parts, std::string port, const ServicePort& service)
      : parts_(parts),
        port_(std::move(port)),
        service_(service.name),
        except_(service.except) {}

  bool visit(const api::ObjectRef& object) override {
    if (object->text().find(service_) == std::string_view::npos) return true;
    json::Tree tree;
    const json::Node slice = object->parse(tree);
    if (slice["metadata"]["labels"][api::kServiceName].string() == service_) take(slice);
    return true;
  }

  port::Endpoint chosen;
  std::string node;
  size_t ready = 0;

 private:
  void take(json::Node slice) {
    int64_t number = 0;
    for (const json::Node port : slice["ports"]) {
      if (port["name"].string() == port_) number = port["port"].integer();
    }
    if (number <= 0 || number > 65535) return;
    for (const json::Node each : slice["endpoints"]) {
      const std::string_view address = each["addresses"].at(0).string();
      if (!each["conditions"]["ready"].boolean(true) || !check_callable(address)) continue;
      if (address == except_) continue;
      ++ready;
      const int rank =
          (ip_family(address) == "IPv6" ? 0 : 2) + (parts_.outbound.failed_lately(address) ? 0 : 1);
      if (rank < best_rank_) continue;
      if (rank > std::exchange(best_rank_, rank)) seen_ = 0;
      if (parts_.random.next() % ++seen_ != 0) continue;
      chosen = {std::string(address), static_cast<uint16_t>(number)};
      node = each["nodeName"].string();
    }
  }

  Parts& parts_;
  const std::string port_;
  const std::string_view service_;
  const std::string_view except_;
  uint64_t seen_ = 0;
  int best_rank_ = 0;
};

}  // namespace

Result<> check_callable(std::string_view address) {
  const std::optional<Ip> ip = parse_ip(address);
  if (!ip) return fail(Code::kUnavailable, join({"\"", address, "\" is not an IP address"}));
  for (const Cidr& each : kUncallable) {
    if (each.contains(*ip)) return fail(Code::kForbidden, "address not allowed");
  }
  return {};
}

// registry/core/service/storage ServiceREST.ResourceLocation
Result<> find_backend(Parts& parts, const ServicePort& service, Callee& callee) {
  const api::ObjectRef object = parts.store.get(api::kService, service.ns, service.name);
  if (!object) return not_found("services", service.name);
  const auto missing = [&service](std::string_view what, std::string_view port) {
    return fail(Code::kUnavailable, join({what, port, " for service \"", service.name, "\""}));
  };
  json::Tree tree;
  const std::optional<std::string> port =
      port_name(object->parse(tree)["spec"]["ports"], service.port);
  if (!port && !service.port.empty())
    return missing("no service port ", join({"\"", service.port, "\" found"}));
  Draw draw(parts, port.value_or(""), service);
  parts.store.list(api::kEndpointSlice, service.ns, draw);
  if (draw.chosen.host.empty()) return missing("no endpoints available", {});
  callee.endpoint = std::move(draw.chosen);
  callee.node = std::move(draw.node);
  callee.has_alternative = draw.ready > 1;
  return {};
}

Result<> find_service(Parts& parts, const ServicePort& service, Callee& callee) {
  callee.server_name = join({service.name, ".", service.ns, ".svc"});
  callee.host = join({callee.server_name, ":", service.port});
  return find_backend(parts, service, callee);
}

Result<> find_url(Parts& parts, std::string_view url, Callee& callee) {
  constexpr std::string_view kScheme = "https://";  // checked when it was written
  url.remove_prefix(std::min(url.size(), kScheme.size()));
  const size_t slash = std::min(url.find('/'), url.size());
  const std::string_view host = url.substr(0, slash);
  const bool bracketed = host.starts_with('[');  // an address of IPv6
  const size_t end = bracketed ? std::min(host.find(']'), host.size()) : 0;
  const size_t colon = std::min(host.find(':', end), host.size());
  const std::string_view name = bracketed ? host.substr(1, end - 1) : host.substr(0, colon);
  const std::string_view port = colon < host.size() ? host.substr(colon + 1) : "443";
  const std::vector<std::string_view> labels = split(name, '.');
  if (labels.size() >= 3 && labels[2] == "svc") {
    TRY(find_backend(parts, {labels[1], labels[0], port}, callee));
  } else {
    const uint64_t number = parse_unsigned(port).value_or(0);
    callee.endpoint = {std::string(name), static_cast<uint16_t>(number > 65535 ? 0 : number)};
  }
  callee.server_name = name;
  callee.host = host;
  callee.path = url.substr(slash);
  return {};
}

}  // namespace coracle::apiserver
