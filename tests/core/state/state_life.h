// A random history of operations on the whole state.
#pragma once

#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/base/random.h"
#include "core/raft/leader_record.h"
#include "core/state/store.h"
#include "tests/core/state/redis_units.h"

namespace patronus::state_life {

using CheckpointStore = std::map<std::string, std::string>;

inline CheckpointStore checkpoint_of(const Store& store) {
  CheckpointStore checkpoint_store;
  std::string last;
  store.for_each_row([&](std::string_view key, const RowValue& value) {
    // RC_ASSERT is too slow for each row.
    if (key <= last || key.size() > limits::kRowKeyBytesMax) RC_FAIL("a key is out of order or too long");
    last = key;
    checkpoint_store.emplace_hint(checkpoint_store.end(), key, value.text());
  });
  return checkpoint_store;
}

// A loader that only checks rows must agree with one that builds a state from them.
inline Result<Store> load(const Base& base, const CheckpointStore& checkpoint_store, uint64_t hash) {
  StoreLoader loader(base);
  StoreLoader check(base, false);
  for (const auto& [key, value] : checkpoint_store) {
    const Result<> added = loader.add(key, value);
    RC_ASSERT(check.add(key, value).message() == added.message());
    TRY(added);
  }
  const Result<> checked = check.check(hash);
  Result<Store> loaded = std::move(loader).finish(hash);
  RC_ASSERT(checked.message() == loaded.message());
  return loaded;
}

// A random history of all kinds of log entries, with few names, so that operations conflict.
class Life {
 public:
  explicit Life(uint64_t seed) : random_(seed) {}

  Entry next(const Store& store) {
    stamp_.lease_ms += static_cast<int64_t>(pick(20) == 0 ? 3'600'000 * pick(30) : pick(5'000));
    stamp_.wall_ms += static_cast<int64_t>(pick(5'000));
    for (const LockView& held : store.leases().locks(name("ns", 2), "", 1)) token_ = held.token;
    Entry entry{
        store.applied().next(), Term{1 + store.applied().value / 40}, EntryKind::kCommand, stamp_, {}};
    const uint64_t kind = store.applied() == Index{} ? 0 : pick(40);
    if (kind == 0) {
      Configuration configuration{{{1, 2}}, {}};
      for (uint64_t i = 1; i <= 3; ++i) {
        const NodeId id(1, static_cast<char>('a' + i));
        const uint64_t incarnation = store.applied() == Index{} || pick(3) > 0 ? i : 10 * i + pick(3);
        configuration.members.push_back({id, Incarnation{incarnation}, "", "", MemberState::kVoter});
      }
      entry.kind = EntryKind::kConfiguration;
      entry.payload = Blob(encode_configuration(configuration));
    } else if (kind == 1) {
      entry.kind = EntryKind::kLeader;
      entry.payload = Blob(serialized(LeaderRecord{"b", LeaderCause::kCrash}));
    } else {
      entry.payload = Blob(encode_command(command()));
    }
    return entry;
  }
  uint64_t pick(uint64_t bound) { return random_.below(bound); }

 private:
  std::string name(const char* kind, uint64_t of) { return kind + std::to_string(pick(of)); }

  Command command() {
    const uint64_t node = 1 + pick(3);
    uint64_t& sequence = sequences_[node];
    sequence += pick(3);
    Command command{
        {Incarnation{node}, sequence, sequence - std::min<uint64_t>(sequence, pick(20))}, {}, op()};
    if (pick(4) == 0) command.idempotency = IdempotencyKey{name("u", 3), name("k", 40), pick(3)};
    return command;
  }
  WriteOp op() {
    switch (pick(18)) {
      case 15:
      case 16:
        return commands();
      case 17:
        return RedisHolderOp{
            pick(2),
            pick(2) == 0,
            {{"ns0", redis::ChannelKind::kChannel, name("c", 2), static_cast<uint32_t>(pick(2))}},
            {pick(3)},
            {pick(3)}};
      case 14:
        return ReplicaOp{AdmitReplicaOp{name("r", 3), Incarnation{100 + pick(2)}, "r:8443"}};
      case 12:
        if (pick(2) == 0) return CompactOp{name("ns", 3), Index{pick(60)}};
        return pick(4) == 0 ? WriteOp(RaiseVersionOp{2}) : ClearOp{name("ns", 3), pick(4) == 0};
      case 13:
        return settings();
      case 8:
      case 9:
        return lease();
      case 10:
      case 11:
        return edit();
      case 5:
        return restore();
      case 6:
      case 7:
        return table();
      case 0:
        return DeleteOp{name("ns", 3), name("key", 25), {}};
      case 1:
        return BatchOp{name("ns", 3),
                       {},
                       {{StepKind::kPut, name("key", 25), Blob("x"), ""},
                        {StepKind::kDeletePrefix, name("key", 3), {}, ""},
                        {StepKind::kGet, name("key", 25), {}, ""}},
                       {}};
      case 2:
        return account();
      case 3:
        return member();
      default:
        return PutOp{name("ns", 3),
                     name("key", 25) + std::string(pick(9) == 0 ? 500 : 0, 'k'),
                     Blob(std::string(pick(5) == 0 ? 600 : pick(200), 'v')),
                     "text/plain",
                     {}};
    }
  }
  BatchOp settings() {
    NamespaceSettings made{.eviction = static_cast<Eviction>(1 + pick(2))};
    if (pick(2) == 0) made.quota_bytes = pick(4'000);
    if (pick(2) == 0) made.history_bytes = 1'000 * pick(4);
    return {std::string(kSettingsNamespace),
            {},
            {{StepKind::kPut, name("ns", 3), Blob(serialized(made)), ""}},
            {}};
  }
  EditOp edit() {
    EditOp op{name("ns", 3), std::vector<Edit>(1 + pick(3))};
    for (Edit& one : op.edits) {
      one = {static_cast<EditKind>(1 + pick(5)), name("key", 25),
             Blob(std::to_string(pick(9))),      1,
             static_cast<EditIf>(1 + pick(8)),   static_cast<EditLife>(1 + pick(3)),
             static_cast<int64_t>(pick(60'000))};
    }
    return op;
  }
  RedisOp commands() {
    const std::string key = " " + name("key", 6) + " ";
    const std::string element = name("e", 9) + std::string(pick(9) == 0 ? 500 : 0, 'e');
    const std::string all[] = {"HSET" + key + element + " v",
                               "SADD" + key + element,
                               "SPOP" + key,
                               "RPUSH" + key + element,
                               "ZADD" + key + name("", 3) + " " + element,
                               "XADD" + key + "MAXLEN 2 * f " + element,
                               "XGROUP CREATE" + key + "g 0 MKSTREAM",
                               "XREADGROUP GROUP g c BLOCK 0 STREAMS" + key + ">",
                               "RENAME" + key + name("key", 6),
                               "EXPIRE" + key + "9",
                               "BLPOP" + key + "0"};
    redis::Unit unit = test::unit_of(all[pick(std::size(all))]);
    if (pick(2) == 0) unit.waiter = {pick(2), pick(3)};
    return {name("ns", 3), false, 2, {unit}};
  }
  // With few leases and locks, so that clients wait for each other.
  WriteOp lease() {
    const LeaseId id{1 + pick(5)};
    const std::string lock = name("ns", 2) + "/" + name("lock", 2);
    switch (pick(8)) {
      case 0:
        return LeaseOp{GrantLeaseOp{id, static_cast<int64_t>(1 + pick(60'000))}};
      case 1:
        return LeaseOp{RenewLeaseOp{id}};
      case 2:
        return LeaseOp{EndLeaseOp{id}};
      case 3:
        return LeaseOp{ReleaseLockOp{lock, token_, {}, pick(2) == 0}};
      case 4:
      case 5:
        return BatchOp{name("ns", 3), {}, {{StepKind::kPut, name("key", 25), Blob("x"), "", 0, id}}, {}};
      default:
        return LeaseOp{
            AcquireLockOp{lock, id, pick(2) == 0 ? 0 : static_cast<int64_t>(1 + pick(60'000)), pick(3) > 0}};
    }
  }
  MemberOp member() {
    const NodeId id(1, static_cast<char>('b' + pick(8)));
    if (pick(4) == 0) return RemoveNodeOp{id, pick(2) == 0};
    return AdmitNodeOp{id, Incarnation{pick(40)}, name("p", 3), name("q", 3), "b", Incarnation{pick(40)}};
  }
  // With few sites and addresses, so that names, policies and verdicts refer to each other.
  TableOp table() {
    const std::string site = name("site", 4);
    const auto maybe = [&]() -> std::optional<Index> {
      return pick(6) == 0 ? std::optional(Index{pick(40)}) : std::nullopt;
    };
    switch (pick(12)) {
      case 10:
        return ImportSitesOp{
            name("i", 3) + "00000",
            {{{name("name", 5), {{"h1:1", "lte", pick(9)}}, 0}, {std::vector{name("tag", 2)}, {}, {}}}},
            pick(2) == 0};
      case 11:
        return ImportPoliciesOp{name("i", 3) + "00000",
                                {{name("name", 4), name("name", 5), name("name", 5)}}};
      case 0:
      case 1:
      case 2: {
        PutSiteOp op{site, pick(2) == 0, {name("name", 5), {}, static_cast<uint32_t>(pick(3))}, maybe()};
        for (uint64_t i = pick(4); i > 0; --i)
          op.fields.endpoints.push_back(
              {"h" + std::to_string(i) + ":" + std::to_string(1 + pick(2)), "lte", pick(9)});
        return op;
      }
      case 3:
        return DeleteSiteOp{site, maybe()};
      case 4:
      case 5: {
        PutPolicyOp op{name("policy", 3), pick(2) == 0, {}, maybe()};
        op.fields.name = name("name", 4);
        op.fields.source_site = site;
        op.fields.destination_site = name("site", 4);
        return op;
      }
      case 6:
        return DeletePolicyOp{name("policy", 3), maybe()};
      default: {
        VerdictsOp op;
        for (uint64_t i = pick(4); i > 0; --i) {
          op.endpoints.push_back({name("site", 4), address(), pick(2) == 0, static_cast<int64_t>(pick(50))});
          op.paths.push_back({{name("site", 4), address(), name("site", 4), address()},
                              static_cast<PathStatus>(1 + pick(3)),
                              7,
                              8,
                              9,
                              static_cast<uint8_t>(pick(101))});
        }
        return op;
      }
    }
  }
  std::string address() { return "h" + std::to_string(1 + pick(3)) + ":" + std::to_string(1 + pick(2)); }
  // A restore under way. Pieces usually come in order, but sometimes one is repeated or too early, or the
  // restore is abandoned.
  RestoreOp restore() {
    const bool is_over = at_ > plan_.size();
    if (plan_.empty() || is_over || pick(60) == 0) {
      plan_.clear();
      sum_ = {};
      at_ = 0;
      ++restores_;
      std::map<std::pair<std::string, std::string>, std::string> rows;
      for (uint64_t i = pick(20); i > 0; --i)
        rows[{name("ns", 3), name("key", 25)}] = std::string(pick(200), 'r');
      std::string piece;
      for (const auto& [key, value] : rows) {
        put_staged(piece, {key.first, key.second, "text/plain", value});
        if (pick(3) == 0) continue;
        plan_.push_back(std::exchange(piece, {}));
      }
      if (!piece.empty() || plan_.empty()) plan_.push_back(piece);
      for (const std::string& one : plan_) (void)sum_.add(one);
      return BeginRestoreOp{id(), Index{7}, 8, {{1, 2}}, sum_.rows};
    }
    if (pick(12) == 0) return DropStagedOp{id(), pick(3) > 0};
    if (pick(8) == 0) return StageRowsOp{id(), 1 + pick(5), Blob(plan_[pick(plan_.size())])};
    if (at_ < plan_.size()) {
      ++at_;
      return StageRowsOp{id(), at_, Blob(plan_[at_ - 1])};
    }
    ++at_;
    return FinishRestoreOp{id(), sum_.rows, sum_.hash, pick(2) == 0};
  }
  std::string id() const { return "r" + std::to_string(restores_); }
  AccountOp account() {
    const std::string user = name("u", 4);
    const std::string session = name("s", 12);
    const Challenge challenge{name("c", 20), stamp_.lease_ms + 60'000};
    switch (pick(13)) {
      case 10:
        return pick(2) == 0
                   ? ChangeFactorsOp{user, session, Totp{"seed", 1}, {}, challenge, false, "", {"code"}}
                   : ChangeFactorsOp{user, session, {}, {}, {}, true};
      case 11:
        return PutProviderUserOp{
            name("p", 3), {"issuer", name("sub", 3)}, name("e", 6), "N", UserRole::kViewer};
      case 12:
        return OpenSessionOp{
            session,     name("p", 3), 1,         7'200'000,
            600'000'000, "::1",        "browser", {LoginProof::Kind::kProvider, "", 0, challenge}};
      case 0:
        return CreateUserOp{user, user + "@x", "N", UserRole::kAdmin, "p", false};
      case 1: {
        UpdateUserOp op;
        op.id = user;
        op.email = name("e", 6);
        return op;
      }
      case 2:
        return DeleteUserOp{user, {}};
      case 3:
        return RefreshSessionOp{session, 1 + pick(3), stamp_.lease_ms};
      case 4:
        return EndSessionsOp{user, pick(2) == 0 ? session : "", ""};
      case 5:
        return TouchSessionsOp{{session, name("s", 12)}};
      case 6:
        return ExpireSessionsOp{};
      case 7: {
        const std::string last = key_;
        key_ = name("g", 1000);
        return AddSigningKeyOp{key_, "public", "wrapped", last};
      }
      case 8:
        return CorrectTimeOp{static_cast<int64_t>(1 + pick(2))};
      default:
        return OpenSessionOp{session, user, 1, 7'200'000, 600'000'000, "::1", "browser"};
    }
  }

  Random random_;
  Stamp stamp_{0, 1};
  std::map<uint64_t, uint64_t> sequences_;
  FencingToken token_;  // of a lock that somebody holds, or held
  std::string key_;
  std::vector<std::string> plan_;  // the pieces of the restore under way
  StagedSum sum_;
  size_t at_ = 0;
  uint64_t restores_ = 0;
};

inline void live(Life& life, Store& store, uint64_t entries) {
  for (uint64_t i = 0; i < entries; ++i) (void)store.apply(life.next(store));
}

}  // namespace patronus::state_life
