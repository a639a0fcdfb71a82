#include "io/contract/sdwan/plan_copy.h"

#include <algorithm>
#include <charconv>
#include <system_error>

#include "core/base/bytes.h"
#include "core/base/types.h"
#include "io/base/json/base64.h"

namespace patronus::contract {

std::string encode_digests(const PartDigests& digests) {
  std::string bytes;
  Writer out(bytes);
  for (const auto& [number, digest] : digests) {
    out.u16(static_cast<uint16_t>(number));
    out.u64(digest);
  }
  return json::base64url_encode(bytes);
}

std::optional<PartDigests> decode_digests(std::string_view text) {
  constexpr size_t kBytesEach = sizeof(uint16_t) + sizeof(uint64_t);
  const std::optional<std::string> bytes = json::base64url_decode(text);
  if (!bytes || bytes->size() % kBytesEach != 0) return std::nullopt;
  PartDigests digests;
  for (Reader in(*bytes); !in.done();) {
    const uint32_t number = in.u16();
    if (number >= limits::kPlanParts) return std::nullopt;
    digests.insert_or_assign(digests.end(), number, in.u64());
  }
  return digests;
}

std::optional<uint64_t> parse_hex_id(std::string_view text) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, 16);
  const bool is_valid = text.size() == 16 && error == std::errc() && end == text.data() + text.size();
  return is_valid ? std::optional(number) : std::nullopt;
}

PlanRequest PlanCopy::request() const {
  return {.site_digest = site_digest_, .digests = encode_digests(digests_)};
}

PlanCopy::Difference PlanCopy::take(PlanChanges changes) {
  Difference difference;
  if (changes.site) {
    difference.has_site = site_ != *changes.site;
    site_ = std::move(*changes.site);
    site_digest_ = std::move(changes.site_digest);
  }
  for (PlanPart& part : changes.parts) {
    if (part.number < limits::kPlanParts) replace_part(std::move(part), difference);
  }
  is_complete_ = is_complete_ || (!changes.more && !site_.id.empty());
  return difference;
}

void PlanCopy::replace_part(PlanPart part, Difference& difference) {
  std::vector<PairId> ids;
  for (PlannedPair& pair : part.pairs) {
    const PairId& id = ids.emplace_back(pair.policy, pair.peer);
    PlannedPair& known = pairs_[id];
    if (known != pair) difference.changed.push_back(id);
    known = std::move(pair);
  }
  std::ranges::sort(ids);
  for (const PairId& id : parts_[part.number]) {
    if (!std::ranges::binary_search(ids, id) && pairs_.erase(id) > 0) difference.removed.push_back(id);
  }
  if (ids.empty()) {
    parts_.erase(part.number);
    digests_.erase(part.number);
  } else {
    parts_[part.number] = std::move(ids);
    digests_[part.number] = parse_hex_id(part.digest).value_or(0);
  }
}

PlanChanges PlanCopy::whole() const {
  PlanChanges all{.site = site_, .site_digest = site_digest_, .more = !is_complete_};
  for (const auto& [number, ids] : parts_) {
    PlanPart& part = all.parts.emplace_back(PlanPart{number, to_hex(digests_.at(number))});
    for (const PairId& id : ids) {
      if (const auto at = pairs_.find(id); at != pairs_.end()) part.pairs.push_back(at->second);
    }
  }
  return all;
}

}  // namespace patronus::contract
