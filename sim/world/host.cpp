#include "sim/world/host.h"

#include <algorithm>
#include <charconv>

#include "core/base/hash.h"
#include "core/wal/judgement.h"
#include "sim/world/files/files.h"
#include "sim/world/prober.h"
#include "sim/world/sim_crypto.h"
#include "sim/world/sim_issuer.h"
#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

Host::Host(HostId id, const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
           Observer observer, std::function<bool()> founded, Observer on_removed,
           SnapshotTerms& snapshot_terms)
    : id_(id),
      name_(name_of_host(id)),
      profile_(profile),
      events_(events),
      tape_(tape.track(machine_name(id))),
      delays_(tape.track(machine_name(id) + "-delays")),
      network_(network),
      trace_(trace),
      observer_(std::move(observer)),
      founded_(std::move(founded)),
      on_removed_(std::move(on_removed)),
      snapshot_terms_(snapshot_terms) {
  // Monotonic clocks of different machines are unrelated.
  clock_.set_offset(tape_.between(0s, 1000s));
  if (profile_.files && id_ == 0) files_ = Files::make(profile_, tape, name_);
}

Host::~Host() = default;

void Host::finish_files() {
  if (files_) files_->finish(disk_);
}
void Host::report_files(std::map<std::string, uint64_t>& counts) const {
  if (files_) files_->report(counts);
}

Result<Store> Host::load(const wal::Recovered& recovered) const {
  const Disk::CheckpointStore& checkpoint_store = disk_.checkpoint_store();
  const Judgement judgement = judge_boot(
      recovered, {checkpoint_store.incarnation, checkpoint_store.end.base, checkpoint_store.installed});
  if (judgement.verdict != BootVerdict::kFits)
    return Error::failed("checkpoint and log: " + judgement.reason);
  if (!checkpoint_store.end.base.index) return Store{};
  StoreLoader loader(checkpoint_store.end.base);
  for (const auto& [key, value] : checkpoint_store.rows) TRY(loader.add(key, value).prefixed("checkpoint: "));
  return std::move(loader).finish(checkpoint_store.end.state_hash);
}

void Host::distrust(const std::string& reason, const ClusterId& cluster) {
  if (!disk_.is_damaged()) throw Violation("recovery", name_ + ": " + reason);
  trace_.line(events_.now(), name_, "sets its disk aside: " + reason);
  if (files_) files_->refuse(disk_, cluster);
  disk_.quarantine(cluster);
  ++quarantined_;
  start();
}

uint64_t Host::fresh_word() { return hash64(machine_name(id_), ++words_) ^ tape_.word(); }

void Host::start() {
  if (is_up()) return;
  if (std::exchange(files_are_deleted_, false)) wipe_disk();
  if (files_) files_->follow(disk_);
  wal::Recovered recovered = disk_.recover();
  const std::optional<Configuration>& checkpointed_rows = disk_.checkpoint_store().end.base.configuration;
  const ClusterId cluster = recovered.hard.cluster_id ? recovered.hard.cluster_id
                            : checkpointed_rows       ? checkpointed_rows->cluster_id
                                                      : ClusterId{};
  if (recovered.verdict == wal::Verdict::kCorrupt) return distrust(recovered.reason, cluster);
  if (recovered.verdict == wal::Verdict::kEmpty) {
    recovered.incarnation = Incarnation{fresh_word() | 1};
    recovered.position = wal::first_position(recovered.incarnation);
    set_disk_full(false);  // a process can't start if its first segment can't be created
    disk_.create(recovered.incarnation);
  }
  if (!take_what_arrived() || !restart_log_if_needed(recovered)) return;
  Result<Store> loaded = load(recovered);
  if (!loaded.ok()) return distrust(loaded.message(), cluster);
  auto& state = *loaded;
  const Index last = recovered.entries.empty() ? state.applied() : recovered.entries.back().index;
  if (last.value < disk_.durable_terms().size())
    throw Violation("recovery", name_ + " begins with entry " + std::to_string(last.value) + " of " +
                                    std::to_string(disk_.durable_terms().size()) + " that were on its disk");
  disk_.settle();
  disk_.trust();
  database_is_damaged_ = false;
  if (recovered.hard.cluster_id) disk_.forget_note();
  if (files_) files_->start(disk_, recovered, state, forces_new_cluster_);
  ++process_;
  ++boots_;
  listens_http_ = true;
  listens_peer_ = true;
  listens_redis_ = true;
  listens_etcd_ = true;
  timer_at_ = Instant::never();
  flush_due_ = false;
  timed_work_ = turn_began_ = 0;
  snapshot_.reset();
  incoming_.reset();
  reading_ = SnapshotReading(1 + id_ % 3);
  if (trace_.keeps()) {
    trace_.line(events_.now(), name_,
                "starts with a checkpoint of entry " + std::to_string(state.applied().value) + " and " +
                    std::to_string(recovered.entries.size()) + " entries, term " +
                    std::to_string(recovered.hard.term.value) +
                    (recovered.verdict == wal::Verdict::kTorn ? ", after a tear" : ""));
  }
  Ports& ports = *this;
  DriverOptions options = options_of(recovered, std::move(state));
  if (!announced_.empty()) options.boot.peer_address = announced_;
  options.boot.worker = lines_ != nullptr ? "sdwan" : "";
  start_replay(options, recovered);
  driver_ = std::make_unique<Driver>(std::move(options), ports);
  driver_->start();
  if (lines_ != nullptr) start_prober();
  if (special_.lists_revocations)
    driver_->publish_revocations(std::string(kRevokedList), std::string(kRevokedText));
  if (!has_next_segment_) driver_->log_is_full(true);
  if (profile_.databases) open_database(delays_.between(1ms, 20ms));
  observer_(*this);
}

// The second node loads its own copy of the state.
void Host::start_replay(DriverOptions& options, const wal::Recovered& recovered) {
  replay_.reset();
  if (!profile_.replays) return;
  Store state = std::exchange(options.boot.state, Store{});
  Boot boot = options.boot;
  options.boot.state = std::move(state);
  boot.state = *load(recovered);
  boot.waits_for_flush = true;  // as the driver sets it
  replay_ = std::make_unique<Replay>(std::move(boot), options.version, clock());
}

void Host::crash(bool power_cut) {
  if (!is_up()) return;
  prober_.reset();
  driver_.reset();
  scripts_.clear();
  ++process_;
  frozen_ = false;
  while_frozen_.clear();
  if (files_) files_->stop(disk_);
  size_t lost = 0;
  // A killed process leaves its write to the kernel, which may still finish it. A power failure loses
  // unsynced sectors. In both cases any subset of the sectors may remain, and the write was not reported as
  // durable.
  lost = disk_.crash(tape_);
  if (power_cut && tape_.chance(500)) disk_.note_commit({});
  if (profile_.databases) database_.crash(tape_);
  if (trace_.keeps()) {
    trace_.line(
        events_.now(), name_,
        std::string(power_cut ? "loses power" : "is killed") + ", " + std::to_string(lost) + " sectors lost");
  }
  network_.host_died(id_, !power_cut);
  if (on_down_) on_down_(*this);
}

void Host::drain(Duration grace, std::function<void()> after) {
  after_drain_ = std::move(after);
  run(process_, [this, grace](Driver& driver) {
    trace_.line(events_.now(), name_, "is told to stop");
    driver.drain(grace);
  });
}

void Host::submit(WriteOp op) {
  run(process_, [moved = std::move(op)](Driver& driver) { driver.submit(WriteOp(moved), 4s); });
}

void Host::take_in_again() {
  run(process_, [](Driver& driver) { (void)driver.drain_for_operator(false, "the operator"); });
}

void Host::drained() { end_soon("has left in good order"); }

void Host::end_process(const char* how) {
  trace_.line(events_.now(), name_, how);
  prober_.reset();
  driver_.reset();
  scripts_.clear();
  ++process_;
  frozen_ = false;
  while_frozen_.clear();
  if (files_) files_->stop(disk_);
  (void)disk_.crash(tape_);
  if (profile_.databases) database_.crash(tape_);
  network_.host_died(id_, true);
  if (on_down_) on_down_(*this);
}

void Host::end_soon(const char* how) {
  events_.after(kTurn, [this, how, process = process_] {
    if (process != process_ || !is_up()) return;
    end_process(how);
    if (after_drain_) std::exchange(after_drain_, nullptr)();
  });
}

void Host::freeze() {
  if (!is_up() || frozen_) return;
  frozen_ = true;
  trace_.line(events_.now(), name_, "freezes");
  observer_(*this);
}

void Host::thaw() {
  if (!frozen_) return;
  frozen_ = false;
  trace_.line(events_.now(), name_, "thaws");
  for (std::function<void()>& what : std::exchange(while_frozen_, {})) what();
}

void Host::run_after_thaw(uint64_t process, std::function<void(Driver&)> what) {
  while_frozen_.emplace_back([this, process, moved = std::move(what)] { run(process, moved); });
}

void Host::upgrade_if_needed() {
  if (!profile_.versions || is_upgraded_ || !driver_->node().undecodable().lacks_version()) return;
  if (status_of(driver_->node(), clock()).ready)
    throw Violation("versions", name_ + " can't decode the log, and says that it is ready");
  is_upgraded_ = true;
  events_.after(delays_.between(10ms, 500ms), [this, process = process_] {
    if (process != process_ || !is_up()) return;
    end_process("is upgraded, since it can't decode the log");
    start();
  });
}

std::optional<ConnId> Host::accept(ListenPort listen_port) {
  // A frozen process's kernel would still complete the connection, but nobody would accept it. Here the
  // dialling end has to handle that.
  if (!is_up() || frozen_ || !listens_to(listen_port)) return std::nullopt;
  // As if the client used TLS, through a load balancer on the same machine.
  const ConnId conn = driver_->accepted(listen_port, {"127.0.0.1", special_.speaks_https});
  after_step();
  return conn;
}

void Host::dialled(ConnId conn) {
  run(process_, [conn](Driver& driver) { driver.dialled(conn); });
}
void Host::received(ConnId conn, std::string bytes) {
  run(process_, [conn, moved = std::move(bytes)](Driver& driver) { driver.received(conn, moved); });
}
void Host::end_of_input(ConnId conn) {
  run(process_, [conn](Driver& driver) { driver.end_of_input(conn); });
}
void Host::ended(ConnId conn, LinkEnd how) {
  run(process_, [conn, how](Driver& driver) { driver.ended(conn, how); });
}

void Host::dial(ConnId conn, const std::string& address, size_t attempt) {
  // "n2:7443", or an IP address whose last part is the node's number.
  uint32_t number = 0;
  const size_t colon = address.rfind(':');
  const size_t begin = address.find_last_not_of("0123456789", colon - 1) + 1;
  std::from_chars(address.data() + begin, address.data() + colon, number);
  network_.dial_node(id_, conn, number - 1, address, attempt);
}

size_t Host::write(ConnId conn, std::string&& bytes) {
  if (network_.is_stuck(id_, conn)) return write_slowly(conn, bytes);
  // A copy, as a kernel makes one: the caller uses its buffer again.
  network_.write(id_, conn, bytes);
  return bytes.size();
}

// A stored password is just a fast hash here. The time that hashing takes is drawn from the tape.
bool Host::hash_password(auth::PasswordJob&& job) {
  auth::PasswordDone done{job.id, auth::PasswordOutcome::kDone, {}};
  const std::string stored = "sim:" + to_hex(hash64(job.password));
  if (job.task == auth::PasswordTask::kHash) {
    done.hash = stored;
  } else if (stored != job.stored) {
    done.outcome = auth::PasswordOutcome::kDiffers;
  }
  events_.after(delays_.between(1ms, 30ms), [this, process = process_, moved = std::move(done)] {
    run(process, [moved](Driver& driver) { driver.password_done(auth::PasswordDone(moved)); });
  });
  return true;
}

void Host::wake_at(Instant at) {
  if (at == timer_at_) return;
  timer_at_ = at;
  const uint64_t timer = ++timer_;
  if (at == Instant::never()) return;
  events_.at(clock_.when_shows(at), [this, process = process_, timer] {
    if (process != process_ || timer != timer_) return;
    run(process, [this, timer](Driver& driver) {
      if (timer == timer_) timer_at_ = Instant::never();
      driver.wake();
    });
  });
}

void Host::log(const Notice& notice) {
  ++told_[notice.kind];
  if (notice.kind == NoticeKind::kSetupToken) setup_token_ = notice.text.substr(notice.text.rfind(' ') + 1);
  if (trace_.keeps()) trace_.line(events_.now(), name_, notice.text);
}

// No node may cause this unless the disk was rolled back or an operator asked for it. An exception are nodes
// that wait for a cluster that was abandoned.
void Host::quarantine(const Quarantine& wanted) {
  if (files_are_deleted_) return replace_lost_files(wanted);
  const std::string& reason = wanted.reason;
  const ClusterId cluster = wanted.cluster;
  const bool is_blank = node().raft().log().configuration().empty();
  const bool is_wished = std::exchange(rebuilds_now_, false);
  const bool is_abandoned = is_blank && disk_.note() && *disk_.note() != cluster;
  if (!is_wished && !disk_.is_rolled_back() && !is_abandoned && !special_.is_unchecked)
    throw Violation("disk", name_ + " is wrongly told: " + reason);
  if (trace_.keeps()) trace_.line(events_.now(), name_, reason);
  events_.after(kTurn, [this, cluster, is_wished, process = process_] {
    if (process != process_ || !is_up()) return;
    end_process("ends, to set its disk aside");
    disk_.quarantine(cluster);
    if (files_) files_->set_aside(cluster);
    ++quarantined_;
    found_out_ += is_wished ? 0 : 1;
    start_again();
  });
}

void Host::force_new_cluster(const ClusterId& cluster) {
  forces_new_cluster_ = cluster;
  events_.after(kTurn, [this, process = process_] {
    if (process != process_ || !is_up()) return;
    end_process("ends, to found a cluster from what it has");
    start_again();
  });
}

void Host::stop(const std::string& reason) {
  special_.was_given_up = !driver_->is_copy();
  if (!driver_->removed() && !special_.may_be_given_up && !special_.is_unchecked)
    throw Violation("stop", name_ + " stopped: " + reason);
  trace_.line(events_.now(), name_, reason);
  on_removed_(*this);
  end_soon("has ended");
}

}  // namespace patronus::sim
