#include "io/services/backups/offsite/claim.h"

#include <algorithm>

#include "io/base/json/fields.h"
#include "io/base/json/json.h"
#include "io/base/json/writer.h"
#include "io/storage/file.h"

namespace patronus::backup {
namespace {

constexpr size_t kClaimBytesMax = 4096;

// Replaces characters that not every target accepts in names, such as the colons of a time.
std::string object_of(std::string_view what) {
  std::string name = "restored-";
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

Result<std::optional<Claim>> read_claim(Objects& objects, const ClusterId& lost, std::string_view what,
                                        const std::string& scratch) {
  Listing listed = TRY(objects.list(lost.hex()));
  const auto& there = listed.objects;
  const std::string name = object_of(what);
  if (std::none_of(there.begin(), there.end(), [&](const Object& one) { return one.name == name; }))
    return std::optional<Claim>();
  const std::string file = scratch + "/claim";
  TRY(objects.get(lost.hex() + "/" + name, file));
  std::optional<std::string> read = TRY(read_if_there(file, kClaimBytesMax));
  const std::string text = read.value_or("");
  const std::variant<picojson::value, json::Error> parsed = json::parse(text, {.bytes_max = kClaimBytesMax});
  std::optional<ClusterId> cluster;
  Claim claim;
  if (const auto* value = std::get_if<picojson::value>(&parsed)) {
    json::Fields in(*value);
    cluster = parse_cluster_id(in.required_string("cluster"));
    claim.node = in.required_string("node");
    if (!in.finish()) cluster.reset();
  }
  if (!cluster)
    return Error::corrupt(lost.hex() + "/" + name + " at the target is corrupt; remove it to restore again");
  claim.cluster = *cluster;
  return std::optional(claim);
}

Result<> write_claim(Objects& objects, const ClusterId& lost, std::string_view what, const Claim& claim,
                     const std::string& scratch) {
  std::string text;
  json::Writer out(text);
  out.begin_object().field("cluster", claim.cluster.hex()).field("node", claim.node).finish();
  TRY(replace_file(scratch, "claim", text));
  return objects.put(lost.hex() + "/" + object_of(what), scratch + "/claim");
}

Result<> remove_claim(Objects& objects, const ClusterId& lost, std::string_view what) {
  return objects.remove(lost.hex() + "/" + object_of(what));
}

}  // namespace patronus::backup
