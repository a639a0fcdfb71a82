#include "io/services/recovery/kit.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/archive.h"
#include "core/base/crc32c.h"
#include "io/base/json/base64.h"
#include "io/base/text.h"
#include "io/base/time_text.h"
#include "io/base/unicode.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/passwords/password.h"
#include "io/storage/archive/sealing.h"

namespace patronus::recovery {
namespace {

constexpr std::string_view kKitBegin = "-----BEGIN PATRONUS RECOVERY KIT-----";
constexpr std::string_view kKitEnd = "-----END PATRONUS RECOVERY KIT-----";
constexpr uint8_t kKitFormat = 1;
constexpr size_t kKitLineChars = 64;
constexpr size_t kKitSaltBytes = 16;
constexpr const char* kKitPlace = "recovery-kit";
// The second recommendation of RFC 9106, section 4. It is part of the format.
constexpr auth::PasswordCost kKitCost{.memory_kib = 64 * 1024, .passes = 3, .lanes = 4};

Result<archive::Key> key_of_passphrase(const std::string& passphrase, std::string_view salt) {
  std::optional<std::string> tag = auth::password_tag(composed(trimmed(passphrase)), salt, kKitCost, 32);
  auth::release_password_memory();
  if (!tag) return Error::failed("requires 64 MiB of memory to process the passphrase");
  return archive::Key{kKitPlace, std::move(*tag)};
}

std::string instructions(const Kit& kit, bool is_encrypted) {
  return "Patronus recovery kit for cluster " + kit.cluster + ", written at " +
         rfc3339_seconds(kit.made_ms / 1000) +
         ".\n\nThis file is all that is needed to restore the cluster from its archive. Keep it outside the "
         "cluster.\n" +
         (is_encrypted
              ? "It is encrypted: store its passphrase separately.\n"
              : "It is NOT encrypted: anyone who has it can read all data and impersonate the cluster.\n") +
         R"(
To test it, on any machine that has patronusctl:

  patronusctl backup drill FILE

When all nodes are lost, install Patronus on a new machine, and run there as root:

  patronusctl setup --restore FILE

Add --balancer to run a load balancer beside the node, --at TIME to restore an earlier time, and
--new-credentials after a break-in. To get the secrets and certificates as files instead:

  patronusctl backup kit FILE --unpack DIRECTORY

)";
}

}  // namespace

std::string Kit::file(std::string_view name) const {
  const auto found = std::ranges::find(authority, name, &KitFile::name);
  return found == authority.end() ? "" : found->content;
}

Result<std::string> kit_text(const Kit& kit, const std::string& passphrase) {
  std::string content = serialized(kit);
  if (kit.secrets.empty() || content.size() > kKitBytesMax / 2 || !deserialized<Kit>(content))
    return Error::invalid("would contain no secret or exceed the size limit");
  const std::string salt = auth::OpensslCrypto(kit.secrets.back()).random(kKitSaltBytes);
  if (!passphrase.empty())
    content = archive::seal(TRY(key_of_passphrase(passphrase, salt)), kKitPlace, content);
  std::string block;
  Writer out(block);
  out.u8(kKitFormat);
  out.boolean(!passphrase.empty());
  out.raw(salt);
  out.bytes(content);
  out.u32(crc32c(block));
  const std::string encoded = json::base64_encode(block);
  std::string text = instructions(kit, !passphrase.empty()).append(kKitBegin) + "\n";
  for (size_t at = 0; at < encoded.size(); at += kKitLineChars)
    text.append(encoded, at, kKitLineChars) += "\n";
  return text.append(kKitEnd) + "\n";
}

Result<Kit> parse_kit(std::string_view text, const std::function<std::string()>& passphrase) {
  const std::string plain = plain_text(text);
  const size_t begin = plain.find(kKitBegin);
  if (begin == std::string::npos)
    return Error::invalid("is not a recovery kit: missing the line " + std::string(kKitBegin));
  const size_t end = plain.find(kKitEnd, begin + kKitBegin.size());
  if (end == std::string::npos)
    return Error::corrupt("is incomplete: missing the line " + std::string(kKitEnd));
  if (plain.find(kKitBegin, end) != std::string::npos)
    return Error::invalid("contains multiple recovery kits; keep only the latest");
  std::string encoded = plain.substr(begin + kKitBegin.size(), end - begin - kKitBegin.size());
  // Mail programs quote with '>', and editors indent with no-break spaces.
  std::erase_if(encoded, [](char c) { return c <= ' ' || c > '~' || c == '>'; });
  const std::string block = json::base64_decode(encoded).value_or("");
  const Error damaged = Error::corrupt("is corrupt: some characters are missing or altered");
  if (block.size() <= 4 || Reader(std::string_view(block).substr(block.size() - 4)).u32() !=
                               crc32c(std::string_view(block).substr(0, block.size() - 4)))
    return damaged;
  Reader in(block);
  if (in.u8() != kKitFormat) return Error::unsupported("was written by a newer version of patronusctl");
  const bool is_encrypted = in.boolean();
  const std::string_view salt = in.raw(kKitSaltBytes);
  const std::string_view stored = in.bytes(kKitBytesMax);
  if (!in.ok()) return damaged;
  std::string content(stored);
  if (is_encrypted) {
    const archive::Key key = TRY(key_of_passphrase(passphrase(), salt));
    if (!archive::unseal({key}, kKitPlace, stored, content).ok())
      return Error::denied("was encrypted with a different passphrase");
  }
  std::optional<Kit> kit = deserialized<Kit>(content);
  const auto is_invalid = [](const std::string& secret) {
    return auth::cluster_secret_fault(secret).has_value();
  };
  if (!kit || kit->secrets.empty() || std::ranges::any_of(kit->secrets, is_invalid)) return damaged;
  return std::move(*kit);
}

}  // namespace patronus::recovery
