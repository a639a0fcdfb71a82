// Reads the cluster secret.
#include <set>

#include "core/base/text.h"
#include "io/base/json/base64.h"
#include "io/base/percent.h"
#include "io/base/text.h"
#include "io/contract/settings/reading.h"
#include "io/protocols/auth/limits.h"

namespace patronus {
namespace {

// Random secrets have more different bytes. This refuses zeros or a repeated word.
constexpr size_t kDifferentBytesMin = 8;

std::optional<std::string> from_hex(std::string_view text) {
  if (text.size() % 2 != 0) return std::nullopt;
  std::string bytes;
  for (size_t i = 0; i < text.size(); i += 2) {
    const int high = hex_value(text[i]);
    const int low = hex_value(text[i + 1]);
    if (high < 0 || low < 0) return std::nullopt;
    bytes += static_cast<char>(high * 16 + low);
  }
  return bytes;
}

// RFC 4648 section 5; padding is optional.
std::optional<std::string> from_base64url(std::string_view text) {
  while (!text.empty() && text.back() == '=') text.remove_suffix(1);
  return json::base64url_decode(text);
}

std::optional<std::string> parse_one_secret(std::string_view text) {
  std::optional<std::string> bytes = from_hex(text);
  // Hex text is valid base64url too, so try hex first.
  if (!bytes) bytes = from_base64url(text);
  const bool good = bytes && bytes->size() >= limits::kClusterSecretBytesMin &&
                    bytes->size() <= limits::kClusterSecretBytesMax &&
                    std::set<char>(bytes->begin(), bytes->end()).size() >= kDifferentBytesMin;
  return good ? bytes : std::nullopt;
}

}  // namespace

std::vector<std::string> parse_cluster_secrets(std::string_view text, size_t count_max) {
  std::vector<std::string> secrets;
  for (const std::string& item : list_items(text)) {
    std::optional<std::string> secret = parse_one_secret(item);
    if (!secret) return {};
    std::erase(secrets, *secret);
    secrets.push_back(std::move(*secret));
  }
  if (secrets.size() > count_max) return {};
  return secrets;
}

std::vector<std::string> parse_cluster_secrets(std::string_view text) {
  return parse_cluster_secrets(text, limits::kClusterSecretsMax);
}

std::optional<std::string> parse_cluster_secret(std::string_view text) {
  std::vector<std::string> secrets = parse_cluster_secrets(text);
  return secrets.empty() ? std::nullopt : std::optional(std::move(secrets.back()));
}

std::string format_cluster_secret(std::string_view bytes) { return hex_encoded(bytes); }

void read_cluster_secret(Reading& in, Config& config) {
  const std::optional<std::string> text = in.given("CLUSTER_SECRET");
  if (!text) {
    in.wrong_secret("CLUSTER_SECRET",
                    "is not set; provide the secret created by patronusctl tls init to every node, for "
                    "example via PATRONUS_CLUSTER_SECRET_FILE");
    return;
  }
  config.cluster_secrets = parse_cluster_secrets(*text);
  if (config.cluster_secrets.empty()) {
    in.wrong_secret(
        "CLUSTER_SECRET",
        "is not a valid secret; expected " + std::to_string(limits::kClusterSecretBytesMin) + " to " +
            std::to_string(limits::kClusterSecretBytesMax) +
            " random bytes in hex or base64url, as created by patronusctl tls init, and at most " +
            std::to_string(limits::kClusterSecretsMax) + " secrets, one per line");
  }
}

}  // namespace patronus
