#include "io/programs/patronusctl/migration/etcd/cluster_side.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/number_text.h"
#include "core/state/kv/key_ops.h"
#include "core/state/kv/leases/lease_ops.h"
#include "io/contract/keys/locks.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/commands/keys/key_pages.h"

namespace patronus::ctl::etcd_move {
namespace {

// The source may accept writes after the copy, for example while its clients are switched one by one. So the
// new revisions start above the source's revision plus a margin. They are rounded up to kRevisionStep, so
// that a repeated import changes nothing.
constexpr uint64_t kRevisionMargin = 1'000'000;
constexpr uint64_t kRevisionStep = 1'000'000'000;
// etcd recommends no larger --max-request-bytes.
constexpr uint64_t kExportedValueBytesMax = 10 * limits::kMiB;

uint64_t lease_number(const std::string& text) { return lease_id(text).value_or(LeaseId{}).value; }

int64_t granted_seconds(const MovedLease& lease) {
  return std::clamp<int64_t>(lease.ttl_seconds, 1, limits::kKeyTtlSecondsMax);
}

}  // namespace

void ClusterSide::note_lease(const contract::EtcdLease& lease) {
  if (lease.id == lease.etcd_id) return;
  stored_ids_[lease_number(lease.etcd_id)] = lease.id;
  etcd_ids_[lease.id] = lease_number(lease.etcd_id);
}

std::string ClusterSide::stored_lease(uint64_t lease) const {
  const auto stored = stored_ids_.find(lease);
  return stored != stored_ids_.end() ? stored->second : lease == 0 ? "" : to_hex(lease);
}

std::optional<std::vector<uint64_t>> ClusterSide::leases() {
  std::vector<uint64_t> ids;
  std::string cursor;
  do {
    const auto page =
        call(cluster_, to(contract::kGetEtcdState, ns_).query("limit", "1000").query("cursor", cursor));
    for (const contract::EtcdLease& lease : page->leases) {
      note_lease(lease);
      ids.push_back(lease_number(lease.etcd_id));
    }
    etcd_revision_ = page->etcd_revision;
    cursor = page->cursor;
  } while (!cursor.empty());
  return ids;
}

std::optional<int64_t> ClusterSide::lease_seconds(uint64_t lease) {
  const auto found = attempt(cluster_, to(contract::kGetLease, stored_lease(lease)));
  if (problem_of(found).code == "lease_not_found") return std::nullopt;
  if (!is_success(found)) throw Stop{explain(found)};
  return found->ttl_seconds;
}

MovedKey ClusterSide::key_of(const contract::KeyItem& item, Read read) {
  const auto renamed = etcd_ids_.find(item.lease_text());
  MovedKey key{.key = item.key.bytes(),
               .value = item.value.bytes(),
               .create_revision = item.create_revision.value,
               .mod_revision = item.mod_revision.value,
               .lease = renamed != etcd_ids_.end() ? renamed->second : lease_number(item.lease_text()),
               .ttl_seconds = item.lease_text().empty() ? item.seconds_left() : 0};
  if (item.type.empty() || read == Read::kNames) return key;
  if (item.type != "string") {
    key.error = "etcd cannot store a Redis " + item.type + "; use patronusctl redis export";
  } else if (item.size > kExportedValueBytesMax) {
    key.error = "the value exceeds 10 MiB, which is too large for etcd";
  } else {
    // A list lacks the bytes of a long string. If the key has changed since, the comparison reports that.
    const auto whole = attempt(cluster_, to_key_named(contract::kGetKey, ns_, key.key).query("meta", "1"));
    if (whole.status == 404) key.error = "deleted while being read";
    if (whole.status != 404 && !is_success(whole)) throw Stop{explain(whole)};
    key.value = whole->value.bytes();
  }
  return key;
}

void ClusterSide::for_each_key(const std::string& prefix, Read read, const Visit& visit) {
  (void)leases();  // loads the mapping of lease ids
  if (read == Read::kSnapshot) snapshot_revision_.clear();
  read_keys(
      cluster_, ns_, read == Read::kSnapshot ? &snapshot_revision_ : nullptr,
      [&](const contract::KeyItem& item) {
        if (item.key.bytes().starts_with(prefix)) visit(key_of(item, read));
      },
      false);
}

uint64_t ClusterSide::snapshot_revision() const {
  return static_cast<uint64_t>(exact_number(snapshot_revision_).value_or(0));
}

std::optional<std::string> ClusterSide::check_key(const MovedKey& key) const {
  if (key.value.size() > limits::kWideValueBytesMax)
    return "the value exceeds " + std::to_string(limits::kWideValueBytesMax) + " bytes";
  return new_key_fault(key.key);
}

void ClusterSide::prepare(uint64_t source_revision) {
  const contract::EtcdImport body{((source_revision + kRevisionMargin) / kRevisionStep + 1) * kRevisionStep};
  call(cluster_, to(contract::kImportEtcdState, ns_).with(body).repeatable());
  has_raised_revisions_ = true;
}

void ClusterSide::add_leases(std::span<const MovedLease> leases) {
  while (!leases.empty()) {
    contract::EtcdImport body;
    for (; !leases.empty() && body.leases.size() < limits::kImportedLeasesMax; leases = leases.subspan(1))
      body.leases.push_back({to_hex(leases.front().id), granted_seconds(leases.front())});
    const auto added = call(cluster_, to(contract::kImportEtcdState, ns_).with(body).repeatable());
    for (const contract::EtcdLease& lease : added->leases) {
      const uint64_t id = lease_number(lease.etcd_id);
      if (stored_lease(id) != lease.id) displaced_.insert(id);
      note_lease(lease);
    }
  }
}

std::optional<WriteRefusal> ClusterSide::write(std::span<const MovedKey> keys) {
  contract::Batch batch;
  for (const MovedKey& key : keys) {
    batch.then.push_back({"put", contract::AnyBytes::coded(key.key), contract::AnyBytes::coded(key.value),
                          std::string(kValueType), 0, stored_lease(key.lease)});
  }
  const HttpReply reply = cluster_.ask(to(contract::kRunBatch, ns_).with(batch).repeatable());
  if (problem_of(reply).code == "lease_not_found") return WriteRefusal{true};
  if (!is_success(reply)) throw Stop{explain(reply)};
  return std::nullopt;
}

void ClusterSide::remove(std::span<const std::string> keys) {
  contract::Batch batch;
  for (const std::string& key : keys) batch.then.push_back({"delete", contract::AnyBytes::coded(key)});
  call(cluster_, to(contract::kRunBatch, ns_).with(batch).repeatable());
}

}  // namespace patronus::ctl::etcd_move
