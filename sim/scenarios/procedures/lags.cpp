// Trials at a node that lacks the latest entries of the log. They run in small worlds, where the trial alone
// decides which node lags. The reference model (sim/model/) checks reads and permissions at such a node.
#include "core/node/message.h"
#include "io/base/json/base64.h"
#include "io/base/json/members.h"
#include "io/protocols/auth/tokens/join_token.h"
#include "sim/scenarios/procedures/apart.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr size_t kNarrowAppendBytes = 64 * limits::kKiB;

class LagTrials final : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;
  std::vector<Trial> all() override;

 private:
  void requests_see_earlier_writes();
  void a_narrow_link_suffices();

  // From now on, a node that doesn't lead gets no entries, until let_go().
  HostId hold_back_one(HostId first);
  void let_go() { network_.set_filter({}); }
  // Asks a node that is held back, and lets it go once the questions have arrived.
  std::vector<HttpAnswer> ask_held_back(const std::vector<Question>& questions);
  // The log isn't compacted, and appends are small.
  Profile narrow_profile() const;
};

}  // namespace

std::vector<Trials::Trial> LagTrials::all() {
  return {
      {"news count anywhere", true,
       [this] { try_apart(calm_profile(3), {}, &LagTrials::requests_see_earlier_writes); }},
      {"a narrow link suffices", true,
       [this] { try_apart(narrow_profile(), {}, &LagTrials::a_narrow_link_suffices); }},
  };
}

std::unique_ptr<Trials> lag_trials(Examination& shared) { return std::make_unique<LagTrials>(shared); }

HostId LagTrials::hold_back_one(HostId first) {
  expect_one_state();
  const HostId held = others(first)[tape_.choose(2)];
  const size_t entries = MessageBody(AppendRequest{}).index();
  network_.set_filter([=](HostId, HostId to, size_t kind) { return to != held || kind != entries; });
  return held;
}

std::vector<HttpAnswer> LagTrials::ask_held_back(const std::vector<Question>& questions) {
  for (uint32_t hand = 0; hand < questions.size(); ++hand) begin(hand, questions[hand]);
  pass(4 * profile_.latency_max + 1ms);
  let_go();
  std::vector<HttpAnswer> answers;
  for (uint32_t hand = 0; hand < questions.size(); ++hand) answers.push_back(finish(hand));
  return answers;
}

Profile LagTrials::narrow_profile() const {
  Profile profile = calm_profile(3);
  profile.duplication = false;  // the link has no room for repeated messages
  profile.log_retention = {};
  profile.checkpoint_pace = {};
  profile.segment_bytes = 512 * limits::kKiB;
  profile.ceilings = {};
  profile.ceilings[static_cast<size_t>(Ceiling::kAppendBytes)] = kNarrowAppendBytes;
  return profile;
}

// A node lacks much, and its link needs more than a heartbeat interval for each append. What waits in the
// link is not lost: if the leader sent it again, it would only make the node wait longer.
void LagTrials::a_narrow_link_suffices() {
  constexpr size_t kValueBytes = 20'000;
  constexpr size_t kWrites = 48;
  const HostId first = leader()->id();
  const HostId held = hold_back_one(first);
  for (size_t i = 0; i < kWrites; ++i)
    expect_written(ask(put(first, "large", std::string(kValueBytes, static_cast<char>('a' + i % 26)))),
                   "a large value");
  const Duration heartbeat = profile_.heartbeat_interval;
  const uint64_t bytes_per_second =
      kNarrowAppendBytes * 2'000 / (3 * static_cast<uint64_t>(in_ms(heartbeat)));
  network_.narrow(first, held, bytes_per_second);
  let_go();
  const Duration needed = std::chrono::milliseconds(kWrites * kValueBytes * 1'000 / bytes_per_second);
  const Index last = leader()->node().raft().commit();
  world().wait_until("a node does not catch up over a narrow link", 3 * needed / 2 + 10 * heartbeat,
                     [&] { return host(held).node().store().applied() >= last; });
}

// Requests that don't just read must see what was written before too: a snapshot holds it, a new password
// counts and the old one doesn't, and a machine can join that was invited a moment ago.
void LagTrials::requests_see_earlier_writes() {
  Host& signer = host(any());
  signer.special().authority =
      api::NodeAuthority{"authority", "key", "roots", std::string(auth::kPinBytes, 'p'), 1LL << 40};
  restart(signer);
  world().wait_until("nobody knows who signs certificates", 10s,
                     [&] { return ask({leader()->id(), "GET", "/pki/ca.crt", "", "", ""}).status == 200; });
  for (int round = 0; round < 4; ++round) {
    const HostId first = leader()->id();
    const HostId held = hold_back_one(first);
    const User user = make_user(first, "viewer");
    const std::string password = "nine brown owls sleep";
    expect(ask(ask_as_admin(first, "PUT", "/api/v1/users/" + user.id, R"({"password":")" + password + "\"}")),
           200, "a new password");
    const HttpAnswer invited = ask(ask_as_admin(first, "POST", "/api/v1/cluster/join-tokens"));
    expect(invited, 201, "inviting a machine");
    const auto token = auth::parse_join_token(json::text_of(read(invited), "token"));
    if (!token.ok()) fail("an invitation " + token.message());
    const HttpAnswer written = ask(put(first, "news", std::to_string(round)));
    expect_written(written, "a write");
    const auto log_in_with = [&](const std::string& word) {
      return Question{held,
                      "POST",
                      "/api/v1/auth/login",
                      "",
                      R"({"email":")" + user.email + R"(","password":")" + word + "\"}",
                      ""};
    };
    const std::string secret = json::base64url_encode(token->secret);
    const std::string machine =
        R"({"id":"machine-)" + std::to_string(round) + R"(","certificate_request":"key"})";
    const std::vector<HttpAnswer> answers = ask_held_back(
        {ask_as_admin(held, "POST", "/api/v1/snapshots"),
         log_in_with(password),
         log_in_with(user.password),
         {held, "POST", "/api/v1/cluster/join", "", machine, "Authorization: Join " + secret + "\r\n"}});
    expect(answers[0], 201, "a snapshot");
    const uint64_t revision = number_after(written.headers, "X-Patronus-Revision: ");
    if (const uint64_t saved = number_after(answers[0].body, "\"revision\":"); saved < revision)
      fail("a snapshot of revision " + std::to_string(saved) + " was taken after a write at " +
           std::to_string(revision));
    expect(answers[1], 200, "logging in with a new password");
    expect(answers[2], 401, "logging in with the old password");
    expect(answers[3], 200, "joining with a new invitation");
  }
}

}  // namespace patronus::sim
