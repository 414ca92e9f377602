// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle network check`: the daemon lists the paths, and this process tests them. Its packets
// have the address of the Pods' bridge, and go to that of each other node.
#include <algorithm>

#include "base/bytes.h"
#include "cli/io/json_output.h"
#include "cli/io/pause.h"
#include "cli/io/printable.h"
#include "control/control.h"
#include "network/cli/commands.h"
#include "network/cli/network_diagnosis.h"
#include "port/linux/check/packet_probes.h"

namespace coracle::cli {
namespace {

using port_linux::Echo;

constexpr int kSettleSecondsMax = 15;
constexpr int kProbeTries = 3;
constexpr Duration kProbeTimeout = milliseconds(1500);
constexpr Duration kConnectTimeout = seconds(10);
constexpr size_t kFullSizeCopies = 8;
constexpr uint32_t kSmallEcho = 64;
constexpr uint32_t kSizesPerRound = 12;

Ip address_in(json::Node text) {
  return parse_ip(text.string()).value_or(Ip());
}

// WireGuard's paths are set up on demand, which takes some seconds through NAT.
Result<json::Node> read_settled_paths(port_linux::Machine& machine,
                                      const Config& config,
                                      json::Tree& tree) {
  for (int round = 0;; ++round) {
    const std::string text = TRY(control::ask_daemon(machine, control::control_path(config.run_dir),
                                                     {"network", round == 0 ? "probe" : "paths"}));
    json::Tree current;
    const json::Node report = TRY(current.parse(text));
    bool is_settled = true;
    for (const json::Node node : report["nodes"])
      is_settled = is_settled && node["settled"].boolean(true);
    if (is_settled || round == kSettleSecondsMax) return tree.make_object().set("report", report);
    pause(machine, seconds(1));
  }
}

Result<> exchange_with_retries(std::vector<Echo>& echoes, int tries) {
  for (int i = 0; i < tries; ++i)
    TRY(port_linux::exchange_echoes(echoes, kProbeTimeout * (i + 1)));
  return {};
}

struct MtuBounds {
  Ip to;
  uint32_t passes = 0;
  uint32_t fails = 0;
};

// On a link that loses packets, a few lost ones say nothing about their size.
Result<> retry_full_sizes(const Ip& from, std::vector<MtuBounds>& all) {
  std::vector<Echo> echoes;
  for (const MtuBounds& each : all) {
    for (size_t i = 0; i < kFullSizeCopies && each.passes < each.fails; ++i)
      echoes.push_back({from, each.to, each.fails});
  }
  TRY(exchange_with_retries(echoes, 2));
  for (const Echo& echo : echoes) {
    if (echo.is_answered) std::ranges::find(all, echo.to, &MtuBounds::to)->passes = echo.size;
  }
  return {};
}

// Narrows all bounds at once, with several sizes in each round.
Result<> narrow_mtu_bounds(const Ip& from, std::vector<MtuBounds>& all) {
  for (;;) {
    std::vector<Echo> echoes;
    for (const MtuBounds& each : all) {
      const uint32_t step = (each.fails - each.passes) / kSizesPerRound + 1;
      for (uint32_t size = each.passes + step; size < each.fails; size += step)
        echoes.push_back({from, each.to, size});
    }
    if (echoes.empty()) return {};
    TRY(exchange_with_retries(echoes, 2));
    for (MtuBounds& each : all) {
      const uint32_t failed_before = each.fails;
      for (const Echo& echo : echoes) {
        if (echo.to != each.to) continue;
        if (echo.is_answered) each.passes = echo.size;
        each.fails = echo.is_answered ? failed_before : std::min(each.fails, echo.size);
      }
    }
  }
}

// One for each node of the report.
Result<std::vector<PathMeasurement>> measure_paths(json::Node report) {
  enum Purpose : uint8_t { kPods, kFullSize, kSecondFamily, kHost, kPurposes };
  const Ip from = address_in(report["gateways"].first());
  std::vector<Echo> echoes;
  std::vector<bool> is_skipped;
  for (const json::Node node : report["nodes"]) {
    const auto add = [&](const Ip& source, json::Node to, int64_t size) {
      is_skipped.push_back(!to || node["problem"]);
      echoes.push_back({source, address_in(to), static_cast<uint32_t>(size), is_skipped.back()});
    };
    add(from, node["gateways"].first(), kSmallEcho);
    add(from, node["gateways"].first(), node["routeMtu"].integer(kSmallEcho));
    add(address_in(report["gateways"].at(1)), node["gateways"].at(1), kSmallEcho);
    add(any_address(from.is_ip6()),
        node["behindNAT"].boolean() || node["handshake"].boolean() ? json::Node() : node["address"],
        kSmallEcho);
  }
  TRY(exchange_with_retries(echoes, kProbeTries));
  std::vector<PathMeasurement> measured;
  std::vector<MtuBounds> bounds;
  for (size_t at = 0; at < echoes.size(); at += kPurposes) {
    const auto passes = [&](Purpose purpose) {
      return echoes[at + purpose].is_answered && !is_skipped[at + purpose];
    };
    const Echo& full = echoes[at + kFullSize];
    measured.push_back({passes(kPods), !echoes[at + kSecondFamily].is_answered, passes(kHost)});
    bounds.push_back(passes(kPods)
                         ? MtuBounds{full.to, passes(kFullSize) ? full.size : kSmallEcho, full.size}
                         : MtuBounds());
  }
  TRY(retry_full_sizes(from, bounds));
  TRY(narrow_mtu_bounds(from, bounds));
  for (size_t i = 0; i < measured.size(); ++i)
    measured[i].mtu = bounds[i].passes;
  return measured;
}

std::string check_service(json::Node report) {
  const port::Endpoint at{std::string(report["service"].string()), 443};
  const Result<> connected =
      port_linux::try_connection(address_in(report["gateways"].first()), at, kConnectTimeout);
  if (connected) return {};
  return join({host_and_port(at.host, at.port), ": ", connected.error().message,
               ": open the API's TCP port (6443) on the servers; behind a port forward, set their "
               "advertise-address"});
}

std::string check_dns(json::Node report) {
  using namespace std::string_view_literals;
  const Ip expected = address_in(report["service"]);
  const std::string name = join({"kubernetes.default.svc.", report["domain"].string()});
  std::string query("\x63\x6f\1\0\0\1\0\0\0\0\0\0"sv);  // an ID, "recursion desired", one question
  for (const std::string_view label : split(name, '.')) {
    if (!label.empty()) query.append(1, static_cast<char>(label.size())).append(label);
  }
  query += expected.is_ip6() ? "\0\0\x1c\0\1"sv : "\0\0\1\0\1"sv;
  const port::Endpoint at{std::string(report["dns"].string()), 53};
  const Result<std::string> answer = port_linux::exchange_datagram(
      address_in(report["gateways"].first()), at, query, kProbeTimeout * kProbeTries);
  if (!answer)
    return join({at.host, ": ", answer.error().message,
                 ": open UDP and TCP port 10053 for Pods on this node"});
  return answer->find(expected.bytes(), query.size()) != std::string::npos
             ? ""
             : join({name, " does not resolve to ", expected.text()});
}

void print_check_result(json::Node result) {
  const auto outcome = [](json::Node row) {
    if (row["problem"]) return join({"FAILED: ", printable(row["problem"].string()), "\n"});
    return join({"ok", row["advice"] ? "; " : "", printable(row["advice"].string()), "\n"});
  };
  print(join(
      {control::cell("NODE", 20), control::cell("PATH", 24), control::cell("MTU", 6), "RESULT\n"}));
  for (const json::Node row : result["nodes"]) {
    print(join({control::cell(printable(row["name"].string()), 20),
                control::cell(row["relay"] ? "wireguard via " + printable(row["relay"].string())
                                           : std::string(row["path"].string()),
                              24),
                control::cell(row["mtu"] ? std::to_string(row["mtu"].integer()) : "-", 6),
                outcome(row)}));
  }
  print(join({"\nthis node: ", outcome(result["local"]), "Service kubernetes: ",
              outcome(result["service"]), "DNS: ", outcome(result["dns"])}));
  for (const json::Node family : result["notRouted"]) {
    std::string links;
    for (const json::Node link : family)
      links += join({links.empty() ? "" : ", ", printable(link.string())});
    print(join(
        {family.key(), " routing: packets from ", links,
         " to the host's other networks are dropped. If this host is meant to route them, set ",
         family.key() == "IPv4" ? "net.ipv4.ip_forward=1"
                                : "net.ipv6.conf.all.forwarding=1 before Coracle starts",
         "\n"}));
  }
}

}  // namespace

Result<int> run_network(const Arguments& arguments) {
  port_linux::Machine machine;
  json::Tree report_tree;
  const json::Node report = TRY(read_settled_paths(machine, arguments.config, report_tree));
  const std::vector<PathMeasurement> all = TRY(measure_paths(report));
  json::Tree tree;
  const json::Node result = tree.make_object();
  result.set("ok", true);
  const auto note = [&](json::Node row, std::string_view problem) {
    row.set("ok", problem.empty());
    if (problem.empty()) return;
    row.set("problem", problem);
    result.set("ok", false);
  };
  const json::Node rows = result.array("nodes");
  auto measured = all.begin();
  for (const json::Node node : report["nodes"]) {
    const json::Node row = rows.append_object();
    for (const std::string_view field : {"name", "path", "relay"})
      row.set(field, node[field]);
    if (measured->reaches_pods) row.set("mtu", measured->mtu);
    note(row, diagnose_path(report, node, *measured++));
    if (const std::string advice = advise_on_path(node); !advice.empty()) row.set("advice", advice);
  }
  note(result.object("local"), report["problem"].string());
  note(result.object("service"), check_service(report));
  note(result.object("dns"), check_dns(report));
  result.set("notRouted", report["notRouted"]);
  if (wants_json(arguments.config)) print_json(result);
  if (!wants_json(arguments.config)) print_check_result(result);
  return result["ok"].boolean() ? 0 : 1;
}

}  // namespace coracle::cli
