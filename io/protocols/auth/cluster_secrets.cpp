#include "io/protocols/auth/cluster_secrets.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/base/types.h"
#include "io/protocols/auth/one_time_codes.h"
#include "io/protocols/auth/secret.h"
#include "io/protocols/auth/tokens/key_ring.h"

namespace patronus::auth {
namespace {

// The labels whose MAC keys are kept when the secret is replaced. That is safe: their MACs are IDs computed
// from random secrets, so the key alone can't forge a token. Likewise, TOTP secrets also need a random seed
// from the state.
constexpr std::array<std::string_view, 4> kLastingLabels{"api-token", "join-request", "join-token",
                                                         kTotpLabel};

std::string kept_key_context(std::string_view label) { return "kept-key:" + std::string(label); }

}  // namespace

std::string fingerprint_of(Crypto& secret) {
  const std::string code = secret.mac("fingerprint", "");
  return to_hex(Reader(code).u64()).substr(0, kFingerprintChars);
}

ClusterSecrets::ClusterSecrets(std::vector<ClusterSecret> secrets) { take(std::move(secrets)); }

ClusterSecrets::~ClusterSecrets() { wipe_kept_keys(); }

void ClusterSecrets::wipe_kept_keys() {
  for (std::string& key : kept_keys_) wipe(key);
  kept_keys_.clear();
}

void ClusterSecrets::take(std::vector<ClusterSecret> secrets) {
  PATRONUS_ASSERT(!secrets.empty(), "the configuration has a cluster secret");
  secrets_ = std::move(secrets);
  fingerprints_.clear();
  accepted_.clear();
  for (const ClusterSecret& secret : secrets_) {
    fingerprints_.push_back(fingerprint_of(*secret.crypto));
    accepted_.push_back(secret.crypto.get());
  }
  active_ = accepted_.front();
  record_ = {fingerprints_.front(), {}, {}, {}};
  wipe_kept_keys();
}

void ClusterSecrets::replace(std::vector<ClusterSecret> secrets, const StateView& store) {
  take(std::move(secrets));
  follow(store);
}

void ClusterSecrets::follow(const StateView& store) {
  const std::optional<KeyView> stored = store.get(kConfigNamespace, kSecretKey);
  if (std::optional<SecretRecord> record =
          stored ? deserialized<SecretRecord>(stored->value) : std::nullopt) {
    record_ = std::move(*record);
  } else {
    // Operators may write the new secret before or after the old one.
    const auto first = std::ranges::find_if(secrets_, [&](const ClusterSecret& secret) {
      return opens_signing_key(*secret.crypto, store.accounts());
    });
    record_ = {fingerprint_of(*(first == secrets_.end() ? secrets_.front() : *first).crypto), {}, {}, {}};
  }
  Crypto* const named = find(record_.active);
  lacks_active_ = named == nullptr;
  active_ = lacks_active_ ? secrets_.front().crypto.get() : named;
  accepted_.clear();
  for (size_t i = 0; i < secrets_.size(); ++i) {
    if (is_retired(fingerprints_[i]) && !MUTANT(kAcceptRetiredSecret)) continue;
    Crypto* const secret = secrets_[i].crypto.get();
    accepted_.insert(secret == active_ ? accepted_.begin() : accepted_.end(), secret);
  }
  wipe_kept_keys();
  for (const KeptKey& kept : record_.kept)
    kept_keys_.push_back(active_->unwrap(kept.wrapped, kept_key_context(kept.label)).value_or(""));
}

Crypto* ClusterSecrets::find(std::string_view fingerprint) const {
  const auto at = std::ranges::find(fingerprints_, fingerprint);
  if (at == fingerprints_.end()) return nullptr;
  return secrets_[static_cast<size_t>(at - fingerprints_.begin())].crypto.get();
}

bool ClusterSecrets::is_retired(const std::string& fingerprint) const {
  return std::ranges::contains(record_.retired, fingerprint);
}

std::string ClusterSecrets::text() const {
  std::string lines;
  for (size_t i = 0; i < secrets_.size(); ++i) {
    if (!is_retired(fingerprints_[i])) lines += (lines.empty() ? "" : "\n") + secrets_[i].text;
  }
  return lines;
}

bool ClusterSecrets::has_retired() const {
  return std::ranges::any_of(fingerprints_,
                             [&](const std::string& fingerprint) { return is_retired(fingerprint); });
}

const std::string* ClusterSecrets::kept_key(std::string_view label, std::string_view bytes) const {
  for (size_t i = 0; i < kept_keys_.size() && !MUTANT(kForgetKeptKeys); ++i) {
    const KeptKey& kept = record_.kept[i];
    if (kept.label != label || kept_keys_[i].empty()) continue;
    if (kept.only_for.empty() || std::ranges::binary_search(kept.only_for, hash64(bytes)))
      return &kept_keys_[i];
  }
  return nullptr;
}

std::string_view ClusterSecrets::key_for(std::string_view label, std::string_view bytes) {
  const std::string* kept = kept_key(label, bytes);
  return kept != nullptr ? std::string_view(*kept) : active_->mac_key(label);
}

std::optional<SecretRecord> ClusterSecrets::switched_to(const std::string& fingerprint,
                                                        const std::vector<std::string>& probe_inputs) {
  Crypto* const next = find(fingerprint);
  PATRONUS_ASSERT(next != nullptr, "the caller has chosen among this node's secrets");
  SecretRecord record{fingerprint, record_.active, record_.retired, {}};
  const auto keep = [&](std::string_view label, std::string_view key, std::vector<uint64_t> only_for) {
    std::ranges::sort(only_for);
    record.kept.push_back(
        {std::string(label), next->wrap(key, kept_key_context(label)), std::move(only_for)});
  };
  for (const std::string_view label : kLastingLabels) keep(label, key_for(label, ""), {});
  // A key that no site uses any more is dropped.
  std::map<std::string_view, std::vector<uint64_t>> inputs_by_key;
  for (const std::string& input : probe_inputs)
    inputs_by_key[key_for(kProbeLabel, input)].push_back(hash64(input));
  for (auto& [key, inputs] : inputs_by_key) keep(kProbeLabel, key, std::move(inputs));
  if (record.kept.size() > limits::kKeptKeysMax) return std::nullopt;
  return record;
}

SecretRecord ClusterSecrets::retired() const {
  SecretRecord record = record_;
  record.retired.push_back(std::exchange(record.previous, ""));
  if (record.retired.size() > limits::kRetiredSecretsKept) record.retired.erase(record.retired.begin());
  return record;
}

std::optional<std::string> ClusterSecrets::unwrap(std::string_view wrapped, std::string_view associated) {
  for (Crypto* const secret : accepted_) {
    if (std::optional<std::string> plain = secret->unwrap(wrapped, associated)) return plain;
  }
  return std::nullopt;
}

}  // namespace patronus::auth
