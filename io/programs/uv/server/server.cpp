#include "io/programs/uv/server/server.h"

#include <algorithm>
#include <cstdlib>
#include <ctime>

#include "core/base/limits.h"
#include "io/base/exit_codes.h"
#include "io/base/limits.h"
#include "io/base/short_slice.h"
#include "io/programs/uv/log.h"
#include "io/programs/uv/memory_limit.h"
#include "io/programs/uv/process.h"
#include "io/programs/uv/process_limits.h"
#include "io/storage/checkpoint/address_space.h"
#include "io/storage/directory/bootstrap_note.h"
#include "io/storage/limits.h"
#include "io/storage/log/commit_note.h"

namespace patronus::uv {
namespace {

// One thread, so that a core stays free for the event loop.
constexpr size_t kPasswordThreads = 1;

uint64_t first_segment(const wal::Recovered& recovered) {
  return recovered.segments.empty() ? recovered.position.segment : recovered.segments.front().segment;
}

// The setting keeps the cluster's version from rising. It doesn't take back what the node has stored already.
protocol::Version version_to_speak(const Config& config, const wal::Recovered& recovered,
                                   const Store& state) {
  protocol::Version version = std::max(config.protocol_max, state.version());
  for (const Entry& entry : recovered.entries) {
    if (entry.kind == EntryKind::kCommand)
      version = std::max(version, protocol_of_command(entry.payload.view()));
  }
  return std::min(version, protocol::kNewest);
}

DriverOptions driver_options(const Config& config, wal::Recovered&& recovered, Store&& state, uint64_t seed,
                             std::string version) {
  DriverOptions options;
  options.boot.id = config.node_id;
  options.boot.incarnation = recovered.incarnation;
  options.boot.peer_address = config.advertised_peer;
  options.boot.api_address = config.advertised_api;
  options.boot.election_timeout = config.live.values.election_timeout;
  options.boot.heartbeat_interval = config.live.values.heartbeat_interval;
  options.boot.leader_priority = config.leader_priority;
  options.boot.founding_nodes = config.founding_nodes;
  options.boot.founding_by_name = config.peers_name.has_value();
  options.boot.leave_grace = config.drain_grace;
  options.boot.is_replica = config.is_replica;
  options.boot.auto_join = config.auto_join;
  options.boot.protocol = version_to_speak(config, recovered, state);
  options.boot.pace.interval = config.checkpoint_interval;
  options.boot.retention.bytes_max = config.log_retained_bytes;
  options.boot.retention.tail_bytes = std::min(limits::kLogTailBytes, config.log_retained_bytes / 2);
  options.boot.memory_limit = memory_limit(config.memory_limit);
  options.boot.seed = seed;
  options.boot.hard = std::move(recovered.hard);
  options.boot.state = std::move(state);
  options.boot.entries = std::move(recovered.entries);
  options.boot.stored = std::move(recovered.stored);
  options.version = std::move(version);
  options.peers = config.peers;
  options.peers_name = config.peers_name;
  options.may_be_listed = config.may_be_listed;
  options.log_position = recovered.position;
  options.log_segments = std::move(recovered.segments);
  options.log_extents = std::move(recovered.extents);
  options.request_timeout = config.request_timeout;
  options.web_directory = config.web_directory;
  options.ctl_command = config.ctl_command;
  options.advertises_https = config.listen_https.has_value();
  options.settings = config.live;
  options.zone = config.zone;
  options.archive.targets = config.backup_targets;
  options.clients.http.connections = config.http_connections;
  options.clients.redis.connections = config.redis_connections;
  options.clients.grpc.connections = config.etcd_connections;
  options.clients.http_streams = config.http_streams;
  options.clients.grpc_streams = config.etcd_streams;
  options.redis.version = options.version;
  options.redis.reads_are_stale = config.redis_reads_stale;
  options.redis.address = for_clients(config, config.listen_redis.value_or(Address{}));
  if (config.listen_sentinel) options.redis.sentinel_address = for_clients(config, *config.listen_sentinel);
  if (config.listen_etcd) options.etcd_address = for_clients(config, *config.listen_etcd).text();
  options.needs_no_password = config.needs_no_password;
  options.secrets = cluster_secrets_of(config);
  return options;
}

[[noreturn]] void bark() {
  log_line(LogLevel::kError, "watchdog",
           "the event loop has made no progress for ten seconds; terminating the process");
  flush_log();
  std::abort();
}

}  // namespace

Server::Server(const Config& config, Certificates&& certificates, OpenedData&& data,
               std::optional<DatabaseLock>&& database, uint64_t seed, std::string version,
               const BundledWorker::Kind& worker)
    : config_(config),
      directory_(std::move(data.directory)),
      own_files_(directory_.path, first_segment(directory_.recovered), directory_.recovered.position.segment),
      watchdog_(limits::kWatchdogTimeout, bark) {
  // libuv runs the callbacks in this order.
  auto log_done = notifier([this] { on_log_done(); });
  auto checkpoint_done = notifier([this] { on_checkpoint_done(); });
  auto transfers_done = notifier([this] { on_transfers_done(); });
  passwords_ =
      std::make_unique<auth::PasswordWorkers>(kPasswordThreads, notifier([this] { on_passwords_done(); }));
  scripts_ = std::make_unique<ScriptProcesses>(
      loop_.get(),
      [this](uint64_t process, std::string&& message) {
        driver_with_flush().script_said(process, std::move(message));
      },
      [this](uint64_t process, std::string&& why) {
        driver_with_flush().scripts_ended(process, std::move(why));
      });
  TlsStreams::Listener& listener = *this;
  outage_file_ = std::make_unique<NoteFile>(
      loop_.get(), directory_.path,
      NoteFile::Kind{kOutageFile, "notify",
                     "after a restart, this node won't be able to mark its reported outage as resolved"});
  outage_note_ = outage_file_->read();
  NoteFile addresses(loop_.get(), directory_.path,
                     {kAddressFile, "name", "this node will depend on DNS after a restart"});
  names_ = std::make_unique<AddressBook>(
      loop_.get(), addresses.read(),
      [addresses](std::string text) mutable { addresses.write(std::move(text)); });
  streams_ = std::make_unique<TlsStreams>(loop_.get(), listener, *names_);
  const size_t connections =
      config_.http_connections +
      (config_.listen_redis || config_.listen_sentinel || !config_.has_own_redis_address
           ? config_.redis_connections
           : 0) +
      (config_.listen_etcd || !config_.has_own_etcd_address ? config_.etcd_connections : 0);
  const DescriptorBudget descriptors =
      descriptor_budget(raise_descriptor_limit(descriptors_for(connections)), connections);
  streams_->limit_clients(descriptors.client_sockets, descriptors.handshakes);
  const wal::Recovered& recovered = directory_.recovered;
  writer_ = std::make_unique<LogWriter>(directory_.path, recovered.incarnation, recovered.position,
                                        first_segment(recovered), std::move(log_done));
  commits_ = std::make_unique<CommitWriter>(loop_.get(), directory_.path, recovered.incarnation);
  checkpoint_store_ = std::make_unique<CheckpointWriter>(
      checkpoint_path(directory_.path), checkpoint_map_bytes(), std::move(data.state.checkpoint_store),
      recovered.incarnation, limits::kCheckpointRetry, std::move(checkpoint_done));
  if (database) begin_database(std::move(*database));
  transfers_of_state_ =
      std::make_unique<SnapshotWorker>(transfer_paths(directory_.path), std::move(transfers_done));
  begin_history();
  Ports& ports = *this;
  DriverOptions options = driver_options(config_, std::move(directory_.recovered),
                                         std::move(data.state.store), seed, std::move(version));
  options.boot.committed = read_commit_note(directory_.path, options.boot.incarnation);
  options.boot.state_refused = data.state_refused;
  options.boot.rebuilds = data.rebuild.has_value();
  if (data.rebuild) options.boot.lost_cluster = data.rebuild->cluster;
  options.boot.forces_new_cluster = data.forces_new_cluster;
  if (data.founds_first && options.boot.founding_nodes == 0) options.boot.founding_nodes = 1;
  options.joins = std::move(certificates.joins);
  options.boot.worker = worker.name;
  options.boot.has_database = database_ != nullptr;
  options.clients.connections = descriptors.connections;
  driver_ = std::make_unique<Driver>(std::move(options), ports);
  worker_ =
      !worker.make
          ? std::make_unique<BundledWorker>()
          : worker.make({loop_.get(), *driver_, [this] { return now(); }, [this] { needs_flush_ = true; }},
                        config_.live.values);
  use_certificates(std::move(certificates));
  watch_files();
  if (!database_) return;
  backup_ = std::make_shared<BackupMailbox>(config_.database_path);
  reloader_->add(BackupWatch{backup_}, [this](backup::Report report) {
    driver_->set_backup(std::move(report));
    needs_flush_ = true;
  });
}

void Server::look_up(const Address& name) {
  names_->find(name, [this](NameAnswer answer) { driver_with_flush().looked_up(std::move(answer)); });
}

bool Server::ask_backup(const backup::Requests& requests) {
  if (backup_) backup_->ask(requests);
  return backup_ != nullptr;
}

int Server::run() {
  ask_for_short_slices();
  // Whoever sees a port open, or its line in the log, may send SIGTERM at once.
  start_signals();
  if (!listen()) exit_code_ = 1;
  if (exit_code_ == 0) {
    start_handles();
    driver_->node().store().meter().report_progress_to([this] { show_progress(); });
    // First, since the driver begins to apply the log, and systemd limits the time of a start.
    start_service();
    driver_->start();
    worker_->start();
    loop_.run();
  }
  end_service();
  // The loop handles no more signals. If the program starts again, SIGTERM must not be lost meanwhile: with
  // the default action it ends the process.
  if (begins_again_) end_signals();
  watchdog_.rest();
  // First destroy the objects with threads, since their notifications use the loop.
  worker_.reset();
  archive_.reset();
  writer_.reset();
  commits_.reset();
  checkpoint_store_.reset();
  database_.reset();
  transfers_of_state_.reset();
  passwords_.reset();
  web_.reset();
  notifications_.reset();
  scripts_.reset();
  history_.reset();
  reloader_.reset();
  streams_.reset();
  names_.reset();
  timer_.reset();
  second_.reset();
  check_.reset();
  prepare_.reset();
  notifiers_.clear();
  end_signals();
  heartbeat_.reset();
  return exit_code_;
}

std::function<void()> Server::notifier(std::function<void()> callback) {
  Handle<uv_async_t>& handle = *notifiers_.emplace_back(std::make_unique<Handle<uv_async_t>>());
  uv_async_init(loop_.get(), handle.get(), Handle<uv_async_t>::call);
  handle.on(std::move(callback));
  return [raw = handle.get()] { uv_async_send(raw); };
}

void Server::start_handles() {
  timer_ = std::make_unique<Timer>(loop_.get(), [this] {
    timer_at_ = Instant::never();
    driver_->wake();
    needs_flush_ = true;
  });
  second_ = std::make_unique<Timer>(loop_.get(), [this] {
    watchdog_.pat();
    switch_listeners();
    look_at_own_files();
    follow_authority();
    refresh_figures();
    record_history();
    refresh_service();
    reloader_->look();
  });
  second_->start(0, 1000);
  // Send the driver's output before the loop waits: once after the streams' callbacks, once after the timers.
  check_ = std::make_unique<Handle<uv_check_t>>();
  uv_check_init(loop_.get(), check_->get());
  check_->on([this] { flush_if_needed(); });
  uv_check_start(check_->get(), [](uv_check_t* handle) { Handle<uv_check_t>::call(handle); });
  prepare_ = std::make_unique<Handle<uv_prepare_t>>();
  uv_prepare_init(loop_.get(), prepare_->get());
  prepare_->on([this] { flush_if_needed(); });
  uv_prepare_start(prepare_->get(), [](uv_prepare_t* handle) { Handle<uv_prepare_t>::call(handle); });
}

void Server::refresh_figures() {
  ProcessFigures figures = process_figures(directory_.path);
  // A file system that the operator has accepted gives no finding.
  if (figures.disk && config_.allows_unsafe_storage) figures.disk->file_system.clear();
  figures.memory_bytes = memory_limit(config_.memory_limit);
  figures.script_bytes = scripts_->memory_bytes();
  figures.verification_bytes = offer_memory_to_archive();
  figures.lost_files = lost_files_;
  figures.rebuilt_files = rebuilt_files_;
  figures.missing_files = missing_files_;
  figures.restarts = findings::repeated_restarts(starts_ms_, now().wall.unix_ms);
  errors_.set(findings::kHistoryFailing, history_->failure(), monotonic());
  figures.errors = errors_.lasting(monotonic());
  // This machine's clock may be wrong. An empty node knows no better.
  if (const Node& node = driver_->node(); node.raft().log().last_index())
    streams_->set_cluster_time(node.cluster_stamp(now()).wall_ms / 1000);
  add_tls_figures(figures);
  add_database_figures(figures);
  driver_->set_process_figures(figures);
}

// CLOCK_BOOTTIME includes the time while the machine was suspended, so a node that wakes up knows that its
// information is old.
Instant Server::monotonic() {
  timespec since_boot{};
  clock_gettime(CLOCK_BOOTTIME, &since_boot);
  return Instant{int64_t{since_boot.tv_sec} * 1'000'000'000 + since_boot.tv_nsec};
}

Now Server::now() {
  timespec wall{};
  clock_gettime(CLOCK_REALTIME, &wall);
  return {monotonic(), WallTime{int64_t{wall.tv_sec} * 1000 + wall.tv_nsec / 1'000'000}};
}

void Server::wake_at(Instant at) {
  if (at == timer_at_) return;
  timer_at_ = at;
  if (at == Instant::never()) return timer_->stop();
  uv_update_time(loop_.get());
  const int64_t wait_ns = (at - monotonic()).count();
  // Round up, since a timer that fires early would only be set again.
  const uint64_t wait_ms = wait_ns <= 0 ? 0 : static_cast<uint64_t>((wait_ns + 999'999) / 1'000'000);
  timer_->start(wait_ms);
}

void Server::stop(const std::string& reason) {
  // A removed node exits with code 0, so that its supervisor doesn't restart it as after a failure.
  const bool removed = driver_->removed();
  log_line(removed ? LogLevel::kWarn : LogLevel::kError, removed ? "removed" : "fatal", reason);
  flush_log();
  service_.stopping(kCloseMargin, reason);
  if (!removed) exit_code_ = driver_->is_copy() ? kExitUsage : kExitError;
  loop_.stop();
}

void Server::fail_at_once(const std::string& why) {
  log_line(LogLevel::kError, "fatal", why);
  flush_log();
  service_.stopping(kCloseMargin, why);
  std::_Exit(1);
}

// Nothing is lost when the process ends, since the new one reads the log.
void Server::force_new_cluster(const ClusterId& cluster) {
  if (const auto failed = write_founding_note(directory_.path, cluster).failure()) {
    log_line(LogLevel::kError, "fatal", failed->message + "; no cluster was created, stopping the node");
    exit_code_ = 1;
  } else {
    log_line(
        LogLevel::kWarn, "recovery",
        "an operator abandoned the cluster; this node continues as single-node cluster " + cluster.hex());
    begins_again_ = true;
  }
  loop_.stop();
}

void Server::on_log_done() {
  if (const std::optional<LogWriter::Room> room = writer_->take_room()) {
    if (room->full) {
      log_line(LogLevel::kError, "disk_full",
               room->reason +
                   "; writes will be rejected once the remaining log space runs out: free up disk space or "
                   "raise the open file limit");
    } else {
      log_line(LogLevel::kInfo, "disk_full", "disk space for the log is available again");
    }
    driver_->log_is_full(room->full);
    needs_flush_ = true;
  }
  const std::optional<LogWriter::Done> done = writer_->take_done();
  if (!done) return;
  // The content of the disk is unknown now, so this node must not answer, vote or write any more.
  if (!done->error.empty())
    return on_failed_write(done->error + "; the log can no longer be trusted, stopping the node");
  own_files_.wrote(written_segment_);
  driver_->log_written(done->took);
  needs_flush_ = true;
}

void Server::write_log(wal::Write&& write) {
  throttle_.log_written(write.bytes.size(), monotonic());
  written_segment_ = write.segment;
  writer_->submit(std::move(write));
}

void Server::on_transfers_done() {
  while (std::optional<SnapshotWorker::Done> done = transfers_of_state_->take_done()) {
    if (auto* read = std::get_if<SnapshotWorker::Read>(&*done)) {
      driver_->part_read(read->wanted, std::move(read->bytes));
    } else if (auto* kept = std::get_if<PartWritten>(&*done)) {
      // Each attempt writes some parts before it fails, so a written part doesn't end the error.
      if (!kept->failure.empty())
        errors_.note_failure(findings::kSnapshotFailing, kept->failure, monotonic());
      driver_->part_kept(std::move(*kept));
    } else if (auto* entries = std::get_if<LogRead>(&*done)) {
      driver_->log_read(std::move(*entries));
    } else if (auto* answer = std::get_if<SnapshotAnswer>(&*done)) {
      driver_->snapshot_answered(std::move(*answer));
    } else {
      const std::string& failure = std::get<SnapshotWorker::Arrived>(*done).failure;
      if (failure.empty()) {
        begins_again_ = true;
      } else {
        log_line(LogLevel::kError, "fatal",
                 failure + "; the disk can no longer be trusted, stopping the node");
        exit_code_ = 1;
      }
      loop_.stop();
    }
    needs_flush_ = true;
  }
}

void Server::on_passwords_done() {
  while (std::optional<auth::PasswordDone> done = passwords_->take_done()) {
    driver_->password_done(std::move(*done));
    needs_flush_ = true;
  }
}

Driver& Server::driver_with_flush() {
  needs_flush_ = true;
  return *driver_;
}

void Server::flush_if_needed() {
  if (!needs_flush_) return;
  needs_flush_ = false;
  driver_->flush();
}

ConnId Server::on_accepted(ListenPort listen_port, const Remote& remote) {
  needs_flush_ = true;
  Remote client = remote;
  client.is_at_public_port = config_.listen_public && remote.local_port == config_.listen_public->port;
  return driver_->accepted(listen_port, client);
}
void Server::on_dialled(ConnId conn) { driver_with_flush().dialled(conn); }
void Server::on_dial_progress(ConnId conn, const std::string& text) { driver_->dial_progress(conn, text); }
void Server::on_bytes(ConnId conn, std::string_view bytes) { driver_with_flush().received(conn, bytes); }
void Server::on_end_of_input(ConnId conn) { driver_with_flush().end_of_input(conn); }
void Server::on_ended(ConnId conn, LinkEnd how) { driver_with_flush().ended(conn, how); }
void Server::on_written(ConnId conn, size_t bytes) { driver_with_flush().written(conn, bytes); }
void Server::on_complaint(const std::string& line) { log_line(LogLevel::kWarn, "tls", line); }

}  // namespace patronus::uv
