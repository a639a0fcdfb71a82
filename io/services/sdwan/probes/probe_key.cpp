#include "io/services/sdwan/probes/probe_key.h"

#include "core/state/sdwan/tables.h"
#include "io/base/json/base64.h"
#include "io/contract/codec.h"
#include "io/contract/sdwan/sites.h"
#include "io/services/sdwan/probes/probe.h"

namespace patronus::sdwan {
namespace {

std::optional<std::string> key_of(std::string_view text) {
  std::optional<std::string> key = json::base64url_decode(text);
  if (!key || key->size() != probe::kKeyBytes) return std::nullopt;
  return key;
}

}  // namespace

std::string probe_key(std::string_view site, uint32_t generation, auth::Crypto& crypto) {
  return crypto.mac(auth::kProbeLabel, probe_key_input(site, generation)).substr(0, probe::kKeyBytes);
}

std::string peer_key(std::string_view answering_probe_key, std::string_view asking_site,
                     auth::HmacSha256& hmac) {
  const auto code = hmac.code(answering_probe_key, "patronus peer key 1", asking_site);
  return {code.data(), probe::kKeyBytes};
}

std::string probe_key_answer(const Site& site, auth::Crypto& crypto) {
  const std::string key = json::base64url_encode(probe_key(site.id, site.fields.key_generation, crypto));
  return contract::to_json(
      contract::ProbeKey{.site = site.id, .key_generation = site.fields.key_generation, .key = key});
}

std::optional<std::string> read_probe_key(std::string_view text, std::string_view site) {
  const size_t end = text.find_last_not_of(" \t\r\n");
  if (end == std::string_view::npos) return std::nullopt;
  text = text.substr(0, end + 1);
  if (text.front() != '{') return key_of(text);
  const auto answer = contract::from_json<contract::ProbeKey>(text);
  return answer.site == site ? key_of(answer.key) : std::nullopt;
}

}  // namespace patronus::sdwan
