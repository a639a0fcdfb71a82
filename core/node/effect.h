// Effects: what the core asks the driver to do. The driver executes them in order. An effect with `after`
// waits until that write is on disk; this alone makes everything "durable before visible".
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/types.h"
#include "core/node/message.h"
#include "core/node/requests/request.h"
#include "core/raft/base.h"
#include "core/raft/entry.h"
#include "core/raft/output.h"
#include "core/snapshot/snapshot.h"
#include "core/state/checkpoint.h"
#include "core/state/news.h"
#include "core/state/rows.h"

namespace patronus {

// Rows for the dashboard's database (database_copy.h). All pieces from one with `begins` to one with
// `end` are one transaction. The answer is Projected, or a DatabaseReport that the database is lost. The next
// piece follows only after the answer.
struct Project {
  uint64_t opening = 0;  // of the database that it is for; any other one ignores it
  bool begins = false;
  bool all = false;       // with `begins`: the rows that follow are all that there are
  std::vector<Row> rows;  // without a value: the key was deleted
  std::optional<Base> end;
};

// Log entries up to this one are no longer needed on disk.
struct CompactLog {
  Index through;
};

// Read this entry back from disk, with those around it. The answer is LogRead; one read runs at a time.
struct ReadLog {
  Index wanted;
};

// Make a snapshot from the checkpoint store, for SendPart. It replaces the previous one. The answer is
// SnapshotMade.
struct MakeSnapshot {};
// Send the peer the part that starts at `offset`, or tell it that this node doesn't have the snapshot.
struct SendPart {
  NodeId to;
  Snapshot snapshot;
  uint64_t offset = 0;
};
// Write a part of the snapshot that is being fetched. Parts of any other snapshot are deleted. The answer is
// PartWritten.
struct WritePart {
  SnapshotPart part;
};
// All parts are written: make them durable, and restart the process from that state.
struct InstallSnapshot {
  Snapshot snapshot;
};

// Send to a peer. Without a link to it, the message is dropped.
struct Send {
  NodeId to;
  Message message;
  PersistId after;
};

// The response to a client's request. Each request gets exactly one.
struct Reply {
  RequestId request;
  Answer answer;
  PersistId after;
};

enum class NoticeKind : uint8_t {
  kBootstrapped,
  kRole,
  kLeaderKnown,
  kLeaderLost,
  kTransferLeadership,  // leadership is being transferred
  kOperator,            // an operator asked for something important, or should know about it
  kSetupToken,          // no user exists yet; this token creates the first one
  kStateTransfer,       // a snapshot is transferred between nodes
  kFaultyPeer,          // an unknown node, or a message that can't be right
  kUnreached,           // a peer couldn't be reached for a while, and why
  kReached,             // it can be reached again
  kName,                // what the DNS name of the nodes resolves to
  kNameFault,           // it can't be resolved, or has too many addresses
  kCheckpointFault,     // the state's checkpoint store is damaged
  kVersion,             // the cluster's version has risen
  kDivergence,          // states of nodes differ, or an entry is malformed
  kDatabase,            // the dashboard's database was filled, or can't be used
  kLoginFailed,         // somebody gave a wrong password or setup token
  kAudit,               // what a user or an administrator did; every node that applies it logs it
  kFailed,              // a client's request could not be served
  kSlow,                // a client's write took long
  kSettings,            // the node works by other settings
  kScripts,             // a process for scripts has ended, or was ended
};

// A line for the log. Correctness never depends on it.
struct Notice {
  NoticeKind kind = NoticeKind::kRole;
  std::string text;
  std::string x_request_id = {};  // of the client's request that caused it; empty: none
};

// The node can't continue: the driver logs the reason and stops the process.
struct Stop {
  std::string reason;
};

// The cluster has removed this node: the driver logs the reason and stops the process. The data directory is
// no longer needed.
struct Removed {
  std::string reason;
};

// This node's data directory must not be used any more: the driver quarantines it, and restarts the process
// with an empty one.
struct Quarantine {
  std::string reason;
  ClusterId cluster;  // that will admit this node again
  // Instead of being empty, the new directory gets the state, the log and the promises that are in memory.
  bool saves_state = false;
};

// Close the link to that peer and dial again, to learn which process is there now.
struct Redial {
  NodeId peer;
};

// A message for a process for scripts (scripts/messages.h), which the first one starts.
struct TellScripts {
  uint64_t process = 0;
  std::string message;
};
// Kill it.
struct EndScripts {
  uint64_t process = 0;
};

// What an applied entry tells subscribers.
struct Announce {
  std::vector<News> news;
};

using Effect = std::variant<Persist, Checkpoint, Project, CompactLog, MakeSnapshot, SendPart, WritePart,
                            InstallSnapshot, Send, Reply, Notice, Stop, Removed, Quarantine, Redial,
                            TellScripts, EndScripts, Announce, ReadLog>;

class Effects final : public RaftOutput {
 public:
  template <typename... Parts>
  void emplace_back(Parts&&... parts) {
    list_.emplace_back(std::forward<Parts>(parts)...);
  }
  void push_back(Effect effect);
  void push_front(Effect effect);
  auto begin() { return list_.begin(); }
  auto end() { return list_.end(); }
  auto begin() const { return list_.begin(); }
  auto end() const { return list_.end(); }
  Effect& front() { return list_.front(); }
  bool empty() const { return list_.empty(); }
  size_t size() const { return list_.size(); }
  size_t capacity() const { return list_.capacity(); }
  void clear();

  void persist(Persist&& write) override;
  void send(const NodeId& to, RaftMessage&& message, PersistId after) override;
  void notice(RaftNotice kind, std::string text) override;

 private:
  std::vector<Effect> list_;
};

}  // namespace patronus
