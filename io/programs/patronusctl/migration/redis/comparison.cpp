#include "io/programs/patronusctl/migration/redis/comparison.h"

#include <algorithm>
#include <utility>

#include "io/programs/patronusctl/migration/redis/limits.h"

namespace patronus::ctl::moving {
namespace {

bool is_due(const std::optional<Expiry>& expiry, int64_t margin_ms = 0) {
  return expiry && expiry->earliest_ms <= steady_ms() + margin_ms;
}

// A copy expires a little later, since its write took time. And the cluster's time stands still without a
// leader.
bool is_same_expiry(const std::optional<Expiry>& a, const std::optional<Expiry>& b) {
  if (!a || !b) return !a && !b;
  return std::max(a->earliest_ms, b->earliest_ms) - std::min(a->latest_ms, b->latest_ms) <=
         limits::kMoveExpiryToleranceMs;
}

bool is_copied_expiry(const std::optional<Expiry>& source, const std::optional<Expiry>& copy,
                      const DestinationLimits& destination) {
  const bool is_shortened =
      destination.shortens(source) && copy && copy->latest_ms - steady_ms() > destination.ttl_ms_max / 2;
  return is_shortened || is_same_expiry(source, copy);
}

// A field may have expired at one side, and not yet at the other.
bool has_same_fields(const Reading& source, const Reading& copy, const DestinationLimits& destination) {
  const auto is_copied = [&](const auto& field) {
    const auto found = copy.field_expiries.find(field.first);
    return found == copy.field_expiries.end() ? is_due(field.second)
                                              : is_copied_expiry(field.second, found->second, destination);
  };
  const auto is_from_source = [&](const auto& field) {
    return source.field_expiries.contains(field.first) ||
           is_due(field.second, limits::kMoveExpiryToleranceMs);
  };
  return source.lasting_digest() == copy.lasting_digest() &&
         std::ranges::all_of(source.field_expiries, is_copied) &&
         std::ranges::all_of(copy.field_expiries, is_from_source);
}

Comparison different(Difference::Kind kind, std::string reason) {
  return {Comparison::Outcome::kDifferent, kind, std::move(reason)};
}

}  // namespace

Comparison compare_vanished_key(const CopyRecord& record) {
  if (is_due(record.last_expiry)) return {Comparison::Outcome::kExpired};
  if (record.state == CopyRecord::State::kAbsent) return {};
  return different(Difference::Kind::kChanged, "deleted at the source but still present at the destination");
}

Comparison compare_key(const Reading& source, const Reading& copy, const CopyRecord& record,
                       const DestinationLimits& destination) {
  using Kind = Difference::Kind;
  using State = CopyRecord::State;
  if (!source.exists) return compare_vanished_key(record);
  if (!source.fault.empty()) return different(Kind::kNotCopied, source.fault);
  if (source.has_unknown_field_expiry)
    return different(Kind::kNotCopied,
                     "the TTL of a field was not copied, because its name is too long to look up");
  const bool is_readable = copy.exists && copy.fault.empty();
  const bool has_content = is_readable && copy.digest() == source.digest();
  if (is_readable && has_same_fields(source, copy, destination) &&
      is_copied_expiry(source.expiry, copy.expiry, destination))
    return {Comparison::Outcome::kEqual};
  if (is_due(source.last_expiry()) && (!copy.exists || destination.has_field_expiry || is_due(source.expiry)))
    return {Comparison::Outcome::kExpired};
  const bool had_expiring_fields = !is_same_expiry(record.first_expiry, record.expiry);
  if (!destination.has_field_expiry && is_readable &&
      (had_expiring_fields || (has_content && !source.field_expiries.empty())))
    return different(Kind::kNotCopied,
                     "field TTLs were not copied because the destination does not support HPEXPIRE");
  const std::string what = has_content ? "expiry" : "value";
  if (record.state == State::kTaken && copy.exists)
    return different(Kind::kExists, "already exists at the destination with a different " + what);
  if (record.state == State::kAbsent)
    return different(Kind::kChanged, "written at the source during the copy");
  if (record.state == State::kStored &&
      (record.digest != source.digest() || !is_same_expiry(record.expiry, source.expiry) ||
       !is_same_expiry(record.first_expiry, source.first_expiry())))
    return different(Kind::kChanged, "changed at the source after it was copied");
  return different(Kind::kDiffers, !copy.fault.empty() ? "cannot read the copy: " + copy.fault
                                   : copy.exists
                                       ? "the copy has a different " + what
                                       : "the copy is missing; the destination may be evicting keys");
}

bool is_as_recorded(const Reading& copy, const CopyRecord& record, const DestinationLimits& destination) {
  if (record.state != CopyRecord::State::kStored) return !copy.exists;
  if (!copy.exists) return is_due(record.last_expiry, limits::kMoveExpiryToleranceMs);
  const bool may_lack_fields =
      copy.type == ValueType::kHash && is_due(record.first_expiry, limits::kMoveExpiryToleranceMs);
  return may_lack_fields ||
         (copy.digest() == record.digest && is_copied_expiry(record.expiry, copy.expiry, destination));
}

}  // namespace patronus::ctl::moving
