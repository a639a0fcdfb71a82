// The node as a process: runs the driver with libuv's streams and timers, the log on disk, signals and a
// watchdog.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "io/contract/cluster/authority_change.h"
#include "io/contract/findings/failures.h"
#include "io/contract/settings/config.h"
#include "io/programs/driver/driver.h"
#include "io/programs/uv/archive_workers.h"
#include "io/programs/uv/backup_mailbox.h"
#include "io/programs/uv/bundled_worker.h"
#include "io/programs/uv/certificate_reloader.h"
#include "io/programs/uv/certificates.h"
#include "io/programs/uv/commit_writer.h"
#include "io/programs/uv/lasting_errors.h"
#include "io/programs/uv/loop.h"
#include "io/programs/uv/net/address_book.h"
#include "io/programs/uv/net/tls_streams.h"
#include "io/programs/uv/node_settings.h"
#include "io/programs/uv/note_file.h"
#include "io/programs/uv/script_processes.h"
#include "io/programs/uv/service_notifier.h"
#include "io/programs/uv/watchdog.h"
#include "io/programs/uv/web_client.h"
#include "io/protocols/auth/passwords/password_workers.h"
#include "io/storage/checkpoint/checkpoint_throttle.h"
#include "io/storage/checkpoint/checkpoint_writer.h"
#include "io/storage/database/database_writer.h"
#include "io/storage/directory/data_directory.h"
#include "io/storage/directory/own_files.h"
#include "io/storage/history/history_worker.h"
#include "io/storage/log/log_writer.h"
#include "io/storage/transfer/snapshot_worker.h"

namespace patronus::uv {

[[nodiscard]] std::vector<auth::ClusterSecret> cluster_secrets_of(const Config& config);
// The address at which clients reach a listener.
[[nodiscard]] Address for_clients(const Config& config, Address listener);

class Server final : private Ports, private TlsStreams::Listener {
 public:
  // `database` is empty if the node has no dashboard database.
  Server(const Config& config, Certificates&& certificates, OpenedData&& data,
         std::optional<DatabaseLock>&& database, uint64_t seed, std::string version,
         const BundledWorker::Kind& worker);
  ~Server() override = default;

  // SIGHUP reads the settings from there again. Call it before run().
  void watch_settings(SettingSources sources);
  // The times of the node's starts since its last planned stop, in Unix ms. Call it before run().
  void set_starts(std::vector<int64_t> starts_ms) { starts_ms_ = std::move(starts_ms); }
  // Runs until a signal or an error. Returns the process's exit code.
  int run();
  // After run(): whether the process must start again, with a received state or an empty data directory.
  bool begins_again() const { return begins_again_; }
  // After run(): quarantines the data directory if the node has asked for that, and saves a state that has
  // lost its files. It waits for as long as that state can't be saved.
  Result<> settle_directory();
  // Whether a signal has asked the process to stop.
  bool is_told_to_stop() const { return draining_; }

 private:
  // Implementation of Ports.
  static Instant monotonic();
  Now now() override;
  void dial(ConnId conn, const std::string& address, size_t attempt) override {
    streams_->dial(conn, address, attempt);
  }
  void look_up(const Address& name) override;
  size_t write(ConnId conn, std::string&& bytes) override;
  size_t backlog(ConnId conn) const override { return streams_->backlog(conn); }
  void close(ConnId conn) override { streams_->close(conn); }
  void reset(ConnId conn) override { streams_->reset(conn); }
  void pause_reading(ConnId conn, bool pause) override { streams_->pause_reading(conn, pause); }
  void stop_listening(ListenPort listen_port) override;
  bool has_arrivals(ListenPort listen_port) const override { return streams_->has_arrivals(listen_port); }
  std::optional<NodeId> proven_identity(ConnId conn) const override {
    return streams_->proven_identity(conn);
  }
  std::string proven_key(ConnId conn) const override { return streams_->proven_key(conn); }
  void note_commit(const EntryId& entry) override { commits_->note(entry); }
  void note_outage(std::string&& note) override { outage_file_->write(std::move(note)); }
  std::string noted_outage() const override { return outage_note_; }
  bool ask_backup(const backup::Requests& requests) override;
  void run_archive_job(archive::Job&& job) override;
  void cancel_archive_jobs(uint32_t lane) override;
  bool hash_password(auth::PasswordJob&& job) override { return passwords_->submit(std::move(job)); }
  void tell_scripts(uint64_t process, std::string&& message) override { scripts_->tell(process, message); }
  void end_scripts(uint64_t process) override { scripts_->end(process); }
  void write_log(wal::Write&& write) override;
  void compact_log(uint64_t first_kept_segment) override {
    own_files_.cut(first_kept_segment);
    writer_->cut(first_kept_segment);
  }
  void read_log(const wal::Extent& extent) override {
    transfers_of_state_->read_log(directory_.path, driver_->node().raft().incarnation(), extent);
  }
  void checkpoint(Checkpoint&& piece) override;
  void project(Project&& piece) override { database_->submit(std::move(piece)); }
  void make_transfer_copy() override {
    checkpoint_store_->make_transfer_copy(transfer_paths(directory_.path).made);
  }
  void read_part(SendPart&& wanted) override { transfers_of_state_->read(std::move(wanted)); }
  void keep_part(SnapshotPart&& part) override { transfers_of_state_->keep(std::move(part)); }
  void install_snapshot(const Snapshot& snapshot) override { transfers_of_state_->arrive(snapshot); }
  void make_snapshot(uint64_t ticket) override { checkpoint_store_->make_snapshot(directory_.path, ticket); }
  bool fetch(WebRequest&& request) override;
  bool query_history(history::Query&& query) override { return history_->ask(std::move(query)); }
  bool query_snapshots(SnapshotQuery&& query) override {
    return transfers_of_state_->query(directory_.path, std::move(query));
  }
  void quarantine(const Quarantine& wanted) override;
  void force_new_cluster(const ClusterId& cluster) override;
  void wake_at(Instant at) override;
  void settings_changed(const LiveSettings& settings) override;
  void log(const Notice& notice) override;
  void drained() override;
  void stop(const std::string& reason) override;
  // Implementation of TlsStreams::Listener.
  ConnId on_accepted(ListenPort listen_port, const Remote& remote) override;
  void on_dialled(ConnId conn) override;
  void on_dial_progress(ConnId conn, const std::string& text) override;
  void on_bytes(ConnId conn, std::string_view bytes) override;
  void on_end_of_input(ConnId conn) override;
  void on_ended(ConnId conn, LinkEnd how) override;
  void on_written(ConnId conn, size_t bytes) override;
  void on_complaint(const std::string& line) override;

  // In server_tls.cpp.
  void use_certificates(Certificates&& certificates);
  void use_certificate(LoadedCertificate&& one, const std::string& variable,
                       void (TlsStreams::*take)(TlsStreams::Context));
  void use_revocations(LoadedRevocations&& revocations);
  void take_revocations(const TlsStreams::Revocations& lists);
  void warn_of_own_revocation();
  void add_tls_figures(ProcessFigures& figures) const;
  // In server_authority.cpp.
  void follow_authority();
  Result<> update_tls_files(contract::AuthorityChange change);
  [[nodiscard]] bool uses_tls_files() const;
  // In server_files.cpp.
  void watch_files();
  void look_at_own_files();
  // Ends the process, unless the write has failed because the files are lost.
  void on_failed_write(std::string why);
  // In server_listeners.cpp.
  // A listener for Redis or etcd clients that follows the live settings.
  struct SwitchedListener {
    bool is_switched = false;  // not if the node has an address of its own for it, or drains
    uint16_t wanted_port = 0;
    uint16_t open_port = 0;
    std::string error;  // that was logged last
  };
  bool listen();
  void take_listener_settings(const LiveSettings& settings);
  // It may end connections, so the driver must not be running.
  void switch_listeners();
  void switch_listener(ListenPort listen_port, SwitchedListener& listener, const std::string& setting);
  // In server_archive.cpp. Returns what its replays have claimed.
  uint64_t offer_memory_to_archive();
  // Returns a function with which any thread makes the loop run `callback`. It is valid until run() returns.
  [[nodiscard]] std::function<void()> notifier(std::function<void()> callback);
  void start_handles();
  void refresh_figures();
  void start_signals();
  void end_signals();
  void on_log_done();
  void on_checkpoint_done();
  void on_transfers_done();
  // In server_database.cpp.
  void begin_database(DatabaseLock&& lock);
  void on_database_done();
  void add_database_figures(ProcessFigures& figures) const;
  void begin_history();
  void record_history();
  void on_history_done();
  void on_passwords_done();
  void on_signal(const char* name);
  [[noreturn]] void fail_at_once(const std::string& why);
  // Time for threads and files to end after the loop.
  static constexpr Duration kCloseMargin = std::chrono::seconds(10);
  // In server_service.cpp.
  void start_service();
  // Tells both watchdogs that the node works, although the event loop may not turn.
  void show_progress();
  void end_service();
  void refresh_service();
  void on_hang_up();
  // In server_reload.cpp.
  void take_settings(const NodeSettings& read);
  // For an event after which the driver has output to send.
  Driver& driver_with_flush();
  void flush_if_needed();

  Config config_;
  LogDirectory directory_;
  OwnFiles own_files_;
  uint64_t written_segment_ = 0;  // by the latest write
  std::string lost_files_;        // these three are as in contract::NodeReport
  std::string rebuilt_files_;
  std::vector<std::string> missing_files_;
  Index authority_step_;  // these two as well
  std::string authority_problem_;
  std::vector<int64_t> starts_ms_;
  LastingErrors errors_;
  bool checkpoint_ends_ = false;  // the latest piece is its checkpoint's last
  std::string failed_write_;  // while the files were lost
  Loop loop_;
  Watchdog watchdog_;
  Instant next_progress_;  // at which systemd is told again
  std::unique_ptr<Timer> timer_;
  std::unique_ptr<Timer> second_;
  std::unique_ptr<Handle<uv_check_t>> check_;
  std::unique_ptr<Handle<uv_prepare_t>> prepare_;
  std::vector<std::unique_ptr<Handle<uv_async_t>>> notifiers_;
  std::vector<std::unique_ptr<Handle<uv_signal_t>>> signals_;
  std::unique_ptr<Handle<uv_signal_t>> hang_up_;
  std::unique_ptr<Timer> heartbeat_;
  ServiceNotifier service_;
  std::optional<std::string> readiness_;  // the failed components when readiness was last logged
  std::unique_ptr<TlsStreams> streams_;
  SwitchedListener redis_listener_;
  SwitchedListener etcd_listener_;
  std::unique_ptr<NoteFile> outage_file_;
  std::string outage_note_;  // as the start has found it
  std::unique_ptr<AddressBook> names_;
  std::unique_ptr<CertificateReloader> reloader_;
  std::shared_ptr<BackupMailbox> backup_;  // null without a database
  std::unique_ptr<LogWriter> writer_;
  std::unique_ptr<CommitWriter> commits_;
  std::unique_ptr<CheckpointWriter> checkpoint_store_;
  std::unique_ptr<ArchiveWorkers> archive_;
  CheckpointThrottle throttle_;
  std::unique_ptr<DatabaseWriter> database_;  // null without a database
  std::unique_ptr<SnapshotWorker> transfers_of_state_;
  std::unique_ptr<auth::PasswordWorkers> passwords_;
  std::unique_ptr<WebClient> web_;
  std::unique_ptr<WebClient> notifications_;
  std::unique_ptr<ScriptProcesses> scripts_;
  std::unique_ptr<HistoryWorker> history_;
  std::optional<Instant> last_record_;  // in the history
  std::unique_ptr<Driver> driver_;
  std::unique_ptr<BundledWorker> worker_;
  Instant timer_at_ = Instant::never();
  bool needs_flush_ = false;
  bool draining_ = false;
  int exit_code_ = 0;
  bool begins_again_ = false;
  std::optional<Quarantine> quarantines_;
};

}  // namespace patronus::uv
