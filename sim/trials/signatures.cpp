// Trials about access tokens: forged ones, and the keys that sign them.
#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/limits.h"
#include "io/auth/jwt.h"
#include "io/auth/limits.h"
#include "io/json/base64.h"
#include "io/json/members.h"
#include "sim/trials/people.h"
#include "sim/world/sim_crypto.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr const char* kWhoHasIt = "/api/v1/auth/me";

class SignatureTrials final : public PeopleTrials {
 public:
  using PeopleTrials::PeopleTrials;
  std::vector<Trial> all() override;

 private:
  void forged_tokens_open_nothing();
  void a_token_is_sent_in_one_way();
  void published_keys_check_tokens();
  void old_keys_make_room();

  void expect_token(const std::string& token, int status, const std::string& what) {
    expect(request({any(), "GET", kWhoHasIt, token, "", ""}), status, what);
  }
  void expect_token_everywhere(const std::string& token, int status, const std::string& what) {
    for (const HttpAnswer& answer : request_everywhere({0, "GET", kWhoHasIt, token, "", ""}))
      expect(answer, status, what);
  }
  int64_t cluster_wall_ms() const {
    const Host* first = leader();
    return first->node().cluster_stamp(first->clock()).wall_ms;
  }
  static auth::ParsedToken parsed(const std::string& token) {
    return std::get<auth::ParsedToken>(auth::parse_token(token));
  }
  // Signs with the stolen key of this token.
  StolenKey key_of(const std::string& token) const;
  void try_headers(const auth::ParsedToken& token, StolenKey& thief);
  picojson::array published_keys(HostId node);
  void fill_keys(HostId node);
};

}  // namespace

std::vector<Trials::Trial> SignatureTrials::all() {
  return {
      {"forged tokens open nothing", !profile_.time_may_be_corrected(), 400,
       [this] { forged_tokens_open_nothing(); }},
      {"a token is sent in one way", true, 150, [this] { a_token_is_sent_in_one_way(); }},
      {"published keys check tokens", true, 200, [this] { published_keys_check_tokens(); }},
      {"old keys make room", profile_.wrong_clocks && !profile_.trusts_reports, 200,
       [this] { old_keys_make_room(); }},
  };
}

std::unique_ptr<Trials> signature_trials(Examination& shared) {
  return std::make_unique<SignatureTrials>(shared);
}

StolenKey SignatureTrials::key_of(const std::string& token) const {
  const SigningKey* key = leader()->node().store().accounts().key(parsed(token).kid);
  if (key == nullptr) fail("a token is signed with a key that nobody knows");
  return StolenKey(key->public_key);
}

// Each part of a token is checked, even if its signature is right.
void SignatureTrials::forged_tokens_open_nothing() {
  const User user = make_user(any(), "viewer");
  const Visit one = visit(any(), user);
  pass_until_known();
  const auth::ParsedToken token = parsed(one.token);
  const auth::Claims admin = parsed(admin_.token).claims;
  StolenKey thief = key_of(one.token);
  const auto with = [&](auto&& change) {
    auth::Claims claims = token.claims;
    change(claims);
    return auth::sign_token(claims, token.kid, "", thief);
  };
  const int64_t now = cluster_wall_ms() / 1'000;
  const int64_t latest = now + limits::kAccessTokenLife / 1s + limits::kWallOffsetMaxMs / 1'000;
  const std::string brief = with([&](auth::Claims& claims) { claims.exp = now + 4; });
  expect_token(brief, 200, "a token that is about to expire");
  for (const auto& [forged, what] : std::vector<std::pair<std::string, const char*>>{
           {with([&](auth::Claims& claims) { claims.exp = now - 1; }), "that has expired"},
           {with([&](auth::Claims& claims) { claims.exp = latest + 30; }), "that lasts longer than any"},
           {with([&](auth::Claims& claims) { claims.sub = admin.sub; }), "of somebody else"},
           {with([&](auth::Claims& claims) { claims.sid = admin.sid; }), "for somebody else's session"},
           {with([&](auth::Claims& claims) { claims.sid = "nobody"; }), "without a session"},
           {with([&](auth::Claims& claims) { claims.iss = std::string(32, '0'); }), "of another cluster"},
           {auth::sign_token(token.claims, "unknown", "", thief), "with an unknown key"}}) {
    expect_token(forged, 401, std::string("a token ") + what);
  }
  // Only the state says what a user may do.
  const std::string proud = with([](auth::Claims& claims) { claims.role = "admin"; });
  expect(request({any(), "GET", "/api/v1/users", proud, "", ""}), 403, "a viewer whose token says otherwise");
  StolenKey other(std::string(auth::kSigningKeyBytes, 'k'));
  expect_token(auth::sign_token(token.claims, token.kid, "", other), 401, "a token that another key signed");
  try_headers(token, thief);
  pass(std::chrono::milliseconds(std::max<int64_t>(0, (now + 4) * 1'000 - cluster_wall_ms())));
  pass_until_known();
  expect_token_everywhere(brief, 401, "a token that has expired meanwhile");
  expect_token_everywhere(one.token, 200, "a token that nobody has changed");
  delete_user(user.id);
}

void SignatureTrials::try_headers(const auth::ParsedToken& token, StolenKey& thief) {
  const std::string payload = token.signing_input.substr(token.signing_input.find('.'));
  const std::string kid = R"("kid":")" + token.kid + "\"}";
  for (const auto& [header, status] :
       std::vector<std::pair<std::string, int>>{{R"({"alg":"EdDSA",)" + kid, 200},
                                                {R"({"alg":"none",)" + kid, 401},
                                                {R"({"alg":"HS256",)" + kid, 401},
                                                {R"({"alg":"EdDSA","typ":"JWE",)" + kid, 401},
                                                {R"({"alg":"EdDSA","crit":"x",)" + kid, 401}}) {
    const std::string text = json::base64url_encode(header) + payload;
    expect_token(text + "." + json::base64url_encode(thief.sign("", text)), status,
                 "a token with the header " + header);
  }
}

void SignatureTrials::a_token_is_sent_in_one_way() {
  const std::string& token = admin_.token;
  const std::string good = "Authorization: Bearer " + token + "\r\n";
  for (const auto& [headers, status] : std::vector<std::pair<std::string, int>>{
           {good, 200},
           {"authorization:bearer   " + token + "  \r\n", 200},
           {"Authorization: " + token + "\r\n", 401},
           {"Authorization: Basic " + token + "\r\n", 401},
           {"Authorization: Bearer\r\n", 401},
           {"Authorization: Bearer " + token + " " + token + "\r\n", 401},
           {"Authorization: Bearer \"" + token + "\"\r\n", 401},
           {"Authorization: Bearer " + token.substr(0, token.size() - 3) + "\r\n", 401},
           {"Authorization: Bearer " + token.substr(1) + "\r\n", 401},
           {"Authorization: Bearer " + token + ".x\r\n", 401},
           {"Authorization: Bearer " + std::string(limits::kTokenBytesMax + 1, 'x') + "\r\n", 401},
           {good + good, 400},
           {"", 401}}) {
    expect(request({any(), "GET", kWhoHasIt, "", "", headers}), status, "a request with " + headers);
  }
}

picojson::array SignatureTrials::published_keys(HostId node) {
  const HttpAnswer answer = request({node, "GET", "/.well-known/jwks.json", "", "", ""});
  expect(answer, 200, "the public keys");
  return json::array_of(read(answer), "keys");
}

// Other programs check tokens with them. A token stays good when its key is replaced.
void SignatureTrials::published_keys_check_tokens() {
  const User root{"", std::string(kSimEmail), std::string(kSimPassword)};
  pass_until_known();  // all nodes know the latest key, which the next one replaces
  const std::string before = visit(any(), root).token;
  expect(request({any(), "POST", "/api/v1/keys/rotate", admin_.token, "", ""}), 204, "a rotation of keys");
  pass_until_known();
  const std::string after = visit(any(), root).token;
  if (parsed(before).kid == parsed(after).kid) fail("a rotation leaves the key that signs as it was");
  SimCrypto crypto("any secret", 0);
  for (const Host* one : nodes_) {
    const picojson::array keys = published_keys(one->id());
    for (const std::string& token : {before, after}) {
      const auth::ParsedToken signed_one = parsed(token);
      const bool is_checked = std::any_of(keys.begin(), keys.end(), [&](const picojson::value& key) {
        const auto bytes = json::base64url_decode(json::text_of(key, "x"));
        return json::text_of(key, "kid") == signed_one.kid && json::text_of(key, "kty") == "OKP" &&
               json::text_of(key, "crv") == "Ed25519" && json::text_of(key, "alg") == "EdDSA" && bytes &&
               auth::verify_token(signed_one, *bytes, crypto);
      });
      if (!is_checked) fail(one->name() + " publishes no key that checks a token");
    }
  }
  expect_token_everywhere(before, 200, "a token whose key was replaced");
  expect_token_everywhere(after, 200, "a token with a new key");
}

// At one node, which knows the latest key.
void SignatureTrials::fill_keys(HostId node) {
  const Question rotation{node, "POST", "/api/v1/keys/rotate", admin_.token, "", ""};
  for (size_t count = published_keys(node).size(); count < limits::kSigningKeysMax; ++count) {
    expect(request(rotation), 204, "a rotation with " + std::to_string(count) + " keys");
    if (published_keys(node).size() != count + 1) fail("a rotation does not add one key");
  }
  expect_problem(request(rotation), 507, "limit_reached", "a rotation with as many keys as there may be");
  expect_token(admin_.token, 200, "a token after many rotations");
}

// Keys are forgotten once all that they have signed has expired.
void SignatureTrials::old_keys_make_room() {
  const HostId node = any();
  const auto let_them_expire = [&] {
    for (Host* one : nodes_)
      one->set_wall_skew(one->wall_skew_ms() + 2 * in_ms(limits::kAccessTokenLife) + 60'000);
    pass(profile_.by_slowest_clock(8 * profile_.election_timeout) + 500ms);
  };
  pass_until_known();
  try {
    fill_keys(node);
  } catch (const GiveUp&) {
    let_them_expire();  // or nobody could replace a key for half an hour
    throw;
  }
  let_them_expire();
  become_admin();
  expect(request({node, "POST", "/api/v1/keys/rotate", admin_.token, "", ""}), 204,
         "a rotation after all tokens have expired");
  if (const size_t count = published_keys(node).size(); count != 2)
    fail("after a long time " + std::to_string(count) + " keys are published, not the last two");
  pass_until_known();
}

}  // namespace patronus::sim
