// SPDX-License-Identifier: GPL-2.0-or-later
// What a container is made of: environment, user, volumes, OCI configuration, files, address.
#include <cerrno>

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "network/api/addresses.h"
#include "node/api/pod_files.h"
#include "node/api/spec.h"
#include "node/api/sysctls.h"
#include "node/host/users.h"
#include "node/probe/hook.h"
#include "node/probe/probe.h"
#include "node/runtime/bundle.h"
#include "node/runtime/environment.h"
#include "port/sim/world.h"
#include "storage/node/volumes/volumes.h"
#include "tests/unit/node/fakes.h"

namespace coracle::node {
namespace {

class PartsTest : public ::testing::Test {
 protected:
  json::Node pod(std::string_view yaml) {
    const Result<json::Node> parsed = tree_.parse_yaml(yaml);
    EXPECT_TRUE(parsed) << parsed.error().message;
    return tree_.root();
  }
  std::string variables(std::string_view yaml) {
    const json::Node root = pod(yaml);
    const Result<Variables> all =
        pod_variables(cluster_.state(), root, containers_of(root)[0].node, place_);
    if (!all) return all.error().message;
    std::string text;
    for (const auto& [name, value] : *all)
      text += name + "=" + value + "\n";
    return text;
  }
  VolumeContext volumes(json::Node root) {
    return {root,    cluster_.state(),    disk_,          "/data/p", "/run/p", place_,
            tokens_, Wall{1'000'000'000}, data_directory_};
  }
  std::string config(std::string_view yaml) {
    const json::Node root = pod(yaml);
    const ContainerSpec container = containers_of(root)[0];
    const ProcessUser user{1000, 1000, {5, 6}, "/"};
    const Image image;
    return oci_config({.pod = root,
                       .container = container.node,
                       .image = image,
                       .user = user,
                       .arguments = {"sh"},
                       .environment = {"A=b"},
                       .binds = {{"/src", "/dst", true, "rprivate"}},
                       .sandbox_pid = 7,
                       .cgroup_path = "/coracle/podu/web-0",
                       .selinux = true});
  }

  port_sim::World world_{3};
  port::Disk& disk_ = world_.machine().disk();
  FakeCluster cluster_{world_.machine().clock()};
  const std::string data_directory_ = "/data";
  Place place_{"gw-1", "192.168.7.2", "10.42.3.2", 2000, int64_t{1} << 30};
  std::vector<TokenText> tokens_;
  json::Tree tree_;
};

TEST_F(PartsTest, EnvironmentTakesServicesMapsSecretsAndItself) {
  cluster_.put(api::kService,
               "metadata: {name: my-db, namespace: default}\nspec: {clusterIP: 10.43.0.7, ports: "
               "[{name: sql, port: 5432, protocol: TCP}]}");
  cluster_.put(api::kConfigMap,
               "metadata: {name: map, namespace: default}\ndata: {ONE: \"1\", TWO: \"2\"}");
  cluster_.put(api::kSecret, "metadata: {name: hidden, namespace: default}\ndata: {key: c2VjcmV0}");
  const std::string text = variables(R"yaml(
metadata: {name: web, namespace: default, labels: {app: x}}
spec:
  containers:
  - name: web
    resources: {limits: {cpu: 1500m}}
    envFrom:
    - {prefix: M_, configMapRef: {name: map}}
    - {prefix: S_, secretRef: {name: hidden}}
    - {prefix: GONE_, secretRef: {name: none, optional: true}}
    env:
    - {name: GONE_KEY, valueFrom: {secretKeyRef: {name: hidden, key: x, optional: true}}}
    - {name: OTHER, valueFrom: {resourceFieldRef: {containerName: other, resource: limits.cpu}}}
    - {name: URL, value: "http://$(MY_DB_SERVICE_HOST):$(MY_DB_SERVICE_PORT_SQL)/$(NOPE)/$$(M_ONE)"}
    - {name: SECRET, valueFrom: {secretKeyRef: {name: hidden, key: key}}}
    - {name: GONE, valueFrom: {configMapKeyRef: {name: none, key: x, optional: true}}}
    - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
    - {name: APP, valueFrom: {fieldRef: {fieldPath: "metadata.labels['app']"}}}
    - {name: CPU, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}
    - {name: MEM, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
  - {name: other, resources: {limits: {cpu: "7"}}}
)yaml");
  for (const char* line :
       {"M_ONE=1\n", "M_TWO=2\n", "MY_DB_PORT_5432_TCP=tcp://10.43.0.7:5432\n",
        "URL=http://10.43.0.7:5432/$(NOPE)/$(M_ONE)\n", "SECRET=secret\n", "IP=10.42.3.2\n",
        "APP=x\n", "CPU=2\n", "MEM=1024\n", "S_key=secret\n", "OTHER=7\n"})
    EXPECT_NE(text.find(line), std::string::npos) << line << "in\n" << text;
  EXPECT_EQ(text.find("GONE"), std::string::npos);
}

TEST_F(PartsTest, EnvironmentNamesWhatIsMissing) {
  cluster_.put(api::kConfigMap, "metadata: {name: map, namespace: default}\ndata: {ONE: \"1\"}");
  const auto with = [](const char* from) {
    return std::string(
               "metadata: {name: web, namespace: default}\nspec: {containers: [{name: web, "
               "env: [{name: A, valueFrom: ") +
           from + "}]}]}";
  };
  EXPECT_EQ(variables(with("{configMapKeyRef: {name: map, key: nope}}")),
            "couldn't find key nope in ConfigMap default/map");
  EXPECT_EQ(variables(with("{secretKeyRef: {name: nope, key: x}}")), "secret \"nope\" not found");
  EXPECT_EQ(variables("spec: {containers: [{name: web, envFrom: [{secretRef: {name: nope}}]}]}"),
            "secret \"nope\" not found");
}

TEST_F(PartsTest, ArgumentsFollowKubernetesRules) {
  Image image;
  image.entrypoint = {"/entry"};
  image.command = {"default"};
  const Variables variables = {{"X", "y"}};
  const auto run = [&](std::string_view yaml) {
    return process_arguments(image, pod(yaml), variables);
  };
  using Words = std::vector<std::string>;
  EXPECT_EQ(run("{}"), (Words{"/entry", "default"}));
  EXPECT_EQ(run("args: [a, $(X)]"), (Words{"/entry", "a", "y"}));
  EXPECT_EQ(run("command: [c]"), (Words{"c"}));
  EXPECT_EQ(run("{command: [c], args: [a]}"), (Words{"c", "a"}));
}

TEST_F(PartsTest, UsersAreLookedUpAndRootIsRefusedWhenAsked) {
  const AccountFiles accounts{"root:x:0:0:root:/root:/bin/sh\nwww:x:33:44::/srv:/bin/false\n",
                              "extra:x:99:root,www\n"};
  Image image;
  image.user = "www";
  const auto user = [&](std::string_view yaml) {
    const json::Node root = pod(yaml);
    return process_user(root, containers_of(root)[0].node, image, accounts);
  };
  const Result<ProcessUser> named = user(
      "spec: {containers: [{name: c}], securityContext: {fsGroup: 7, supplementalGroups: "
      "[8]}}");
  ASSERT_TRUE(named);
  EXPECT_EQ(named->uid, 33u);
  EXPECT_EQ(named->gid, 44u);
  EXPECT_EQ(named->groups, (std::vector<uint32_t>{7, 8, 99}));
  EXPECT_EQ(named->home, "/srv");
  const Result<ProcessUser> own = user(
      "spec: {securityContext: {runAsUser: 1, runAsGroup: 2}, containers: [{name: c, "
      "securityContext: {runAsUser: 1234, runAsGroup: 5}}]}");
  ASSERT_TRUE(own);
  EXPECT_EQ(own->uid, 1234u);
  EXPECT_EQ(own->gid, 5u);
  const Result<ProcessUser> unverified = user(
      "metadata: {name: p, namespace: ns, uid: u}\nspec: {containers: [{name: c, "
      "securityContext: {runAsNonRoot: true}}]}");
  ASSERT_FALSE(unverified);
  EXPECT_EQ(unverified.error().message,
            "container has runAsNonRoot and image has non-numeric user (www), cannot verify "
            "user is non-root (pod: \"p_ns(u)\", container: c)");
  image.user.clear();
  EXPECT_FALSE(user("spec: {containers: [{name: c, securityContext: {runAsNonRoot: true}}]}"));
  image.user = "nobody-knows";
  EXPECT_FALSE(user("spec: {containers: [{name: c}]}"));
}

TEST_F(PartsTest, NoAccountFileChangesANumericId) {
  const auto ids = [&](std::string_view security, const char* image_user, const char* accounts) {
    const json::Node root =
        pod(join({"spec: {containers: [{name: c, securityContext: {", security, "}}]}"}));
    Image image;
    image.user = image_user;
    const Result<ProcessUser> user =
        process_user(root, containers_of(root)[0].node, image, {accounts, accounts});
    return user ? join({std::to_string(user->uid), ":", std::to_string(user->gid)}) : "refused";
  };
  EXPECT_EQ(ids("runAsUser: 1000", "", "1000:x:0:0:\n"), "1000:0");
  EXPECT_EQ(ids("runAsUser: 1000, runAsNonRoot: true", "", "1000:x:4294967295:0:\n"), "1000:0");
  EXPECT_EQ(ids("", "7:8", "7:x:0:0:\n8:x:0:\n"), "7:8");
  EXPECT_EQ(ids("", "app:app", "#app:x:1:1\n app:x:5\r\n"), "5:5");
  for (const char* user : {"4294967295", "4294967296", "18446744073709551616", "-1", "00"})
    EXPECT_EQ(ids("runAsNonRoot: true", user, "-1:x:5:5:\n4294967296:x:5:5:\n"), "refused") << user;
  EXPECT_EQ(ids("", "app", "app:x:4294967295:5:\n"), "refused");
  EXPECT_EQ(ids("", "5:4294967295", ""), "refused");
}

TEST_F(PartsTest, ConfigurationCarriesLimitsCapabilitiesAndMounts) {
  json::Tree out;
  const json::Node root = *out.parse(config(R"(
spec:
  securityContext: {seccompProfile: {type: RuntimeDefault}, seLinuxOptions: {level: s0}}
  containers:
  - name: web
    resources: {limits: {cpu: 500m, memory: 64Mi}, requests: {cpu: 250m}}
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities: {drop: [ALL], add: [NET_BIND_SERVICE]}
)"));
  EXPECT_TRUE(root["process"]["noNewPrivileges"].boolean());
  EXPECT_EQ(root["process"]["selinuxLabel"].string(), "system_u:system_r:container_t:s0");
  EXPECT_TRUE(root["root"]["readonly"].boolean());
  EXPECT_EQ(json::write(root["process"]["capabilities"]["bounding"]),
            R"(["CAP_NET_BIND_SERVICE"])");
  const json::Node resources = root["linux"]["resources"];
  EXPECT_EQ(resources["memory"]["limit"].integer(), 64 * 1024 * 1024);
  EXPECT_EQ(resources["cpu"]["quota"].integer(), 50'000);
  EXPECT_EQ(resources["cpu"]["shares"].integer(), 256);
  EXPECT_EQ(resources["pids"]["limit"].integer(), 32768);
  EXPECT_EQ(root["linux"]["seccomp"]["defaultAction"].string(), "SCMP_ACT_ERRNO");
  std::map<std::string_view, int64_t> errors;  // 0: allowed
  for (const json::Node rule : root["linux"]["seccomp"]["syscalls"]) {
    for (const json::Node name : rule["names"])
      errors[name.string()] = rule["errnoRet"].integer();
  }
  EXPECT_EQ(errors.at("read"), 0);
  EXPECT_EQ(errors.at("clock_settime"), EPERM);
  EXPECT_EQ(errors.at("clock_settime64"), EPERM) << "what 32 bits call it";
  EXPECT_FALSE(errors.contains("clone3")) << "no filter can see its flags";
  EXPECT_EQ(root["linux"]["seccomp"]["defaultErrnoRet"].integer(), ENOSYS);
  EXPECT_GT(root["linux"]["maskedPaths"].size(), 5u);
  EXPECT_EQ(json::write(root["linux"]["namespaces"]), R"([{"type":"mount"},{"type":"pid"}])")
      << "the others are the shim's";
  const json::Node bind = root["mounts"].at(root["mounts"].size() - 1);
  EXPECT_EQ(json::write(bind["options"]), R"(["rbind","rprivate","ro"])");
}

TEST_F(PartsTest, PrivilegedContainersGetAllThatTheDaemonHas) {
  json::Tree out;
  const json::Node root = *out.parse(config(
      "spec: {hostPID: true, containers: [{name: web, securityContext: {privileged: true}}]}"));
  EXPECT_EQ(root["process"]["capabilities"]["effective"].size(), 41u);
  EXPECT_FALSE(root["linux"]["maskedPaths"]);
  EXPECT_EQ(json::write(root["linux"]["namespaces"]), R"([{"type":"mount"}])");
}

TEST_F(PartsTest, OomScoresFollowTheClassAndNeverGoBelowTheDaemon) {
  const auto score = [&](std::string_view resources, int64_t own) {
    const json::Node root = pod(std::string("spec: {containers: [{name: c, resources: ") +
                                std::string(resources) + "}]}");
    return oom_score_adjust(root, containers_of(root)[0].node, int64_t{1} << 30, own);
  };
  EXPECT_EQ(score("{}", 0), 1000);
  EXPECT_EQ(score("{limits: {cpu: \"1\", memory: 1Gi}}", -999), -997);
  EXPECT_EQ(score("{limits: {cpu: \"1\", memory: 1Gi}}", 0), 0);
  EXPECT_EQ(score("{requests: {memory: 512Mi}}", 0), 500);
  const json::Node root = pod(R"(
spec:
  initContainers: [{name: sidecar, restartPolicy: Always}, {name: init}]
  containers: [{name: a, resources: {requests: {memory: 256Mi}}},
               {name: b, resources: {requests: {memory: 512Mi}}}])");
  EXPECT_EQ(oom_score_adjust(root, containers_of(root)[0].node, int64_t{1} << 30, 0), 750);
  EXPECT_EQ(oom_score_adjust(root, containers_of(root)[1].node, int64_t{1} << 30, 0), 999);
}

TEST_F(PartsTest, TheTunDeviceNeedsNetAdmin) {
  const auto allows_tun = [this](std::string_view added) {
    return config(join({"spec: {containers: [{name: c, securityContext: {capabilities: {add: [",
                        added, "]}}}]}"}))
               .find(R"("major":10,"minor":200)") != std::string::npos;
  };
  EXPECT_TRUE(allows_tun("NET_ADMIN"));
  EXPECT_FALSE(allows_tun("SYS_TIME"));
}

TEST_F(PartsTest, UnsafeSysctlsAreNamed) {
  EXPECT_EQ(forbidden_sysctl(pod("spec: {securityContext: {sysctls: [{name: "
                                 "net.ipv4.tcp_syncookies, value: \"1\"}]}}")),
            "");
  EXPECT_EQ(forbidden_sysctl(
                pod("spec: {securityContext: {sysctls: [{name: kernel.msgmax, value: \"1\"}]}}")),
            "forbidden sysctl: \"kernel.msgmax\" not allowlisted");
  const json::Node forwarding =
      pod("spec: {securityContext: {sysctls: [{name: net/ipv4/ip_forward}]}}");
  EXPECT_NE(forbidden_sysctl(forwarding, {"net.ipv6.*", "net.ipv4"}), "");
  EXPECT_EQ(forbidden_sysctl(forwarding, {"net.ipv4.*"}), "");
  EXPECT_TRUE(is_namespaced_sysctl("kernel.msg*"));
  EXPECT_FALSE(is_namespaced_sysctl("kernel.*"));
  EXPECT_FALSE(is_namespaced_sysctl("net.*.ip_forward"));
  EXPECT_NE(forbidden_sysctl(pod("spec: {hostIPC: true, securityContext: {sysctls: [{name: "
                                 "kernel.shm_rmid_forced, value: \"1\"}]}}")),
            "");
}

TEST_F(PartsTest, VolumesHaveModesItemsAndGroups) {
  cluster_.put(api::kSecret,
               "metadata: {name: hidden, namespace: default}\ndata: {a: YQ==, b: Yg==}");
  const json::Node root = pod(R"(
metadata: {name: web, namespace: default, labels: {k: v}}
spec:
  securityContext: {fsGroup: 70}
  containers: [{name: c}]
  volumes:
  - name: s
    secret:
      secretName: hidden
      defaultMode: 256
      items: [{key: a, path: deep/er/a}, {key: b, path: b, mode: 384}]
  - {name: d, downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}}
  - {name: e, emptyDir: {}}
  - {name: m, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
)");
  const Result<> prepared = prepare_volumes(volumes(root));
  ASSERT_TRUE(prepared) << prepared.error().message;
  EXPECT_EQ(*disk_.read_file("/run/p/volumes/s/deep/er/a"), "a");
  EXPECT_EQ(disk_.stat("/run/p/volumes/s/deep/er/a")->mode, 0440u);
  EXPECT_EQ(disk_.stat("/run/p/volumes/s/b")->mode, 0640u);
  EXPECT_EQ(disk_.stat("/run/p/volumes/s/b")->gid, 70u);
  EXPECT_EQ(*disk_.read_file("/run/p/volumes/d/labels"), "k=\"v\"");
  EXPECT_EQ(disk_.stat("/data/p/volumes/e")->gid, 70u);
  const auto mounts = memory_volumes(volumes(root));
  ASSERT_EQ(mounts.size(), 2u) << "the second is for /etc/hosts and the like";
  EXPECT_EQ(mounts[0].options, "mode=3777,gid=70,size=1048576");
}

TEST_F(PartsTest, SubPathsStayInTheVolume) {
  const auto mount = [&](std::string_view sub_path) {
    const json::Node root =
        pod(std::string("metadata: {name: web, namespace: default}\nspec: {containers: [{name: "
                        "c, volumeMounts: [{name: e, mountPath: /m, subPath: ") +
            std::string(sub_path) + "}]}], volumes: [{name: e, emptyDir: {}}]}");
    EXPECT_TRUE(prepare_volumes(volumes(root)));
    const Result<std::vector<BindMount>> mounts =
        container_volumes(volumes(root), containers_of(root)[0].node, {});
    if (!mounts) return "refused: " + mounts.error().message;
    const BindMount& first = mounts->front();
    return first.source + " : " + first.sub_path + (first.is_file ? " (file)" : "");
  };
  EXPECT_EQ(mount("a/b"), "/data/p/volumes/e : a/b");
  ASSERT_TRUE(disk_.write_file("/data/p/volumes/e/a/f", "x", 0600));
  EXPECT_EQ(mount("a/./f"), "/data/p/volumes/e : a/f (file)");
  EXPECT_EQ(disk_.stat("/data/p/volumes/e/a/b")->mode, 0777u) << "whoever the container runs as";
  Result<std::unique_ptr<port::Tree>> tree = disk_.tree("/data/p/volumes/e");
  ASSERT_TRUE((*tree)->make_symlink("/etc", "out"));
  EXPECT_TRUE(mount("out").starts_with("refused: ")) << mount("out");
  EXPECT_TRUE(mount("out/x").starts_with("refused: "));
  EXPECT_TRUE(mount("../x").starts_with("refused: "));
  ASSERT_TRUE((*tree)->make_symlink("../f", "a/b/inside"));
  EXPECT_EQ(mount("a/b/inside"), "/data/p/volumes/e : a/f (file)");
  ASSERT_TRUE((*tree)->make_symlink("../../e/a", "a/around"));
  EXPECT_TRUE(mount("a/around").starts_with("refused: "));
  ASSERT_TRUE((*tree)->make_symlink("loop", "loop"));
  EXPECT_TRUE(mount("loop").starts_with("refused: "));
}

TEST_F(PartsTest, HostPathsAreOfTheTypeThatIsAsked) {
  ASSERT_TRUE(disk_.make_directories("/there", 0755));
  const auto prepare = [&](std::string_view path, std::string_view type) {
    const Result<> prepared = prepare_volumes(
        volumes(pod("spec: {volumes: [{name: h, hostPath: {path: " + std::string(path) +
                    ", type: " + std::string(type) + "}}]}")));
    return prepared ? std::string("ok") : prepared.error().message;
  };
  EXPECT_EQ(prepare("/there", "Directory"), "ok");
  EXPECT_EQ(prepare("/there", "File"),
            "MountVolume.SetUp failed for volume \"h\" : hostPath type check failed: /there is "
            "not a file");
  EXPECT_EQ(prepare("/new/one", "DirectoryOrCreate"), "ok");
  EXPECT_TRUE(disk_.stat("/new/one"));
  EXPECT_EQ(prepare("/new/two", "''"), "ok");
  EXPECT_TRUE(disk_.stat("/new/two")) << "who names no type gets a directory";
}

TEST_F(PartsTest, DevicesOfTheMachine) {
  ASSERT_TRUE(disk_.make_directories("/dev/snd", 0755));
  const Result<std::unique_ptr<port::Tree>> tree = disk_.tree("/dev");
  for (const char* path : {"ptmx", "snd/card"})
    ASSERT_TRUE((*tree)->make_node(path, port::FileType::kCharacterDevice, 0660, 0));
  const std::vector<Device> devices = host_devices(disk_);
  ASSERT_EQ(devices.size(), 1u) << "a container has a ptmx of its own";
  EXPECT_EQ(devices[0].path, "/dev/snd/card");
  EXPECT_EQ(devices[0].node.mode, 0660u);
}

TEST_F(PartsTest, HostsAndResolverFiles) {
  const json::Node root =
      pod("metadata: {name: web, namespace: shop}\nspec: {subdomain: inner, hostAliases: [{ip: "
          "1.2.3.4, hostnames: [a, b]}], dnsConfig: {options: [{name: ndots, value: \"2\"}]}}");
  const std::string hosts = hosts_file(root, "10.42.3.2", "", "cluster.local");
  EXPECT_NE(hosts.find("10.42.3.2\tweb.inner.shop.svc.cluster.local\tweb\n"), std::string::npos);
  EXPECT_NE(hosts.find("1.2.3.4\ta\tb\n"), std::string::npos);
  EXPECT_EQ(resolv_file(root, "nameserver 9.9.9.9\nsearch home\n", {"10.43.0.10", "cluster.local"}),
            "search shop.svc.cluster.local svc.cluster.local cluster.local home\nnameserver "
            "10.43.0.10\noptions ndots:2\n");
  EXPECT_EQ(resolv_file(root, "nameserver 9.9.9.9\n", {"", "cluster.local"}),
            "nameserver 9.9.9.9\noptions ndots:2\n");
  const json::Node plain = pod("metadata: {name: web, namespace: shop}\nspec: {}");
  EXPECT_NE(hosts_file(plain, "10.42.3.2,fd42::2", "", "cluster.local")
                .find("\n10.42.3.2\tweb\nfd42::2\tweb\n"),
            std::string::npos);
}

TEST(Addresses, GoRoundAndEnd) {
  Addresses pool(*parse_networks("10.42.3.0/29"));
  EXPECT_EQ(pool.gateway().text(), "10.42.3.1");
  EXPECT_EQ(pool.take()->text(), "10.42.3.2");
  EXPECT_EQ(pool.take()->text(), "10.42.3.3");
  pool.release(*parse_ip4("10.42.3.2"));
  EXPECT_EQ(pool.take()->text(), "10.42.3.4") << "an address rests before it is used again";
  for (const char* last : {"10.42.3.5", "10.42.3.6", "10.42.3.2"})
    EXPECT_EQ(pool.take()->text(), last);
  EXPECT_FALSE(pool.take());
  Addresses again(*parse_networks("10.42.3.0/29"));
  again.claim(*parse_ip4("10.42.3.6"));
  EXPECT_EQ(again.take()->text(), "10.42.3.2");
}

class ProbeTest : public ::testing::Test,
                  protected ProbeListener,
                  protected CommandRunner,
                  protected port::Acceptor,
                  protected port::StreamEvents {
 protected:
  void on_probe(size_t, ProbeType, bool healthy) override { verdicts_ += healthy ? '+' : '-'; }
  void on_probe_failure(size_t, ProbeType, std::string_view why) override { why_ = why; }
  void on_probe_warning(size_t, ProbeType, std::string_view why) override { why_ = why; }
  void on_accept(std::unique_ptr<port::Stream> stream) override {
    stream_ = std::move(stream);
    stream_->listen_to(*this);
  }
  void on_bytes(std::string_view bytes) override {
    request_ += bytes;
    received_ += bytes;
    if (request_.ends_with("\r\n\r\n") || grpc_) stream_->send(answer_);
  }
  void on_closed(std::string_view) override { request_.clear(); }

  Result<std::unique_ptr<port::Command>> run_in(size_t,
                                                const std::vector<std::string>& words,
                                                Duration,
                                                port::CommandEvents& events) override {
    words_ = words;
    return commands_.run({}, events);
  }
  AttemptPlace place() {
    CommandRunner& runner = *this;
    return {machine_.network(), machine_.clock(), machine_.random(), runner, 0};
  }

  port_sim::World world_{5};
  port_sim::Machine& machine_ = world_.machine();
  FakeCommands commands_;
  std::vector<std::string> words_;
  std::unique_ptr<port::Stream> stream_;
  std::string request_;
  std::string received_;  // over all connections
  std::string answer_ = "HTTP/1.1 200 OK\r\n\r\n";
  std::string verdicts_;
  std::string why_;
  bool grpc_ = false;
};

TEST_F(ProbeTest, TurnsByItsThresholds) {
  json::Tree tree;
  const json::Node container = *tree.parse_yaml(
      "{ports: [{name: http, containerPort: 80}], readinessProbe: {httpGet: {path: /ok, port: "
      "http}, periodSeconds: 1, failureThreshold: 2}}");
  ProbeListener& listener = *this;
  Probe probe(container, {place(), ProbeType::kReadiness, machine_.address()}, listener);
  world_.run_for(milliseconds(1500));
  EXPECT_EQ(verdicts_, "-") << "nobody listens: " << why_;
  const auto open = machine_.network().listen({machine_.address(), 80}, *this);
  ASSERT_TRUE(open);
  world_.run_for(seconds(1));
  EXPECT_EQ(verdicts_, "-+");
  answer_ = "HTTP/1.1 503 Not now\r\n\r\n";
  world_.run_for(seconds(1));
  EXPECT_EQ(verdicts_, "-+") << "once is not enough";
  EXPECT_EQ(why_, "HTTP probe failed with statuscode: 503");
  world_.run_for(seconds(1));
  EXPECT_EQ(verdicts_, "-+-");
  answer_.clear();
  world_.run_for(seconds(2));
  EXPECT_NE(why_.find("context deadline exceeded"), std::string::npos) << why_;
}

// Upstream e2e "non-local redirect http liveness probe" and its local twin.
TEST_F(ProbeTest, FollowsRedirectsThatStayAtItsHost) {
  json::Tree tree;
  const json::Node container = *tree.parse_yaml(
      "{livenessProbe: {httpGet: {path: /a/b?c, port: 80}, periodSeconds: 1, failureThreshold: "
      "1}}");
  const auto open = machine_.network().listen({machine_.address(), 80}, *this);
  ASSERT_TRUE(open);
  const auto redirect = [&](std::string_view to) {
    answer_ = join({"HTTP/1.1 302 Found\r\nLocation: ", to, "\r\nContent-Length: 5\r\n\r\nFound"});
  };
  redirect("http://192.0.2.9/");
  ProbeListener& listener = *this;
  Probe probe(container, {place(), ProbeType::kLiveness, machine_.address()}, listener);
  world_.run_for(milliseconds(500));
  EXPECT_EQ(verdicts_, "+");
  EXPECT_EQ(why_, "Probe terminated redirects, Response body: Found");
  redirect("d");
  world_.run_for(seconds(1));
  EXPECT_EQ(verdicts_, "+-");
  EXPECT_EQ(why_,
            join({"Get \"http://", machine_.address(), ":80/a/d\": stopped after 10 redirects"}));
  redirect(join({"http://", machine_.address(), ":81?e"}));
  world_.run_for(seconds(1));
  EXPECT_TRUE(why_.starts_with(join({"Get \"http://", machine_.address(), ":81/?e\": "}))) << why_;
}

TEST_F(ProbeTest, ConnectsToTheHostThatItNames) {
  json::Tree tree;
  const json::Node container = *tree.parse_yaml(
      join({"{readinessProbe: {tcpSocket: {port: 81, host: ", machine_.address(), "}}}"}));
  const auto open = machine_.network().listen({machine_.address(), 81}, *this);
  ASSERT_TRUE(open);
  ProbeListener& listener = *this;
  const Probe probe(container, {place(), ProbeType::kReadiness, "192.0.2.9"}, listener);
  world_.run_for(seconds(2));
  EXPECT_EQ(verdicts_, "+") << why_;
}

TEST_F(ProbeTest, WaitsForItsTimeout) {
  json::Tree tree;
  const json::Node container = *tree.parse_yaml(
      "{readinessProbe: {exec: {command: [slow]}, timeoutSeconds: 7, failureThreshold: 1}}");
  ProbeListener& listener = *this;
  const Probe probe(container, {place(), ProbeType::kReadiness, "10.0.0.1"}, listener);
  world_.run_for(milliseconds(6500));
  EXPECT_EQ(verdicts_, "");
  world_.run_for(seconds(2));
  EXPECT_EQ(verdicts_, "-");
}

TEST_F(ProbeTest, RunsACommandAndKeepsToItsTime) {
  json::Tree tree;
  const json::Node container = *tree.parse_yaml(
      "{readinessProbe: {exec: {command: [cat, /ok]}, periodSeconds: 3, failureThreshold: 1}}");
  ProbeListener& listener = *this;
  Probe probe(container, {place(), ProbeType::kReadiness, "10.0.0.1"}, listener);
  world_.run_for(milliseconds(500));
  ASSERT_EQ(commands_.running.size(), 1u);
  EXPECT_EQ(words_, (std::vector<std::string>{"cat", "/ok"}));
  commands_.running[0]->events.on_output(true, "cat: no such file\n");
  commands_.running[0]->events.on_command_over({true, 1, ""});
  world_.run_for(milliseconds(10));
  EXPECT_EQ(verdicts_, "-");
  EXPECT_EQ(why_, "cat: no such file\n");
  world_.run_for(seconds(3));
  ASSERT_EQ(commands_.running.size(), 1u);
  commands_.running[0]->events.on_command_over({true, 0, ""});
  world_.run_for(milliseconds(10));
  EXPECT_EQ(verdicts_, "-+");
  world_.run_for(milliseconds(4500));
  EXPECT_EQ(commands_.running.size(), 0u) << "given up after a second";
  EXPECT_EQ(verdicts_, "-+-");
  EXPECT_EQ(why_, "command \"cat /ok\" timed out");
}

TEST_F(ProbeTest, ACommandHasTheLimitOfAContainersArguments) {
  json::Tree tree;
  const json::Node container = tree.make_object();
  const json::Node command = container.object("readinessProbe").object("exec").array("command");
  ProbeListener& listener = *this;
  for (const size_t count : {32'768u, 32'769u}) {
    while (command.size() < count)
      command.append(std::string_view("\"<a>\n"));
    const Probe probe(container, {place(), ProbeType::kReadiness, "10.0.0.1"}, listener);
    world_.run_for(milliseconds(500));
    ASSERT_EQ(words_.size(), 32'768u);
  }
  EXPECT_EQ(words_.back(), "\"<a>\n");
  EXPECT_EQ(why_, "the command exceeds the limit of 32768 arguments");
}

// Upstream's runHTTPHandler looks at no status.
TEST_F(ProbeTest, AnyAnswerSatisfiesAHook) {
  struct Heard final {
    void on_hook(size_t, HookType, bool ok, std::string_view why) {
      said = ok ? "done" : std::string(why);
    }
    std::string said;
  };
  json::Tree tree;
  const json::Node container =
      *tree.parse_yaml("{lifecycle: {postStart: {httpGet: {path: /hello, port: 80}}}}");
  const auto open = machine_.network().listen({machine_.address(), 80}, *this);
  ASSERT_TRUE(open);
  answer_ = "HTTP/1.1 404 Not Found\r\n\r\n";
  Heard heard;
  Hook hook(place(), HookType::kPostStart, container, machine_.address(), seconds(5),
            {&heard, &Heard::on_hook});
  world_.run_for(seconds(1));
  EXPECT_EQ(heard.said, "done");
}

// Frames of RFC 9113: SETTINGS, HEADERS, the answer of grpc.health.v1 in DATA, and trailers.
TEST_F(ProbeTest, AsksAGrpcHealthService) {
  json::Tree tree;
  const json::Node container = *tree.parse_yaml(
      "{readinessProbe: {grpc: {port: 5000, service: shop}, periodSeconds: 1, failureThreshold: "
      "1}}");
  const std::string settings("\0\0\0\4\0\0\0\0\0", 9);
  const auto answer = [&](char status) {
    std::string data("\0\0\7\0\0\0\0\0\1\0\0\0\0\2\x08", 15);
    const std::string head("\0\0\x14\1\4\0\0\0\1\x88\x0f\x10\x10", 13);
    const std::string trailers("\0\0\x0f\1\5\0\0\0\1\0\x0bgrpc-status\1", 23);
    return settings + head + "application/grpc" + data + status + trailers + "0";
  };
  grpc_ = true;
  answer_ = answer(1);
  const auto open = machine_.network().listen({machine_.address(), 5000}, *this);
  ASSERT_TRUE(open);
  ProbeListener& listener = *this;
  Probe probe(container, {place(), ProbeType::kReadiness, machine_.address()}, listener);
  world_.run_for(milliseconds(900));
  EXPECT_EQ(verdicts_, "+") << why_;
  EXPECT_TRUE(received_.starts_with("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
  EXPECT_NE(received_.find("\x0a\x04shop"), std::string::npos) << "the service, as field 1";
  answer_ = answer(2);
  world_.run_for(seconds(1));
  EXPECT_EQ(verdicts_, "+-");
  EXPECT_EQ(why_, "service unhealthy (responded with \"NOT_SERVING\")");
  answer_ = settings + std::string("\0\0\1\1\5\0\0\0\1\x8d", 10);  // :status 404
  world_.run_for(seconds(1));
  EXPECT_NE(why_.find("does not implement"), std::string::npos) << why_;
  answer_ = settings;
  world_.run_for(seconds(2));
  EXPECT_EQ(why_, "timeout: health rpc did not complete within 1s");
}

}  // namespace
}  // namespace coracle::node
