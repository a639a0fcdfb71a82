// The reference model notices wrong responses, and the generator reaches all of it.
#include "sim/model/model.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "sim/runs/totals.h"
#include "sim/world/violation.h"
#include "sim/world/world.h"

namespace patronus::sim::model_test {
namespace {

using model::Credential;
using model::Json;
using model::object;
using model::Request;
using model::Response;

const Request kRead{"GET /api/v1/state/{namespace}/{key}", {{"namespace", "shop"}, {"key", "a"}}};
const Request kWatch{"GET /api/v1/state/{namespace}/watch", {{"namespace", "shop"}, {"prefix", ""}}};

Request put_of(const std::string& value) {
  return {"PUT /api/v1/state/{namespace}/{key}", kRead.args, Json(value)};
}

Response value_of(const std::string& value, int64_t revision) {
  return {200, object({{"content_type", model::kUntyped}, {"value", value}}), revision};
}

class ModelTest : public ::testing::Test {
 protected:
  // Revision 1 creates the administrator, and revision 2 is the login.
  ModelTest() {
    const Json fields = object({{"email", "a@b"}, {"name", "A"}, {"role", "admin"}, {"password", "p"}});
    model_.commit({.chosen_id = "root", .founder = fields}, now_ms_);
    write({"POST /api/v1/auth/login", {}, fields}, {}, "session");
  }
  std::shared_ptr<model::Call> send(const Request& request, const Credential& caller) {
    return model_.begin(label_ = std::to_string(++sent_), request, caller, now_ms_);
  }
  // Of the request that was sent last.
  void commit(const std::string& chosen_id = {}, const Json& planned = {}) {
    model_.commit({.lease_ms = now_ms_,
                   .label = label_,
                   .origin = std::to_string(++sent_),
                   .chosen_id = chosen_id,
                   .used_bytes = 1'000,
                   .creator = "root",
                   .planned = planned},
                  now_ms_);
  }
  std::shared_ptr<model::Call> write(const Request& request, const Credential& caller,
                                     const std::string& chosen_id = {}) {
    auto call = send(request, caller);
    commit(chosen_id);
    return call;
  }
  Credential make_token(const Json& fields) {
    write({"POST /api/v1/tokens", {}, model::with(fields, {{"name", "bot"}})}, root_, "token");
    return {Credential::Kind::kToken, "token", "token", "bot", "secret", model_.revision()};
  }
  void check(const std::shared_ptr<model::Call>& call, const Response& response) const {
    model_.check(*call, response, now_ms_);
  }

  model::Model model_{{.staleness_ms = 1'000, .quota_bytes = 1'000'000, .users_per_page = 100}};
  const Credential root_{Credential::Kind::kSession, "session", "root", "", "secret", 2};
  int64_t now_ms_ = 1;
  int sent_ = 0;
  std::string label_;
};

TEST_F(ModelTest, AReadSeesAWriteBeforeItAndMaySeeOneBesideIt) {
  write(put_of("old"), root_);
  const auto beside = send(kRead, root_);
  write(put_of("new"), root_);
  check(beside, value_of("old", 3));
  check(beside, value_of("new", 4));
  EXPECT_THROW(check(beside, {404, object({{"code", "key_not_found"}})}), Violation);
  EXPECT_THROW(check(send(kRead, root_), value_of("old", 3)), Violation);
}

TEST_F(ModelTest, AWriteIsInTheLogExactlyIfItsClientIsToldSo) {
  const Response created{
      201, object({{"key", "a"}, {"create_revision", 3}, {"mod_revision", 3}, {"version", 1}}), 3};
  EXPECT_THROW(check(send(put_of("x"), root_), created), Violation) << "acknowledged without an entry";
  const auto written = write(put_of("x"), root_);
  check(written, created);
  EXPECT_THROW(model::Model::check_not_done(*written), Violation);
  EXPECT_THROW(commit(), Violation) << "a second entry";
  model::Model::check_not_done(*send(put_of("y"), root_));
  EXPECT_THROW(commit(), Violation) << "an entry after the refusal";
}

TEST_F(ModelTest, AKeyTakesAtMostHalfOfTheReserve) {
  constexpr int64_t kLimit = 1'000'000 + 1'000'000 / 128;
  const auto grow = [&](const std::string& value, int64_t used_bytes) {
    send(put_of(value), root_);
    model_.commit({.label = label_, .origin = label_, .used_bytes = used_bytes}, now_ms_);
  };
  EXPECT_NO_THROW(grow("x", kLimit));
  grow("", 1'000);
  EXPECT_THROW(grow("x", kLimit + 1), Violation);
}

TEST_F(ModelTest, ARevokedTokenMayReadForAMomentAndNeverWrites) {
  write(put_of("x"), root_);
  const Credential token = make_token(object({{"role", "operator"}}));
  EXPECT_THROW(check(send(kRead, token), {401}), Violation) << "a new token is valid at once";
  write({"DELETE /api/v1/tokens/{id}", {{"id", "token"}}}, root_);
  check(send(kRead, token), value_of("x", 3));
  check(write(put_of("y"), token), {401});
  now_ms_ += 1'000;
  EXPECT_THROW(check(send(kRead, token), value_of("x", 3)), Violation);
}

TEST_F(ModelTest, RedisRefusesARevokedTokenAsUnknown) {
  const Credential token = make_token(object({{"role", "viewer"}}));
  write({"DELETE /api/v1/tokens/{id}", {{"id", "token"}}}, root_);
  now_ms_ += 1'000;
  check(send({"redis DEL", {{"_namespace", "redis"}}, {}, {{"DEL", "a"}}}, token), {401});
  EXPECT_THROW(check(send({"redis DEL", {{"_namespace", "redis"}}, {}, {{"DEL", "a"}}}, token), {403}),
               Violation);
}

TEST_F(ModelTest, ADamagedTokenAndOneForAnotherNamespaceReadNothing) {
  write(put_of("x"), root_);
  Credential token = make_token(object({{"role", "admin"}, {"namespaces", model::List{Json("etcd")}}}));
  check(send(kRead, token), {403});
  EXPECT_THROW(check(send(kRead, token), value_of("x", 3)), Violation);
  token.is_damaged = true;
  check(send(kRead, token), {401});
  EXPECT_THROW(check(send(kRead, token), {403}), Violation);
}

TEST_F(ModelTest, AnApplicationIsAddedOnlyIfItsNamespaceWasUnusedAtSomeMomentOfTheRequest) {
  const Request add{"POST /api/v1/applications", {}, object({{"name", "shop"}})};
  send(add, root_);
  const std::string early = label_;
  write(put_of("x"), root_);
  send(add, root_);
  EXPECT_THROW(commit("token"), Violation);
  check(send(add, root_), {409, object({{"code", "namespace_in_use"}})});
  label_ = early;
  commit("token", object({{"redis", false}}));
  EXPECT_TRUE(model_.state().applications.contains("shop"));
}

TEST_F(ModelTest, ANewTokenIsRefusedAsExpiredOnlyIfItMayBeAndOtherwiseOnlyIfItMayBeValid) {
  write({"POST /api/v1/applications", {}, object({{"name", "shop"}, {"redis", true}})}, root_, "token");
  const auto create = [&](int64_t expires_ms) {
    return send({"POST /api/v1/tokens",
                 {{"_expires_ms", std::to_string(expires_ms)}},
                 object({{"name", "bot"},
                         {"role", "operator"},
                         {"redis_namespace", "shop-1"},
                         {"expires_at", "some time"}})},
                root_);
  };
  const Response expired{422, object({{"code", "invalid_fields"}})};
  const Response overlaps{409, object({{"code", "name_overlaps"}})};
  check(create(now_ms_ + 200), expired);
  check(create(now_ms_ + 200), overlaps);
  EXPECT_THROW(check(create(now_ms_ + 2'000), expired), Violation);
  EXPECT_THROW(check(create(now_ms_ - 2'000), overlaps), Violation);
}

TEST_F(ModelTest, AnEntryHasOnlyWhatItsRequestAsksFor) {
  send({"POST /api/v1/applications", {}, object({{"name", "shop"}})}, root_);
  EXPECT_THROW(commit("token", object({{"redis", true}})), Violation);
}

TEST_F(ModelTest, AWatchHasEachChangeOnceAndInOrder) {
  write(put_of("x"), root_);
  write(put_of("y"), root_);
  const model::List events = model_.expected_events(kWatch, 2, 4);
  ASSERT_EQ(events.size(), 2U);
  model_.check_events(kWatch, events, 2, 4);
  for (const model::List& wrong :
       {model::List{events[1]}, {events[1], events[0]}, {events[0], events[1], events[1]}})
    EXPECT_THROW(model_.check_events(kWatch, wrong, 2, 4), Violation);
  EXPECT_THROW(model_.check_compacted(kWatch, 2), Violation);
}

TEST(Totals, TooManyChecksWithoutAResultFailARun) {
  Totals totals;
  totals.seeds = 1'000;
  totals.trials = {{"often", {1'000, 20}}, {"rare", {10, 10}}};
  totals.too_hard = 2;
  EXPECT_TRUE(totals.undecided().empty());
  totals.trials["rare"].given_up = 20;
  EXPECT_EQ(totals.undecided().size(), 1U) << "one trial mostly gives up";
  totals.trials["often"].given_up = 100;
  totals.too_hard = 20;
  EXPECT_EQ(totals.undecided().size(), 3U);
  totals.responses = {{"redis GET: 200", 100}, {"redis GET: unknown", 1'000}, {"redis SET: not done", 1'000}};
  EXPECT_EQ(totals.undecided().size(), 4U) << "an operation is never served";
}

TEST(Generator, GetsASuccessForEveryOperationOfTheModel) {
  std::set<std::string> missing{"an application by HTTP", "an application by Redis",
                                "an application by etcd"};
  for (const std::string& action : model::modelled_actions()) missing.insert(action);
  for (uint64_t seed = 1; seed <= 500 && !missing.empty(); ++seed) {
    const Outcome outcome = run_world(Tape::from_seed(seed), false);
    ASSERT_EQ(outcome.violation, "") << "seed " << seed;
    for (const auto& [response, count] : outcome.responses)
      missing.erase(response.substr(0, response.find(": 20")));
  }
  EXPECT_EQ(missing, std::set<std::string>());
}

}  // namespace
}  // namespace patronus::sim::model_test
