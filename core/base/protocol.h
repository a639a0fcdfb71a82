// Versions of what nodes send to each other, of the log's content, and of what apply() does with it. The
// cluster's version is part of the state (Store::version), and rises only once every member speaks the next
// one (core/node/upgrade.h).
#pragma once

#include <cstdint>

namespace patronus::protocol {

using Version = uint16_t;

// Of stored data. A new cluster's log begins at this version too.
inline constexpr Version kOldest = 1;
// Of the previous release. A peer must speak it, and a cluster must reach it before it serves clients.
inline constexpr Version kPrevious = 4;
inline constexpr Version kNewest = 5;  // that this program speaks
static_assert(kNewest <= UINT8_MAX, "a command in the log has one byte for it");

// The released changes that apply() and the readers of stored data distinguish. This list is closed: a new
// change declares its constant in the header of its subject.
inline constexpr Version kComparison = 2;         // nodes compare their states
inline constexpr Version kRestoredLifetimes = 2;  // a restore keeps keys that expire or have a lease
inline constexpr Version kAccessInDatabase = 2;   // the dashboard's database has the tokens
inline constexpr Version kQuotaByGrowth = 2;      // a full quota refuses only growth, and has a reserve
inline constexpr Version kNamespaces = 2;         // settings, grants and a history for each namespace; groups
inline constexpr Version kWideKeys = 2;           // keys of any bytes, longer keys and larger values
inline constexpr Version kReplicas = 2;           // nodes that follow the log without being members
inline constexpr Version kSiteDetails = 2;        // tags, coordinates and maintenance; imports
inline constexpr Version kPathSelection = 2;      // apply() selects the path of each policy
inline constexpr Version kCollections = 2;        // collections, and Redis commands as they are in the log
inline constexpr Version kEtcdClients = 2;        // compaction; tokens with an etcd namespace or certificates
inline constexpr Version kInvitations = 2;        // and the audit log names whose sessions were ended
inline constexpr Version kCompanyLogin = 2;       // factors, and accounts of an OpenID Connect provider
inline constexpr Version kWorkAllowances = 3;     // an entry of Redis commands says how much work it may do
inline constexpr Version kWideWindows = 3;        // many later writes of a node can overtake one that waits
inline constexpr Version kPreparedRestores = 3;   // the last entry of a restore only switches to the keys
inline constexpr Version kRestoredSettings = 3;  // a restore brings the settings of namespaces that have none
inline constexpr Version kPartialRestores = 3;   // a restore may replace only some namespaces
inline constexpr Version kActivity = 3;        // nodes ask each other what applications do; scripts are timed
inline constexpr Version kEvictionByAge = 3;   // Eviction::kOldest
inline constexpr Version kUnknownCosts = 3;    // a line's cost may be unknown
inline constexpr Version kAuditedValues = 3;   // records of sites and policies have old and new values
inline constexpr Version kUnscopedLeases = 3;  // any writer ends a lease of version 1 without private keys
inline constexpr Version kApplications = 3;    // applications own namespaces, tokens and login rules
inline constexpr Version kBalancers = 3;       // enrolled load balancers; invitations with a kind and a count
inline constexpr Version kEvents = 3;          // a history of findings, and notifications of them
inline constexpr Version kLongStrings = 3;     // a long value of Redis is stored in parts
inline constexpr Version kBitmaps = 3;         // and the commands of HyperLogLog
inline constexpr Version kConsumerGroups = 3;  // of streams
inline constexpr Version kLargeElements = 3;   // an element of a collection may take several rows
inline constexpr Version kLongWrites = 3;      // a write may be staged in pieces, and take several entries
inline constexpr Version kLargeBatches = 3;    // a batch may have more steps, and delete any number of keys
inline constexpr Version kSiteRouting = 3;     // networks, agents, policies from a tag; larger tables
inline constexpr Version kReservedQuota =
    4;  // a long write reserves quota; audit records and revocations need none
inline constexpr Version kOwnQuotaRestores = 4;  // a snapshot fits the quota under which it was taken
inline constexpr Version kRedis74 = 4;           // the commands, options and replies of Redis 7.4
inline constexpr Version kFieldExpiry = 4;       // a field of a hash may have a time to live
inline constexpr Version kSteppedCommands = 4;  // a command whose data is too much for an entry runs in steps
inline constexpr Version kEtcdImports = 4;      // an import raises revisions, and keeps leases apart
inline constexpr Version kUsernames = 4;        // each user has a name for applications
inline constexpr Version kPersonalTokens = 4;   // and records of the use of applications
inline constexpr Version kLoginConditions = 4;  // rules by method, network and second factor; HTTPS upstreams
inline constexpr Version kAuditedAccess = 4;    // records of access have the change itself, with names
inline constexpr Version kUplinks = 4;          // lines without a fixed address, tunnels, and second choices
inline constexpr Version kWholeRemovals =
    4;  // invitations end with their user, and locks with their application

}  // namespace patronus::protocol
