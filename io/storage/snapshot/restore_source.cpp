#include "io/storage/snapshot/restore_source.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/ceiling.h"
#include "core/base/mutant.h"
#include "core/state/command.h"
#include "core/state/kv/collections/elements.h"
#include "core/state/kv/key_rows.h"
#include "core/state/quota.h"
#include "core/state/rights/application.h"
#include "core/state/rights/registry.h"
#include "core/state/rows.h"
#include "io/storage/snapshot/limits.h"

namespace patronus {
namespace {

constexpr const char* kAboveQuota = "its keys exceed the cluster's storage quota";

// An application is its Redis databases and its etcd namespaces. A name that only tokens of etcd have is one
// namespace. An unknown name may be that of Redis databases whose token was revoked.
std::vector<std::string> namespaces_in(const Registry& registry, const std::string& name) {
  std::set<std::string> of_etcd;
  const Application* stored = registry.application(name);
  bool has_redis = stored != nullptr && stored->has_redis;
  if (stored != nullptr && !stored->etcd_namespace.empty()) of_etcd.insert(stored->etcd_namespace);
  for (const std::string& id : registry.tokens_of(name)) {
    const ApiToken& token = *registry.token(id);
    has_redis = has_redis || !token.redis_namespace.empty();
    if (!token.etcd_namespace.empty()) of_etcd.insert(token.etcd_namespace);
  }
  const bool is_unknown = stored == nullptr && !has_redis && of_etcd.empty();
  std::vector<std::string> all;
  for (int64_t number = 0; number < (has_redis || is_unknown ? limits::kRedisDatabases : 1); ++number) {
    std::string ns = redis_database(name, number);
    of_etcd.erase(ns);
    if (!is_unknown || (registry.owner_of(ns).empty() && registry.tokens_of(ns).empty()))
      all.push_back(std::move(ns));
  }
  all.insert(all.end(), of_etcd.begin(), of_etcd.end());
  return all;
}

}  // namespace

RestoreSource::RestoreSource(bool keep_pieces, size_t piece_rows_max, RestoreTarget target)
    : keep_pieces_(keep_pieces),
      piece_rows_max_(piece_rows_max),
      target_(std::move(target)),
      decoder_([this](std::string_view key, std::string_view value) { return add(key, value); }) {
  for (const RestoredNamespace& one : target_.selection) selected_keys_[one.from] = 0;
}

Result<> RestoreSource::feed(std::string_view bytes) { return decoder_.feed(bytes); }

Result<> RestoreSource::finish() {
  TRY(decoder_.finish());
  TRY(close_piece());
  // Only a state that outgrew its own quota may exceed this one.
  const bool is_too_large =
      own_quota() > target_.quota && sum_.cost > staging_limit(target_.quota, target_.version);
  return is_too_large ? Error::no_room(kAboveQuota) : Result<>();
}

size_t RestoreSource::own_quota() const {
  return quota_.value_or(CEILING(kStateBytes, limits::kStateBytesMax));
}

Result<> RestoreSource::add(std::string_view key, std::string_view value) {
  if (key.empty()) return Error::corrupt("a row has an empty key");
  if (is_key_row(key)) return add_key(key, value);
  if (collections_.contains(ElementName::of(key).collection)) return put({kStagedElements, key, {}, value});
  if (!is_whole() || !is_staged_table_row(key)) return {};
  if (auto fault = tables_.load_row(key, value, decoder_.end()->base.index)) return Error::corrupt(*fault);
  return put({kStagedTables, key, {}, value});
}

Result<> RestoreSource::add_settings(std::string_view key, std::string_view value) {
  constexpr const char* kFault = "it contains invalid namespace settings";
  const std::optional<KeyView> row = decode_key_row(key, value);
  if (!row) return Error::corrupt(kFault);
  if (!is_whole() && !selected_keys_.contains(row->key)) return {};
  std::optional<NamespaceSettings> settings = deserialized<NamespaceSettings>(row->value);
  if (!settings) return Error::corrupt(kFault);
  // The snapshot's tokens are not restored. Nor are its grants: these settings are used only for a namespace
  // that has lost its own, and that has revoked the grants.
  if (!std::exchange(settings->grants, {}).empty()) with_grants_.emplace_back(row->key);
  settings->admits_earlier_tokens = false;
  if (!is_whole()) selected_settings_.insert_or_assign(std::string(row->key), *settings);
  return put({kSettingsNamespace, row->key, {}, serialized(*settings)});
}

// An application or a closure only tells that its namespaces were private.
Result<> RestoreSource::add_closing(std::string_view key, std::string_view value) {
  const std::string_view kind = key_name(key).ns;
  const std::optional<KeyView> row = decode_key_row(key, value);
  const std::vector<std::string> namespaces =
      row ? namespaces_closed_by(kind, row->key, row->value) : std::vector<std::string>();
  if (namespaces.empty()) return Error::corrupt("it contains an invalid record in " + std::string(kind));
  bool is_needed = is_whole();
  for (const std::string& ns : namespaces) {
    if (!selected_keys_.contains(ns)) continue;
    selected_settings_.emplace(ns, NamespaceSettings{.is_private = true});
    is_needed = true;
  }
  return is_needed ? put({kind, row->key, {}, row->value}) : Result<>();
}

Result<> RestoreSource::add_key(std::string_view key, std::string_view value) {
  const KeyName name = key_name(key);
  if (!target_.application.empty() && is_system_namespace(name.ns)) {
    const KeyView row = decode_key_row(key, value).value_or(KeyView{});
    if (name.ns == kApplicationNamespace || name.ns == kApiTokenNamespace)
      registry_.note(name.ns, row.key, row.value);
    if (name.ns == kKeyEventsNamespace && row.key == target_.application) key_events_ = row.value;
  }
  if (name.ns == kSettingsNamespace) return add_settings(key, value);
  if (name.ns == kClosureNamespace && target_.version < protocol::kClosedAccess)
    return Error::unsupported("it is from a later release; finish the upgrade first");
  if (closes_namespaces(name.ns)) return add_closing(key, value);
  if (name.ns == kConfigNamespace) {
    const std::optional<KeyView> row = decode_key_row(key, value);
    if (row && row->key == kClusterSettingsKey)
      quota_ = quota_set_in(deserialized<ClusterSettings>(row->value).value_or(ClusterSettings{}));
  }
  if (is_system_namespace(name.ns)) return {};
  const auto selected = selected_keys_.find(name.ns);
  if (!is_whole() && selected == selected_keys_.end()) return {};
  const std::optional<Clearing> clearing =
      is_clearing_row(key) ? deserialized<Clearing>(value) : std::nullopt;
  if (clearing) {
    cleared_.emplace(name.ns, clearing->revision);
    return {};
  }
  const std::optional<KeyView> row = decode_key_row(key, value);
  if (!row || namespace_fault(name.ns) || row->value.size() > limits::kWideValueBytesMax)
    return Error::corrupt("it contains an invalid key");
  if (const auto at = cleared_.find(name.ns); at != cleared_.end() && row->mod_revision <= at->second)
    return {};
  if (key_fault(row->key, target_.version) || row->value.size() > key_limits(target_.version).value_bytes ||
      !version_has_type(target_.version, row->type) ||
      (row->is_collection() && !CollectionHead::of(row->head).suits(row->type, target_.version)))
    return Error::unsupported("it contains keys that this cluster can't store until all nodes are upgraded");
  const int64_t ttl_ms =
      row->expires_lease_ms == 0 ? 0 : row->expires_lease_ms - decoder_.end()->base.stamp.lease_ms;
  // It had expired when the snapshot was taken, and only waited to be removed.
  if (row->expires_lease_ms != 0 && ttl_ms <= 0) return {};
  if (uint64_t* count = left_out_as(*row)) {
    ++*count;
    auto& namespaces = left_out_.namespaces;
    if (namespaces.size() < limits::kLeftOutNamespacesMax || namespaces.contains(name.ns))
      ++namespaces[std::string(name.ns)];
    return {};
  }
  ++keys_;
  if (!is_whole()) ++selected->second;
  std::string_view stored = row->stored();
  std::string staged_head;
  if (row->is_collection()) {
    CollectionHead head = CollectionHead::of(row->head);
    collections_.insert(head.id);
    // Like ttl_ms, the times of fields are staged as what was left of them.
    head.delay_fields(-decoder_.end()->base.stamp.lease_ms);
    if (head.first_time_ms != 0) stored = staged_head = head.encoded();
  }
  if (MUTANT(kRestoreExpiring)) return put({name.ns, row->key, row->content_type, stored, 0, {}, row->type});
  return put({name.ns, row->key, row->content_type, stored, ttl_ms, row->lease, row->type});
}

uint64_t* RestoreSource::left_out_as(const KeyView& row) {
  if (row.lease && target_.leases &&
      !std::binary_search(target_.leases->begin(), target_.leases->end(), row.lease))
    return &left_out_.orphaned;
  return new_key_fault(row.key) ? &left_out_.misnamed : nullptr;
}

Result<> RestoreSource::put(const StagedRow& row) {
  const size_t more = 16 + row.ns.size() + row.key.size() + row.content_type.size() + row.value.size();
  const size_t bytes_max = CEILING(kStagedPieceBytes, limits::kStagedPieceBytes);
  const bool is_full =
      piece_.count > 0 && (piece_.rows.size() + more > bytes_max || piece_.count >= piece_rows_max_);
  if (is_full) TRY(close_piece());
  put_staged(piece_.rows, row);
  ++piece_.count;
  return {};
}

Result<> RestoreSource::close_piece() {
  if (piece_.count == 0) return {};
  if (!sum_.add(piece_.rows)) return Error::corrupt("its keys are out of order");
  if (sum_.cost > staging_limit(target_.quota, target_.version)) return Error::no_room(kAboveQuota);
  staged_bytes_ += piece_.rows.size();
  if (keep_pieces_) {
    done_.push_back(std::exchange(piece_, {}));
  } else {
    piece_.rows.clear();
    piece_.count = 0;
  }
  return {};
}

SnapshotContent RestoreSource::content() const {
  const Base& base = decoder_.end()->base;
  SnapshotContent content;
  content.snapshot = decoder_.snapshot();
  content.cluster = base.configuration->cluster_id;
  content.keys = keys_;
  content.rows = sum_.rows;
  content.rows_hash = sum_.hash;
  content.wall_ms = base.stamp.wall_ms;
  content.left_out = left_out_;
  content.with_grants = with_grants_;
  content.key_events = key_events_;
  if (const Application* stored = registry_.application(target_.application)) content.application = *stored;
  content.selected_keys = selected_keys_;
  content.selected_settings = selected_settings_;
  content.staged_bytes = staged_bytes_;
  content.cost = sum_.cost;
  content.quota = own_quota();
  if (!target_.application.empty())
    content.application_namespaces = namespaces_in(registry_, target_.application);
  const auto count = [&](const NamedRow& row) {
    ++(row.kind == RowKind::kSite ? content.sites : content.policies);
    if (row.kind != RowKind::kSite || !target_.sites || std::ranges::binary_search(*target_.sites, row.id))
      return;
    if (++content.returning_sites <= limits::kLeftOutNamespacesMax)
      content.returning_site_names.emplace_back(row.name);
  };
  each_bundled(tables_.components, [&](const auto& component) { component.for_each_named_row(count); });
  return content;
}

std::optional<RestoreSource::Piece> RestoreSource::take() {
  if (done_.empty()) return std::nullopt;
  Piece piece = std::move(done_.front());
  done_.pop_front();
  return piece;
}

}  // namespace patronus
