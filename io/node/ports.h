// What the driver needs from the world. Production implements it with libuv and files, the simulator with its
// own network, disk and clock. Calls return at once; results arrive later through calls of the driver.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/base/types.h"
#include "core/node/effect.h"
#include "core/node/event.h"
#include "core/wal/extents.h"
#include "core/wal/format.h"
#include "io/base/backup_requests.h"
#include "io/base/values/address.h"
#include "io/base/web_request.h"
#include "io/contract/settings/live_settings.h"
#include "io/protocols/auth/passwords/password_job.h"
#include "io/storage/history/query.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus {
namespace archive {
struct Job;
}

// Identifies a byte stream. The driver assigns the number and never reuses it.
using ConnId = uint64_t;

enum class ListenPort : uint8_t { kPeer, kHttp, kRedis, kEtcd, kSentinel };

// The other end of an accepted stream.
struct Remote {
  std::string ip;          // without a port; empty if there is no network
  bool secure = false;     // the stream is encrypted
  bool lacks_tls = false;  // it isn't, although it came to the port for HTTPS
  // Of a certificate that a client of etcd has shown: the token that it names, and the name of its key.
  std::string token = {};
  std::string key = {};
  uint16_t port = 0;
  bool is_at_etcd_port = false;  // where HTTP has only the paths of etcd
  uint16_t local_port = 0;
  bool is_at_public_port = false;  // where /metrics is refused
};

class Ports {
 public:
  virtual ~Ports() = default;

  virtual Now now() = 0;

  // The core gets this event next (null: it starts); then, these were its effects. Only recordings need that.
  virtual void before_event(Now, const Event*) {}
  virtual void after_event(const Effects&) {}

  // Opens a stream to "host:port"; the name is resolved now. Driver::dialled() or ended() follows. If the
  // name has several addresses, those that refuse are skipped. `attempt` counts the dials since one last led
  // to a node, and selects the address to begin with.
  virtual void dial(ConnId conn, const std::string& address, size_t attempt) = 0;
  // Looks up all current addresses of a name; Driver::looked_up() follows. At most one look-up runs at a
  // time.
  virtual void look_up(const Address&) {}
  // Sends requests to the process that copies this node's database off site. Returns false if there is none.
  [[nodiscard]] virtual bool ask_backup(const backup::Requests&) { return false; }
  // Driver::archive_job_done() follows, and before that perhaps reports of progress.
  virtual void run_archive_job(archive::Job&&) {}
  // Nobody needs the present jobs of this lane any more. Their results may still come.
  virtual void cancel_archive_jobs(uint32_t) {}
  // Writes bytes and returns how many were sent at once. Driver::written() reports the rest as it is sent.
  virtual size_t write(ConnId conn, std::string&& bytes) = 0;
  // Bytes queued that the kernel has not taken yet.
  virtual size_t backlog(ConnId conn) const = 0;
  // Closes the stream after writing what is queued. The driver hears no more of it.
  virtual void close(ConnId conn) = 0;
  // Closes the stream at once, and drops and frees what is queued.
  virtual void reset(ConnId conn) { close(conn); }
  virtual void pause_reading(ConnId conn, bool pause) = 0;
  // Stops accepting connections on this listener; open streams continue.
  virtual void stop_listening(ListenPort listen_port) = 0;
  // True if a client connected within limits::kDrainFirstRequest that the driver doesn't know yet, because
  // its TLS handshake is still running.
  virtual bool has_arrivals(ListenPort) const { return false; }
  // The node id that the other end's certificate proves; nullopt without TLS.
  virtual std::optional<NodeId> proven_identity(ConnId) const { return std::nullopt; }
  // The name of the key in that certificate (io/services/cluster/records/node_keys.h); empty without TLS.
  virtual std::string proven_key(ConnId) const { return ""; }

  // Writes and syncs; Driver::log_written() follows. At most one write runs at a time. A failure stops the
  // process.
  virtual void write_log(wal::Write&& write) = 0;

  // This entry is committed and on this disk. Stores that soon, without a sync, for RaftOptions::committed.
  virtual void note_commit(const EntryId&) {}
  // Log segments before this one are no longer needed.
  virtual void compact_log(uint64_t first_kept_segment) = 0;
  // Reads entries of the log back; Driver::log_read() follows. At most one read runs at a time.
  virtual void read_log(const wal::Extent& extent) = 0;
  // Writes a piece of a checkpoint to the checkpoint store. Driver::checkpoint_taken() follows; for the last
  // piece, only when the whole checkpoint is durable. At most one piece is pending. If the disk is full this
  // waits; any other failure stops the process.
  virtual void checkpoint(Checkpoint&& piece) = 0;

  // Writes a piece to the dashboard's database. Driver::projected() follows, or a database_report() that the
  // database is lost. At most one piece is pending, and none before the database was reported open.
  virtual void project(Project&& piece) = 0;

  // Writes the state from the checkpoint store to a snapshot for other nodes, which replaces the previous
  // one. Driver::snapshot_made() follows.
  virtual void make_transfer_copy() = 0;
  // Reads a part of the last transfer copy; Driver::part_read() follows.
  virtual void read_part(SendPart&& wanted) = 0;
  // Writes a part of the snapshot that this node receives, and deletes parts of any other.
  // Driver::part_kept() follows.
  virtual void keep_part(SnapshotPart&& part) = 0;
  // All parts of this snapshot are written: makes it durable and restarts the process from it.
  virtual void install_snapshot(const Snapshot& snapshot) = 0;

  // Writes the state from the checkpoint store to a snapshot that this node keeps.
  // Driver::snapshot_answered() follows. At most one runs at a time.
  virtual void make_snapshot(uint64_t ticket) = 0;
  // Driver::snapshot_answered() follows. Returns false if too many queries are waiting.
  [[nodiscard]] virtual bool query_snapshots(SnapshotQuery&& query) = 0;

  // Asks this node's history; Driver::history_answered() follows. Returns false if there is none, or if too
  // many queries are waiting.
  [[nodiscard]] virtual bool query_history(history::Query&&) { return false; }

  // The data directory can't be trusted: quarantines it and restarts the process with an empty one, to
  // rebuild as a member of its cluster. The node processes no further event.
  virtual void quarantine(const Quarantine& wanted) = 0;

  // The old cluster is lost and this node continues alone as the new one: records that and restarts the
  // process.
  virtual void force_new_cluster(const ClusterId& cluster) = 0;

  // Hashes or verifies a password; Driver::password_done() follows. Returns false if too many are waiting.
  [[nodiscard]] virtual bool hash_password(auth::PasswordJob&& job) = 0;

  // Sends a request to another server; Driver::fetched() follows. Returns false if too many are waiting.
  [[nodiscard]] virtual bool fetch(WebRequest&&) { return false; }
  // Replaces the note about the outage that this node has reported, and stores it soon.
  virtual void note_outage(std::string&&) {}
  // The note that an earlier process has left; empty if there is none. Call it before note_outage().
  virtual std::string noted_outage() const { return ""; }

  // Sends a message to the process for scripts with this number, which the first message starts. Its messages
  // come to Driver::script_said(); if it ends or can't start, Driver::scripts_ended() follows.
  virtual void tell_scripts(uint64_t, std::string&&) {}
  // Kills that process. The driver hears no more of it, and never uses its number again.
  virtual void end_scripts(uint64_t) {}

  // Calls Driver::wake() at this time at the latest. Replaces the time requested before.
  virtual void wake_at(Instant at) = 0;

  // The settings by which the node works differ from the last ones, at first from its own.
  virtual void settings_changed(const LiveSettings&) {}

  // Writes a log line for the operator.
  virtual void log(const Notice& notice) = 0;
  // The graceful shutdown (Driver::drain) is complete; the process may end.
  virtual void drained() = 0;
  // The node can't continue; the process ends.
  virtual void stop(const std::string& reason) = 0;
};

}  // namespace patronus
