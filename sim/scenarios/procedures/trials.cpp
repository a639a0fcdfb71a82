#include "sim/scenarios/procedures/trials.h"

#include <algorithm>
#include <utility>

#include "io/storage/snapshot/limits.h"
#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr Duration kExaminerPatience = 10s;

std::string text_of(const std::string& method, const std::string& path, const std::string& token,
                    const std::string& headers, const std::string& body) {
  std::string text = method + " " + path + " HTTP/1.1\r\nHost: sim\r\n" + headers;
  if (!token.empty()) text += "Authorization: Bearer " + token + "\r\n";
  if (body.starts_with('{')) text += "Content-Type: application/json\r\n";
  if (!body.empty() || method == "POST") text += "Content-Length: " + std::to_string(body.size()) + "\r\n";
  return text + "\r\n" + body;
}

}  // namespace

bool Trials::has_vote(const Host& one) {
  const Member* member = one.is_up() ? one.node().raft().log().configuration().find(one.name()) : nullptr;
  return member != nullptr && member->incarnation == one.disk().incarnation() &&
         member->state == MemberState::kVoter;
}

void Trials::replace_disk(Host& one) {
  one.crash(true);  // an earlier fault may have started it again
  one.wipe_disk();
  one.start();
  for (const Instant limit = events_.now() + 60s; !has_vote(one) && events_.now() < limit;) pass(100ms);
  if (!has_vote(one)) fail(one.name() + " comes back with an empty disk in vain");
}

void Trials::become_admin() {
  admin_ = log_in(any(), {"", std::string(kSimEmail), std::string(kSimPassword)});
  if (admin_.status != 200) fail("the administrator can't log in: " + std::to_string(admin_.status));
}

void Trials::fail(const std::string& what) const {
  throw Violation("trial", std::string(shared_.trial) + ": " + what);
}

void Trials::pass(Duration time) {
  const Instant end = events_.now() + time;
  events_.at(end, [] {});  // so that time passes even if there are no other events
  while (events_.now() < end) events_.step();
}

Exchange::Done Trials::answer_to(uint32_t hand, HostId node) {
  shared_.answers[hand].reset();
  shared_.waits[hand] = true;
  shared_.asked[hand] = {node, host(node).boots()};
  return [this, hand](std::optional<HttpAnswer> answer) {
    shared_.answers[hand] = std::move(answer);
    shared_.waits[hand] = false;
  };
}

void Trials::begin(uint32_t hand, const Question& question) {
  // A snapshot waits for a checkpoint, which may have to be written again.
  const Duration patience =
      kExaminerPatience + (question.path == "/api/v1/snapshots" ? limits::kSnapshotPatience : Duration{});
  shared_.hands[hand]->ask(
      question.node, text_of(question.method, question.path, question.token, question.headers, question.body),
      patience, answer_to(hand, question.node));
}

HttpAnswer Trials::finish(uint32_t hand) {
  while (shared_.waits[hand]) events_.step();
  if (!shared_.answers[hand]) {
    // A node that installs a snapshot restarts and drops its requests.
    const Host& asked = host(shared_.asked[hand].node);
    if (!asked.is_up() || asked.boots() != shared_.asked[hand].boots) throw GiveUp{};
    fail("a request is not answered");
  }
  if (must_refresh(profile_, *shared_.answers[hand])) throw GiveUp{};
  return std::move(*shared_.answers[hand]);
}

HttpAnswer Trials::ask(const Question& question) {
  begin(0, question);
  return finish(0);
}

std::vector<HttpAnswer> Trials::ask_all(const std::vector<Question>& questions) {
  for (uint32_t i = 0; i < questions.size(); ++i) begin(i, questions[i]);
  std::vector<HttpAnswer> answers;
  for (uint32_t i = 0; i < questions.size(); ++i) answers.push_back(finish(i));
  return answers;
}

Trials::Stream::Stream(Exchange& exchange, HostId node, const std::string& request) : exchange_(exchange) {
  constexpr Duration kStreamTime = 1h;
  exchange_.follow(
      node, request, kStreamTime, [this](const std::string& bytes) { text_ += bytes; },
      [this](const std::optional<HttpAnswer>&) { has_ended_ = true; });
}

std::unique_ptr<Trials::Stream> Trials::follow(uint32_t hand, const Question& question) {
  return std::make_unique<Stream>(
      *shared_.hands[hand], question.node,
      text_of(question.method, question.path, question.token, question.headers, question.body));
}

void Trials::expect(const HttpAnswer& answer, int status, std::string_view what) const {
  if (answer.status != status) {
    fail(std::string(what) + " is answered " + std::to_string(answer.status) + ", not " +
         std::to_string(status) + ": " + answer.body);
  }
}

void Trials::expect_written(const HttpAnswer& answer, std::string_view what) const {
  if (answer.status != 200) expect(answer, 201, what);
}

uint64_t Trials::upsets() const {
  uint64_t term = 0;
  uint64_t boots = 0;
  for (const Host* one : nodes_) {
    boots += one->boots();
    if (one->is_up()) term = std::max(term, one->node().raft().term().value);
  }
  return term + boots;
}

bool Trials::is_upset() const {
  const bool all_have_leader = std::all_of(nodes_.begin(), nodes_.end(), [](const Host* one) {
    return one->is_up() && !one->node().raft().leader().empty();
  });
  return !all_have_leader || upsets() != calm_;
}

HostId Trials::any() { return nodes_[tape_.choose(static_cast<uint32_t>(nodes_.size()))]->id(); }

std::vector<HostId> Trials::others(HostId node) const {
  std::vector<HostId> rest;
  for (const Host* one : nodes_) {
    if (one->id() != node) rest.push_back(one->id());
  }
  return rest;
}

Host& Trials::host(HostId id) const {
  return **std::find_if(nodes_.begin(), nodes_.end(), [&](const Host* one) { return one->id() == id; });
}

Host* Trials::leader() const {
  const auto at = std::find_if(nodes_.begin(), nodes_.end(), [](const Host* one) {
    return one->is_up() && one->node().raft().is_leader();
  });
  if (at == nodes_.end()) throw GiveUp{};  // no leader: an election is under way
  return *at;
}

Session Trials::log_in(HostId node, const User& user, const std::string& headers) {
  const HttpAnswer answer =
      ask({node, "POST", "/api/v1/auth/login", "",
           R"({"email":")" + user.email + R"(","password":")" + user.password + R"("})", headers});
  return {answer.status, text_between(answer.body, "\"access_token\":\"", "\""),
          text_between(answer.headers, "patronus_refresh=", ";")};
}

User Trials::make_user(HostId node, const std::string& role) {
  User user{"", "user" + std::to_string(++users_) + "@sim.example", "seven grey herons wait"};
  const HttpAnswer made = ask({node, "POST", "/api/v1/users", admin_.token,
                               R"({"email":")" + user.email + R"(","name":"Somebody","role":")" + role +
                                   R"(","password":")" + user.password + R"("})",
                               ""});
  expect(made, 201, "making a user");
  user.id = text_between(made.body, "\"id\":\"", "\"");
  return user;
}

Question Trials::put(HostId node, const std::string& key, const std::string& value,
                     const std::string& headers) const {
  return {node, "PUT", "/api/v1/state/exam/" + key, admin_.token, value, headers};
}

}  // namespace patronus::sim
