// Events: everything that a node learns. The same events at the same times always have the same effects.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/protocol.h"
#include "core/base/time.h"
#include "core/base/types.h"
#include "core/node/message.h"
#include "core/node/requests/request.h"
#include "core/raft/timeouts.h"

namespace patronus {

// How a node identifies itself to its peers.
struct PeerIdentity {
  NodeId id;
  Incarnation incarnation;
  ClusterId cluster_id;  // zero: it belongs to none and has no data
  std::string peer_address;
  std::string api_address;
  std::string version;
  // It has lost its data and waits for its cluster, which is `cluster_id` if that is known.
  bool rebuilds = false;
  uint64_t boot = 0;                               // how often a process has started with this data directory
  uint64_t process = 0;                            // distinguishes processes of the same disk epoch
  protocol::Version protocol = protocol::kNewest;  // the highest it speaks
  std::vector<ClusterId> former{};                 // lost clusters that its cluster continues
  uint64_t epoch = 0;                              // of its disk; 0: not told
  std::vector<uint64_t> processes{};               // that have started in this disk epoch
  bool is_replica = false;                         // it never becomes a member (replica_feed.h)

  friend bool operator==(const PeerIdentity&, const PeerIdentity&) = default;
};

enum class LinkEnd : uint8_t { kGoodbye, kEndOfFile, kReset, kRefused, kTimeout, kProtocol };

// This node can send to the peer from now on.
struct LinkUp {
  PeerIdentity peer;
};
struct LinkLost {
  NodeId peer;
  LinkEnd how = LinkEnd::kReset;
};
// The peer's process has ended: its connections closed in both directions, and its machine refused a new one
// at once. A hint, not a proof.
struct PeerGone {
  NodeId peer;
  bool on_purpose = false;  // it said goodbye first
};
struct PeerMessage {
  NodeId from;
  Incarnation incarnation;
  Message message;
  bool is_from_replica = false;
};
// The write with this id, and all before it, are on disk.
struct WriteDone {
  PersistId id;
  Duration took{};
};
// The last piece of a checkpoint was written. If it was the final one, the checkpoint is durable.
struct CheckpointTaken {
  bool is_lost = false;  // a checkpoint of all rows has found the disk full, and must be written again
};
// The answer to ReadLog: consecutive entries, among them the wanted one, or why there are none.
struct LogRead {
  std::vector<Entry> entries;
  std::string failure = {};
};
// The database took the last piece. If it was the final one, the transaction is committed.
struct Projected {
  uint64_t opening = 0;
};
// The state of the dashboard's database, as its thread reports it.
enum class DatabaseState : uint8_t {
  kOpened,   // it is open, with unknown content, and must be filled
  kIntact,   // it works
  kDamaged,  // it can't be used; a new one is being created
  kLags      // its disk is full, or another process holds its lock: it is behind, which does no harm
};
struct DatabaseReport {
  DatabaseState state = DatabaseState::kIntact;
  uint64_t opening = 0;  // Number of this opening of the database. Results for earlier openings are ignored.
  std::string reason;    // if it is not intact
};
// The snapshot for other nodes was made, or making it failed.
struct SnapshotMade {
  std::optional<Snapshot> snapshot;
  std::string failure;
};
// The checkpoint store turned out to be damaged when it was copied.
struct CheckpointDamaged {
  std::string reason;
};
// The part of the fetched snapshot that starts at `offset` was written, or writing it failed.
struct PartWritten {
  uint64_t offset = 0;
  std::string failure;
};
// Node `by`, which this node has dialled, says that this node's cluster was abandoned and continues as
// cluster `goes_on_as`, without this node.
struct ClusterAbandoned {
  NodeId by;
  ClusterId goes_on_as;
};
// Another node connected and identified itself; or its last connection closed.
struct JoiningNodeCame {
  PeerIdentity joining_node;
};
struct JoiningNodeLeft {
  NodeId joining_node;
};
// The result of the search for the configured peers.
struct PeersSought {
  // What the search waits for, as text. With a DNS name: empty once every address is known to belong to a
  // linked node, to this node, or to nobody. With a list: says which addresses lead to the same node.
  std::string waits_for;
  // This node's own address is in the list, and was counted as another node.
  bool lists_itself = false;
  // Describes another running node that uses this node's id; empty if there is none.
  std::string namesake;

  friend bool operator==(const PeersSought&, const PeersSought&) = default;
};
// Start or stop draining. A draining node is unready, transfers leadership, and doesn't accept it.
struct Drain {
  bool on = true;
};
// Settings of the running node have changed.
struct Retune {
  Timeouts timeouts;
  uint8_t leader_priority = 0;  // with kLeaderZonePriority in the preferred zone
  bool is_canary = false;       // it leaves leadership to others

  friend bool operator==(const Retune&, const Retune&) = default;
};
// A message of a process for scripts (scripts/messages.h).
struct ScriptSaid {
  uint64_t process = 0;
  std::string message;
};
struct ScriptsEnded {
  uint64_t process = 0;
  std::string why;
};
// A turn of the event loop has ended: send what waits for that (RaftOptions::waits_for_flush).
struct Flush {};
// Time has passed, and the event loop has turned.
struct Wake {};

// Reports are frequent and cheap events: nothing is due after one, so they take effect with the next other
// event.

// How a component outside the core is.
struct ComponentReport {
  std::string component;
  bool ok = true;
  std::string text = {};  // why it fails; if it is ok, a remark, usually empty
};
// A write to the log has begun. WriteDone says how long it took.
struct LogWriteBegan {};
// How many bytes the log can still take if the disk is full; nullopt if it isn't full.
struct LogRoom {
  std::optional<size_t> left;
};
// Something needs an early checkpoint, or an early copy in the dashboard's database.
struct CopyWanted {
  bool in_database = false;
};
// A request used this session, so it must not idle out.
struct SessionUsed {
  std::string id;
};
// The archive lacks the entries after this one, so the log keeps them. nullopt: it needs none.
struct ArchivedThrough {
  std::optional<Index> index;
  std::vector<Index> needed = {};  // entries that it waits for, since they have left memory

  friend bool operator==(const ArchivedThrough&, const ArchivedThrough&) = default;
};
// The node's limit of memory, and the pools outside the core (memory/budget.h).
struct MemoryHeld {
  size_t limit = 0;
  size_t clients = 0;
  size_t tracking = 0;
  size_t scripts = 0;
  size_t verification = 0;
  size_t measured = 0;  // of the process and those for scripts, just now; 0: not measured
};
// The free space of the disk with the log.
struct DiskFree {
  size_t bytes = 0;
};
// Files of the data directory have disappeared under this process, or are back.
struct FilesLost {
  enum class Place : uint8_t {
    kUsable,
    kUnwritable,  // for this process; the next one may find it otherwise
    kOtherDisk,   // the path leads to another file system now, so nothing may be written there
  };
  std::string what;  // empty: they are back
  Place place = Place::kUsable;
};
using Report = std::variant<ComponentReport, LogWriteBegan, LogRoom, CopyWanted, SessionUsed, ArchivedThrough,
                            MemoryHeld, DiskFree, FilesLost>;

using Event =
    std::variant<LinkUp, LinkLost, PeerGone, JoiningNodeCame, JoiningNodeLeft, PeersSought, ClusterAbandoned,
                 PeerMessage, WriteDone, CheckpointTaken, Projected, DatabaseReport, SnapshotMade,
                 CheckpointDamaged, PartWritten, ClientWrite, ClientRead, ClientTransfer, Drain, Report, Wake,
                 Flush, Retune, ScriptSaid, ScriptsEnded, LogRead>;

}  // namespace patronus
