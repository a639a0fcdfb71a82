// Keys as rows, and back.
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/kv/access_keys.h"
#include "core/state/kv/key_rows.h"
#include "core/state/kv/keys.h"

namespace patronus {
namespace {

RowValue encoded_key(const Record& record) {
  RowValue value;
  Writer out(value.head);
  out.u64(record.create_revision.value);
  out.u64(record.mod_revision.value);
  put_version(out, record);
  out.bytes(record.content_type);
  value.tail = record.value;
  return value;
}

}  // namespace

Keys::Keys(const Keys& other)
    : CustomComponent(other),
      namespaces_(other.namespaces_),
      access_feed_(other.access_feed_),
      bytes_(other.bytes_),
      count_(other.count_),
      released_(other.released_),
      lease_ms_(other.lease_ms_),
      wall_ms_(other.wall_ms_),
      hash_(other.hash_) {
  for (const auto& [ns, keys] : namespaces_) {
    for (const auto& [key, stored] : keys) index(ns, key, stored.record);
  }
}

void Keys::index(const std::string& ns, const std::string& key, const Record& record) {
  if (record.expires_lease_ms != 0) expiring_.insert(record.expires_lease_ms, ns, key);
  if (record.lease) attached_.insert(record.lease, ns, key);
}

void Keys::touch(std::string_view ns, std::string_view key) {
  // Built in place, so that a row that is already marked as changed costs no allocation.
  touched_.assign(1, static_cast<char>(RowKind::kKey));
  touched_ += ns;
  touched_ += kKeySeparator;
  touched_ += key;
  changes_.touch(touched_, *this);
  if (access_feed_ && decides_access(ns)) access_feed_->touch(touched_, *this);
}

void Keys::touch(const std::string& ns, Namespace::iterator slot) {
  // The mark knows nothing of copies to the database.
  if (std::exchange(slot->second.touched, changes_.mark()) != changes_.mark() || decides_access(ns))
    touch(ns, slot->first);
}

std::optional<RowValue> Keys::row(std::string_view key) const {
  const KeyName name = key_name(key);
  const Record* record = find(name.ns, name.key);
  return record == nullptr ? std::nullopt : std::optional(encoded_key(*record));
}

std::optional<std::string> Keys::load_row(std::string_view key, std::string_view value, const Loading& how) {
  const KeyName name = key_name(key);
  const std::optional<KeyRow> row = decode_key_row(value);
  const bool sane = row && row->value.size() <= limits::kEntryBytesMax && row->create_revision &&
                    row->create_revision <= row->mod_revision && row->mod_revision <= how.applied &&
                    row->version > 0;
  // Leases have no lease, so that asking whether one has ended comes to an end.
  const bool has_own_lease = row && row->lease && name.ns == kLeaseNamespace;
  if (!sane || has_own_lease || stored_namespace_fault(name.ns) || name.key.empty())
    return "a key makes no sense";
  Record record{Blob(std::string(row->value)),
                std::string(row->content_type),
                row->create_revision,
                row->mod_revision,
                row->version,
                row->expires_lease_ms,
                row->lease};
  const uint64_t hash = record_hash(name.ns, name.key, record);
  hash_ += hash;
  if (!how.keeps_rows) return std::nullopt;
  std::string id(name.key);
  bytes_ += record_cost(id, record);
  ++count_;
  // Rows come in order, so each key is the last of its namespace so far.
  const auto ns = namespaces_.try_emplace(namespaces_.end(), std::string(name.ns));
  const auto slot =
      ns->second.emplace_hint(ns->second.end(), std::move(id), Stored{std::move(record), hash, 0});
  if (!MUTANT(kForgetExpiryAtStart)) index(ns->first, slot->first, slot->second.record);
  return std::nullopt;
}

std::optional<std::string> Keys::key_after(std::string_view key) const {
  const KeyName name = key_name(key);
  for (auto ns = namespaces_.lower_bound(name.ns); ns != namespaces_.end(); ++ns) {
    const auto& [id, keys] = *ns;
    const auto next = id == name.ns ? keys.upper_bound(name.key) : keys.begin();
    if (next != keys.end()) return row_key(RowKind::kKey, id + std::string(kKeySeparator) + next->first);
  }
  return std::nullopt;
}

}  // namespace patronus
