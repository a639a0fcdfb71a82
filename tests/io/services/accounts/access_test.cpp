// How a node authenticates access tokens, which ones it refuses, and what happens with log entries that it
// can't decode.
#include "io/node/operations/access.h"

#include <gtest/gtest.h>

#include "core/base/limits.h"
#include "io/node/gateway/identifier.h"
#include "io/protocols/auth/tokens/jwt.h"
#include "io/protocols/auth/tokens/key_ring.h"
#include "io/services/cluster/status/node_status.h"
#include "sim/world/sim_crypto.h"
#include "tests/core/node/lone_node.h"
#include "tests/io/node/gateway/idle_core.h"
#include "tests/mutant_guard.h"

namespace patronus::api::access_test {
namespace {

using test::LoneNode;

class AccessTest : public ::testing::Test {
 protected:
  AccessTest() {
    key_ = add_key();
    EXPECT_EQ(write(CreateUserOp{"u", "u@example.org", "U", UserRole::kAdmin, "stored", false}),
              Outcome::kOk);
    EXPECT_EQ(write(OpenSessionOp{"s", "u", 1, kHourMs, kHourMs, "", ""}), Outcome::kOk);
  }

  Outcome write(AccountOp op) { return node_.write(std::move(op)).value().outcome; }
  struct Key {
    std::string id;
    std::string private_key;
  };
  Key add_key() {
    const SigningKey* active = (*node_).store().accounts().active_key();
    const auth::KeyPair pair = crypto_.make_signing_key();
    const std::string id = "k" + std::to_string(++keys_);
    EXPECT_EQ(write(AddSigningKeyOp{id, pair.public_key, "wrapped", active == nullptr ? "" : active->id}),
              Outcome::kOk);
    return {id, pair.private_key};
  }
  int64_t seconds() { return (*node_).cluster_stamp(node_.now()).wall_ms / 1000; }
  std::string token(const Key& key, int64_t expires_in) {
    return auth::sign_token({LoneNode::kCluster.hex(), "u", "s", seconds(), seconds() + expires_in, "admin",
                             static_cast<int64_t>((*node_).store().applied().value)},
                            key.id, key.private_key, crypto_);
  }
  // Returns 200 if the token is accepted, otherwise the status of the problem.
  int ask(const std::string& token) {
    http::Request request;
    request.headers.push_back({"authorization", "Bearer " + token});
    const auto who = identify(gateway_, crypto_, request, true, node_.now(), false);
    if (const auto* problem = std::get_if<Problem>(&who)) return problem->status;
    return std::holds_alternative<Caller>(who) ? 200 : 0;
  }

  static constexpr int64_t kHourMs = 3'600'000;
  static constexpr int64_t kLife = limits::kAccessTokenLife.count() / 1'000'000'000;

  LoneNode node_;
  sim::SimCrypto crypto_{"secret", 1};
  test::IdleCore core_;
  Gateway gateway_{{}, *node_, crypto_, core_};
  int keys_ = 0;
  Key key_;
};

TEST_F(AccessTest, AValidTokenIdentifiesItsUser) { EXPECT_EQ(ask(token(key_, kLife)), 200); }

// Scenario 40: tokens signed a minute ago stay valid after a key rotation, but a stolen key can't sign new
// ones.
TEST_F(AccessTest, AReplacedKeyIsTrustedOnlyForWhatItCanHaveSigned) {
  const std::string honest = token(key_, kLife);
  (void)add_key();
  EXPECT_EQ(ask(honest), 200);
  node_.pass(std::chrono::minutes(1));
  EXPECT_EQ(ask(honest), 200);
  EXPECT_EQ(ask(token(key_, kLife)), 401);
}

// Scenario 56: otherwise a token could stay valid for as long as the cluster's time was wrong, and couldn't
// be revoked.
TEST_F(AccessTest, ATokenExpiresNoLaterThanAnyThatIsIssuedNow) {
  EXPECT_EQ(ask(token(key_, kLife + 5)), 200) << "nodes' notions of the time differ a little";
  const std::string late = token(key_, 10 * 24 * 3600);
  EXPECT_EQ(ask(late), 401);
  const test::MutantGuard guard("kTakeTokensOfWrongTime");
  EXPECT_EQ(ask(late), 200);
}

// After a start or without a leader, the session or the key may only be missing in this node's old state.
TEST_F(AccessTest, ANodeWithOldStateLogsNobodyOut) {
  http::Request request;
  const std::string of_another = auth::sign_token(
      {"0123", "u", "s", seconds(), seconds() + kLife, "admin", 1}, key_.id, key_.private_key, crypto_);
  request.headers.push_back({"authorization", "Bearer " + of_another});
  const auto status = [&](Now now) {
    return std::get<Problem>(identify(gateway_, crypto_, request, true, now, true)).status;
  };
  Now later = node_.now();
  EXPECT_EQ(status(later), 401);
  later.mono = later.mono + std::chrono::seconds(5);
  EXPECT_EQ(status(later), 503);
}

// A single node follows its own clock, right or wrong. When the clock is right again, the cluster's time is
// corrected, and the user stays logged in.
TEST_F(AccessTest, ACorrectionOfTheTimeEndsNoSession) {
  const int64_t right = seconds();
  node_.wall_ahead_ms = 240 * kHourMs;
  node_.pass(std::chrono::milliseconds(200));
  EXPECT_GT(seconds(), right + 239 * 3600);
  const std::string of_wrong_time = token(key_, kLife);
  EXPECT_EQ(ask(of_wrong_time), 200);
  node_.wall_ahead_ms = 0;
  for (int i = 0; i < 4; ++i) node_.pass(std::chrono::milliseconds(200));
  EXPECT_LT(seconds(), right + 5);
  EXPECT_EQ(ask(of_wrong_time), 401) << "it is refreshed";
  EXPECT_EQ(ask(token(key_, kLife)), 200) << "the session is there";
  const auto& audit = (*node_).store().audit();
  EXPECT_EQ(audit.rbegin()->second.action, "time.correct");
}

TEST_F(AccessTest, ANodeSaysThatItsClockIsWrong) {
  const auto clock = [&] {
    for (const ComponentView& view : status_of(*node_, node_.now()).components) {
      if (view.name == "clock") return view;
    }
    return ComponentView{};
  };
  EXPECT_TRUE(clock().ok);
  node_.wall_ahead_ms = -kHourMs;  // the cluster's time follows only at the next step
  EXPECT_FALSE(clock().ok);
  EXPECT_TRUE(clock().tolerated);
  EXPECT_NE(clock().reason.find("behind cluster time"), std::string::npos) << clock().reason;
}

TEST_F(AccessTest, AKeyLeavesTheListOnceAllItsTokensHaveExpired) {
  const SigningKey retired{"k", "", "", 0, 1'000'000};
  const int64_t life_ms = kLife * 1000;
  EXPECT_TRUE(may_still_verify(retired, 1'000'000 + life_ms));
  EXPECT_FALSE(may_still_verify(retired, 1'000'000 + 3 * life_ms));
  EXPECT_TRUE(may_still_verify({"k", "", "", 0, 0}, 1'000'000 + 3 * life_ms)) << "this one signs";
}

// Also before the entry that ends it is applied: one entry ends only a limited number of sessions.
TEST_F(AccessTest, AnExpiredSessionIsRefused) {
  node_.holds_writes = true;
  // If the process pauses for longer, leases advance by only one election timeout.
  for (int64_t ms = 0; ms <= kHourMs; ms += 400) node_.pass(std::chrono::milliseconds(400));
  ASSERT_TRUE((*node_).store().accounts().session("s"));
  EXPECT_EQ(ask(token(key_, kLife)), 401);
}

TEST_F(AccessTest, ANodeSignsWithTheNewestKeyIfItHasTheSecret) {
  sim::SimCrypto other_secret("another secret", 1);
  auth::KeyRing ring(crypto_);
  auth::KeyRing stranger(other_secret);
  EXPECT_EQ(ring.signer(Accounts{}), nullptr);
  EXPECT_FALSE(ring.is_locked(Accounts{}));
  const Accounts& accounts = (*node_).store().accounts();
  const auto signs_with_new_key = [&] {
    const AddSigningKeyOp key = ring.make_key(accounts);
    EXPECT_EQ(write(key), Outcome::kOk);
    EXPECT_FALSE(ring.is_locked(accounts));
    EXPECT_TRUE(stranger.is_locked(accounts));
    EXPECT_EQ(stranger.signer(accounts), nullptr);
    const auth::KeyRing::Signer* signer = ring.signer(accounts);
    return signer != nullptr && signer->kid == key.id &&
           crypto_.verify(key.public_key, "text", crypto_.sign(signer->private_key, "text"));
  };
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(signs_with_new_key());
  const test::MutantGuard mutant("kKeepSigner");
  EXPECT_FALSE(signs_with_new_key());
}

}  // namespace
}  // namespace patronus::api::access_test
