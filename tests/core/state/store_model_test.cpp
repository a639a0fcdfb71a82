// The replicated state, compared with a plain model, and its hash, which differs for different states.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/state/store.h"
#include "tests/core/state/feeder.h"
#include "tests/core/state/key_model.h"
#include "tests/core/state/restarted_state.h"

namespace patronus::store_model_test {
namespace {

using namespace feeder;

using test::Dice;
using test::KeyModel;
using test::require;

// Few keys and values, so that operations conflict. One name begins with another.
class Writes {
 public:
  Writes(Dice& dice, const KeyModel& model) : dice_(dice), model_(model) {}

  std::string ns() { return dice_.percent(30) ? "nn" : "n"; }
  std::string key() { return std::string(1 + dice_.below(3), 'k') + (dice_.percent(30) ? "/x" : ""); }
  WriteOp next() {
    const KeyModel::Name name{ns(), key()};
    Expected expected;
    if (dice_.percent(30)) expected = Index{near(model_.find(name).mod_revision.value)};
    const uint64_t kind = dice_.below(6);
    if (kind == 0) return DeleteOp{name.first, name.second, expected};
    if (kind < 4) return PutOp{name.first, name.second, value(), type(), expected, ttl_ms()};
    BatchOp op{name.first, compares(name.first), steps(), {}};
    if (dice_.percent(50)) op.otherwise = steps();
    if (dice_.percent(20)) {
      op.branches.push_back({compares(op.ns), steps(), steps()});
      op.then.push_back(step(StepKind::kBranch, ""));
    }
    return op;
  }

 private:
  Blob value() {
    const size_t size = dice_.percent(20) ? Item::kInlineBytesMax + 1 : dice_.below(3);
    return Blob(std::string(size, "v\0\xff"[dice_.below(3)]));
  }
  std::string type() { return std::string(dice_.below(3), 't'); }
  int64_t ttl_ms() { return dice_.percent(30) ? static_cast<int64_t>(1'000 * (1 + dice_.below(3))) : 0; }
  uint64_t near(uint64_t number) {
    return dice_.percent(50) ? number : number + dice_.below(3) - (number > 0 ? 1 : 0);
  }
  std::string range_end() {
    if (dice_.percent(70)) return "";
    return dice_.percent(50) ? std::string(1, '\0') : key();
  }
  std::vector<Compare> compares(const std::string& ns) {
    using enum CompareTarget;
    constexpr CompareTarget kTargets[] = {kExists, kVersion, kModRevision, kCreateRevision, kValue};
    std::vector<Compare> all(dice_.below(3));
    for (Compare& one : all) {
      one = {key(),
             kTargets[dice_.below(5)],
             static_cast<CompareRelation>(1 + dice_.below(4)),
             dice_.below(2),
             value(),
             range_end()};
      const Record record = model_.find({ns, one.key});
      if (dice_.percent(50)) one.value = record.value;
      if (one.target == kVersion) one.number = near(record.version);
      if (one.target == kModRevision) one.number = near(record.mod_revision.value);
      if (one.target == kCreateRevision) one.number = near(record.create_revision.value);
    }
    return all;
  }
  std::vector<BatchStep> steps() {
    std::vector<BatchStep> all(dice_.below(5));
    for (BatchStep& one : all) {
      one = step(static_cast<StepKind>(1 + dice_.below(4)), key());
      if (one.kind == StepKind::kPut) {
        one = {one.kind, one.key, value(), type(), ttl_ms()};
        one.keeps_value = dice_.percent(15);
        one.keeps_life = one.ttl_ms == 0 && dice_.percent(15);
      }
      if (one.kind == StepKind::kDeletePrefix && dice_.percent(20)) one.key.clear();
      if (one.kind == StepKind::kGet || one.kind == StepKind::kDelete) one.end = range_end();
      if (one.kind == StepKind::kGet) one.number = static_cast<uint32_t>(dice_.below(3));
      one.returns_old = one.kind != StepKind::kGet && dice_.percent(30);
    }
    return all;
  }

  Dice& dice_;
  const KeyModel& model_;
};

void compare_keys(const KeyModel& model, const Store& store, const ListQuery& query) {
  require(store.keys() == model.keys.size(), "the number of keys is the model's");
  const ListPage page = store.list(query);
  size_t matches = 0;
  for (auto [name, record] : model.keys) {
    const std::optional<KeyView> found = store.get(name.first, name.second);
    require(found && found->record() == record, "a key is the model's");
    if (name.first != query.ns || !name.second.starts_with(query.prefix) || name.second <= query.after_key)
      continue;
    if (query.keys_only) record.value = Blob();
    if (matches < page.items.size())
      require(page.items[matches].key == name.second && page.items[matches].record == record,
              "a page lists the matching keys in order");
    ++matches;
  }
  require(page.items.size() == std::min(matches, query.limit) && page.more == (matches > query.limit),
          "a page ends at its limit");
}

void compare_changes(const KeyModel& model, const ChangeList& changes, const std::string& ns) {
  const auto record_of = [](const Item& item) {
    return item ? std::optional(item.view().record()) : std::nullopt;
  };
  std::map<std::string, std::optional<Record>> latest;
  Index revision;
  auto found = changes.begin();
  for (const KeyModel::Change& change : model.changes) {
    if (change.name.first != ns) continue;
    require(found != changes.end(), "watches get all changes that the model made");
    require(change.revision == revision || changes.after(revision) == found,
            "a watch resumes at the next revision");
    revision = change.revision;
    require(found->revision == revision && found->key() == change.name.second &&
                record_of(found->after) == change.record,
            "a change is the model's");
    require(record_of(found->before) == std::exchange(latest[change.name.second], change.record),
            "a change has what it replaced");
    ++found;
  }
  require(found == changes.end(), "watches get no other changes");
}

void compare_past(const std::map<KeyModel::Name, Record>& then, const Store& store, Index revision,
                  const ListQuery& query) {
  const ListRange bounds(query);
  const ListPage page = store.keys_at(query.ns, bounds.range(), revision).value().list(query);
  std::vector<KeyRecord> expected;
  std::vector<KeyRecord> listed;
  for (const auto& [name, record] : then) {
    if (name.first == query.ns && name.second.starts_with(query.prefix) && name.second > query.after_key)
      expected.push_back({name.second, record});
  }
  require(page.more == (expected.size() > query.limit), "a page of the past ends at its limit");
  expected.resize(std::min(expected.size(), query.limit));
  for (const ListItem& item : page.items) listed.push_back({item.key, item.record});
  require(listed == expected, "an old revision is as it was");
}

// The version rises at a random entry, or never.
void run_history(uint64_t seed) {
  Dice dice(seed);
  test::RestartedState state;
  KeyModel model;
  Writes writes(dice, model);
  std::map<Index, std::map<KeyModel::Name, Record>> past;
  const uint64_t raise_at = dice.percent(50) ? 0 : dice.below(40);
  for (uint64_t i = 0; i < 30; ++i) {
    if (i == raise_at) state.write(RaiseVersionOp{2});
    state.pass(dice.pause_ms(1));
    const WriteOp op = writes.next();
    const WriteResult expected = model.write(op, state.store.applied().next(), state.now.lease_ms);
    require(state.write(op) == expected, "the result is the model's");
    if (dice.percent(10)) state.restart();
    ListQuery query{writes.ns(), dice.percent(50) ? writes.key() : "", dice.percent(50) ? writes.key() : "",
                    1 + dice.below(4), dice.percent(30)};
    compare_keys(model, state.store, query);
    past[state.store.applied()] = model.keys;
    const auto& [revision, then] = *std::next(past.begin(), static_cast<int>(dice.below(past.size())));
    query.keys_only = false;
    compare_past(then, state.store, revision, query);
  }
  for (const std::string ns : {"n", "nn"}) compare_changes(model, state.store.change_log().of(ns), ns);
}

RC_GTEST_PROP(StoreModel, EveryWriteDoesWhatTheModelDoes, (uint64_t seed)) { run_history(seed); }

TEST(StoreModel, NoticesTheMutants) {
  for (const std::string_view mutant :
       {"kKeepExpired", "kExpireEarly", "kCompareFirstOfRange", "kForgetDeletion", "kForgetExpiryAtStart",
        "kForgetErasedRow", "kIgnoreExpected", "kKeepDeleted", "kReadPresentForPast", "kForgetHistoryRow"})
    EXPECT_TRUE(test::fails_with(mutant, run_history)) << mutant;
}

// Pages of any size together give the complete list, and only the last page says that there are no more.
RC_GTEST_PROP(StoreModel, PagesTogetherAreTheWholeList, ()) {
  Feeder feeder;
  const auto keys = *rc::gen::container<std::vector<std::string>>(
      rc::gen::nonEmpty(rc::gen::container<std::string>(rc::gen::element('a', 'b', 'c'))));
  std::set<std::string> model(keys.begin(), keys.end());
  for (const std::string& key : keys) feeder.put(key, "v");
  const std::string prefix = *rc::gen::element<std::string>("", "a", "ab", "c");
  std::erase_if(model, [&](const std::string& key) { return !key.starts_with(prefix); });
  const auto limit = *rc::gen::inRange<size_t>(1, 5);
  std::vector<std::string> listed;
  ListPage page;
  std::string cursor;
  do {
    page = feeder.store.list({"n", prefix, cursor, limit, true});
    RC_ASSERT(page.items.size() <= limit);
    for (const ListItem& item : page.items) {
      RC_ASSERT(item.record.value.empty());
      listed.push_back(item.key);
    }
    if (!listed.empty()) cursor = listed.back();
  } while (page.more);
  const std::vector<std::string> expected(model.begin(), model.end());
  RC_ASSERT(listed == expected);
}

// If everything is deleted, the size must be as at the start. Otherwise an empty store would fill up.
RC_GTEST_PROP(StoreModel, DeletingAllKeysFreesAllSpace, (uint64_t seed)) {
  Feeder feeder;
  const size_t empty = feeder.store.bytes();
  Dice dice(seed);
  const KeyModel model;
  for (int i = 0; i < 20; ++i) feeder.write(Writes(dice, model).next());
  for (const char* ns : {"n", "nn"}) feeder.write(BatchOp{ns, {}, {step(StepKind::kDeletePrefix, "")}, {}});
  RC_ASSERT(feeder.store.bytes() == empty);
  RC_ASSERT(feeder.store.keys() == 0U);
}

// ---- The hash.

std::string any_key() { return *rc::gen::element<std::string>("a", "ab", "abc", "b", "ba", "c"); }
std::string any_value() { return *rc::gen::element<std::string>("", "x", "y", "\xff"); }

// Random puts with few keys and values.
std::vector<PutOp> any_puts() {
  std::vector<PutOp> puts(*rc::gen::inRange<size_t>(1, 15));
  for (PutOp& put : puts)
    put = {"n", any_key(), Blob(any_value()), *rc::gen::element<std::string>("", "t"), {}};
  return puts;
}

uint64_t hash_after(const std::vector<PutOp>& puts) {
  Feeder feeder;
  for (const PutOp& put : puts) feeder.write(put);
  return feeder.store.hash();
}

RC_GTEST_PROP(StoreHash, TheSameEntriesGiveTheSame, (uint64_t seed)) {
  Feeder one;
  Feeder other;
  Dice dice(seed);
  const KeyModel model;
  for (int i = 0; i < 20; ++i) {
    const WriteOp op = Writes(dice, model).next();
    // A batch with branches has no idempotency key, since its response can't be stored.
    const auto* batch = std::get_if<BatchOp>(&op);
    const bool may_have_key = batch == nullptr || batch->branches.empty();
    const std::optional<IdempotencyKey> name =
        may_have_key && dice.percent(50) ? std::optional(key(std::to_string(i % 5))) : std::nullopt;
    RC_ASSERT(one.write(op, name) == other.write(op, name));
    RC_ASSERT(one.store.hash() == other.store.hash());
  }
}

// The last put is always visible in the result, so one of its parts is changed.
RC_GTEST_PROP(StoreHash, OneDifferentEntryGivesAnother, ()) {
  std::vector<PutOp> puts = any_puts();
  const uint64_t before = hash_after(puts);
  PutOp& last = puts.back();
  switch (*rc::gen::inRange(0, 5)) {
    case 0:
      last.value = Blob(std::string(last.value.view()) + "!");
      break;
    case 1:
      last.content_type += "!";
      break;
    case 2:
      last.key += "!";
      break;
    case 3:
      last.ns += "!";
      break;
    default:
      last.expected = Index{9999};
      break;
  }
  if (last.ns == "n!") last.ns = "m";
  RC_ASSERT(hash_after(puts) != before);
}

// The hash must change if bytes move between key, value, type and namespace.
TEST(StoreHash, DistinguishesNamespacesKeysAndValues) {
  const auto hash = [](PutOp put) { return hash_after({std::move(put)}); };
  EXPECT_NE(hash({"n", "ab", Blob("c"), "", {}}), hash({"n", "a", Blob("bc"), "", {}}));
  EXPECT_NE(hash({"n", "ab", Blob("c"), "", {}}), hash({"na", "b", Blob("c"), "", {}}));
  EXPECT_NE(hash({"n", "a", Blob("b"), "c", {}}), hash({"n", "a", Blob("c"), "b", {}}));
}

// If two keys swap their values, the total content is the same, but the hash must change.
TEST(StoreHash, SeesSwappedValues) {
  EXPECT_NE(hash_after({{"n", "a", Blob("1"), "", {}}, {"n", "b", Blob("2"), "", {}}}),
            hash_after({{"n", "a", Blob("2"), "", {}}, {"n", "b", Blob("1"), "", {}}}));
}

TEST(StoreHash, MovesWithEveryEntry) {
  Feeder feeder;
  const uint64_t before = feeder.store.hash();
  feeder.apply(EntryKind::kCommand, "nonsense");
  EXPECT_NE(feeder.store.hash(), before);
}

}  // namespace
}  // namespace patronus::store_model_test
