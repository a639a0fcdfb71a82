#include "io/services/backups/offsite/claim.h"

#include <algorithm>

#include "io/base/json/fields.h"
#include "io/base/json/json.h"
#include "io/base/json/writer.h"

namespace patronus::backup {
namespace {

constexpr size_t kClaimBytesMax = 4096;
constexpr std::string_view kClaimPrefix = "restored-";

// Replaces characters that not every target accepts in names, such as the colons of a time.
std::string object_of(std::string_view what) {
  std::string name(kClaimPrefix);
  for (const char c : what) {
    const bool is_plain = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    name.push_back(is_plain ? c : '-');
  }
  return name;
}

}  // namespace

std::string claim_path(const ClusterId& lost, std::string_view what) {
  return lost.hex() + "/" + object_of(what);
}

Result<std::optional<Claim>> read_claim(Objects& objects, const std::string& path) {
  const std::optional<std::string> text = TRY(objects.read(path, kClaimBytesMax));
  if (!text) return std::optional<Claim>();
  const auto parsed = json::parse(*text, {.bytes_max = kClaimBytesMax});
  std::optional<ClusterId> cluster;
  Claim claim;
  if (const auto* value = parsed.if_ok()) {
    json::Fields in(*value);
    cluster = parse_cluster_id(in.required_string("cluster"));
    claim.node = in.required_string("node");
    if (!in.finish()) cluster.reset();
  }
  if (!cluster) return Error::corrupt(path + " at the target is corrupt; remove it to restore again");
  claim.cluster = *cluster;
  return std::optional(claim);
}

Result<> write_claim(Objects& objects, const std::string& path, const Claim& claim) {
  std::string text;
  json::Writer out(text);
  out.begin_object().field("cluster", claim.cluster.hex()).field("node", claim.node).finish();
  return objects.write(path, text);
}

Result<bool> has_claims(Objects& objects, const ClusterId& lost) {
  const Listing listed = TRY(objects.list(lost.hex()));
  return std::ranges::any_of(listed.objects,
                             [](const Object& one) { return one.name.starts_with(kClaimPrefix); });
}

}  // namespace patronus::backup
