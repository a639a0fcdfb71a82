// The model's state at one revision, and the execution of one request on it. The model is a single node
// without disks, written from the manual. It uses nothing of core/state, and is slow wherever that is
// simpler.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/model/json.h"
#include "sim/model/permissions.h"
#include "sim/model/request.h"

namespace patronus::sim::model {

// The namespaces that only the generator writes to. It uses the last two only for applications.
inline constexpr std::array kSpaces{"shop", "shop-1", "redis", "redis-1", "etcd", "shop.etcd", "blog"};
inline constexpr int64_t kSharedHistoryBytes = 32 << 20;
inline constexpr const char* kUntyped = "application/octet-stream";

// With the kind, it is the type of a collection.
inline constexpr const char* kCollectionType = "application/x-redis-";
// A long string has its bytes in its only element, so that what lacks the elements of collections lacks them
// too.
inline constexpr const char* kLongStringType = "application/x-redis-string";

struct Element {
  int64_t number = 0;  // the arrival of a field, the position in a list, a score, or the id in a stream
  std::string name = {};
  std::string value = {};
  int64_t expires_ms = 0;  // of a field, in lease time; 0: never
  friend bool operator==(const Element&, const Element&) = default;
};
struct PendingEntry {
  std::string consumer;
  int64_t delivered_ms = 0;
  int64_t deliveries = 0;
  friend bool operator==(const PendingEntry&, const PendingEntry&) = default;
};
struct Consumer {
  int64_t seen_ms = 0;
  int64_t active_ms = -1;  // -1: never
  friend bool operator==(const Consumer&, const Consumer&) = default;
};
// Its number, count and times only decide whether a restore finds the stream unchanged.
struct ConsumerGroup {
  int64_t number = 0;
  int64_t last_delivered = 0;
  int64_t entries_read = 0;
  std::map<std::string, Consumer> consumers = {};
  std::map<int64_t, PendingEntry> pending = {};  // by id
  friend bool operator==(const ConsumerGroup&, const ConsumerGroup&) = default;
};
struct Key {
  std::string value = {};
  std::string type = kUntyped;
  int64_t expires_ms = 0;  // in lease time; 0: never
  int64_t lease = 0;
  int64_t created = 0;
  int64_t modified = 0;
  int64_t version = 0;
  std::vector<Element> elements = {};  // of a collection, in order
  int64_t added = 0;                   // fields or entries, since it was created
  int64_t last_id = 0;                 // of a stream
  std::map<std::string, ConsumerGroup> groups = {};

  bool is_long() const { return type == kLongStringType; }
  const std::string& bytes() const { return is_long() ? elements[0].value : value; }
  // As TYPE says it.
  std::string kind() const {
    return type.starts_with(kCollectionType) ? type.substr(type.rfind('-') + 1) : "string";
  }
  friend bool operator==(const Key&, const Key&) = default;
};
// What the elements count in a quota.
int64_t element_bytes(const Key& key);
struct Lease {
  int64_t ttl_ms = 0;
  int64_t expires_ms = 0;
  std::string creator = {};
  Rights scope = {};      // the creator's role and namespaces
  std::string home = {};  // the namespace in whose quota it counts
  friend bool operator==(const Lease&, const Lease&) = default;
};
struct Lock {
  int64_t lease = 0;
  int64_t fencing_token = 0;
  friend bool operator==(const Lock&, const Lock&) = default;
};
// A user, token, group, site, policy, or the settings of a namespace: the fields that its creator has sent,
// with defaults for the others.
struct Row {
  Json fields;
  int64_t created = 0;
  int64_t modified = 0;
  int64_t version = 0;
  friend bool operator==(const Row&, const Row&) = default;
};
using Keys = std::map<std::string, Key>;
using Rows = std::map<std::string, Row>;  // by id
// What the nodes say of a namespace. The model takes it from the log, and checks it.
struct Usage {
  int64_t bytes = 0;
  int64_t held_bytes = 0;  // of these, for locks and leases
  int64_t history_bytes = 0;
  int64_t oldest = 0;  // revision that can be read
  int64_t stored = 0;  // the same without compactions by clients, which may leave changes in the budget
  friend bool operator==(const Usage&, const Usage&) = default;
};
using Usages = std::map<std::string, Usage>;

// What imports have changed for etcd's clients in a namespace. Everything else in the model has log indexes.
struct Numbering {
  int64_t shown(int64_t revision) const;
  Key shown(Key key) const;
  Keys shown(Keys keys) const;
  // Of the last entry that has at most this revision.
  int64_t index_of(int64_t shown_revision) const;
  int64_t stored_lease(int64_t id) const;

  std::map<int64_t, int64_t> offsets;  // by the first index that has each
  std::map<int64_t, int64_t> renamed;  // the stored ids of leases, by those that clients use
  friend bool operator==(const Numbering&, const Numbering&) = default;
};

// Makes the namespaces of a name private while they have neither settings nor an application.
struct Closure {
  bool has_databases = false;
  bool admits_earlier_tokens = false;
  friend bool operator==(const Closure&, const Closure&) = default;
};

struct State {
  State() {
    for (const char* space : kSpaces) {
      spaces[space] = {};
      usage[space] = {};
    }
  }
  // ownership.cpp: a field of the settings that are in effect for the namespace; null if it has none.
  Json setting(const std::string& space, const std::string& name) const;
  Numbering numbering(const std::string& space) const {
    return numberings.contains(space) ? numberings.at(space) : Numbering();
  }

  std::map<std::string, Keys> spaces;
  Usages usage;
  Rows settings;      // the namespaces' own
  Rows applications;  // by name
  Rows groups;
  bool is_closed = false;  // the cluster has the version of closed_access.h
  std::map<std::string, Closure> closures;
  std::set<std::string> earlier_administrators;  // when it got that version
  std::map<std::string, Numbering> numberings;
  List cluster_settings{object()};  // those that are set, by version
  int64_t cluster_settings_modified = 0;
  std::map<int64_t, Lease> leases;
  std::map<std::string, Lock> locks;  // by "namespace/name"
  int64_t last_fencing_token = 0;
  Rows users;
  std::map<std::string, std::string> sessions;   // the user of each
  std::map<int64_t, std::string> devices;        // by revision: the session that has confirmed the login
  std::map<std::string, std::string> usernames;  // in lower case, with the user who has or had each
  Rows tokens;
  Rows personal_tokens;
  Rows sites;
  Rows policies;
  friend bool operator==(const State&, const State&) = default;
};

struct Change {
  int64_t revision = 0;
  std::string space;
  std::string key;
  std::optional<Key> before;
  std::optional<Key> after;
  bool may_lack_before = false;  // in the nodes' history
};
struct AuditRecord {
  int64_t revision = 0;
  std::string user;
  std::string action;
  std::string object;
  Json detail;
  int64_t wall_ms = 0;
};
// What has happened, in the order of revisions.
struct History {
  std::vector<Change> changes;
  std::vector<AuditRecord> audit;
  std::set<std::pair<std::string, int64_t>> clearings;             // namespaces and revisions
  std::map<std::pair<std::string, int64_t>, int64_t> compactions;  // the oldest revision that each has left
};

// What differs between worlds.
struct Rules {
  int64_t staleness_ms = 0;  // after this time, every node knows of a change of rights, or refuses to serve
  int64_t quota_bytes = 0;
  size_t users_per_page = 0;
  int64_t history_bytes = kSharedHistoryBytes;  // that namespaces share
  // Beyond these sizes, a write of all bytes, of some bytes or of bits makes a long string.
  size_t plain_string_bytes = SIZE_MAX;
  size_t plain_edited_bytes = SIZE_MAX;
  size_t plain_bitmap_bytes = SIZE_MAX;
  int64_t deleted_at_once = 256;  // a lease with more keys and locks may end late
  int64_t step_work = 200'000;    // of one step of a long write
};

// Thrown by an operation. Nothing that it has done takes effect.
struct Refusal {
  Response response;
};
[[noreturn]] void refuse(int status, const char* code, int64_t etag = 0);

struct Execution {
  State& state;
  const Request& request;
  const Credential& credential;
  const History& past;  // may reach beyond `revision`
  const Rules& rules;
  int64_t revision = 0;
  int64_t lease_ms = 0;
  Rank rank = Rank::kNobody;
  int64_t wall_ms = 0;       // of an entry
  int64_t began = 0;         // the latest revision when the request was sent
  bool is_entry = false;     // the request is in the log, at `revision`
  bool sees_grants = false;  // of a read: its caller began as an administrator
  int64_t lag_ms = 0;        // of a read: how much later than `lease_ms` it may happen
  int64_t node_wall_ms = 0;  // of a request without an entry: when its node checked it
  // What a node chooses for a new object: its id, a lock's fencing token, a token's time. For the cluster's
  // settings the number is 1 if the node has checked the request against an earlier version, and for a
  // compaction if an earlier one has named the revision.
  std::string chosen_id = {};
  int64_t chosen_number = 0;
  History done = {};
  int64_t script_ms = 0;  // the lease time at which the leader ran the request's scripts
  std::function<const State&(int64_t revision)> state_at = nullptr;
  const Usages* usage_afterwards = nullptr;  // of an entry
  int64_t latest = 0;                        // of a read: the revision when its response arrived
  std::string creator = {};                  // of the entry's new token, as its node saw it
  Json planned = {};                         // the fields of plan() that the entry tells
  std::set<std::string> held = {};  // namespaces in which nothing ends, since a large request is under way
  bool is_long_write = false;       // the Redis request is large, and runs in steps

  bool has_arg(const std::string& name) const { return request.args.contains(name); }
  // Empty or 0 if it is missing. Quotes around a number don't count.
  std::string arg(const std::string& name) const { return has_arg(name) ? request.args.at(name) : ""; }
  int64_t number_arg(const std::string& name) const;

  // A node checks and completes some requests before it logs them, by any state since they were sent.
  // `prepare` does that, or refuses. Its result must agree with the entry; other fields become anything() if
  // several states fit and differ in them.
  Json plan(Json (*prepare)(const State&, const Request&)) const;

  const Key* find(const std::string& space, const std::string& name) const;
  // False for a key of an earlier revision that has changed since.
  bool is_present(const std::string& space, const std::string& name, const Key& key) const {
    return find(space, name) != nullptr && find(space, name)->modified == key.modified;
  }
  // The keys as they were at an earlier revision, or else as they are; nullopt if that is compacted.
  std::optional<Keys> keys_at(const std::string& space, int64_t at_revision) const;
  // Takes the content, expiry and lease from `key`, and sets its revisions.
  const Key& put(const std::string& space, const std::string& name, Key key);
  bool erase(const std::string& space, const std::string& name);
  void put_row(Rows& rows, const std::string& id, Json fields) const;
  void end_lease(int64_t id);
  // leases.cpp: with the caller's scope.
  void start_lease(int64_t id, int64_t ttl_ms);
  // Refuses a caller who may not renew the lease, or end it.
  void check_scope(int64_t id, bool ends) const;
  // Records the action if the caller ends this lease, or one of its locks, by force.
  void audit_if_forced(int64_t id, std::string action, std::string object);
  // Removes the keys and leases whose time is over, except these leases.
  void expire(const std::set<int64_t>& overdue_leases = {});
  void audit(std::string action, std::string object, Json detail = Json(""));

  // The time that is left until `expires_ms`, in units of `unit_ms`, after `rounding_ms` were added.
  Json time_left(int64_t expires_ms, int64_t unit_ms, int64_t rounding_ms) const;
  // The page that `limit` and `_after` select from items with their ids, which are in the list's order.
  Json page(const std::vector<std::pair<std::string, Json>>& items, size_t limit_max = 100) const;
};

struct Operation {
  std::string_view action;
  Response (*run)(Execution&);
  bool is_stale = false;         // by default it reads what the node has, which may be older than the request
  bool is_checked_again = true;  // the caller's rights count at the revision of the write too
};
std::span<const Operation> key_operations();
std::span<const Operation> lease_operations();
std::span<const Operation> etcd_operations();
std::span<const Operation> etcd_import_operations();
std::span<const Operation> account_operations();
std::span<const Operation> factor_operations();
std::span<const Operation> personal_token_operations();
std::span<const Operation> table_operations();
std::span<const Operation> namespace_operations();
std::span<const Operation> cluster_operations();
std::span<const Operation> application_operations();
Response run_redis(Execution& run);

// rights.cpp: what a user or token may do, whether or not its session or time has ended.
Rights rights_of(const State& state, const Credential& credential);
// The status that refuses the caller; 0: the caller may do everything that the request names.
int refusal_of(const Rights& rights, const Request& request);
// The namespaces that a request names, except those of locks that it depends on.
std::set<std::string> spaces_of(const Request& request);

// A key as the HTTP API lists it, and as etcd's API does.
Json http_item(const std::string& name, const Key& key, bool with_value = true);
Json etcd_item(const std::string& name, const Key& key, bool with_value = true);
// Whether the key is in the range of an etcd request.
bool is_in_range(const Json& request, const std::string& key);
Json audit_item(const AuditRecord& record);
// The HTTP API writes a lease's id in 16 hexadecimal digits.
std::string lease_text(int64_t id);
int64_t lease_number(const std::string& text);

}  // namespace patronus::sim::model
