// Trials about tokens, cookies and codes. They can't be changed, used for another purpose, or made without
// the cluster's secret. Production's cryptography, which simulated nodes don't use, runs here too.
#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "io/auth/api_token_text.h"
#include "io/auth/bearer.h"
#include "io/auth/cookies.h"
#include "io/auth/hmac.h"
#include "io/auth/jwt.h"
#include "io/auth/key_ring.h"
#include "io/auth/limits.h"
#include "io/auth/openssl_crypto.h"
#include "io/auth/recovery_token.h"
#include "io/auth/refresh_token.h"
#include "io/auth/renewal_token.h"
#include "io/auth/session_cookie.h"
#include "io/auth/setup_token.h"
#include "io/auth/token_cache.h"
#include "sim/trials/trials.h"
#include "sim/world/sim_crypto.h"

namespace patronus::sim {

namespace {

constexpr const char* kTrialSecret = "a secret of a cluster that lives long";

std::string from_hex(std::string_view text) {
  const auto digit = [](char c) { return c <= '9' ? c - '0' : c - 'a' + 10; };
  std::string bytes;
  for (size_t i = 0; i + 1 < text.size(); i += 2)
    bytes += static_cast<char>(digit(text[i]) * 16 + digit(text[i + 1]));
  return bytes;
}

class SecretPartTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override;

 private:
  void nobody_changes_a_cookie(auth::Crypto& crypto, auth::Crypto& of_others);
  void codes_are_for_one_thing(auth::Crypto& crypto);
  void access_tokens_are_authentic(auth::Crypto& crypto);
  void wrapped_bytes_stay_secret(auth::Crypto& crypto, auth::Crypto& elsewhere, auth::Crypto& of_others);
  void signatures_are_authentic(auth::Crypto& crypto);
  void all_versions_agree(auth::Crypto& crypto);
  void the_cluster_secret_has_limits();
  void tokens_are_remembered();
  void signing_keys_are_replaced(auth::Crypto& crypto, auth::Crypto& of_others);
  void headers_are_understood() const;
  void codes_follow_the_standard();

  using Reads = std::function<bool(std::string_view)>;
  void expect_unchangeable(const std::string& text, const Reads& reads, const std::string& what);
};

}  // namespace

std::vector<Trials::Trial> SecretPartTrials::all() {
  return quick({{"nobody can forge what proves somebody", true, 120, [this] {
                   SimCrypto simulated(kTrialSecret, tape_.choose(1'000));
                   SimCrypto of_others("another secret of a cluster, also long", tape_.choose(1'000));
                   nobody_changes_a_cookie(simulated, of_others);
                   codes_are_for_one_thing(simulated);
                   access_tokens_are_authentic(simulated);
                   auth::OpensslCrypto real(kTrialSecret);
                   auth::OpensslCrypto elsewhere(kTrialSecret);
                   auth::OpensslCrypto really_others("another secret of a cluster, also long");
                   codes_are_for_one_thing(real);
                   wrapped_bytes_stay_secret(real, elsewhere, really_others);
                   signatures_are_authentic(real);
                   all_versions_agree(real);
                   the_cluster_secret_has_limits();
                   tokens_are_remembered();
                   signing_keys_are_replaced(simulated, of_others);
                   headers_are_understood();
                   codes_follow_the_standard();
                 }}});
}

std::unique_ptr<Trials> secret_part_trials(Examination& shared) {
  return std::make_unique<SecretPartTrials>(shared);
}

// Any other character at any place makes it worthless, and so does one more or less.
void SecretPartTrials::expect_unchangeable(const std::string& text, const Reads& reads,
                                           const std::string& what) {
  if (!reads(text)) fail(what + " is refused: " + text);
  std::vector<std::string> forged{text + "A", text.substr(0, text.size() - 1), text.substr(1), "0" + text,
                                  ""};
  for (size_t i = 0; i < text.size(); ++i) {
    forged.push_back(text);
    forged.back()[i] = text[i] == '1' ? '2' : '1';
  }
  for (const std::string& one : forged) {
    if (reads(one)) fail(what + " is accepted that was changed: " + one + " instead of " + text);
  }
}

void SecretPartTrials::nobody_changes_a_cookie(auth::Crypto& crypto, auth::Crypto& of_others) {
  const std::string sid = auth::new_id(crypto);
  if (!auth::is_id(sid) || auth::new_id(crypto) == sid) fail("two sessions get the same id, or none");
  for (const uint64_t generation : {uint64_t{1}, uint64_t{9}, uint64_t{10}, uint64_t{12'345}, UINT64_MAX}) {
    const std::string text = auth::make_refresh_token({sid, generation}, crypto);
    expect_unchangeable(
        text,
        [&](std::string_view one) {
          const std::optional<auth::RefreshToken> read = auth::read_refresh_token(one, crypto);
          return read && read->sid == sid && read->generation == generation;
        },
        "a refresh cookie");
    if (auth::read_refresh_token(text, of_others)) fail("a refresh cookie of another cluster is accepted");
    // A thief raises the number of an old one.
    const size_t code = text.rfind('.');
    const std::string raised = sid + "." + std::to_string(generation == UINT64_MAX ? 1 : generation + 1);
    if (auth::read_refresh_token(raised + text.substr(code), crypto))
      fail("the code of an old refresh cookie is accepted for a newer one");
  }
  const std::string cookie = auth::make_session_cookie(sid, crypto);
  expect_unchangeable(
      cookie, [&](std::string_view one) { return auth::read_session_cookie(one, crypto) == sid; },
      "a session's cookie");
  if (auth::read_session_cookie(cookie, of_others)) fail("a session's cookie of another cluster is accepted");
  const std::string other = auth::new_id(crypto);
  if (auth::read_session_cookie(other + cookie.substr(cookie.find('.')), crypto))
    fail("the code of a session's cookie is accepted for another session");
  const std::string setup = auth::setup_token("cluster", crypto);
  expect_unchangeable(
      setup, [&](std::string_view one) { return auth::is_setup_token(one, "cluster", crypto); },
      "a setup token");
  if (auth::is_setup_token(setup, "another", crypto)) fail("a setup token is good for another cluster");
}

// What is made for one purpose, or from other data, is of no use elsewhere. And it is the same each time.
void SecretPartTrials::codes_are_for_one_thing(auth::Crypto& crypto) {
  std::vector<std::function<std::string()>> makers{
      [&] { return auth::recovery_token("x", crypto); },
      [&] { return auth::recovery_token("y", crypto); },
      [&] { return auth::renewal_token("x", crypto); },
      [&] { return auth::renewal_token("y", crypto); },
      [&] { return auth::founding_token("x", "n1", 1, 12, crypto); },
      [&] { return auth::founding_token("y", "n1", 1, 12, crypto); },
      [&] { return auth::founding_token("x", "n2", 1, 12, crypto); },
      [&] { return auth::founding_token("x", "n1", 11, 2, crypto); },
      [&] { return auth::founding_token("x", "n1", 1, 13, crypto); },
      [&] { return auth::api_token_id("x", crypto); },
      [&] { return auth::api_token_id("y", crypto); },
      [&] { return auth::setup_token("x", crypto); },
      [&] { return auth::setup_token("y", crypto); },
  };
  // More purposes than keys are kept.
  for (size_t i = 0; i < 2 * limits::kMacLabelsMax; ++i)
    makers.emplace_back([&crypto, i] { return crypto.mac("purpose " + std::to_string(i), "x"); });
  std::vector<std::string> made;
  for (const auto& make : makers) made.push_back(make());
  if (std::set<std::string>(made.begin(), made.end()).size() != made.size())
    fail("a code is good for two purposes");
  for (size_t i = 0; i < makers.size(); ++i) {
    if (makers[i]() != made[i]) fail("a code is another one the next time");
    if (made[i].size() < 24) fail("a code is so short that it can be guessed");
  }
  const std::string token = auth::new_api_token(crypto);
  if (!auth::is_api_token(token) || auth::new_api_token(crypto) == token || token.size() != 52)
    fail("a program gets the token " + token);
}

void SecretPartTrials::access_tokens_are_authentic(auth::Crypto& crypto) {
  const auth::KeyPair key = crypto.make_signing_key();
  const auth::KeyPair other = crypto.make_signing_key();
  const auth::Claims claims{"cluster", "user", "session", 1'000, 1'900, "viewer", 77};
  const std::string text = auth::sign_token(claims, "key", key.private_key, crypto);
  const auto is_good = [&](std::string_view one, const std::string& public_key) {
    const auto parsed = auth::parse_token(one);
    const auto* token = std::get_if<auth::ParsedToken>(&parsed);
    return token != nullptr && token->kid == "key" && token->claims == claims &&
           auth::verify_token(*token, public_key, crypto);
  };
  expect_unchangeable(
      text, [&](std::string_view one) { return is_good(one, key.public_key); }, "an access token");
  if (is_good(text, other.public_key)) fail("an access token is accepted that was signed with another key");
  if (auth::has_expired(claims, {1'899'999}) || !auth::has_expired(claims, {1'900'000}))
    fail("an access token expires at another time than it says");
}

void SecretPartTrials::wrapped_bytes_stay_secret(auth::Crypto& crypto, auth::Crypto& elsewhere,
                                                 auth::Crypto& of_others) {
  for (const size_t size : {size_t{0}, size_t{1}, size_t{32}, limits::kWrappedPlainBytesMax}) {
    const std::string plain = size == 0 ? std::string() : crypto.random(size);
    const std::string wrapped = crypto.wrap(plain, "place");
    if (plain.size() != size || elsewhere.unwrap(wrapped, "place") != plain)
      fail("what one node has encrypted can't be read by another one");
    if (crypto.wrap(plain, "place") == wrapped) fail("the same is encrypted in the same way twice");
    if (size >= 32 && wrapped.find(plain) != std::string::npos) fail("what is encrypted can be read");
    if (crypto.unwrap(wrapped, "another place") || of_others.unwrap(wrapped, "place"))
      fail("encrypted bytes can be read at another place, or without the cluster's secret");
    for (int i = 0; i < 20; ++i) {
      std::string damaged = wrapped;
      char& byte = damaged[tape_.choose(static_cast<uint32_t>(damaged.size()))];
      byte = static_cast<char>(byte ^ (1 << tape_.choose(8)));
      if (crypto.unwrap(damaged, "place")) fail("encrypted bytes are accepted that were changed");
    }
    if (crypto.unwrap(wrapped.substr(1), "place") || crypto.unwrap(wrapped + "x", "place") ||
        crypto.unwrap(wrapped.substr(0, wrapped.size() - 1), "place"))
      fail("encrypted bytes are accepted with one more or less");
  }
}

void SecretPartTrials::signatures_are_authentic(auth::Crypto& crypto) {
  const auth::KeyPair key = crypto.make_signing_key();
  const auth::KeyPair other = crypto.make_signing_key();
  const std::string signature = crypto.sign(key.private_key, "text");
  if (!crypto.verify(key.public_key, "text", signature)) fail("a signature is refused");
  std::string changed = signature;
  changed[tape_.choose(auth::kSignatureBytes)] ^= 1;
  if (crypto.verify(key.public_key, "texT", signature) ||
      crypto.verify(other.public_key, "text", signature) || crypto.verify(key.public_key, "text", changed) ||
      crypto.verify(key.public_key, "text", "") || crypto.verify("", "text", signature))
    fail("a wrong signature is accepted");
  if (!crypto.sign(key.private_key.substr(1), "text").empty()) fail("half a key can sign");
}

// Nodes of two versions share a cluster during an upgrade, so keys must be derived in the same way forever.
// These values were computed by another program.
void SecretPartTrials::all_versions_agree(auth::Crypto& crypto) {
  if (crypto.mac("session", "who") !=
      from_hex("303d141420c71d606bb4377bb2c16b8410a14c7dc194288dcdd240c9a0ae567c"))
    fail("codes of former versions are not accepted any more");
  const std::string wrapped =
      from_hex("017477656c76652062797465731ec4856af4cd2cb6ec09ea3c1fa253012f962f2f107d1b5d7458");
  if (crypto.unwrap(wrapped, "place") != "plain text")
    fail("what former versions have encrypted can't be read");
}

void SecretPartTrials::the_cluster_secret_has_limits() {
  for (const auto& [size, is_good] : {std::pair{limits::kClusterSecretBytesMin - 1, false},
                                      {limits::kClusterSecretBytesMin, true},
                                      {limits::kClusterSecretBytesMax, true},
                                      {limits::kClusterSecretBytesMax + 1, false}}) {
    if (auth::cluster_secret_fault(std::string(size, 's')).has_value() == is_good)
      fail("a cluster secret of " + std::to_string(size) + " bytes is " + (is_good ? "refused" : "accepted"));
  }
}

// Those that were used last, until their key is replaced.
void SecretPartTrials::tokens_are_remembered() {
  const size_t room = 1 + tape_.choose(5);
  auth::TokenCache cache(room);
  std::vector<std::pair<std::string, std::string>> known;  // text and key, the latest first
  const auto at = [&known](const std::string& text) {
    return std::find_if(known.begin(), known.end(), [&](const auto& one) { return one.first == text; });
  };
  for (int i = 0; i < 200; ++i) {
    const std::string text = "token" + std::to_string(tape_.choose(8));
    const std::string kid = "key" + std::to_string(tape_.choose(2));
    const auth::Claims claims{"cluster", text, "session", 1, 2, "viewer", 3};
    const auth::Claims* found = cache.find(text);
    if ((found != nullptr) != (at(text) != known.end())) fail("the wrong tokens are remembered");
    if (found != nullptr) {
      if (*found != claims) fail("a token is taken for another one");
      std::rotate(known.begin(), at(text), at(text) + 1);
    } else if (tape_.chance(900)) {
      cache.put(text, kid, claims);
      known.insert(known.begin(), {text, kid});
      if (known.size() > room) known.pop_back();
    } else {
      cache.forget_kid(kid);
      std::erase_if(known, [&](const auto& one) { return one.second == kid; });
    }
    if (cache.size() != known.size()) fail("more or fewer tokens are remembered than there is room for");
  }
}

// Each node signs with the newest key, unless its secret is another one.
void SecretPartTrials::signing_keys_are_replaced(auth::Crypto& crypto, auth::Crypto& of_others) {
  Accounts accounts;
  auth::KeyRing ring(crypto);
  auth::KeyRing stranger(of_others);
  if (ring.signer(accounts) != nullptr || ring.is_locked(accounts))
    fail("a node signs before there is a key");
  for (uint64_t i = 1; i <= 3; ++i) {
    const AddSigningKeyOp made = ring.make_key(accounts);
    Stamp stamp;
    stamp.wall_ms = static_cast<int64_t>(i) * 1'000;
    (void)accounts.apply(AccountOp{made}, Index{i}, stamp);
    for (int again = 0; again < 2; ++again) {
      const auth::KeyRing::Signer* signer = ring.signer(accounts);
      if (signer == nullptr || signer->kid != made.id) fail("a node doesn't sign with the newest key");
      if (!crypto.verify(made.public_key, "text", crypto.sign(signer->private_key, "text")))
        fail("a node signs with another key than it says");
      if (ring.is_locked(accounts)) fail("a node thinks that it can't open its key");
      if (stranger.signer(accounts) != nullptr || !stranger.is_locked(accounts))
        fail("a node with another secret doesn't notice that it can't open the cluster's key");
    }
  }
}

void SecretPartTrials::headers_are_understood() const {
  const std::vector<std::string_view> values = auth::cookie_values(
      R"(wanted=a; Wanted=b;wanted="c" ;  wanted = d=e ; unwanted=f; wanted; wanted=)", "wanted");
  if (values != std::vector<std::string_view>{"a", "c", "d=e", ""}) fail("cookies are misunderstood");
  const auto token_in = [](const std::string& header) -> std::string {
    const auto read = auth::read_bearer(header);
    const auto* token = std::get_if<auth::BearerToken>(&read);
    return token == nullptr ? "none" : std::string(token->text);
  };
  const std::string longest(limits::kTokenBytesMax, 't');
  for (const auto& [header, token] :
       std::vector<std::pair<std::string, std::string>>{{"Bearer a.b-c_d~e+f/0==", "a.b-c_d~e+f/0=="},
                                                        {"bEARER   token ", "token"},
                                                        {"Bearer " + longest, longest},
                                                        {"Bearer " + longest + "t", "none"},
                                                        {"Bearer", "none"},
                                                        {"Bearer ", "none"},
                                                        {"Bearer ==", "none"},
                                                        {"Bearer a=b", "none"},
                                                        {"Bearer two tokens", "none"},
                                                        {"Bearertoken", "none"},
                                                        {"Basic token", "none"}}) {
    if (token_in(header) != token) fail("the header Authorization: " + header + " is misunderstood");
  }
}

// RFC 4231, test case 2. The text may come in two parts.
void SecretPartTrials::codes_follow_the_standard() {
  const std::string text = "what do ya want for nothing?";
  const size_t first = tape_.choose(static_cast<uint32_t>(text.size() + 1));
  const auto code = auth::HmacSha256().code("Jefe", text.substr(0, first), text.substr(first));
  if (std::string(code.begin(), code.end()) !=
      from_hex("5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843"))
    fail("a code is not the one that the standard says");
}

}  // namespace patronus::sim
