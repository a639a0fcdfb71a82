// One simulated machine: the production driver on a simulated disk, network and clock. Its process can be
// killed, frozen and started again.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/result.h"
#include "io/base/limits.h"
#include "io/programs/driver/driver.h"
#include "io/storage/snapshot/snapshot_reading.h"
#include "sim/checkers/replay.h"
#include "sim/world/database.h"
#include "sim/world/disk.h"
#include "sim/world/events.h"
#include "sim/world/host_clock.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"
#include "sim/world/special.h"
#include "sim/world/trace.h"

namespace patronus::sim {

// How long the host collects events before it flushes. So several events share a flush, as in one iteration
// of the production event loop.
inline constexpr Duration kTurn = std::chrono::microseconds(20);

// Largest error of a skewed wall clock, in either direction.
inline constexpr int64_t kWallSkewMaxMs = 120'000;
inline int64_t draw_wall_skew(Track& tape) {
  return static_cast<int64_t>(tape.choose(2 * kWallSkewMaxMs)) - kWallSkewMaxMs;
}

// For clocks that are wrong by days.
inline constexpr int64_t kDayMs = 86'400'000;
inline constexpr int64_t kWrongDaysMax = 20;

inline std::string machine_name(HostId id) { return "n" + std::to_string(id + 1); }
// A clone has the node id of its original.
inline NodeId name_of_host(HostId id) { return machine_name(original_of(id)); }
// The machine's name in traces, which tells a clone from its original.
inline std::string label_of(HostId id) { return name_of_host(id) + (id == original_of(id) ? "" : "-clone"); }

// Terms of the entries that a snapshot covers, by the snapshot's index and hash. A node that installs the
// snapshot has these entries on its disk; the checkers need to know their terms.
using SnapshotTerms = std::map<std::pair<Index, uint64_t>, std::vector<Term>>;

class ArchiveTarget;
class Files;
class Lines;
class Prober;
class Receiver;
class ScriptProcess;

class Host final : private Ports {
 public:
  // Called after each step of the node, so that checkers see every state.
  using Observer = std::function<void(const Host&)>;
  // Called when the node's process has ended.
  void set_on_down(Observer on_down) { on_down_ = std::move(on_down); }

  // `founded` returns true once a cluster exists; a node that starts later is configured with all hosts.
  // `on_removed` is called when the node reports that it was removed and exits.
  Host(HostId id, const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
       Observer observer, std::function<bool()> founded, Observer on_removed, SnapshotTerms& snapshot_terms);
  ~Host() override;
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  void start();
  void crash(bool power_cut);
  void wipe_disk() {
    disk_.wipe();
    database_.lose();
    forces_new_cluster_.reset();
  }
  // Deletes the files under the running process, which goes on writing to them, and notices within a second.
  // `is_unmounted`: instead, they are out of its reach until mount_again().
  void lose_files(bool is_unmounted = false);
  void mount_again();
  void damage_disk() { disk_.damage(tape_); }
  bool corrupt_checkpoint() { return disk_.rot(tape_); }
  bool forge_checkpoint(std::string_view value, std::string_view forgery) {
    return disk_.forge(value, forgery);
  }
  // How often the node detected a corrupt checkpoint store while it ran.
  uint64_t rot_found() const { return rot_found_; }
  // Makes the next sync of the log fail.
  void fail_sync() { fails_sync_ = true; }
  uint64_t failed_syncs() const { return failed_syncs_; }
  void copy_disk() { disk_.copy(); }
  void take_copy_of(const Host& original) {
    wipe_disk();
    disk_.take_copy_of(original.disk_);
    clock_.set_wall_skew(original.wall_skew_ms());
  }
  // As patronusctl node recover does.
  void recover() { force_new_cluster(ClusterId{{fresh_word() | 1, 1}}); }
  void roll_back_disk() {
    disk_.roll_back();
    database_.lose();
    set_disk_full(false);
  }
  // Its next processes have an SD-WAN engine, which probes over these lines.
  void use_lines(Lines& lines) { lines_ = &lines; }
  // Its next processes archive the log at this target.
  void use_archive(ArchiveTarget& target) { archive_ = &target; }
  void use_receiver(Receiver& receiver) { receiver_ = &receiver; }
  Lines& lines() const { return *lines_; }
  // Adds what it has measured since the last call to its history. Without that, it has none.
  void record_history();
  // Submits an operator's write through this node.
  void submit(WriteOp op);
  // Stops the node in an orderly way, as SIGTERM does. Calls `after` when the process has ended.
  void drain(Duration grace, std::function<void()> after);
  // As SIGHUP does.
  void reload();
  // Empty if this world has no zones.
  std::string zone() const;
  // Ends an operator's drain. A draining node can't get a vote.
  void take_in_again();
  void freeze();
  void thaw();
  void set_wall_skew(int64_t ms) { clock_.set_wall_skew(ms); }
  int64_t wall_skew_ms() const { return clock_.wall_skew_ms(); }
  void set_wall_right() { clock_.set_wall_right(events_.now()); }
  // Sets the clocks' error in parts per million; positive: too fast. Call it before the node starts.
  void set_clock_rate(int64_t ppm) { clock_.set_rate(ppm); }
  // An operator has asked this node to rebuild, so a quarantine of its disk is expected.
  void expect_to_rebuild() { rebuilds_now_ = true; }
  // The next `count` queries about snapshots are refused, as if too many were under way.
  void refuse_snapshot_queries(uint32_t count) { refused_queries_ = count; }
  // The port of the API address that the node announces. Takes effect at its next start.
  void set_api_port(uint16_t port) { api_port_ = port; }
  // The address at which it says that other nodes reach it; empty: the usual one. From its next start on.
  void announce(const std::string& peer_address) { announced_ = peer_address; }
  // The DNS server sends this node an answer.
  void tell_addresses(const NameAnswer& answer) {
    run(process_, [answer](Driver& driver) { driver.looked_up(NameAnswer(answer)); });
  }
  // How many lines of this kind it has written to its log.
  uint64_t told(NoticeKind kind) const {
    const auto at = told_.find(kind);
    return at == told_.end() ? 0 : at->second;
  }
  Special& special() { return special_; }
  void set_disk_slowness(Duration by) { disk_slowness_ = by; }
  // A full disk still takes the log segment that was preallocated, but no further segment, checkpoint or
  // snapshot.
  void set_disk_full(bool full);
  // The running process notices that its database is damaged, and makes a new one.
  void damage_database() {
    database_.lose();
    (void)database_.open();
    run(process_, [this](Driver& driver) {
      database_is_damaged_ = true;
      driver.database_report({DatabaseState::kDamaged, 0, "was overwritten"});
    });
    open_database(std::chrono::milliseconds(50));
  }
  // As the database's thread reports once a second.
  void find_database_intact() {
    run(process_, [](Driver& driver) { driver.database_report({DatabaseState::kIntact, 0, ""}); });
  }
  // Ends the faults that this host causes by itself.
  void heal() {
    is_healed_ = true;
    fails_sync_ = false;
    set_disk_slowness(Duration{0});
    set_disk_full(false);
  }

  bool is_up() const { return driver_ != nullptr; }
  // The world ends. Tries out the real files, if this machine has any.
  void finish_files();
  void report_files(std::map<std::string, uint64_t>& counts) const;
  uint64_t checkpoints() const { return checkpoints_; }
  // Written to the log so far.
  uint64_t log_bytes() const { return log_bytes_; }
  // The bytes of a snapshot that was made on this node; null if there is none with this id.
  const std::string* snapshot(const std::string& id) const {
    const auto at = snapshots_.find(id);
    return at == snapshots_.end() ? nullptr : &at->second.second;
  }
  uint64_t log_reads() const { return log_reads_; }
  uint64_t segments_removed() const { return segments_removed_; }
  uint64_t installs() const { return installs_; }
  uint64_t struck_installs() const { return struck_installs_; }
  uint64_t disks_quarantined() const { return quarantined_; }
  // How many of these had been rolled back.
  uint64_t rollbacks_found_out() const { return found_out_; }
  const Database& database() const { return database_; }
  // This process lost its database, and it hasn't been filled again.
  bool has_damaged_database() const { return database_is_damaged_; }
  bool has_full_disk() const { return disk_is_full_; }
  // The most work between two flushes since the last call.
  Work take_longest_turn() { return std::exchange(longest_turn_, 0); }
  bool is_frozen() const { return frozen_; }
  uint32_t boots() const { return boots_; }
  // The newest protocol version that has run here. The node can't read commands of later versions.
  protocol::Version newest_version() const { return newest_version_; }
  // What the node's clocks show.
  Now clock() const { return clock_.at(events_.now()); }
  const Node& node() const { return driver_->node(); }
  Driver::Kept kept() const { return driver_->kept(); }
  const Disk& disk() const { return disk_; }
  const std::map<Term, NodeId>& votes(Incarnation incarnation) { return disk_.votes(incarnation); }
  const std::vector<Term>& wiped_terms(Incarnation incarnation) { return disk_.wiped_terms(incarnation); }
  // Called before the node gets a client's write.
  void set_on_write(std::function<void(const Node&, const ClientWrite&)> on_write) {
    on_write_ = std::move(on_write);
  }

  HostId id() const { return id_; }
  // The setup token that this node printed last; empty if it printed none.
  const std::string& setup_token() const { return setup_token_; }
  const NodeId& name() const { return name_; }

  // Stream events from the network. While the process is frozen, they wait.
  // `accept` has the contract of Network::Hosts::on_accept().
  std::optional<ConnId> accept(ListenPort listen_port);
  void dialled(ConnId conn);
  void received(ConnId conn, std::string bytes);
  void end_of_input(ConnId conn);
  void ended(ConnId conn, LinkEnd how);

 private:
  // Ports
  Now now() override { return clock(); }
  void before_event(Now at, const Event* event) override {
    if (replay_) replay_->before(at, event);
    if (const auto* write = std::get_if<ClientWrite>(event); write != nullptr && on_write_)
      on_write_(node(), *write);
  }
  void after_event(const Effects& effects) override {
    if (replay_) replay_->after(node(), effects);
  }
  void dial(ConnId conn, const std::string& address, size_t attempt) override;
  size_t write(ConnId conn, std::string&& bytes) override;
  bool ask_backup(const backup::Requests&) override { return true; }
  size_t backlog(ConnId conn) const override { return network_.queued(id_, conn); }
  size_t write_slowly(ConnId conn, const std::string& bytes) {
    return network_.queue(id_, conn, bytes, [this, conn, process = process_](size_t sent) {
      run(process, [conn, sent](Driver& driver) { driver.written(conn, sent); });
    });
  }
  // The node that the peer's certificate names; nullopt if this world has no certificates.
  std::optional<NodeId> proven_identity(ConnId conn) const override {
    const std::optional<HostId> peer = profile_.certificates ? network_.other_end(id_, conn) : std::nullopt;
    if (peer && profile_.has_replicas && *peer >= profile_.nodes) return NodeId(kAnyReplica);
    return peer ? std::optional(name_of_host(*peer)) : std::nullopt;
  }
  void close(ConnId conn) override { network_.close(id_, conn); }
  void pause_reading(ConnId conn, bool pause) override { network_.pause_reading(id_, conn, pause); }
  void stop_listening(ListenPort listen_port) override { listens_to(listen_port) = false; }
  bool& listens_to(ListenPort listen_port) {
    return listen_port == ListenPort::kHttp    ? listens_http_
           : listen_port == ListenPort::kRedis ? listens_redis_
           : listen_port == ListenPort::kEtcd  ? listens_etcd_
                                               : listens_peer_;
  }
  bool hash_password(auth::PasswordJob&& job) override;
  // host_disk.cpp
  void write_log(wal::Write&& write) override;
  void note_commit(const EntryId& entry) override { disk_.note_commit(entry); }
  void note_outage(std::string&& note) override { disk_.note_outage(std::move(note)); }
  std::string noted_outage() const override { return disk_.noted_outage(); }
  void write_to_disk(wal::Write&& write);
  void compact_log(uint64_t first_kept_segment) override;
  void read_log(const wal::Extent& extent) override;
  void checkpoint(Checkpoint&& piece) override;
  void take_checkpoint();
  // host_archive.cpp
  class ArchiveMachine;
  void run_archive_job(archive::Job&& job) override;
  // host_name.cpp
  static Address name_of_nodes();
  static std::string numbered_address(HostId id);
  void look_up(const Address& name) override;
  // host_database.cpp
  void project(Project&& piece) override;
  void open_database(Duration after);
  // host_history.cpp
  bool query_history(history::Query&& query) override;
  // host_probes.cpp
  void start_prober();
  void run_prober(uint64_t process, std::function<void()> what);
  // host_scripts.cpp
  void tell_scripts(uint64_t number, std::string&& message) override;
  void end_scripts(uint64_t number) override;
  // host_web.cpp
  bool fetch(WebRequest&& request) override;
  // host_snapshots.cpp
  void make_transfer_copy() override;
  void read_part(SendPart&& wanted) override;
  void keep_part(SnapshotPart&& part) override;
  void install_snapshot(const Snapshot& snapshot) override;
  void make_snapshot(uint64_t ticket) override;
  bool query_snapshots(SnapshotQuery&& query) override;
  void quarantine(const Quarantine& wanted) override;
  // host_disk.cpp
  void replace_lost_files(const Quarantine& wanted);
  void force_new_cluster(const ClusterId& cluster) override;
  void wake_at(Instant at) override;
  void log(const Notice& notice) override;
  void drained() override;
  void stop(const std::string& reason) override;

  // Turns a received snapshot into the checkpoint store and makes log and checkpoint store match, as the
  // production code does before a node starts. Returns false if the process ended meanwhile; it is then
  // started again.
  [[nodiscard]] bool take_what_arrived();
  [[nodiscard]] bool restart_log_if_needed(wal::Recovered& recovered);
  [[nodiscard]] bool is_struck();
  void start_again();
  OwnSettings own_settings() const;
  DriverOptions options_of(const wal::Recovered& recovered, Store&& state);
  void start_replay(DriverOptions& options, const wal::Recovered& recovered);
  // The state in the checkpoint store; an error if the checkpoint store is corrupt or does not match the log.
  Result<Store> load(const wal::Recovered& recovered) const;
  // Called if the disk can't be trusted. That is a violation unless the disk was damaged. If it was,
  // quarantines its data, as the production code does, and the node starts empty.
  void distrust(const std::string& reason, const ClusterId& cluster);
  // The checkpoint store as a snapshot, or the reason why there is none.
  Result<std::pair<Snapshot, std::string>> encoded_checkpoint();
  // A different number each time, even if the tape has only zeros.
  uint64_t fresh_word();
  // Calls `what` if the process `process` still runs; then notifies the observer and schedules a flush. While
  // the process is frozen, the call waits.
  template <typename What>
  void run(uint64_t process, What what) {
    if (process != process_ || !is_up()) return;
    if (frozen_) return run_after_thaw(process, std::move(what));
    what(*driver_);
    after_step();
  }
  void run_after_thaw(uint64_t process, std::function<void(Driver&)> what);
  // host_turns.cpp
  void after_step();
  void end_turn_after(Duration time);
  // Starts the next version if the one that runs can't decode the log, as the node asks its operator to do.
  void upgrade_if_needed();
  void end_process(const char* how);
  // Ends the process once what it wrote has been sent.
  void end_soon(const char* how);

  HostId id_;
  NodeId name_;
  const Profile& profile_;
  Events& events_;
  Track& tape_;
  Track& delays_;
  Network& network_;
  Trace& trace_;
  Observer observer_;
  std::function<bool()> founded_;
  Observer on_removed_;
  Observer on_down_;
  Disk disk_;
  Database database_;
  std::unique_ptr<Files> files_;  // null: it has only simulated ones
  std::unique_ptr<Driver> driver_;
  std::unique_ptr<Prober> prober_;  // goes before the driver
  std::function<void(const Node&, const ClientWrite&)> on_write_;
  std::unique_ptr<Replay> replay_;  // null: what the node does is not repeated
  Lines* lines_ = nullptr;
  ArchiveTarget* archive_ = nullptr;
  Receiver* receiver_ = nullptr;
  struct Scripts {
    std::shared_ptr<ScriptProcess> process;
    Instant busy_until;
    bool has_died = false;
  };
  std::map<uint64_t, Scripts> scripts_;                                    // by the driver's number
  std::map<std::string, std::vector<std::string>> history_;                // encoded points, by track
  std::map<std::string, std::pair<SnapshotInfo, std::string>> snapshots_;  // by id, with their bytes
  // Reads the snapshot that is restored. It returns few rows at a time, so that a small state comes in
  // several pieces too.
  SnapshotReading reading_;
  std::optional<ClusterId> forces_new_cluster_;  // as noted on its disk
  uint64_t process_ = 0;  // the running process; callbacks of earlier processes are dropped
  uint32_t boots_ = 0;
  uint64_t words_ = 0;
  uint64_t checkpoints_ = 0;
  uint64_t log_bytes_ = 0;
  uint64_t log_reads_ = 0;
  uint64_t segments_removed_ = 0;
  SnapshotTerms& snapshot_terms_;
  std::optional<std::pair<Snapshot, std::string>> snapshot_;  // made by this process
  // What it has received of another node's snapshot.
  std::optional<std::pair<Snapshot, std::string>> incoming_;
  uint64_t installs_ = 0;
  uint64_t struck_installs_ = 0;
  uint64_t quarantined_ = 0;
  uint64_t rot_found_ = 0;
  uint64_t found_out_ = 0;
  bool frozen_ = false;
  std::deque<std::function<void()>> while_frozen_;
  HostClock clock_;
  Special special_;
  Duration disk_slowness_{};
  bool database_is_damaged_ = false;
  bool disk_is_full_ = false;
  bool files_are_deleted_ = false;  // so they end with the process
  bool fails_sync_ = false;
  bool is_healed_ = false;
  uint64_t failed_syncs_ = 0;
  bool has_next_segment_ = true;
  std::deque<std::function<void()>> waits_for_room_;
  protocol::Version newest_version_ = 0;
  bool is_upgraded_ = false;  // for good
  bool rebuilds_now_ = false;
  uint32_t refused_queries_ = 0;
  uint16_t api_port_ = 8443;
  std::string announced_;
  uint64_t timer_ = 0;
  Instant timer_at_ = Instant::never();
  bool flush_due_ = false;
  Work timed_work_ = 0;  // the meter up to which time has passed
  Work turn_began_ = 0;
  Work longest_turn_ = 0;
  bool listens_http_ = true;
  bool listens_peer_ = true;
  bool listens_redis_ = true;
  bool listens_etcd_ = true;
  std::function<void()> after_drain_;
  std::string setup_token_;
  std::map<NoticeKind, uint64_t> told_;
};

}  // namespace patronus::sim
