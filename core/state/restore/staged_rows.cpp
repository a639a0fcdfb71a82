#include "core/state/restore/staged_rows.h"

#include <utility>

#include "core/base/bytes.h"
#include "core/base/ceiling.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/state/bundled.h"
#include "core/state/kv/collections/element_parts.h"
#include "core/state/kv/collections/elements.h"
#include "core/state/kv/key_rows.h"
#include "core/state/rights/application.h"
#include "core/state/rights/namespace_settings.h"
#include "core/state/rows.h"

namespace patronus {
namespace {

constexpr uint32_t kLifetimeMark = 0xffffffff;
constexpr uint32_t kCollectionMark = 0xfffffffe;

// As in a snapshot, long keys come last, in the order of their rows.
bool is_before(const StagedRow& a, const StagedRow& b) {
  if (a.ns == kStagedElements || b.ns == kStagedElements)
    return std::pair(a.ns, a.key) < std::pair(b.ns, b.key);
  if (!is_long_key(b.key)) return !is_long_key(a.key) && std::pair(a.ns, a.key) < std::pair(b.ns, b.key);
  std::string first;
  std::string second;
  name_row(a.ns, a.key, first);
  name_row(b.ns, b.key, second);
  return first < second;
}

}  // namespace

size_t StagedRow::cost(protocol::Version version) const {
  if (ns == kStagedElements) {
    const std::string_view name = ElementName::of(key).name;
    const auto part = version >= protocol::kLargeElements ? ElementPart::of(name) : std::nullopt;
    if (part && part->offset > 0) return value.size();
    return kElementOverheadBytes + (part ? part->element : name).size() + value.size();
  }
  const size_t ends = (ttl_ms == 0 ? 0U : 1U) + (lease ? 1U : 0U);
  return key_cost(key.size(), type == ValueType::kBytes ? value.size() : 0, content_type.size()) +
         ends * kExpiryOverheadBytes;
}

bool is_staged_table_row(std::string_view row_key) {
  if (row_key.empty()) return false;
  const auto kind = static_cast<RowKind>(row_key.front());
  return [&]<typename... Bundled>(std::type_identity<std::tuple<Bundled...>>) {
    return (Bundled::is_restored(kind) || ...);
  }(std::type_identity<WithBundledComponents<>>{});
}

void put_staged(std::string& out, const StagedRow& row) {
  Writer writer(out);
  if (row.ttl_ms != 0 || row.lease) {
    writer.u32(kLifetimeMark);
    writer.i64(row.ttl_ms);
    writer.u64(row.lease.value);
  }
  if (row.type != ValueType::kBytes) {
    writer.u32(kCollectionMark);
    writer.u8(static_cast<uint8_t>(row.type));
  }
  writer.bytes(row.ns);
  writer.bytes(row.key);
  writer.bytes(row.content_type);
  writer.bytes(row.value);
}

std::optional<StagedRow> StagedReader::next() {
  if (!ok_ || at_ == rows_.size()) return std::nullopt;
  Reader in(rows_.substr(at_));
  StagedRow row;
  const bool has_lifetime = version_ >= protocol::kRestoredLifetimes && Reader(in).u32() == kLifetimeMark;
  if (has_lifetime) {
    (void)in.u32();
    row.ttl_ms = in.i64();
    row.lease = LeaseId{in.u64()};
    if (row.ttl_ms < 0 || row.ttl_ms > limits::kStampMax || (row.ttl_ms == 0 && !row.lease)) in.fail();
  }
  const bool has_collections = version_ >= protocol::kCollections;
  if (has_collections && Reader(in).u32() == kCollectionMark) {
    (void)in.u32();
    row.type = in.enumerated<ValueType>(static_cast<uint8_t>(kLastValueType));
    if (!version_has_type(version_, row.type)) in.fail();
  }
  row.ns = in.bytes(limits::kNamespaceBytesMax);
  row.key = in.bytes(key_limits(version_).key_bytes);
  row.content_type = in.bytes(limits::kContentTypeBytesMax);
  const bool is_element = has_collections && row.ns == kStagedElements;
  row.value = in.bytes(is_element ? limits::kElementBytesMax : key_limits(version_).value_bytes);
  const bool is_bytes = row.type == ValueType::kBytes;
  const bool is_sane = is_element ? ElementName::of(row.key).collection != 0 && !has_lifetime && is_bytes
                       : row.ns == kStagedTables
                           ? is_staged_table_row(row.key) && !has_lifetime && is_bytes
                           : !namespace_fault(row.ns) && !key_fault(row.key, version_) &&
                                 (is_bytes || CollectionHead::of(row.value).suits(row.type, version_));
  const bool is_settings = version_ >= protocol::kRestoredSettings && row.ns == kSettingsNamespace &&
                           !has_lifetime && is_bytes && !namespace_fault(row.key) &&
                           deserialized<NamespaceSettings>(row.value);
  const bool closes = closes_namespaces(row.ns) && version_ >= system_data(row.ns)->since && !has_lifetime &&
                      is_bytes && !namespace_fault(row.key) &&
                      !namespaces_closed_by(row.ns, row.key, row.value).empty();
  ok_ = in.ok() && (is_sane || is_settings || closes);
  if (!ok_) return std::nullopt;
  begin_ = at_;
  at_ += in.position();
  return row;
}

bool StagedSum::add(std::string_view piece, protocol::Version version) {
  StagedSum sum{rows, hash, cost, {}, {}};
  StagedRow last{last_ns, last_key, {}, {}};
  StagedReader in(piece, version);
  while (const std::optional<StagedRow> row = in.next()) {
    if (sum.rows > 0 && !is_before(last, *row)) return false;
    last = *row;
    ++sum.rows;
    sum.hash = hash64(in.bytes(), sum.hash);
    sum.cost += row->cost(version);
  }
  const size_t rows_max = CEILING(kStagedPieceRows, limits::kStagedPieceRowsMax);
  if (!in.ok() || sum.rows == rows || sum.rows - rows > rows_max) return false;
  sum.last_ns = last.ns;
  sum.last_key = last.key;
  *this = std::move(sum);
  return true;
}

}  // namespace patronus
