// What the gateway grants, and how it passes requests to the core and answers back.
#include "io/node/gateway/gateway.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "sim/world/sim_crypto.h"
#include "tests/core/node/lone_node.h"
#include "tests/io/node/gateway/idle_core.h"

namespace patronus::gateway_test {
namespace {

using Tickets = std::vector<uint64_t>;

struct Listener : Gateway::Codec {
  void answered(RequestId ticket, const Answer&, Now) override { tickets.push_back(ticket.value); }

  void turned_away(RequestId, Now) override { ++refusals; }
  [[nodiscard]] bool is_abandoned(RequestId) const override { return is_gone; }
  Tickets tickets;
  int refusals = 0;
  bool is_gone = false;
};

class GatewayTest : public ::testing::Test {
 protected:
  static constexpr Duration kTimeout = std::chrono::seconds(3);
  static constexpr size_t kRoom = 1'000'000;

  void read(Listener& codec, uint64_t ticket) {
    gateway_.submit({&codec, RequestId{ticket}}, ClientRead{}, node_.now());
  }
  // Takes all that one application may. True if the core gets it at once.
  bool write(Listener& codec, const std::string& user, WriteOp op = {}, size_t bytes = kRoom * 2 / 5) {
    const size_t before = core_.asked.size();
    gateway_.submit_counted({&codec, RequestId{1}}, {{}, std::move(op), {}, {}}, user, bytes, node_.now());
    return core_.asked.size() > before;
  }
  // Answers the request that the core got at this position.
  void answer(size_t position) {
    const RequestId id =
        std::visit([](const auto& submitted) { return submitted.request; }, core_.asked.at(position));
    gateway_.answered(id, ReadResult{}, node_.now());
  }

  test::LoneNode node_;
  sim::SimCrypto crypto_{"secret", 1};
  test::IdleCore core_;
  Gateway gateway_{{kTimeout, kRoom}, *node_, crypto_, core_};
  Listener http_;
  Listener redis_;
};

TEST_F(GatewayTest, JudgesByTheStateAndNotByWhatTheCallerWas) {
  const Caller program{"t", "", UserRole::kAdmin};
  EXPECT_EQ(gateway_.authorize(program, Action::kRead, "a"), Permission::kNeedsRole);
  const ApiToken token{"bot", UserRole::kViewer, {"a"}, 0, 0, "u"};
  (void)node_.write(BatchOp{"_tokens", {}, {{StepKind::kPut, "t", Blob(encode(token)), ""}}, {}});
  EXPECT_EQ(gateway_.authorize(program, Action::kRead, "a"), Permission::kGiven);
  EXPECT_EQ(gateway_.authorize(program, Action::kWrite, "a"), Permission::kNeedsRole);
  EXPECT_EQ(gateway_.authorize(program, Action::kRead, "ab"), Permission::kOutsideToken);
}

TEST_F(GatewayTest, AnApplicationWaitsUntilItsWorkIsWithinItsLimit) {
  using std::chrono::milliseconds;
  constexpr Work kMillisecond = 40'000;
  const NamedToken token{"t", {"shop", UserRole::kOperator, {"shop"}, 0, 0, "u"}};
  (void)node_.write(ApplicationOp{PutApplicationOp{"shop", {.work_percent = 10}, Index{}, token}});
  const Now start = node_.now();
  const auto asked_after = [&](Work work) {
    core_.asked.clear();
    for (const char* name : {"shop", "other"}) gateway_.charge(name, work, start);
    for (const char* name : {"shop", "other"}) gateway_.submit_read({&redis_, RequestId{2}}, {}, name, start);
    write(http_, "t", PutOp{"shop", "k", {}, "", {}}, 1);
    return core_.asked.size();
  };
  EXPECT_EQ(asked_after(100 * kMillisecond), 3U) << "a tenth of the last second";
  EXPECT_EQ(asked_after(50 * kMillisecond), 1U);
  EXPECT_TRUE(write(http_, "t", LeaseOp{RenewLeaseOp{LeaseId{1}}}, 1)) << "leases must not end for it";
  ASSERT_EQ(gateway_.deadline(), start.mono + milliseconds(500));
  gateway_.serve_waiting({gateway_.deadline(), {}});
  EXPECT_EQ(core_.asked.size(), 4U);

  EXPECT_EQ(asked_after(1'000 * kMillisecond), 1U);
  ASSERT_LT(gateway_.deadline(), start.mono + kTimeout);
  gateway_.serve_waiting({gateway_.deadline(), {}});
  EXPECT_EQ(core_.asked.size(), 1U);
  EXPECT_EQ(http_.refusals, 1);
  EXPECT_EQ(redis_.tickets, Tickets{2});
  EXPECT_EQ(gateway_.deadline(), Instant::never());
}

TEST_F(GatewayTest, AnAnswerGoesToTheCodecThatAsked) {
  read(http_, 7);
  read(redis_, 7);
  read(http_, 8);
  answer(2);
  answer(1);
  EXPECT_EQ(http_.tickets, Tickets{8});
  EXPECT_EQ(redis_.tickets, Tickets{7});
  EXPECT_EQ(gateway_.unanswered(), 1U);
}

TEST_F(GatewayTest, ARepeatedAnswerIsNotTakenForALaterRequest) {
  read(http_, 1);
  answer(0);
  read(http_, 2);
  answer(0);
  EXPECT_EQ(http_.tickets, Tickets{1});
}

TEST_F(GatewayTest, RequestsGetTheirDeadline) {
  read(http_, 1);
  EXPECT_EQ(std::get<ClientRead>(core_.asked.at(0)).deadline, node_.now().mono + kTimeout);
  gateway_.submit({}, ClientWrite{}, node_.now(), 2 * kTimeout);
  const auto& unheeded = std::get<ClientWrite>(core_.asked.at(1));
  EXPECT_EQ(unheeded.deadline, node_.now().mono + 2 * kTimeout);
  EXPECT_EQ(unheeded.request, RequestId{});
  EXPECT_EQ(gateway_.unanswered(), 1U);
}

TEST_F(GatewayTest, AUsersWritesCountInAllProtocolsUntilTheyAreAnswered) {
  EXPECT_TRUE(write(http_, "u"));
  EXPECT_FALSE(write(redis_, "u"));
  EXPECT_EQ(core_.asked.size(), 1U);
  answer(0);
  EXPECT_EQ(core_.asked.size(), 2U);
  EXPECT_EQ(redis_.refusals, 0);
}

TEST_F(GatewayTest, ABatchCountsAsWhatItsStepsTakeInMemory) {
  BatchOp batch{"app", {}, {}, {}};
  batch.then.resize(1'000);
  EXPECT_TRUE(write(http_, "u", batch, 10'000));
  EXPECT_GE(gateway_.held_bytes(), 1'000 * sizeof(BatchStep));
}

TEST_F(GatewayTest, TokensOfOneApplicationShareItsWorkButNotItsReserve) {
  const Blob token(encode(ApiToken{"bot", UserRole::kOperator, {}, 0, 0, "u", "shop"}));
  for (const char* id : {"a", "b"})
    (void)node_.write(BatchOp{"_tokens", {}, {{StepKind::kPut, id, token, ""}}, {}});
  EXPECT_TRUE(write(redis_, "a", RedisOp{}, 1));
  EXPECT_FALSE(write(redis_, "b", RedisOp{}, 1));
  EXPECT_TRUE(write(http_, "b", LeaseOp{RenewLeaseOp{}}, 1));
  EXPECT_TRUE(write(redis_, "other", RedisOp{}, 1));
}

TEST_F(GatewayTest, AWaitingWriteIsTurnedAwayIfItsClientIsGoneOrItsTimeIsOver) {
  for (Listener* codec : {&http_, &redis_, &http_, &http_}) write(*codec, "u");
  redis_.is_gone = true;
  answer(0);
  EXPECT_EQ(redis_.refusals, 1);
  EXPECT_EQ(http_.refusals, 0);
  ASSERT_LT(gateway_.deadline(), node_.now().mono + kTimeout);
  gateway_.serve_waiting({gateway_.deadline(), {}});
  EXPECT_EQ(http_.refusals, 1);
  answer(1);
  EXPECT_EQ(core_.asked.size(), 2U);
  EXPECT_EQ(gateway_.unanswered(), 0U);
}

}  // namespace
}  // namespace patronus::gateway_test
