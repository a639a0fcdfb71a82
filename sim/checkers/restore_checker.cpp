#include "sim/checkers/restore_checker.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "core/state/kv/collections/elements.h"
#include "core/state/kv/key_rows.h"
#include "core/state/rows.h"
#include "io/storage/snapshot/format.h"
#include "io/storage/snapshot/snapshot_file.h"
#include "sim/checkers/key_reader.h"
#include "sim/world/violation.h"

namespace patronus::sim {

namespace {

// The name that a key of the snapshot (`is_saved`) or of the state has after the restore; nullopt if the
// selection doesn't concern it.
std::optional<std::string> restored_name(const RestoreSelection& selection, std::string_view row_key,
                                         bool is_saved) {
  if (selection.empty()) return std::string(row_key);
  const std::string_view ns = key_name(row_key).ns;
  for (const auto& [from, to] : selection) {
    if (ns == (is_saved ? from : to)) return std::string(row_key).replace(1, ns.size(), to);
  }
  return std::nullopt;
}

using RestoredRows = std::map<std::string, std::pair<std::string, std::string>>;

void compare_restored(const RestoredRows& found, const RestoredRows& wanted, const std::string& id,
                      Index revision) {
  if (const auto [got, held] = std::ranges::mismatch(found, wanted);
      got != found.end() || held != wanted.end()) {
    const auto describe = [](const RestoredRows& rows, RestoredRows::const_iterator row) {
      std::string text =
          row == rows.end() ? "no more rows" : row->first.substr(1) + " (" + row->second.first + ")";
      std::ranges::replace(text, '\0', '/');
      return text;
    };
    throw Violation("restore", "after the restore of " + id + " at index " + std::to_string(revision.value) +
                                   ", the state has " + describe(found, got) + " where the snapshot has " +
                                   describe(wanted, held));
  }
}

}  // namespace

void RestoreChecker::check(const Store& state, Instant now) {
  using Rows = RestoredRows;
  Rows wanted;
  Rows found;
  const Restoration& restoration = *state.staging().last();
  const RestoreSelection& selection = restoration.begun.selection;
  // The restored part of a row, without the revisions that it gets here. `lease_ms`: the time of its state.
  KeyReader wanted_keys;
  KeyReader found_keys;
  // The key of each collection, by its id, which a restore changes. Elements follow the keys.
  std::map<std::pair<const Rows*, uint64_t>, std::string> collections;
  const auto note = [&](Rows& rows, std::string_view key, std::string_view value, int64_t lease_ms) {
    std::string name(key);
    if (const std::optional<KeyView> read = (&rows == &wanted ? wanted_keys : found_keys).read(key, value)) {
      const std::optional<std::string> restored = restored_name(selection, key, &rows == &wanted);
      if (!restored) return;
      name = *restored;
      const KeyView& row = *read;
      const int64_t left_ms = row.expires_lease_ms == 0 ? 0 : row.expires_lease_ms - lease_ms;
      const bool has_ended =
          (row.expires_lease_ms != 0 && left_ms <= 0) || (row.lease && !state.leases().lease(row.lease));
      if (&rows == &wanted && has_ended) return;
      rows[name] = {
          std::string(row.content_type) + " " + std::to_string(left_ms) + " " + to_hex(row.lease.value),
          std::string(row.value)};
      if (row.is_collection()) collections[{&rows, CollectionHead::of(row.head).id}] = name;
    } else if (const ElementName element = ElementName::of(key); element.collection != 0) {
      const auto owner = collections.find({&rows, element.collection});
      if (owner != collections.end())
        rows[key.front() + owner->second.substr(1) + " " + std::string(element.name)] = {"an element",
                                                                                         std::string(value)};
    } else if (!selection.empty()) {
      return;
    } else if (const std::optional<Site> site = decode_site_row(key, value)) {
      rows[name] = {site->fields.name, site->fields.endpoints.front().address};
    } else if (const std::optional<Policy> policy = decode_policy_row(key, value)) {
      rows[name] = {policy->fields.name, policy->fields.source_site + policy->fields.destination_site};
    }
  };
  const BeginRestoreOp& begun = restoration.begun;
  const std::string id = snapshot_id({begun.snapshot, begun.hash, 0});
  const std::string* bytes = nullptr;
  for (const auto& host : hosts_) bytes = bytes != nullptr ? bytes : host->snapshot(id);
  if (bytes == nullptr) throw Violation("restore", "nobody has the snapshot " + id + " that was restored");
  const snapshot::Decoder* decoding = nullptr;
  snapshot::Decoder decoder([&](std::string_view key, std::string_view value) -> Result<> {
    note(wanted, key, value, decoding->end()->base.stamp.lease_ms);
    return {};
  });
  decoding = &decoder;
  if (const auto fault = decoder.feed(*bytes).failure())
    throw Violation("restore", id + ": " + fault->message);
  state.for_each_row([&](std::string_view key, const RowValue& value) {
    note(found, key, value.text(), state.base().stamp.lease_ms);
  });
  compare_restored(found, wanted, id, restoration.revision);
  // Clients see the restore as one write of every key, at the time of its commit.
  Restored& restored = restores_[restoration.revision.value];
  restored.when = now;
  restored.replaces_clients_keys =
      selection.empty() || std::ranges::count(selection, "sim", &RestoredNamespace::to) > 0;
  for (const auto& [name, content] : found) {
    if (static_cast<RowKind>(name.front()) == RowKind::kKey)
      restored.values[name.substr(1)] = written_value(content.second);
  }
}

void RestoreChecker::add_to(std::vector<Op>& history, uint32_t key) const {
  for (const auto& [revision, restored] : restores_) {
    if (!restored.replaces_clients_keys) continue;
    const auto value = restored.values.find(std::string("sim\0k", 5) + std::to_string(key));
    Op op;
    op.kind = OpKind::kRestore;
    op.key = key;
    op.value = value == restored.values.end() ? 0 : value->second;
    op.end = OpEnd::kOk;
    op.invoked = op.returned = restored.when;
    op.revision = revision;
    history.push_back(op);
  }
}

}  // namespace patronus::sim
