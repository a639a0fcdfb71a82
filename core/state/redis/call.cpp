#include "core/state/redis/call.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/number_text.h"
#include "core/state/kv/collections/field_ends.h"
#include "core/state/kv/collections/stream_rows.h"
#include "core/state/kv/leases/leases.h"
#include "core/state/redis/holdings.h"

namespace patronus::redis {
namespace {

struct CommandFailure {
  std::string error;
};

// The letters of notify-keyspace-events, by ValueType.
constexpr std::string_view kEventGroups = "$hslzt";
// The work of storing a key, and of throwing an exception.
constexpr uint64_t kStoreWork = 60;
constexpr uint64_t kFailureWork = 200;

}  // namespace

void fail(std::string_view error) { throw CommandFailure{std::string(error)}; }

void fail_too_large(size_t bytes_max) {
  fail("ERR string exceeds maximum allowed size (" + std::to_string(bytes_max) + " bytes)");
}

void fail_subcommand(const Call& c, std::string_view command) {
  fail("ERR unknown subcommand or wrong number of arguments for '" + std::string(c[1]) + "'. Try " +
       std::string(command) + " HELP.");
}

Ranks Ranks::between(int64_t first, int64_t last, size_t size) {
  const auto count = static_cast<int64_t>(size);
  first = std::max<int64_t>(first < 0 ? count + first : first, 0);
  last = std::min(last < 0 ? count + last : last, count - 1);
  return first > last ? Ranks{} : Ranks{static_cast<size_t>(first), static_cast<size_t>(last) + 1};
}

bool Object::has_ended(std::string_view payload) const {
  const int64_t time_ms = ended_ms == 0 ? 0 : TimedPayload::of(payload).time_ms;
  return time_ms != 0 && time_ms <= ended_ms;
}

Call::Call(Overlay& overlay, const Context& its_context, std::string& reply)
    : keys(overlay),
      context(its_context),
      out(reply, context.protocol),
      reply_(reply),
      meter_(keys.has_state() ? &keys.state().meter() : nullptr) {
  // A read must show an expired key until a log entry has passed its expiry time, because a later read on
  // another node may still show it.
  keys.set_horizon(context.is_in_log && !MUTANT(kKeepExpired) ? context.now.lease_ms : 0);
  out.set_short_reals(is_redis_74());
}

void Call::execute(Words args) {
  const Overlay::Mark mark = keys.mark();
  const size_t reply_at = reply_.size();
  const auto undo = [&] {
    keys.roll_back(mark);
    reply_.resize(reply_at);
  };
  try {
    run(args);
  } catch (const CommandFailure& failure) {
    undo();
    spend(kFailureWork);
    out.error(failure.error);
  } catch (...) {
    undo();
    throw;
  }
}

void Call::run(Words args) {
  words_ = args;
  command_ = find_command(args);
  spend(limits::kRedisFindWork + args.size());
  if (command_ == nullptr || command_->since > context.version) fail(unknown_command(args, context.version));
  if (!command_->takes(args.size())) fail(wrong_word_count(command_->name));
  if (command_->has(kReads) || command_->has(kWrites)) {
    ns_ = space(command_->has(kShared) ? 0 : context.database,
                command_->has(kWrites) ? Action::kWrite : Action::kRead);
  }
  adds_ = adds_ || command_->has(kAdds);
  command_->run(*this);
}

int64_t Call::integer(size_t at, std::string_view error) const {
  const std::optional<int64_t> number = exact_number(words_[at]);
  if (!number) fail(error);
  return *number;
}

size_t Call::at_least(int64_t least, size_t at, std::string_view error) const {
  const int64_t number = integer(at, error);
  if (number < least) fail(error);
  return static_cast<size_t>(number);
}

double Call::real(size_t at, std::string_view error) const {
  const std::optional<double> number = real_number(words_[at]);
  if (!number) fail(error);
  return *number;
}

int64_t Call::database(size_t at) const {
  const int64_t number = integer(at);
  if (number < INT32_MIN || number > INT32_MAX)
    fail("ERR value is out of range, value must between -2147483648 and 2147483647");
  if (number < 0 || number >= limits::kRedisDatabases) fail("ERR DB index is out of range");
  return number;
}

bool Call::permits(std::string_view ns, Action action) const {
  if (ns == context.open_space) return !ns.empty();
  if (!keys.has_state()) throw NeedsState{};
  if (const FixedRights* rights = context.fixed_rights)
    return std::ranges::contains(action == Action::kRead ? rights->readable : rights->writable, ns);
  if (namespace_fault(ns)) return false;
  return !context.who || keys.state().registry().permits(*context.who, action, ns) ||
         (context.is_in_log && MUTANT(kNoGrantCheckAtApply));
}

std::string Call::space(int64_t database, Action action) const {
  std::string ns = redis_database(context.application, database);
  if (!permits(ns, action)) fail(kNoRightToKey);
  return ns;
}

Value Call::find(std::string_view ns, std::string_view key) {
  spend(limits::kRedisFindWork, key.size());
  Value value = key.empty() ? Value() : keys.find(ns, key);
  if (!value.elements.by_end.empty()) {
    check_time_of_script(ns, value);
    if (value.elements.ended_by(ended_ms(value)) == value.elements.size()) value = {};
  }
  ++(value ? hits_ : misses_);
  if (context.notes_reads && command_ != nullptr && !command_->has(kWrites) && ns == ns_ && !key_fault(key))
    reads.push_back({static_cast<uint8_t>(context.database), std::string(key)});
  return value;
}

int64_t Call::ended_ms(const Value& value) const {
  if (value.elements.by_end.empty()) return 0;
  const CollectionHead head = CollectionHead::of(value.item.view().head);
  const int64_t now_ms =
      context.is_in_log || !keys.has_state() ? context.now.lease_ms : keys.state().lease_ms();
  return head.first_time_ms != 0 && head.first_time_ms <= now_ms - head.epoch_ms ? now_ms - head.epoch_ms : 0;
}

// A script's entry is applied after the script's time. It must not see a field that has expired in between,
// since a read may have missed that field already. The error differs from what the script has got, so the
// script runs again. The hashes that it has written itself were checked then.
void Call::check_time_of_script(std::string_view ns, const Value& value) const {
  if (!context.is_in_log || !keys.has_state()) return;
  const KeyView entry = value.item.view();
  const std::optional<Hold>& hold = keys.state().space(ns).hold;
  const CollectionHead head = CollectionHead::of(entry.head);
  if (head.first_time_ms == 0 || !entry.mod_revision || (hold && hold->revision == entry.mod_revision))
    return;
  const int64_t state_ms = hold ? hold->lease_ms : keys.state().lease_ms();
  if (value.elements.ended_by(state_ms - head.epoch_ms) > value.elements.ended_by(ended_ms(value)))
    fail("TRYAGAIN a field has expired during the script");
}

Object Call::open(std::string_view key, ValueType type, Value value) const {
  if (!value) return {key, type};
  const KeyView entry = value.item.view();
  if (entry.type != type) fail(kWrongType);
  const int64_t ended = ended_ms(value);
  return {key,
          type,
          true,
          CollectionHead::of(entry.head),
          std::move(value.elements),
          entry.expires_lease_ms,
          entry.lease,
          ended};
}

size_t Call::length(const Object& object) const {
  return context.version >= protocol::kConsumerGroups ? length_of(object.type, object.elements)
                                                      : object.size();
}

int64_t Call::end_of(const KeyView& entry) const {
  return entry.lease ? Leases(keys.state()).end_of(entry) : entry.expires_lease_ms;
}

void Call::put(std::string_view ns, const KeyView& content, Collection elements) {
  if (const auto fault = new_key_fault(content.key)) fail("ERR this key can't be stored: " + *fault);
  if (content.value.size() > limits::kWideValueBytesMax) fail_too_large(limits::kWideValueBytesMax);
  spend(kStoreWork, content.key.size() + (content.blob != nullptr ? 0 : content.value.size()));
  if (keys.has_state() && wants_key_events(keys.state()) && !keys.find(ns, content.key))
    notify(ns, 'n', "new", content.key);
  KeyView changed = content;
  changed.create_revision = changed.mod_revision = {};
  keys.put(ns, content.key, {Item(changed), std::move(elements)});
}

bool Call::erase(std::string_view key) {
  if (!find(key)) return false;
  spend(kStoreWork);
  keys.put(ns_, key, {});
  return true;
}

void Call::save(Object& object, std::string_view event) {
  const bool ends = object.empty() && object.type != ValueType::kStream;
  if (ends) {
    erase(object.key);
  } else {
    if (object.head.id == 0) object.head.id = keys.new_collection_id();
    object.head.size = length(object);
    object.head.bytes = object.elements.cost();
    if (object.type == ValueType::kHash && context.version >= protocol::kFieldExpiry)
      object.head.note_field_times(object.elements);
    const std::string head = object.head.encoded();
    spend(kStoreWork);
    put({.key = object.key,
         .content_type = content_type_of(object.type),
         .expires_lease_ms = object.expires_lease_ms,
         .lease = object.lease,
         .type = object.type,
         .head = head},
        object.elements);
  }
  if (!event.empty()) notify(kEventGroups[static_cast<size_t>(object.type)], event, object.key);
  if (ends) notify('g', "del", object.key);
}

void Call::replace(Object& object, std::string_view event) {
  if (!object.empty()) {
    save(object, event);
  } else if (erase(object.key)) {
    notify('g', "del", object.key);
  }
  number(object.size());
}

void Call::notify(std::string_view ns, char group, std::string_view event, std::string_view key) {
  if (!keys.has_state() || !wants_key_events(keys.state())) return;
  keys.news().push_back(
      {News::Kind::kKeyEvent, std::string(ns), std::string(key), std::string(event), group});
}

void Call::spend(uint64_t work, size_t bytes) {
  const Work more = std::min(work, limits::kRedisWorkMax + 1) + bytes / limits::kRedisBytesPerWork;
  work_ += more;
  if (work_ > context.work_max) throw TooMuchWork{};
  if (meter_ != nullptr) meter_->add(more);
}

// In version 2, an element that can't be stored may end the command with another error first.
void Call::expect_changes(size_t elements) {
  const Work work = elements * limits::kRedisChangeWork;
  if (work_ + work > context.work_max && context.version >= protocol::kWorkAllowances) spend(work);
}

void Call::text(std::string_view bytes) {
  spend(1, bytes.size());
  out.text(bytes);
}

size_t Call::random_below(size_t bound) {
  // Only the leader knows which numbers earlier commands have drawn.
  if (!keys.has_state()) throw NeedsState{};
  if (!random) random.emplace(context.seed);
  return random->next() % bound;
}

bool Call::has_turn(std::string_view queue, size_t clients) {
  if (clients == 0) return false;
  if (!context.waiter || context.waiter->overtakes || MUTANT(kPopOutOfTurn)) return true;
  const std::vector<Waiter> first = first_waiters(keys.state(), ns_, queue, clients);
  spend(first.size() * limits::kRedisFindWork);
  return first.size() < clients || std::ranges::contains(first, *context.waiter);
}

Object Call::open_to_pop(std::string_view key, ValueType type) {
  Value value = find(key);
  if (value && value.item.view().type != type && context.waiter && is_waiting(keys.state(), *context.waiter))
    return {key, type};
  return open(key, type, std::move(value));
}

void Call::wait_for(Words queues, int64_t timeout_ms) {
  if (context.may_wait && queues.size() > limits::kRedisWaitKeysMax)
    fail("ERR a command waits for at most " + std::to_string(limits::kRedisWaitKeysMax) + " keys");
  if (context.may_wait) wait = Wait{{queues.begin(), queues.end()}, timeout_ms};
  out.null_array();
}

}  // namespace patronus::redis
