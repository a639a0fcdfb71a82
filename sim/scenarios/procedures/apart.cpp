#include "sim/scenarios/procedures/apart.h"

#include "io/base/json/json.h"
#include "io/base/json/members.h"

namespace patronus::sim {

using namespace std::chrono_literals;

HttpAnswer ApartTrials::insist(const Question& question, int status, std::string_view what) {
  HttpAnswer answer = ask(question);
  bool may_be_done = false;
  for (const Instant limit = events_.now() + 10s; answer.status == 503 && events_.now() < limit;) {
    may_be_done = may_be_done || answer.body.find(R"("maybe_applied":true)") != std::string::npos;
    pass(50ms);
    answer = ask(question);
  }
  if (may_be_done && answer.status != status) throw GiveUp{};
  expect(answer, status, what);
  return answer;
}

picojson::value ApartTrials::read(const HttpAnswer& answer) const {
  const auto parsed = json::parse(answer.body);
  if (const auto* error = parsed.if_error())
    fail("an answer is no JSON, because " + error->reason + ": " + answer.body);
  return *parsed;
}

void ApartTrials::expect_problem(const HttpAnswer& answer, int status, std::string_view code,
                                 std::string_view what) const {
  expect(answer, status, what);
  if (const std::string said = json::text_of(read(answer), "code"); said != code)
    fail(std::string(what) + " is refused as " + said + ", not as " + std::string(code));
}

void ApartTrials::become_program() {
  // At first, a node may not know yet that all others are of its version.
  const Question wish =
      ask_as_admin(any(), "POST", "/api/v1/tokens", R"({"name":"operator","role":"admin"})");
  HttpAnswer made = ask(wish);
  for (int i = 0; i < 100 && made.status != 201; ++i) {
    pass(100ms);
    made = ask(wish);
  }
  expect(made, 201, "making a token");
  admin_.token = text_between(made.body, "\"token\":\"", "\"");
}

void ApartTrials::restart(Host& one) {
  one.crash(tape_.chance(500));
  one.start();
  world().wait_until_ready();
  // It may still need the whole state, and restart with it.
  expect_one_state();
}

void ApartTrials::expect_one_state() {
  const auto is_one = [&] {
    const Store* first = nullptr;
    for (const Host* one : nodes_) {
      if (!one->is_up()) return false;
      const Store& store = one->node().store();
      if (first == nullptr) first = &store;
      if (store.applied() != first->applied() || store.hash() != first->hash()) return false;
    }
    return true;
  };
  world().wait_until("the nodes do not come to the same state", 40s, is_one);
}

}  // namespace patronus::sim
