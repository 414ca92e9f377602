// SPDX-License-Identifier: GPL-2.0-or-later
// coracle_bench: one workload against a running server, one JSON line as its result.
//
//   coracle_bench --kubeconfig F [--server-pid N] [--device 8:0] --name write.create.c1 --workload
//   create-pods
//                 [--clients 1] [--operations 100] [--bytes 2600] [--pause-ms 0] [--image I]
//                 [--path /api] [--accept application/json] [--kinds 1] [--encoding protobuf]
//
// Workloads: kLoops below, and put-etcd, get-etcd, watch, start-pods, bind and roll-out. Objects
// are made in namespace "bench", which exists; `get` reads what --path names; patch-status wants a
// Pod "read" in it, patches and updates go to what `apply` made; create-customs takes --kinds in
// turn; watch wants a ConfigMap "watched" with data.sent: "0" in namespace "bench-watch", roll-out
// a Deployment "many" without Pods in "bench-sched", bind one "waiting" whose Pods want to be near
// one with the label app=awaited. print-pod and print-kinds print what kubectl makes beforehand.
#include <cstdio>

#include <unistd.h>

#include "api/protobuf/protobuf_answer.h"
#include "base/bytes.h"
#include "json/tree.h"
#include "tests/bench/etcd_load.h"
#include "tests/bench/watching.h"

namespace coracle::bench {

namespace {

constexpr std::string_view kNamespace = "/api/v1/namespaces/bench/";
constexpr std::string_view kProtobufType = "application/vnd.kubernetes.protobuf";

struct Wanted {
  std::string kubeconfig;
  std::string name;
  std::string workload;
  std::string image = "coracle.local/demo:1";
  std::string path = "/version";
  std::string accept = "application/json";
  std::string encoding = "json";
  size_t bytes = 2600;
  size_t kinds = 1;
  LoadOptions load;
};

// What a Pod that no scheduler takes is made of, with as many environment variables as the size
// asks for.
std::string pod_parts(const std::string& name, size_t bytes) {
  std::string text = join(
      {R"("metadata":{"name":")", name,
       R"(","labels":{"app":"bench","app.kubernetes.io/name":"bench","tier":"none"},)"
       R"("annotations":{"example.com/made-by":"coracle_bench"}},"spec":{"schedulerName":"none",)"
       R"("nodeSelector":{"example.com/nowhere":"true"},"containers":[{"name":"main",)"
       R"("image":"example.com/nothing:1","ports":[{"name":"http","containerPort":8080}],)"
       R"("resources":{"requests":{"cpu":"10m","memory":"16Mi"},"limits":{"memory":"32Mi"}},)"
       R"("readinessProbe":{"httpGet":{"path":"/ready","port":"http"},"periodSeconds":5},)"
       R"("env":[{"name":"FIRST","value":"1"})"});
  for (size_t i = 0; text.size() + 90 < bytes; i++)
    text += join({R"(,{"name":"SETTING_)", std::to_string(i), R"(","value":"some-value-)",
                  std::to_string(i * 7919), "\"}"});
  return text + "]}]}";
}

std::string pod_text(const std::string& name, size_t bytes) {
  return join({R"({"apiVersion":"v1","kind":"Pod",)", pod_parts(name, bytes), "}"});
}

// A PodTemplate: as much to check as a workload, and no controller that answers to it.
std::string template_text(const std::string& name, size_t index, size_t bytes) {
  return join({R"({"apiVersion":"v1","kind":"PodTemplate","metadata":{"name":")", name,
               R"(","labels":{"turn":")", std::to_string(index), R"("}},"template":{)",
               pod_parts(name, bytes), "}}"});
}

// As regular as files of configuration are: it deflates to half. No two objects have the same.
std::string some_settings(const std::string& name, size_t bytes) {
  std::string text;
  for (uint32_t i = 0; text.size() < bytes; i++) {
    std::string value;
    put_u32(value, crc32c(name, i));
    put_u32(value, crc32c(name, ~i));
    text += join({"option-", std::to_string(i), " = ", hex(value), "; "});
  }
  text.resize(bytes);
  return text;
}

std::string config_map_text(const std::string& name, size_t bytes) {
  const std::string head = join({R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":")",
                                 name, R"("},"data":{"content":")"});
  const size_t room = bytes > head.size() + 3 ? bytes - head.size() - 3 : 1;
  return join({head, some_settings(name, room), "\"}}"});
}

http::Request request(std::string_view method,
                      std::string path,
                      std::string body,
                      std::string_view type = "application/json") {
  http::Request made;
  made.method = std::string(method);
  made.path = std::move(path);
  made.headers = {{"accept", "application/json"}, {"content-type", std::string(type)}};
  made.body = std::move(body);
  return made;
}

std::string unique_name(size_t index) {
  return join({"load-", std::to_string(::getpid()), "-", std::to_string(index)});
}

// Patches and updates go round these.
constexpr size_t kTemplates = 100;
std::string template_name(size_t index) {
  return join({"template-", std::to_string(index % kTemplates)});
}

http::Request create_pod(const Wanted& wanted, size_t index) {
  return request("POST", join({kNamespace, "pods"}), pod_text(unique_name(index), wanted.bytes));
}

http::Request create_config_map(const Wanted& wanted, size_t index) {
  return request("POST", join({kNamespace, "configmaps"}),
                 config_map_text(unique_name(index), wanted.bytes));
}

// Declares the kinds that create_custom makes objects of.
std::string kinds_text(size_t kinds) {
  std::string text;
  for (size_t i = 0; i < kinds; i++) {
    const std::string number = std::to_string(i);
    text += join({R"({"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition",)"
                  R"("metadata":{"name":"load)",
                  number,
                  R"(s.load.example.com"},"spec":{)"
                  R"("group":"load.example.com","scope":"Namespaced","names":{"kind":"Load)",
                  number, R"(","plural":"load)", number,
                  R"(s"},"versions":[{"name":"v1","served":true,)"
                  R"("storage":true,"schema":{"openAPIV3Schema":{"type":"object","properties":{)"
                  R"("spec":{"type":"object","properties":{"size":{"type":"integer"}}}}}}}]}})",
                  "\n"});
  }
  return text;
}

// Of the kinds in turn.
http::Request create_custom(const Wanted& wanted, size_t index) {
  const std::string kind = std::to_string(index % wanted.kinds);
  return request("POST", join({"/apis/load.example.com/v1/namespaces/bench/load", kind, "s"}),
                 join({R"({"apiVersion":"load.example.com/v1","kind":"Load)", kind,
                       R"(","metadata":{"name":")", unique_name(index), R"("},"spec":{"size":)",
                       std::to_string(index), "}}"}));
}

http::Request apply(const Wanted& wanted, size_t index) {
  const std::string name = template_name(index);
  http::Request made =
      request("PATCH", join({kNamespace, "podtemplates/", name}),
              template_text(name, index, wanted.bytes), "application/apply-patch+yaml");
  made.query = "fieldManager=bench&force=true";
  return made;
}

http::Request update(const Wanted& wanted, size_t index) {
  const std::string name = template_name(index);
  return request("PUT", join({kNamespace, "podtemplates/", name}),
                 template_text(name, index, wanted.bytes));
}

http::Request merge(const Wanted&, size_t index) {
  return request("PATCH", join({kNamespace, "podtemplates/", template_name(index)}),
                 join({R"({"metadata":{"labels":{"turn":")", std::to_string(index), "\"}}}"}),
                 "application/merge-patch+json");
}

// What a node agent does most.
http::Request patch_status(const Wanted&, size_t index) {
  return request("PATCH", join({kNamespace, "pods/read/status"}),
                 join({R"({"status":{"conditions":[{"type":"Ready","status":"True","message":")",
                       std::to_string(index), R"("}]}})"}),
                 "application/strategic-merge-patch+json");
}

http::Request get(const Wanted& wanted, size_t) {
  http::Request made;
  made.method = "GET";
  made.path = wanted.path;
  made.headers = {{"accept", wanted.accept}};
  return made;
}

struct Loop {
  std::string_view workload;
  http::Request (*make)(const Wanted& wanted, size_t index);
};
constexpr Loop kLoops[] = {{"create-pods", create_pod},
                           {"create-configmaps", create_config_map},
                           {"create-customs", create_custom},
                           {"apply", apply},
                           {"update", update},
                           {"merge", merge},
                           {"patch-status", patch_status},
                           {"get", get}};

class Making final : public Requests {
 public:
  Making(const Loop& loop, const Wanted& wanted) : loop_(loop), wanted_(wanted) {}
  http::Request make(size_t index) override {
    return encoded_.empty() ? loop_.make(wanted_, index) : std::move(encoded_[index]);
  }
  // Beforehand, because the client shares its cores with the server. Patches stay JSON.
  Result<> encode_as_protobuf() {
    for (size_t i = 0; i < wanted_.load.operations; ++i) {
      http::Request& made = encoded_.emplace_back(loop_.make(wanted_, i));
      for (http::Header& header : made.headers) {
        if (header.value != "application/json") continue;
        header.value = kProtobufType;
        if (header.name == "content-type") made.body = TRY(api::protobuf_answer(made.body));
      }
    }
    return {};
  }

 private:
  const Loop& loop_;
  const Wanted& wanted_;
  std::vector<http::Request> encoded_;
};

struct TextFlag {
  std::string_view name;
  std::string Wanted::*at;
};
constexpr TextFlag kTexts[] = {{"--kubeconfig", &Wanted::kubeconfig},
                               {"--name", &Wanted::name},
                               {"--workload", &Wanted::workload},
                               {"--image", &Wanted::image},
                               {"--path", &Wanted::path},
                               {"--encoding", &Wanted::encoding},
                               {"--accept", &Wanted::accept}};

Result<> set_flag(Wanted& wanted, std::string_view flag, std::string_view value) {
  for (const TextFlag& text : kTexts) {
    if (text.name != flag) continue;
    wanted.*text.at = std::string(value);
    return {};
  }
  if (flag == "--device") {
    wanted.load.device = std::string(value);
    return {};
  }
  const auto number = parse_unsigned(value);
  if (!number) return fail(Code::kBadRequest, join({flag, " ", value, ": what is this?"}));
  if (flag == "--clients") {
    wanted.load.clients = *number;
  } else if (flag == "--operations") {
    wanted.load.operations = *number;
  } else if (flag == "--bytes") {
    wanted.bytes = *number;
  } else if (flag == "--kinds") {
    wanted.kinds = *number;
  } else if (flag == "--pause-ms") {
    wanted.load.pause_ms = static_cast<int64_t>(*number);
  } else if (flag == "--server-pid") {
    wanted.load.server_pid = *number;
  } else {
    return fail(Code::kBadRequest, join({"unknown flag ", flag}));
  }
  return {};
}

Result<Measurement> measure(port_linux::Machine& machine, Wanted& wanted) {
  const Target target = TRY(read_kubeconfig(machine, wanted.kubeconfig));
  const std::string_view workload = wanted.workload;
  if (workload == "watch") return run_fan(machine, target, wanted.load);
  if (workload == "roll-out") return run_roll_out(machine, target, wanted.load);
  if (workload == "bind") return run_binds(machine, target, wanted.load);
  if (workload == "start-pods") return run_pod_starts(machine, target, wanted.load, wanted.image);
  if (workload == "put-etcd" || workload == "get-etcd")
    return run_etcd_load(machine, target, wanted.load,
                         workload == "put-etcd" ? EtcdCall::kPut : EtcdCall::kGet, wanted.bytes);
  for (const Loop& loop : kLoops) {
    if (loop.workload != workload) continue;
    Making making(loop, wanted);
    if (wanted.encoding == "protobuf") TRY(making.encode_as_protobuf());
    return run_load(machine, target, wanted.load, making);
  }
  return fail(Code::kBadRequest, join({"unknown workload ", workload}));
}

int print(const std::string& text) {
  return std::puts(text.c_str()) < 0 ? 1 : 0;
}

Result<int> run(const std::vector<std::string>& arguments) {
  Wanted wanted;
  if (arguments.size() % 2 != 0) return fail(Code::kBadRequest, "flags and values come in pairs");
  for (size_t i = 0; i < arguments.size(); i += 2)
    TRY(set_flag(wanted, arguments[i], arguments[i + 1]));
  if (wanted.load.clients == 0 || wanted.load.operations == 0)
    return fail(Code::kBadRequest, "--clients and --operations must be above 0");
  if (wanted.workload == "print-pod") return print(pod_text("read", wanted.bytes));
  if (wanted.workload == "print-kinds") return print(kinds_text(wanted.kinds));
  port_linux::Machine machine;
  Measurement measured = TRY(measure(machine, wanted));
  measured.name = wanted.name.empty() ? wanted.workload : wanted.name;
  std::printf("%s\n", measured.json().c_str());
  return measured.failed == 0 ? 0 : 1;
}

}  // namespace

}  // namespace coracle::bench

int main(int count, char** arguments) {
  const auto code = coracle::bench::run({arguments + 1, arguments + count});
  if (code) return *code;
  std::fprintf(stderr, "coracle_bench: %s\n", code.error().message.c_str());
  return 2;
}
