// SPDX-License-Identifier: GPL-2.0-or-later
// grpc.health.v1.Health/Check, with the messages of upstream's pkg/probe/grpc.
#include "base/bytes.h"
#include "base/ip.h"
#include "grpc/client.h"
#include "node/probe/attempt.h"

namespace coracle::node {

namespace {

constexpr uint32_t kHealthServiceField = 1;  // of HealthCheckRequest
constexpr uint32_t kHealthStatusField = 1;   // of HealthCheckResponse

constexpr size_t kHealthResponseBytesMax = 16 * 1024;
constexpr std::string_view kStatusNames[] = {"UNKNOWN", "SERVING", "NOT_SERVING",
                                             "SERVICE_UNKNOWN"};

class GrpcAttempt final : public Attempt {
 public:
  GrpcAttempt(const AttemptPlace& place, const Deed& deed, Duration timeout, Done done)
      : authority_(host_and_port(deed.endpoint.host, deed.endpoint.port)),
        within_(join({" within ", std::to_string(timeout.seconds()), "s"})),
        channel_(place.clock,
                 place.network,
                 {deed.endpoint, "kube-probe/1.36", kHealthResponseBytesMax}) {
    call_ = channel_.call(
        "/grpc.health.v1.Health/Check", grpc::Writer().text(kHealthServiceField, deed.service),
        timeout,
        [this, on_end = std::move(done)](const grpc::Status& status, grpc::Message reply) mutable {
          const std::string why = failure(status, reply);
          on_end.complete(why.empty(), why);
        });
  }

 private:
  // Empty if the service is healthy.
  std::string failure(const grpc::Status& status, grpc::Message reply) const {
    if (!channel_.has_connected())
      return join({"timeout: failed to connect service \"", authority_, "\"", within_});
    if (status.code == grpc::StatusCode::kDeadlineExceeded)
      return join({"timeout: health rpc did not complete", within_});
    if (status.code == grpc::StatusCode::kUnimplemented)
      return join({"error: this server does not implement the grpc health protocol ",
                   "(grpc.health.v1.Health): ", status.message});
    if (!status.ok()) return join({"error: health rpc probe failed: ", status.text()});
    const auto number = static_cast<uint64_t>(reply.number(kHealthStatusField));
    const std::string_view name = kStatusNames[number < std::size(kStatusNames) ? number : 0];
    return name == "SERVING" ? "" : join({"service unhealthy (responded with \"", name, "\")"});
  }

  const std::string authority_;
  const std::string within_;
  grpc::Channel channel_;
  std::unique_ptr<grpc::Call> call_;
};

}  // namespace

std::unique_ptr<Attempt> grpc_attempt(const AttemptPlace& place,
                                      const Deed& deed,
                                      Duration timeout,
                                      Attempt::Done done) {
  return std::make_unique<GrpcAttempt>(place, deed, timeout, std::move(done));
}

}  // namespace coracle::node
