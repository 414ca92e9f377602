// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/conntrack.h"

#include <algorithm>
#include <array>

#include <arpa/inet.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <netinet/in.h>
#include <sys/sysinfo.h>

#include "base/bytes.h"
#include "port/linux/netlink/family.h"
#include "port/linux/netlink/netlink.h"
#include "port/linux/netlink/sysctl.h"

namespace coracle::port_linux {
namespace {

constexpr uint16_t kGet = (NFNL_SUBSYS_CTNETLINK << 8) | IPCTNL_MSG_CT_GET;
constexpr uint16_t kUpdate = (NFNL_SUBSYS_CTNETLINK << 8) | IPCTNL_MSG_CT_NEW;
constexpr uint16_t kDelete = (NFNL_SUBSYS_CTNETLINK << 8) | IPCTNL_MSG_CT_DELETE;
constexpr uint16_t kStatusMask = 26;  // CTA_STATUS_MASK, which older headers lack
constexpr size_t kFlowsMax = 65'536;  // per search; what is more ends by its own timeout

struct Nested {
  std::array<const nlattr*, 32> at{};
  explicit Nested(const nlattr* outer) {
    if (outer != nullptr) mnl_attr_parse_nested(outer, take, this);
  }
  static int take(const nlattr* attribute, void* self) {
    const uint16_t type = mnl_attr_get_type(attribute);
    if (type < 32) static_cast<Nested*>(self)->at[type] = attribute;
    return MNL_CB_OK;
  }
  Ip ip(unsigned type4, unsigned type6) const {
    const nlattr* found = at[type4] != nullptr ? at[type4] : at[type6];
    if (found == nullptr) return {};
    const auto* bytes = static_cast<const char*>(mnl_attr_get_payload(found));
    return Ip::of({bytes, mnl_attr_get_payload_len(found)}).value_or(Ip());
  }
  uint16_t port(unsigned type) const {
    return at[type] != nullptr ? ntohs(mnl_attr_get_u16(at[type])) : uint16_t{0};
  }
};

struct Flow {
  uint8_t protocol = 0;
  bool led = false;  // translated on its way
  bool is_answered = true;
  Ip client;
  port::VirtualPort to;   // as the client sees it
  port::Backend answers;  // who the kernel expects to answer
};

using FlowFilter = bool (*)(const port::Ruleset&, const Flow&);

struct Search {
  const port::Ruleset& ruleset;
  FlowFilter filter;
  std::vector<std::string> found;  // original tuples as the kernel wrote them
};

Flow flow_of(const nlattr* original, const nlattr* reply, const nlattr* status) {
  const Nested there(original);
  const Nested back(reply);
  const Nested there_ip(there.at[CTA_TUPLE_IP]);
  const Nested there_proto(there.at[CTA_TUPLE_PROTO]);
  const Nested back_ip(back.at[CTA_TUPLE_IP]);
  const Nested back_proto(back.at[CTA_TUPLE_PROTO]);
  const nlattr* number = there_proto.at[CTA_PROTO_NUM];
  Flow flow;
  if (number != nullptr) flow.protocol = mnl_attr_get_u8(number);
  flow.led = status == nullptr || (ntohl(mnl_attr_get_u32(status)) & IPS_NAT_MASK) != 0;
  flow.is_answered = status == nullptr || (ntohl(mnl_attr_get_u32(status)) & IPS_SEEN_REPLY) != 0;
  flow.client = there_ip.ip(CTA_IP_V4_SRC, CTA_IP_V6_SRC);
  flow.to = {there_ip.ip(CTA_IP_V4_DST, CTA_IP_V6_DST), static_cast<port::Transport>(flow.protocol),
             there_proto.port(CTA_PROTO_DST_PORT)};
  flow.answers = {back_ip.ip(CTA_IP_V4_SRC, CTA_IP_V6_SRC), back_proto.port(CTA_PROTO_SRC_PORT)};
  return flow;
}

bool is_stale(const port::Ruleset& ruleset, const Flow& flow) {
  const auto leads_there = [&flow](const port::VirtualService& service) {
    return std::ranges::any_of(
        std::array{&service.backends, &service.inside, &service.draining},
        [&flow](const auto* list) { return std::ranges::binary_search(*list, flow.answers); });
  };
  const port::VirtualService* target = ruleset.service_at(flow.to);
  const port::VirtualPort node_port{family_of(ruleset.pod_cidr).any, flow.to.transport,
                                    flow.to.port};
  if (flow.protocol != IPPROTO_UDP) {
    if (target != nullptr && target->resets_connections) return !leads_there(*target);
    // The client's next SYN then chooses again. Without a backend it would be refused instead.
    if (target == nullptr) target = ruleset.service_at(node_port);
    return !flow.is_answered && flow.led && flow.answers.address != flow.to.address &&
           target != nullptr && !target->for_inside().empty() && !leads_there(*target);
  }
  if (target != nullptr) return !leads_there(*target);
  if (ruleset.is_cluster_address(flow.to.address)) return true;
  const Ip& end = flow.answers.address;
  if (flow.led && (end == flow.to.address || !ruleset.is_pod_address(end))) return false;
  // What is not led began before its port was: a device that never pauses would go on in vain for
  // ever. Flows past this node to the same port look alike, and do not miss their entries.
  const port::VirtualService* service = ruleset.service_at(node_port);
  return service != nullptr ? !leads_there(*service) : flow.led;
}

bool is_tcp_of_pod(const port::Ruleset& ruleset, const Flow& flow) {
  return flow.protocol == IPPROTO_TCP &&
         (ruleset.is_pod_address(flow.client) || ruleset.is_pod_address(flow.answers.address));
}

int take_flow(const nlmsghdr* header, void* data) {
  Search& search = *static_cast<Search*>(data);
  std::array<const nlattr*, 64> at{};
  const auto take = [](const nlattr* attribute, void* out) {
    const uint16_t type = mnl_attr_get_type(attribute);
    if (type < 64) (*static_cast<std::array<const nlattr*, 64>*>(out))[type] = attribute;
    return static_cast<int>(MNL_CB_OK);
  };
  mnl_attr_parse(header, sizeof(nfgenmsg), take, &at);
  const nlattr* original = at[CTA_TUPLE_ORIG];
  if (original == nullptr || search.found.size() == kFlowsMax) return MNL_CB_OK;
  const Flow flow = flow_of(original, at[CTA_TUPLE_REPLY], at[CTA_STATUS]);
  if (!search.filter(search.ruleset, flow)) return MNL_CB_OK;
  search.found.emplace_back(static_cast<const char*>(mnl_attr_get_payload(original)),
                            mnl_attr_get_payload_len(original));
  return MNL_CB_OK;
}

void put_liberal_flags(nlmsghdr* message) {
  const nf_ct_tcp_flags liberal{IP_CT_TCP_FLAG_BE_LIBERAL, IP_CT_TCP_FLAG_BE_LIBERAL};
  nlattr* const info = mnl_attr_nest_start(message, CTA_PROTOINFO);
  nlattr* const tcp = mnl_attr_nest_start(message, CTA_PROTOINFO_TCP);
  mnl_attr_put(message, CTA_PROTOINFO_TCP_FLAGS_ORIGINAL, sizeof liberal, &liberal);
  mnl_attr_put(message, CTA_PROTOINFO_TCP_FLAGS_REPLY, sizeof liberal, &liberal);
  mnl_attr_nest_end(message, tcp);
  mnl_attr_nest_end(message, info);
}

// Sends a message of this type for each matching flow, and returns their number.
Result<size_t> change_flows(const port::Ruleset& ruleset,
                            FlowFilter filter,
                            uint16_t type,
                            void (*put_attributes)(nlmsghdr*),
                            Flows flows = Flows::kAll) {
  const uint8_t family = family_of(ruleset.service_cidr).number;
  Netlink netlink = TRY(Netlink::open(NETLINK_NETFILTER));
  Message list(kGet, NLM_F_DUMP);
  list.extra<nfgenmsg>().nfgen_family = family;
  if (flows == Flows::kUnanswered) {  // Kernels before 5.15 ignore this, and list all.
    mnl_attr_put_u32(list.get(), CTA_STATUS, 0);
    mnl_attr_put_u32(list.get(), kStatusMask, htonl(IPS_SEEN_REPLY));
  }
  Search search{ruleset, filter, {}};
  TRY(netlink.dump(list, take_flow, &search, "list conntrack entries"));
  for (const std::string& tuple : search.found) {
    Message message(type, 0);
    message.extra<nfgenmsg>().nfgen_family = family;
    mnl_attr_put(message.get(), CTA_TUPLE_ORIG | NLA_F_NESTED, tuple.size(), tuple.data());
    if (put_attributes != nullptr) put_attributes(message.get());
    Result<> changed = netlink.talk(message, "change a conntrack entry");
    if (!changed && changed.error().code != Code::kNotFound) return changed.error();
  }
  return search.found.size();
}

}  // namespace

Result<size_t> flush_stale_flows(const port::Ruleset& ruleset, Flows flows) {
  return change_flows(ruleset, is_stale, kDelete, nullptr, flows);
}

Result<size_t> relax_window_checks(const port::Ruleset& ruleset) {
  return change_flows(ruleset, is_tcp_of_pod, kUpdate, put_liberal_flags);
}

uint64_t flows_for(uint64_t memory_bytes) {
  constexpr uint64_t kFlowBytes = 320;
  return std::min<uint64_t>(memory_bytes / 32 / kFlowBytes, 131'072);
}

void allow_flows() {
  struct sysinfo memory = {};
  if (sysinfo(&memory) != 0) return;
  const uint64_t wanted = flows_for(uint64_t{memory.totalram} * memory.mem_unit);
  const auto raise = [](const std::string& name, uint64_t least) {
    const Result<std::string> now = read_sysctl(name);
    if (now && parse_unsigned(*now).value_or(least) < least)
      (void)set_sysctl(name, std::to_string(least));
  };
  raise("netfilter/nf_conntrack_max", wanted);
  raise("netfilter/nf_conntrack_buckets", wanted / 4);  // as kube-proxy: short chains
}

void set_flow_timeouts() {
  const auto change = [](const std::string& name, std::string_view from, std::string_view to) {
    const Result<std::string> now = read_sysctl(name);
    if (now && *now == from) (void)set_sysctl(name, to);
  };
  change("netfilter/nf_conntrack_tcp_timeout_established", "432000", "86400");
  change("netfilter/nf_conntrack_tcp_timeout_close_wait", "60", "3600");
}

}  // namespace coracle::port_linux
