#include "sim/trials/api_front.h"

#include <utility>
#include <variant>

#include "sim/trials/idle_ports.h"
#include "sim/world/sim_issuer.h"

namespace patronus::sim {

namespace {

constexpr int kFrontTries = 20;  // in rare turns, the server closes a connection to make room

std::string request_text(const Question& question) {
  std::string text = question.method + " " + question.path + " HTTP/1.1\r\nHost: sim\r\n" + question.headers;
  if (!question.token.empty()) text += "Authorization: Bearer " + question.token + "\r\n";
  if (question.body.starts_with('{')) text += "Content-Type: application/json\r\n";
  return text + "Content-Length: " + std::to_string(question.body.size()) + "\r\n\r\n" + question.body;
}

HttpOptions front_options(const Host& node) {
  HttpOptions options;
  options.self = node.name();
  options.version = "front";
  options.request_timeout = ApiFront::kPatience;
  return options;
}

}  // namespace

// Takes what the server says to its clients and to the log. It needs nothing else.
class ApiFront::Outside final : public IdlePorts {
 public:
  explicit Outside(Now now) : now_(now) {}

  std::string said;
  std::vector<Notice> notices;

 private:
  Now now() override { return now_; }
  size_t write(ConnId, std::string&& bytes) override {
    said += bytes;
    return bytes.size();
  }
  void log(const Notice& notice) override {
    if (notice.kind == NoticeKind::kFailed || notice.kind == NoticeKind::kSlow) notices.push_back(notice);
  }

  Now now_;
};

ApiFront::ApiFront(const Host& node)
    : now_(node.clock()),
      crypto_(kClusterSecret, 1),
      outside_(std::make_unique<Outside>(now_)),
      server_(front_options(node), node.node(), crypto_, *outside_, *this, metrics_) {
  status.id = node.name();
  status.leader = node.name();
}

ApiFront::~ApiFront() = default;

void ApiFront::on_core_request(api::CoreRequest&& request) {
  // A restore that is under way in this world isn't this server's business.
  const auto* write = std::get_if<ClientWrite>(&request);
  if (write == nullptr || !std::holds_alternative<RestoreOp>(write->op)) wish_ = std::move(request);
}

bool ApiFront::drain_for_operator(bool on, const std::string& by) {
  drains.push_back((on ? "on " : "off ") + by);
  return may_drain;
}

std::vector<Notice> ApiFront::take_notices() { return std::exchange(outside_->notices, {}); }

std::optional<HttpAnswer> ApiFront::heard() {
  server_.flush(now_);
  return take_answer(outside_->said);
}

void ApiFront::give_up_wish() {
  while (wish_) {
    if (std::holds_alternative<ClientWrite>(*wish_)) {
      (void)grant(refused(patronus::Outcome::kNotFound));
    } else if (std::holds_alternative<ClientRead>(*wish_)) {
      ReadResult result;
      result.failure = ReadFailure::kNoLeader;
      (void)grant(result);
    } else {
      TransferResult result;
      result.failure = TransferFailure::kNobody;
      (void)grant(result);
    }
  }
}

std::optional<HttpAnswer> ApiFront::ask(const Question& question) {
  give_up_wish();
  for (int i = 0; i < kFrontTries; ++i) {
    server_.ended(conn_);
    outside_->said.clear();
    server_.accept(++conn_, client, now_);
    server_.received(conn_, request_text(question), now_);
    std::optional<HttpAnswer> answer = heard();
    if (answer || wish_) return answer;
  }
  throw Trials::GiveUp{};
}

std::optional<HttpAnswer> ApiFront::grant(const Answer& result, Duration after) {
  const RequestId id = std::visit([](const auto& wanted) { return wanted.request; }, *wish_);
  wish_.reset();
  server_.answered(id, result, {now_.mono + after, now_.wall});
  return heard();
}

std::optional<HttpAnswer> ApiFront::ask_caught_up(const Question& question) {
  std::optional<HttpAnswer> answer = ask(question);
  const auto* read = wish_ ? std::get_if<ClientRead>(&*wish_) : nullptr;
  if (read == nullptr || !std::holds_alternative<ReachedQuery>(read->query)) return answer;
  return grant(ReadResult{});
}

std::unique_ptr<ApiFront> FrontTrials::make_front() {
  auto front = std::make_unique<ApiFront>(*leader());
  const std::optional<HttpAnswer> me = front->ask(as_admin("GET", "/api/v1/auth/me"));
  if (!me || me->status != 200) throw GiveUp{};
  own_id_ = text_between(me->body, "\"user\":{\"id\":\"", "\"");
  return front;
}

HttpAnswer FrontTrials::at_once(ApiFront& front, const Question& question) const {
  std::optional<HttpAnswer> answer = front.ask(question);
  if (!answer) fail(said(question) + " is not answered at once");
  return std::move(*answer);
}

}  // namespace patronus::sim
