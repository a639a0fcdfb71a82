// Passes events to the core and performs its effects. Production and the simulator use the same driver, each
// with its own ports (ports.h). It holds effects until the write that they depend on is on disk, batches log
// writes, and serves peers and clients. Single-threaded; the owner calls flush() after each burst of calls.
#pragma once

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/node/boot.h"
#include "core/node/node.h"
#include "core/wal/format.h"
#include "core/wal/segment_index.h"
#include "io/node/activity/activity.h"
#include "io/node/gateway/gateway.h"
#include "io/node/http/http_server.h"
#include "io/node/metrics/metrics.h"
#include "io/node/peers/links.h"
#include "io/node/ports.h"
#include "io/programs/driver/busy_heartbeats.h"
#include "io/programs/driver/gate.h"
#include "io/services/cluster/status/node_status.h"
#include "io/services/etcd/rpc/server.h"

#include "io/services/history/recorder.h"
#include "io/services/redis/server.h"
#include "io/services/services.h"

namespace patronus {

struct DriverOptions {
  Boot boot;
  std::string version;
  std::vector<PeerAddress> peers;
  std::optional<Address> peers_name;  // used instead of `peers`
  bool may_be_listed = false;         // one of `peers` may be this node, see Config
  wal::Position log_position;
  std::vector<wal::SegmentInfo> log_segments;
  wal::Extents log_extents;
  size_t segment_bytes = limits::kWalSegmentBytes;
  Duration request_timeout{};
  bool advertises_https = false;  // boot.api_address speaks HTTPS
  OwnSettings settings;           // its election timeout and heartbeat interval are taken from `boot`
  std::string zone;
  api::JoinSettings joins;
  std::vector<auth::ClusterSecret> secrets;
  ClientLimits clients;
  std::string web_directory;  // Config::web_directory
  std::string ctl_command;    // Config::ctl_command
  api::ArchiveOptions archive;
  redis::Options redis;
  std::string etcd_address;        // at which gRPC clients reach this node; empty if it serves none
  bool needs_no_password = false;  // Config::needs_no_password
};

class Driver final : private PeerLinks::Listener,
                     private Dispatcher::Listener,
                     private Gateway::Core,
                     private api::DutyHost {
 public:
  Driver(DriverOptions options, Ports& ports);
  ~Driver() override = default;
  Driver(const Driver&) = delete;
  Driver& operator=(const Driver&) = delete;

  void start();

  // A stream was accepted. Returns 0 if it is refused.
  ConnId accepted(ListenPort listen_port, const Remote& remote);
  // The listener for Redis or etcd clients was opened, or with port 0 closed. Clients reach it at `address`.
  void serve_at(ListenPort listen_port, const Address& address);
  void dialled(ConnId conn);
  // How far a dial is, for the log if it fails: for example "10.0.0.1:7443: connection refused".
  void dial_progress(ConnId conn, const std::string& text) { links_.dial_progress(conn, text); }
  // The result of Ports::look_up().
  void looked_up(NameAnswer&& answer);
  void received(ConnId conn, std::string_view bytes);
  // The other end sends no more; it may still read.
  void end_of_input(ConnId conn);
  // The stream has ended, or could not be opened.
  void ended(ConnId conn, LinkEnd how);
  void written(ConnId conn, size_t bytes);
  void password_done(auth::PasswordDone&& done);
  void fetched(const WebAnswer& answer);
  // For Ports::tell_scripts(). `why` is for the log.
  void script_said(uint64_t process, std::string&& message);
  void scripts_ended(uint64_t process, std::string why);
  // The last write of Ports::write_log() is on disk; it took this long.
  void log_written(Duration took);
  // True if the disk has no room for the next segment of the log; false once it has room again.
  void log_is_full(bool full);
  // From then on the node accepts no entries, until it is told that the files are back.
  void files_lost(FilesLost lost);
  // The result of Ports::read_log().
  void log_read(LogRead&& read);
  // The last piece given to Ports::checkpoint() was taken. For `is_lost`, see CheckpointTaken.
  void checkpoint_taken(bool is_lost = false);
  // The current checkpoint waits for disk space. A node that shuts down doesn't wait for it.
  void checkpoint_waits() { checkpoint_waits_ = true; }
  // The last piece given to Ports::project(), for the dashboard's database, was taken.
  void projected(const Projected& done);
  void database_report(DatabaseReport&& report);
  // The result of Ports::make_transfer_copy(), a snapshot for other nodes.
  void snapshot_made(SnapshotMade&& made);
  // Copying the checkpoint store showed that it is corrupt.
  void checkpoint_damaged(std::string&& reason);
  // The result of Ports::read_part(); `bytes` is empty if there is no such snapshot.
  void part_read(const SendPart& wanted, std::string&& bytes);
  void part_kept(PartWritten&& kept);
  // The result of Ports::make_snapshot() or query_snapshots(), for an HTTP request.
  void snapshot_answered(SnapshotAnswer&& answer);
  void wake();
  // Call this in the middle of long work, so that a leader doesn't seem dead. It doesn't use the node.
  void show_progress() { busy_heartbeats_.check(ports_.now().mono); }
  // Sends and writes what the calls since the last flush have produced, and sets the next wake-up.
  void flush();

  // Starts a graceful shutdown. The node is unready at once and transfers leadership. After `grace`, in which
  // load balancers notice, it accepts no more requests. When the pending ones are answered, it says goodbye
  // to its peers and calls Ports::drained().
  void drain(Duration grace);
  // Drains the node without stopping it, or ends that (`on` is false). Returns false if the node is already
  // shutting down or leaving the cluster.
  bool drain_for_operator(bool on, const std::string& by) override;

  // The node's settings were read again: what they say, and what has come of it.
  void reload(OwnSettings own, std::vector<auth::ClusterSecret> secrets);
  void note_reload(api::ReloadOutcome outcome);
  auth::ClusterSecrets& secrets() { return secrets_; }

  // `list` is the list of revoked certificates in DER form, served at /pki/ca.crl (404 if it is empty). `pem`
  // has all lists in PEM form, for joining nodes.
  void publish_revocations(std::string list, std::string pem) {
    services_.cluster.revocations = std::move(list);
    services_.cluster.revocations_pem = std::move(pem);
  }

  // The latest report of the process that copies this node's database off site.
  void set_backup(backup::Report&& report);
  // The result or the progress of Ports::run_archive_job().
  void archive_job_done(archive::JobResult&& result);

  // Values for the process metrics; the owner refreshes them.
  void set_process_figures(const ProcessFigures& figures);

  // Boot::worker works. `remark` is for the status, usually empty. Call this at least every
  // kEngineSilenceMax.
  void worker_ran(std::string_view remark);
  api::BundledService& bundled() { return *services_.bundled; }
  // What this node has measured since the last call, for its history. Call it once a second. `loop_delay`:
  // how late the event loop was.
  [[nodiscard]] std::vector<history::Record> take_history(Duration loop_delay);
  // The result of Ports::query_history().
  void history_answered(const history::Answer& answer);

  // What is held in memory for pending work. All values are 0 when nothing is pending.
  struct Kept {
    size_t requests = 0;       // pending in the core or the gateway
    size_t http_requests = 0;  // and those of Redis clients
    size_t http_bytes = 0;
    size_t effects = 0;  // waiting for a log write
  };
  Kept kept() const {
    return {std::max(node_.unanswered(), gateway_.unanswered()),
            dispatcher_.unanswered() + redis_.unanswered(), clients_.held_bytes() + dispatcher_.held_bytes(),
            gate_.held() + to_write_.size()};
  }

  const Node& node() const override { return node_; }
  const Metrics& metrics() const { return metrics_; }
  bool stopped() const { return stopped_; }
  // This node has stopped because it was removed from the cluster.
  bool removed() const { return removed_ && stopped_; }

  // This node has stopped because another running node has its data directory.
  bool is_copy() const { return is_copy_; }

  // Submits a write that no client waits for.
  void submit(WriteOp&& op, Duration patience);

 private:
  // PeerLinks::Listener
  PeerIdentity own_identity() const override { return node_.identity(); }
  bool may_send_to(const PeerIdentity& peer, const Message& message) const override {
    return node_.may_send_to(peer, message);
  }
  ConnId new_conn(ListenPort listen_port) override;
  // The node may bootstrap once the search for peers is complete. It must never see a complete search without
  // the peer that completed it. So LinkUp comes before the new search state, which flush() reports, and
  // LinkLost after it.
  void on_link_up(const PeerIdentity& peer) override {
    // Not for a peer that flush() is about to redial: the node wants a hello from after its request.
    if (!std::ranges::contains(to_redial_, peer.id)) step(LinkUp{peer});
  }
  void on_link_lost(const NodeId& peer, LinkEnd how) override {
    report_search();
    dispatcher_.lost_link(peer, now_);
    activity_.gatherer().lost_link(peer, now_);
    redis_.lost_link();
    step(LinkLost{peer, how});
  }
  void on_peer_gone(const NodeId& peer, bool on_purpose) override { step(PeerGone{peer, on_purpose}); }
  void on_successor(const PeerIdentity& peer) override { step(ClusterAbandoned{peer.id, peer.cluster_id}); }
  void on_joining_node(const PeerIdentity& joining_node) override { step(JoiningNodeCame{joining_node}); }
  void on_joining_node_left(const NodeId& joining_node) override { step(JoiningNodeLeft{joining_node}); }
  void on_peer_message(const PeerIdentity& from, Message&& message) override;
  void on_relayed(const PeerIdentity& from, std::string_view bytes) override;
  bool is_revoked(const NodeId& id, const std::string& key) const override;
  bool admits_any_node() const override { return node_.context().boot.auto_join; }
  bool is_members_id(const NodeId& id) const override { return node_.context().is_members_id(id); }
  void on_refused(peer::Refusal why, const std::string& text) override;
  // Gateway::Core
  void on_request(CoreRequest&& request) override;
  void on_session_used(const std::string& id) override { report(SessionUsed{id}); }
  // Dispatcher::Listener
  bool relay(const NodeId& to, std::string_view bytes) override { return links_.relay(to, bytes); }
  Status node_status() const override { return status_of(node_, now_); }
  bool hash_password(auth::PasswordJob&& job) override { return ports_.hash_password(std::move(job)); }
  void share_login_failure(LoginFailed&& failure) override;
  bool make_snapshot(uint64_t ticket) override;
  bool query_snapshots(SnapshotQuery&& query) override { return ports_.query_snapshots(std::move(query)); }
  void hurry_copies() override {
    report(CopyWanted{true});
    step(Wake{});
  }
  RecoveryInfo recovery_info() const override { return recovery_info_of(node_, now_); }
  void force_new_cluster() override;
  NodeId leader_id() const override { return node_.raft().leader(); }
  Index applied_index() const override { return node_.store().applied(); }
  ProcessFigures process_figures() const override { return process_; }

  // api::DutyHost
  void write_own(WriteOp&& op) override;
  void report(Report&& report) override;
  void wake_node() override { step(Wake{}); }
  bool send_to_all(MessageBody&& body) override;

  // driver.cpp
  void step(Event&& event);
  void step_node(Event&& event, Effects& effects);
  void process_events();
  void process(Event&& event);
  void perform(Effects& effects);
  void perform(Effect&& effect);
  // Sends a message or answers a client.
  void pass(Gate::Gated&& effect);
  void flush_node();
  void update_peer_targets();
  void report_search();
  // log.cpp
  void write_log();
  // Performs an effect that concerns entries on disk; returns false for other effects.
  bool perform_log(Effect& effect);
  std::optional<size_t> log_space() const;
  void check_log_health();
  Instant log_health_deadline() const;
  void note_commit();
  // memory.cpp
  // Tells the node what the shell holds, and the shell what it may hold. `is_measured`: process_ is fresh.
  void follow_memory(bool is_measured);

  // copies.cpp
  // Performs an effect that concerns a snapshot; returns false for other effects.
  bool perform_snapshot(Effect& effect);
  void start_wanted_snapshot();
  // drain.cpp
  void drain_if_leaving();
  void continue_drain();
  void leave_as_removed(std::string reason);

  // settings.cpp
  void follow_config();
  void use_settings();
  void retune();
  // clients.cpp
  // Tells the node whether clients use up a limit.
  void follow_shortage();
  void follow_deny_list();
  // True for a member, or an admitted replica.
  bool takes_part(const PeerIdentity& peer) const;

  Ports& ports_;
  auth::ClusterSecrets secrets_;
  Now now_;
  Duration leave_grace_;
  Node node_;
  Metrics metrics_;
  PeerLinks links_;
  BusyHeartbeats busy_heartbeats_{links_};
  Gateway gateway_;
  activity::Activity activity_;
  api::Services services_;
  ConnectionTable clients_;
  Dispatcher dispatcher_;
  HttpServer http_;
  redis::Server redis_;
  etcd::Server etcd_;

  Gate gate_;
  wal::Encoder encoder_;
  wal::SegmentIndex segments_;
  wal::Extents extents_;
  size_t segment_bytes_;
  bool log_is_full_ = false;
  bool has_lost_files_ = false;
  size_t batch_bytes_max_;  // a batch never spans segments
  struct WantedSnapshot {
    uint64_t ticket = 0;
    Index from;        // the checkpoint store must hold the state up to this entry
    Instant deadline;  // for that checkpoint
    bool begun = false;
  };
  std::optional<WantedSnapshot> snapshot_;
  std::optional<ClusterId> forces_new_cluster_;  // set until flush() has sent the answer
  std::deque<Persist> to_write_;
  struct Writing {
    PersistId through;
    wal::Place place;
    bool new_segment = false;
    Index last_entry;
    std::vector<Persist> batch;
  };
  std::optional<Writing> writing_;
  Instant writing_since_;
  std::optional<Instant> checkpoint_since_;
  bool checkpoint_waits_ = false;
  bool checkpoint_ends_ = false;  // the current piece is its last
  ConnId next_conn_ = 1;
  ProcessFigures process_;
  std::deque<Event> later_;  // events raised while effects are performed; at most one for each effect
  bool performing_ = false;
  Effects effects_;               // empty; the memory of the last step's effects
  bool boot_is_durable_ = false;  // no peer is dialled or accepted before: peers remember the boot count
  bool stopped_ = false;
  std::optional<std::string> removed_;  // the reason to give when the process stops
  bool is_copy_ = false;
  Index noted_commit_;

  std::pair<size_t, uint64_t> deny_list_version_;  // changes if the deny list may have
  Node::TargetsVersion targets_;
  bool may_be_listed_;
  PeersSought sought_;  // as last reported to the node
  std::vector<NodeId> to_redial_;

  // As follow_config() last saw them.
  std::optional<uint64_t> config_changes_;
  std::string signing_key_;
  SettingTexts settings_told_;  // to the ports
  Retune tuned_;
  history::Recorder recorder_;

  std::string shortage_;  // as last reported to the node
  struct Draining {
    Instant listener_closes;  // no more requests from then on
    Instant leave_by;         // even if requests are still pending
    bool left = false;
    bool until_removed = false;  // the node leaves the cluster and waits until that is committed
  };
  std::optional<Draining> draining_;
};

}  // namespace patronus
