// Versions of what nodes send to each other, of the log's content, and of what apply() does with it. A node
// speaks all from kOldest to the one that it names in its hello. The cluster's version is part of the state
// (Store::version), and rises only once every member speaks the next one (core/node/upgrade.h).
#pragma once

#include <cstdint>

namespace patronus::protocol {

using Version = uint16_t;

inline constexpr Version kOldest = 1;  // that this program understands
inline constexpr Version kNewest = 4;  // that this program speaks
static_assert(kNewest <= UINT8_MAX, "a command in the log has one byte for it");

// The first release counted from 4 up to this. Its hello has another layout, so its nodes are never taken for
// those of a later release with the same number.
inline constexpr Version kLastOfFirstRelease = 7;

// The version that brought each change. Release 0.3.0 has version 3, so new changes get the next one.
inline constexpr Version kComparison = 2;         // nodes compare their states
inline constexpr Version kRestoredLifetimes = 2;  // a restore keeps keys that expire or have a lease
inline constexpr Version kAccessInDatabase = 2;   // the dashboard's database has the tokens
inline constexpr Version kQuotaByGrowth = 2;      // a full quota refuses only growth, and has a reserve
inline constexpr Version kLogReports = 2;         // nodes compare their logs
inline constexpr Version kRefusals = 2;           // a node tells a copy or a revoked node why it is refused
inline constexpr Version kNamespaces = 2;         // settings, grants and a history for each namespace; groups
inline constexpr Version kWideKeys = 2;           // keys of any bytes, longer keys and larger values
inline constexpr Version kReplicas = 2;           // nodes that follow the log without being members
inline constexpr Version kSiteDetails = 2;        // tags, coordinates and maintenance; imports
inline constexpr Version kPathSelection = 2;      // apply() selects the path of each policy
inline constexpr Version kClusterSettings = 2;    // settings, weights and secrets that the cluster shares
inline constexpr Version kCollections = 2;        // collections, and Redis commands as they are in the log
inline constexpr Version kEtcdClients = 2;        // compaction; tokens with an etcd namespace or certificates
inline constexpr Version kInvitations = 2;        // and the audit log names whose sessions were ended
inline constexpr Version kCompanyLogin = 2;       // factors, and accounts of an OpenID Connect provider
inline constexpr Version kWorkAllowances = 3;     // an entry of Redis commands says how much work it may do
inline constexpr Version kBackupTargets = 3;      // the cluster stores the targets of its archive
inline constexpr Version kWideWindows = 3;        // many later writes of a node can overtake one that waits
inline constexpr Version kPreparedRestores = 3;   // the last entry of a restore only switches to the keys
inline constexpr Version kRestoredSettings = 3;  // a restore brings the settings of namespaces that have none
inline constexpr Version kPartialRestores = 3;   // a restore may replace only some namespaces
inline constexpr Version kActivity = 3;        // nodes ask each other what applications do; scripts are timed
inline constexpr Version kTokenHosts = 3;      // a token names the hosts at which it passes the login
inline constexpr Version kScriptSwitch = 3;    // a setting turns scripts off
inline constexpr Version kEmailClaims = 3;     // a provider's address may be in another claim
inline constexpr Version kEvictionByAge = 3;   // Eviction::kOldest
inline constexpr Version kUnknownCosts = 3;    // a line's cost may be unknown
inline constexpr Version kAuditedValues = 3;   // records of sites and policies have old and new values
inline constexpr Version kUnscopedLeases = 3;  // any writer ends a lease of version 1 without private keys
inline constexpr Version kApplications = 3;    // applications own namespaces, tokens and login rules
inline constexpr Version kBalancers = 3;       // enrolled load balancers; invitations with a kind and a count
inline constexpr Version kEvents = 3;          // a history of findings, and notifications of them
inline constexpr Version kSortedRuns = 3;      // the checkpoint store appends rows instead of replacing them
inline constexpr Version kLongStrings = 3;     // a long value of Redis is stored in parts
inline constexpr Version kBitmaps = 3;         // and the commands of HyperLogLog
inline constexpr Version kConsumerGroups = 3;  // of streams
inline constexpr Version kLargeElements = 3;   // an element of a collection may take several rows
inline constexpr Version kLongWrites = 3;      // a write may be staged in pieces, and take several entries
inline constexpr Version kScriptTimes = 3;     // an application has a time limit for its scripts
inline constexpr Version kLargeBatches = 3;    // a batch may have more steps, and delete any number of keys
inline constexpr Version kSiteRouting = 3;     // networks, agents, policies from a tag; larger tables
inline constexpr Version kReservedQuota =
    4;  // a long write reserves quota; audit records and revocations need none
inline constexpr Version kOwnQuotaRestores = 4;  // a snapshot fits the quota under which it was taken
inline constexpr Version kLinkProbes = 4;        // members probe their links to each other
inline constexpr Version kMergedSegments = 4;    // the archive merges the small segments of each hour
inline constexpr Version kFastFailover = 4;      // the setting failover
inline constexpr Version kRedis74 = 4;           // the commands, options and replies of Redis 7.4
inline constexpr Version kFieldExpiry = 4;       // a field of a hash may have a time to live
inline constexpr Version kSteppedCommands = 4;  // a command whose data is too much for an entry runs in steps
inline constexpr Version kEtcdImports = 4;      // an import raises revisions, and keeps leases apart
inline constexpr Version kUsernames = 4;        // each user has a name for applications
inline constexpr Version kPersonalTokens = 4;   // and records of the use of applications
inline constexpr Version kLoginConditions = 4;  // rules by method, network and second factor; HTTPS upstreams
inline constexpr Version kAuditedAccess = 4;    // records of access have the change itself, with names
inline constexpr Version kAcmeOptions = 4;      // ACME by DNS-01, and with external account binding
inline constexpr Version kUplinks = 4;          // lines without a fixed address, tunnels, and second choices
inline constexpr Version kWholeRemovals =
    4;  // invitations end with their user, and locks with their application

}  // namespace patronus::protocol
