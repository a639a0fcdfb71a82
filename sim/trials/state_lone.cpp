#include "sim/trials/state_lone.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "core/state/kv/key_rows.h"
#include "sim/world/violation.h"

namespace patronus::sim {

namespace {

using RowTexts = std::map<std::string, std::string>;

[[noreturn]] void complain_of_state(const std::string& what) { throw Violation("trial", "a state " + what); }

void write_rows(std::vector<Row>&& rows, RowTexts& texts) {
  for (Row& row : rows) {
    if (row.value) {
      texts.insert_or_assign(std::move(row.key), row.value->text());
    } else {
      texts.erase(row.key);
    }
  }
}

template <typename Records>
bool have_same_fields(const Records& before, const Records& after) {
  const auto is_same = [](const auto& a, const auto& b) { return stored_fields(a) == stored_fields(b); };
  return std::equal(before.begin(), before.end(), after.begin(), after.end(), is_same);
}

// These return what is not the same; empty if everything is.
std::string changed_in_accounts(const Accounts& before, const Accounts& after) {
  const std::vector<const patronus::User*> users = before.users_after("", SIZE_MAX);
  if (after.user_count() != users.size() || after.session_count() != before.session_count())
    return "number of users or sessions";
  for (const patronus::User* user : users) {
    const patronus::User* same = after.user(user->id);
    if (same == nullptr || stored_fields(*user) != stored_fields(*same)) return "user " + user->id;
    if (after.user_by_email(user->email) != same) return "user with the address " + user->email;
    if (!have_same_fields(before.sessions_of(user->id), after.sessions_of(user->id)))
      return "session of the user " + user->id;
  }
  if (!have_same_fields(before.keys(), after.keys())) return "signing key";
  return before.next_expiry() == after.next_expiry() ? "" : "time at which a session ends";
}

std::string changed_in_tables(const Tables& before, const Tables& after) {
  if (before.sites() != after.sites()) return "site";
  if (before.policies() != after.policies()) return "policy";
  if (before.paths() != after.paths()) return "path";
  if (before.audit() != after.audit()) return "audit record";
  if (before.endpoint_count() != after.endpoint_count()) return "number of endpoints";
  if (before.entity_bytes() != after.entity_bytes()) return "size of the tables";
  for (const auto& [id, site] : before.sites()) {
    const Site* named = after.site_by_name(site.fields.name);
    if (named == nullptr || named->id != id) return "site's name";
    for (const SiteEndpoint& endpoint : site.fields.endpoints) {
      const EndpointState* state = before.endpoint(id, endpoint.address);
      const EndpointState* same = after.endpoint(id, endpoint.address);
      if ((state == nullptr) != (same == nullptr) || (state != nullptr && *state != *same))
        return "verdict on an endpoint";
    }
  }
  return "";
}

std::string changed_in_members(const Members& before, const Members& after) {
  const bool is_same = before.wanted() == after.wanted() && before.leaving() == after.leaving() &&
                       before.to_rebuild() == after.to_rebuild() && before.former() == after.former() &&
                       before.configuration() == after.configuration() &&
                       before.configuration_index() == after.configuration_index();
  if (!is_same) return "member";
  for (uint64_t i = 1; i < 100; ++i) {
    if (before.was_removed(Incarnation{i}) != after.was_removed(Incarnation{i})) return "removed member";
  }
  return "";
}

std::string changed_in_restores(const Staging& before, const Staging& after) {
  if (before.last().has_value() != after.last().has_value()) return "restore";
  if (before.last() && stored_fields(*before.last()) != stored_fields(*after.last()))
    return "result of the last restore";
  return before.pieces() == after.pieces() && before.bytes() == after.bytes() ? "" : "piece of a restore";
}

std::string changed_in_history(const Store& before, const Store& after) {
  if (before.history().changes != after.history().changes ||
      before.leader_changes() != after.leader_changes())
    return "change of leader";
  const ChangeLog& log = before.change_log();
  const ChangeLog& same = after.change_log();
  if (log.compacted() != same.compacted() || log.bytes() != same.bytes()) return "size of the change log";
  return have_same_fields(log.all(), same.all()) ? "" : "change of a key";
}

std::string changed_in_keys(const Store& before, const Store& after, const RowTexts& rows) {
  for (const auto& [row, value] : rows) {
    if (static_cast<RowKind>(row.front()) != RowKind::kKey) continue;
    const KeyName name = key_name(row);
    const Record* record = before.get(name.ns, name.key);
    const Record* same = after.get(name.ns, name.key);
    if ((record == nullptr) != (same == nullptr) || (record != nullptr && *record != *same))
      return "key " + std::string(name.key);
  }
  if (before.keys() != after.keys() || before.system_keys() != after.system_keys()) return "number of keys";
  const KeyedWrites& responses = before.responses();
  const KeyedWrites& same = after.responses();
  if (responses.count() != same.count() || responses.bytes() != same.bytes())
    return "size of the stored responses";
  return before.next_expiry() == after.next_expiry() ? "" : "time at which a key expires";
}

}  // namespace

LoneState::LoneState(const Ceilings& low, const ResponseLimits& responses)
    : low_(low), responses_(responses) {
  store_.set_response_limits(responses_);
  store_.track_for_database(true);
  Configuration founders{{{1, 2}}, {}};
  for (uint64_t i = 1; i <= 3; ++i)
    founders.members.push_back(
        {"n" + std::to_string(i), Incarnation{i}, "peer" + std::to_string(i), "api", MemberState::kVoter});
  (void)add(EntryKind::kConfiguration, encode_configuration(founders));
}

Applied LoneState::add(EntryKind kind, std::string payload) {
  Applied applied = store_.apply({store_.applied().next(), Term{1}, kind, now_, Blob(std::move(payload))});
  // Checkpoints and copies are made piece by piece, while more is written.
  const uint64_t index = store_.applied().value;
  if (checkpoint_) {
    take_rows({3, 10'000});
  } else if (index % 16 == 0) {
    begin_checkpoint();
  }
  if (copy_) {
    copy_rows({3, 10'000});
  } else if (index % 16 == 8) {
    begin_copy(index % 32 == 8);
  }
  return applied;
}

WriteResult LoneState::write(Command command) {
  ++sequence_;
  command.origin = {Incarnation{1}, sequence_, sequence_};
  std::string bytes = encode_command(command);
  const std::optional<Command> read = decode_command(bytes);
  if (!read || *read != command || decode_origin(bytes) != command.origin)
    complain_of_state("reads another command than was written, of kind " +
                      std::to_string(command.op.index()));
  const Applied applied = add(EntryKind::kCommand, std::move(bytes));
  const bool is_done = applied.result.revision == store_.applied();
  if (applied.origin != command.origin || (is_done && applied.x_request_id != command.x_request_id))
    complain_of_state("names another origin of a command");
  return applied.result;
}

// Every second time, the checkpoint store was lost, and all rows are written again.
void LoneState::begin_checkpoint() {
  const bool is_lost = ++checkpoints_ % 2 == 0;
  if (is_lost) rows_.clear();
  store_.begin_copy(CopyTo::kCheckpoint, is_lost);
  checkpoint_.emplace();
  store_.for_each_row(
      [&](std::string_view key, const RowValue& value) { checkpoint_->emplace(key, value.text()); });
}

void LoneState::take_rows(RowBudget budget) {
  std::vector<Row> rows;
  const bool has_more = store_.take_rows(CopyTo::kCheckpoint, budget, rows);
  write_rows(std::move(rows), rows_);
  if (has_more) return;
  if (rows_ != *checkpoint_) complain_of_state("has another checkpoint than it was when that began");
  checkpoint_.reset();
}

void LoneState::begin_copy(bool all) {
  if (all) copied_.clear();
  store_.begin_copy(CopyTo::kDatabase, all);
  copy_.emplace();
  store_.for_each_projected_row(
      [&](std::string_view key, const RowValue& value) { copy_->emplace(key, value.text()); });
}

void LoneState::copy_rows(RowBudget budget) {
  std::vector<Row> rows;
  const bool has_more = store_.take_rows(CopyTo::kDatabase, budget, rows);
  write_rows(std::move(rows), copied_);
  if (has_more) return;
  if (copied_ != *copy_) complain_of_state("is copied to the dashboard's database with other rows");
  copy_.reset();
}

void LoneState::write_all() {
  while (checkpoint_) take_rows({100, 100'000});
  while (copy_) copy_rows({100, 100'000});
  begin_checkpoint();
  begin_copy(false);
  while (checkpoint_) take_rows({7, 10'000});
  while (copy_) copy_rows({7, 10'000});
}

void LoneState::restart() {
  write_all();
  StoreLoader loader(store_.base());
  StoreLoader check(store_.base(), false);  // without keeping anything
  for (const auto& [key, value] : rows_) {
    if (const std::optional<std::string> fault = check.add(key, value))
      complain_of_state("is taken for a damaged one: " + *fault);
    if (const std::optional<std::string> fault = loader.add(key, value))
      complain_of_state("can't be read again: " + *fault);
  }
  if (const std::optional<std::string> fault = check.fault(store_.hash()))
    complain_of_state("is taken for a damaged one: " + *fault);
  std::variant<Store, std::string> loaded = std::move(loader).finish(store_.hash());
  if (const auto* fault = std::get_if<std::string>(&loaded))
    complain_of_state("can't be read again: " + *fault);
  Store& after = std::get<Store>(loaded);
  for (const std::string& what : {changed_in_accounts(store_.accounts(), after.accounts()),
                                  changed_in_tables(store_.tables(), after.tables()),
                                  changed_in_members(store_.members(), after.members()),
                                  changed_in_restores(store_.staging(), after.staging()),
                                  changed_in_history(store_, after), changed_in_keys(store_, after, rows_),
                                  std::string(store_.bytes() == after.bytes() ? "" : "size in the quota")}) {
    if (!what.empty()) complain_of_state("has another " + what + " after a restart");
  }
  store_ = std::move(after);
  store_.set_response_limits(responses_);
  store_.track_for_database(true);
  begin_copy(true);
}

}  // namespace patronus::sim
