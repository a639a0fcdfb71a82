// The functions of the public header, in terms of the HTTP API.
#include "io/client/include/patronus/client.h"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <stop_token>
#include <thread>

#include "io/base/json/utf8.h"
#include "io/base/limits.h"
#include "io/client/connections.h"
#include "io/client/event_stream.h"
#include "io/client/leases.h"
#include "io/contract/accounts/sessions.h"
#include "io/contract/keys/keys.h"
#include "io/contract/keys/locks.h"

namespace patronus {
namespace {

using client::to;
using std::chrono::milliseconds, std::chrono::seconds, std::chrono::steady_clock;

constexpr size_t kWatchBacklogBytesMax = 8 * limits::kMiB;  // above this, a watch stops reading
constexpr size_t kKeyInUrlBytesMax = 2 * limits::kKiB;      // percent-encoding may triple it
constexpr Duration kWatchSilenceMax = limits::kWatchProgressInterval + seconds(1);
constexpr seconds kLockPollMax{4};
constexpr seconds kLeaseEndMax{5};          // timeout for revoking a lease; afterwards it just expires
constexpr std::chrono::years kWaitMax{10};  // so that no time overflows

steady_clock::time_point deadline_after(milliseconds wait) {
  return steady_clock::now() + std::min<milliseconds>(wait, kWaitMax);
}

// Keys that can't be part of a URL are read and written with a batch request.
bool fits_in_url(std::string_view name) {
  return !name.empty() && name != "." && name != ".." && name.size() <= kKeyInUrlBytesMax &&
         !name.contains('\0') && json::is_valid_utf8(name);
}

contract::Batch batch_of_one(const char* op, std::string_view key) {
  return {.then = {{op, contract::AnyBytes::of(key)}}};
}

contract::BatchResult only_result(client::HttpReply&& reply) {
  return client::Answer<contract::BatchResults>(std::move(reply)).result.results.at(0);
}

// Rejects 0, which the HTTP API would take for "never expires".
int64_t ttl_seconds(seconds ttl) {
  if (ttl.count() <= 0) throw Client::Error("invalid_argument", "a time to live must be positive");
  return ttl.count();
}

Client::Entry entry_of(const contract::KeyContent& content) {
  return {content.key.bytes(), content.value.bytes(), content.mod_revision.value, content.type};
}

}  // namespace

Client::Client(Options options) : timeout_(options.timeout) {
  connections_ = std::make_shared<Connections>(std::move(options));
}

Client Client::with_timeout(milliseconds timeout) const {
  Client copy = *this;
  copy.timeout_ = timeout;
  return copy;
}

std::optional<Client::Entry> Client::find(std::string_view key) const {
  if (!fits_in_url(key)) {
    auto request =
        to(contract::kRunBatch, connections_->name_space()).with(batch_of_one("get", key)).repeatable();
    const contract::BatchResult result = only_result(connections_->call(request, deadline_after(timeout_)));
    return result.found == true ? std::optional(entry_of(result)) : std::nullopt;
  }
  auto request = client::to_key_named(contract::kGetKey, connections_->name_space(), std::string(key));
  request.response = nullptr;  // the body is the raw value, not JSON
  client::HttpReply response = connections_->call(request, deadline_after(timeout_), "key_not_found");
  if (!client::is_success(response)) return std::nullopt;
  if (!response.header("x-patronus-type").empty())
    return entry_of(contract::from_json<contract::WholeKey>(response.body));
  std::string etag(response.header("etag"));
  std::erase_if(etag, [](char c) { return c < '0' || c > '9'; });
  return Entry{std::string(key), std::move(response.body), ValueCodec<Revision>::decode(etag).value_or(0)};
}

Client::Listing Client::list(std::string_view prefix) const {
  const auto deadline = deadline_after(timeout_);
  Listing listing;
  std::string cursor;
  do {
    auto request =
        to(contract::kListKeys, connections_->name_space()).query("limit", "1000").query("prefix", prefix);
    if (!cursor.empty()) request.query("cursor", cursor).query("revision", std::to_string(listing.revision));
    const client::Answer<contract::KeyPage> page(connections_->call(request, deadline));
    for (const contract::ListedKey& item : page->items) listing.entries.push_back(entry_of(item));
    if (cursor.empty()) listing.revision = page->revision.value;
    cursor = page->cursor;
  } while (!cursor.empty());
  return listing;
}

Client::Revision Client::set_bytes(std::string_view key, std::string bytes, const Expiry& expiry) const {
  if (!fits_in_url(key)) return batch(Batch().set(key, bytes, expiry)).value_or(0);
  auto request =
      to(contract::kPutKey, connections_->name_space(), std::string(key)).query("lease", expiry.lease_);
  if (expiry.ttl_) request.query("ttl_seconds", std::to_string(ttl_seconds(*expiry.ttl_)));
  request.content_type =
      json::is_valid_utf8(bytes) ? "text/plain; charset=utf-8" : "application/octet-stream";
  request.body = std::move(bytes);
  return client::Answer<contract::WrittenKey>(connections_->call(request.once(), deadline_after(timeout_)))
      .result.mod_revision.value;
}

bool Client::remove(std::string_view key) const {
  auto request = to(contract::kRunBatch, connections_->name_space()).with(batch_of_one("delete", key)).once();
  return only_result(connections_->call(request, deadline_after(timeout_))).deleted > 0U;
}

std::optional<Client::Revision> Client::batch(const Batch& batch) const {
  contract::Batch body;
  for (const auto& [kind, name, value, number, expiry] : batch.steps_) {
    const auto key = contract::AnyBytes::of(name);
    if (kind == Batch::Kind::kSet) {
      body.then.push_back({"put", key, contract::AnyBytes::of(value), "",
                           expiry.ttl_ ? ttl_seconds(*expiry.ttl_) : 0, expiry.lease_});
    } else if (kind == Batch::Kind::kRemove) {
      body.then.push_back({"delete", key});
    } else if (kind == Batch::Kind::kIfValue) {
      // An empty field would be left out.
      body.compare.push_back({key, "value", "=", {value.empty() ? R"("")" : ""}, json::base64_encode(value)});
    } else {
      body.compare.push_back(
          {key, kind == Batch::Kind::kIfHeld ? "lock" : "mod_revision", "=", {std::to_string(number)}});
    }
  }
  const auto [response, maybe_applied] = connections_->ask(
      to(contract::kRunBatch, connections_->name_space()).with(body).once(), deadline_after(timeout_));
  if (client::is_success(response))
    return client::Answer<contract::BatchResults>(response).result.revision.value;
  const std::string code = client::problem_of(response).code;
  if (code == "compare_failed" || code == "lock_not_held") return std::nullopt;
  throw Connections::error_of(response, maybe_applied);
}

// A background thread reads the event stream into `changes`, and next() removes them from there.
struct Client::Watch::State {
  void add(const std::vector<client::WatchEvent>& events, const std::stop_token& stop) {
    std::unique_lock guard(mutex);
    for (const client::WatchEvent& event : events) {
      if (event.name != "put" && event.name != "delete") continue;
      changes.push_back(
          {entry_of(contract::from_json<contract::KeyEvent>(event.data)), event.name == "delete"});
      bytes += bytes_of(changes.back());
    }
    changed.notify_all();
    changed.wait(guard, stop, [this] { return bytes <= kWatchBacklogBytesMax; });
  }
  void follow(const client::Question& request, const std::stop_token& stop) {
    const std::stop_callback cancel(stop, [this] { router->end_by(steady_clock::now()); });
    client::EventStream stream([&](uint64_t, const auto& events) { add(events, stop); });
    const auto refusal = client::follow_watch(*router, request, stream, true, [&](bool has_heard) {
      if (has_heard) heard = steady_clock::now();
      return !stop.stop_requested();
    });
    const std::scoped_lock guard(mutex);
    if (refusal) end = Connections::error_of(*refusal);
    changed.notify_all();
  }
  static size_t bytes_of(const Change& change) {
    return sizeof change + change.key.size() + change.value.size();
  }

  Client owner;
  std::unique_ptr<client::Router> router = owner.connections_->new_router(client::kFirstAttemptTimeout);
  std::atomic<steady_clock::time_point> heard = steady_clock::now();
  std::mutex mutex = {};  // guards the next four members
  std::condition_variable_any changed = {};
  std::deque<Change> changes = {};
  size_t bytes = 0;
  std::optional<Error> end = {};
  std::jthread thread = {};
};

void Client::Watch::End::operator()(State* state) const { delete state; }

Client::Watch Client::watch(std::string_view prefix, Revision from) const {
  // This request gets the current revision, and also checks that the client may read the keys.
  auto first =
      to(contract::kListKeys, connections_->name_space()).query("limit", "1").query("keys_only", "1");
  const client::Answer<contract::KeyPage> present(connections_->call(first, deadline_after(timeout_)));
  auto request = to(contract::kWatchKeys, connections_->name_space()).query("prefix", prefix);
  request.query("from_revision", std::to_string(from != 0 ? from : present->revision.value + 1)).patience =
      kWatchSilenceMax;
  Watch watch;
  watch.state_.reset(new Watch::State{*this});
  watch.state_->thread = std::jthread(
      [state = watch.state_.get(), request](const std::stop_token& stop) { state->follow(request, stop); });
  return watch;
}

std::optional<Client::Change> Client::Watch::next(milliseconds wait) {
  State& state = *state_;
  const auto given_up = [&] {
    return state.heard.load() + kWatchSilenceMax + std::min<milliseconds>(state.owner.timeout_, kWaitMax);
  };
  const auto deadline = deadline_after(wait);
  // If the watch is already unavailable, wait until the deadline for it to recover instead of throwing at
  // once.
  const bool was_given_up = steady_clock::now() >= given_up();
  std::unique_lock guard(state.mutex);
  while (!state.changed.wait_until(
      guard, was_given_up ? deadline : std::min<steady_clock::time_point>(deadline, given_up()),
      [&] { return !state.changes.empty() || state.end; })) {
    if (steady_clock::now() >= given_up())
      throw Error("unavailable", "no node is serving the watch, so keys may have changed");
    if (steady_clock::now() >= deadline) return std::nullopt;
  }
  if (state.changes.empty()) throw Error(*state.end);
  Change change = std::move(state.changes.front());
  state.changes.pop_front();
  state.bytes -= State::bytes_of(change);
  state.changed.notify_all();
  return change;
}

struct Client::Lease::State {
  // For a lease without a lock, `lock.name` is empty.
  State(Client maker, client::HeldLock lock, seconds time_to_live)
      : owner(std::move(maker)),
        held(std::move(lock)),
        ttl(time_to_live),
        renewer(owner.connections_->new_router(
                    std::min<Duration>(client::renewal_timeout(ttl), 2 * client::kFirstAttemptTimeout)),
                ttl, held.since, [this](client::Router& router) {
                  return held.name.empty() ? client::renew_lease(router, held.lease)
                                           : client::renew_lock(router, held);
                }) {}

  Client owner;
  client::HeldLock held;
  seconds ttl;
  client::Renewer renewer;
};

void Client::Lease::End::operator()(State* state) const {
  const Client owner = state->owner;
  const client::Question end = client::end_of_lease(state->held.lease);
  delete state;
  (void)owner.connections_->ask(end, deadline_after(std::min<milliseconds>(owner.timeout_, kLeaseEndMax)));
}

bool Client::Lease::is_held() const {
  return state_ && !state_->renewer.is_lost() &&
         client::LockClock::now() < state_->renewer.renewed() + milliseconds(state_->ttl) * 3 / 4;
}

uint64_t Client::Lock::fencing_token() const { return state_->held.token; }

Client::Expiry::Expiry(const Lease& lease) : lease_(lease.state_->held.lease) {}

Client::Batch& Client::Batch::if_held(const Lock& lock) {
  return add({Kind::kIfHeld, lock.state_->held.name, {}, lock.fencing_token()});
}

Client::Lease Client::lease(seconds ttl) const {
  const auto deadline = deadline_after(timeout_);
  auto grant = to(contract::kGrantLease).with({ttl_seconds(ttl)}).repeatable();
  client::HeldLock held{"", "", 0, client::LockClock::now()};
  held.lease = client::Answer<contract::Lease>(connections_->call(grant, deadline)).result.id;
  Lease lease;
  lease.state_.reset(new Lease::State(*this, std::move(held), ttl));
  return lease;
}

std::optional<Client::Lock> Client::lock(std::string_view name, seconds wait, seconds ttl) const {
  if (!fits_in_url(name))
    throw Error("invalid_argument", "'" + std::string(name) + "' is not a valid name for a lock");
  wait = std::clamp<seconds>(wait, seconds(0), kWaitMax);
  const auto deadline = deadline_after(timeout_) + wait;
  auto held = client::acquire_lock(
      [&](const client::Question& request) -> client::HttpReply {
        return connections_->ask(request, std::min(deadline, deadline_after(timeout_) + request.patience))
            .reply;
      },
      connections_->name_space() + "/" + std::string(name), seconds(ttl_seconds(ttl)), wait, kLockPollMax);
  if (!held && client::problem_of(held.error()).code == "lock_held") return std::nullopt;
  if (!held) throw Connections::error_of(held.error());
  Lock lock;
  lock.state_.reset(new Lease::State(*this, *std::move(held), ttl));
  return lock;
}

std::optional<Client::Lock> Client::campaign(std::string_view name, std::string_view candidate, seconds wait,
                                             seconds ttl) const {
  std::optional<Lock> won = lock(name, wait, ttl);
  if (won && !batch(Batch().if_held(*won).set(name, candidate, *won))) won.reset();
  return won;
}

std::optional<Client::User> Client::check_session(std::string_view access_token) const {
  if (!client::is_plain_token(access_token)) return std::nullopt;
  auto request = to(contract::kGetMe).without_token();
  request.headers = {"Authorization: Bearer " + std::string(access_token)};
  const client::Answer<contract::Me> me(connections_->ask(request, deadline_after(timeout_)).reply);
  if (me.status != 200 && me.status != 401 && me.status != 403) throw Connections::error_of(me);
  // A user who lacks a required second factor may do nothing but add one.
  if (!me->user || !me->session || me->user->lacks_factor) return std::nullopt;
  return User{me->user->id, me->user->email, me->user->name, me->user->role, me->user->groups};
}

}  // namespace patronus
