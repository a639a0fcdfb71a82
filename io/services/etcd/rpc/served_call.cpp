#include "io/services/etcd/rpc/served_call.h"

#include <utility>

#include "io/base/limits.h"
#include "io/protocols/grpc/limits.h"
#include "io/protocols/grpc/protobuf.h"
#include "io/services/etcd/errors.h"
#include "io/services/etcd/limits.h"

namespace patronus::etcd {
namespace {

// Of grpc.health.v1.HealthCheckResponse.
constexpr uint64_t kServing = 1;
constexpr uint64_t kNotServing = 2;

}  // namespace

ServedCall::ServedCall(Dispatcher& dispatcher, Owner& owner, grpc::CallId id, const Method& method,
                       grpc::Head&& head, Instant now)
    : dispatcher_(dispatcher),
      owner_(owner),
      id_(id),
      method_(method),
      head_(std::move(head)),
      number_(dispatcher.attach(*this)),
      since_(now),
      deadline_(head_.timeout ? now + *head_.timeout : Instant::never()) {}

void ServedCall::advance(Now now, const TurnBudget& budget) {
  if (method_.kind == Method::Kind::kDialogue)
    return has_asked_ ? dispatcher_.streams().wake(number_) : ask({}, now);
  if (std::exchange(is_health_due_, false) && !has_ended_) return ask({}, now);
  const bool repeats = method_.kind == Method::Kind::kRepeated;
  while (!has_ended_ && (repeats || !has_asked_) && in_flight_ < limits::kGrpcRequestsOfCallMax &&
         unwritten() < limits::kStreamUnwrittenMax) {
    if (budget.is_spent()) return owner_.schedule(id_);
    std::optional<std::string> message = owner_.grpc().take_message(id_);
    if (!message) break;
    method_.is_health_check() ? ask_for_health(*message, now) : ask(std::move(*message), now);
  }
  if (!owner_.grpc().is_input_done(id_)) return;
  if (repeats && in_flight_ == 0) end({});
  if (!repeats && !has_asked_) end({Code::kInvalidArgument, "missing request message"});
}

void ServedCall::ask(std::string&& message, Now now) {
  has_asked_ = true;
  ++in_flight_;
  dispatcher_.begin(number_, target_of(method_), {std::move(message), head_.token, head_.is_of_python},
                    head_.request_id, now);
}

void ServedCall::ask_for_health(std::string_view message, Now now) {
  const std::optional<grpc::Fields> request = grpc::Fields::parse(message, limits::kEtcdFieldsMax);
  if (!request || !request->bytes(1).empty())
    return end({Code::kNotFound, "unknown service; leave the service name empty"});
  ask({}, now);
}

void ServedCall::answer(http::Response&& response, const std::string&, Now) {
  --in_flight_;
  if (method_.is_health_check()) return report_health(response.status == 200);
  if (response.status != 200) return end(error_in(response));
  send(std::move(response.body));
  if (method_.kind == Method::Kind::kRepeated) {
    owner_.schedule(id_);
  } else if (!response.streams) {
    end({});
  }
}

grpc::Status ServedCall::error_in(const http::Response& response) const {
  if (head_.needs_leader && response.problem == "cannot_vouch") return no_leader();
  // Clients with a wrong token ask for another one, and try again.
  if (response.status == 401 && head_.token.empty() && remote().key.empty())
    return error(Code::kInvalidArgument, "user name is empty");
  return response.rpc.code == Code::kOk ? error(Code::kUnavailable, "unavailable") : response.rpc;
}

void ServedCall::report_health(bool is_ready) {
  if (std::exchange(was_ready_, is_ready) == is_ready) return;
  std::string message;
  grpc::append_integer(message, 1, is_ready ? kServing : kNotServing);
  send(grpc::frame_head(message.size()) + message);
  if (method_.kind == Method::Kind::kSingle) end({});
}

void ServedCall::sent() {
  if (method_.kind == Method::Kind::kRepeated) return owner_.schedule(id_);
  dispatcher_.streams().written(number_);
}

void ServedCall::check(Now now, bool has_leader) {
  if (has_ended_) return;
  if (now.mono >= deadline_) return end({Code::kDeadlineExceeded, "context deadline exceeded"});
  const Duration age = now.mono - since_;
  if (!has_asked_ && method_.kind != Method::Kind::kRepeated) {
    if (age > limits::kGrpcTimeout) end({Code::kDeadlineExceeded, "timed out waiting for the request"});
  } else if (method_.is_health_check()) {
    if (age < limits::kEtcdWaitCheck || in_flight_ > 0 || unwritten() > 0) return;
    since_ = now.mono;
    is_health_due_ = true;
    owner_.schedule(id_);
  } else if (head_.needs_leader && !has_leader && method_.kind != Method::Kind::kSingle) {
    end(no_leader());
  }
}

void ServedCall::send_away(Now now) {
  if (method_.kind == Method::Kind::kSingle) return;
  if (method_.is_health_check()) report_health(false);
  if (method_.kind == Method::Kind::kDialogue) dispatcher_.streams().drain(number_, now);
  end({Code::kUnavailable, "this node is draining; connect to another node"});
}

std::optional<std::string> ServedCall::take_message() {
  if (method_.kind != Method::Kind::kDialogue) return std::nullopt;
  std::optional<std::string> message = owner_.grpc().take_message(id_);
  if (owner_.grpc().has_events()) owner_.touch();
  return message;
}

void ServedCall::send(std::string&& bytes) {
  owner_.grpc().send(id_, std::move(bytes));
  owner_.touch();
}

void ServedCall::end(const grpc::Status& status) {
  has_ended_ = true;
  owner_.grpc().finish(id_, status);
  owner_.touch();
}

}  // namespace patronus::etcd
