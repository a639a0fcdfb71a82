#include "io/programs/driver/driver.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "io/base/limits.h"
#include "io/storage/limits.h"
#include "io/storage/snapshot/limits.h"

namespace patronus {
namespace {

// The list of a step's effects keeps room for so many.
constexpr size_t kEffectsKept = 1'024;

// The driver knows when a burst of events ends.
Boot with_flushes(Boot&& boot) {
  boot.waits_for_flush = true;
  return std::move(boot);
}

OwnSettings with_timing(OwnSettings&& own, const Boot& boot) {
  own.values.election_timeout = boot.election_timeout;
  own.values.heartbeat_interval = boot.heartbeat_interval;
  return std::move(own);
}

}  // namespace

Driver::Driver(DriverOptions options, Ports& ports)
    : ports_(ports),
      secrets_(std::move(options.secrets)),
      now_(ports.now()),
      leave_grace_(options.boot.leave_grace),
      node_(with_flushes(std::move(options.boot)), options.version, now_),
      links_(std::move(options.peers), ports, *this, std::move(options.peers_name)),
      gateway_({options.request_timeout, options.clients.write_bytes}, node_, secrets_, *this),
      activity_(gateway_, now_,
                [this](const NodeId& to, std::string_view bytes) { return relay(to, bytes); }),
      services_({node_.identity().id, options.version,
                 with_timing(std::move(options.settings), node_.context().boot), std::move(options.joins),
                 std::move(options.web_directory), std::move(options.zone), std::move(options.ctl_command),
                 std::move(options.archive)},
                node_, gateway_, secrets_, ports, *this, metrics_),
      clients_(options.clients, ports, metrics_),
      dispatcher_(services_.view, services_, clients_, activity_, *this),
      http_(services_.view, clients_, dispatcher_),
      redis_(std::move(options.redis), gateway_, ports, clients_, activity_, metrics_),
      etcd_(gateway_, ports, clients_, dispatcher_, http_),

      encoder_(node_.identity().incarnation, options.log_position, options.segment_bytes,
               node_.raft().hard_state()),
      segments_(options.log_segments),
      extents_(std::move(options.log_extents)),
      segment_bytes_(options.segment_bytes),
      batch_bytes_max_(
          std::min(limits::kWalBatchBytesMax, options.segment_bytes - limits::kWalSegmentHeaderBytes)),
      may_be_listed_(options.may_be_listed),
      settings_told_(texts_of(services_.settings.own().values)) {
  if (node_.context().boot.founding_nodes == 0 && !node_.context().boot.is_replica)
    links_.treat_peers_as_seeds();
  tuned_ = {node_.raft().timeouts(), node_.context().boot.leader_priority, false};
  clients_.trust(services_.settings.own().values.trusted_proxies);
  clients_.limit_applications([this](std::string_view name) {
    const Application* stored = node_.store().registry().application(name);
    return stored != nullptr ? stored->connections_max : std::nullopt;
  });
  activity_.set_log([this](std::string&& line) { ports_.log({NoticeKind::kLoginFailed, std::move(line)}); });
  services_.cluster.activity = &activity_;
  services_.cluster.redis_address = redis_.address();
  services_.cluster.sentinel_address = redis_.sentinel_address();
  services_.cluster.etcd_address = std::move(options.etcd_address);
  services_.accounts.needs_no_password = options.needs_no_password;
  // A key can be revoked without a change that follow_deny_list() notices.
  services_.duties.every(limits::kKeyCheckInterval, [this](api::DutyHost&, Now) { deny_list_version_ = {}; });
  if (options.advertises_https) services_.redirect_scheme = "https://";
}

void Driver::start() {
  now_ = ports_.now();
  Effects effects;
  ports_.before_event(now_, nullptr);
  node_.start(now_, effects);
  ports_.after_event(effects);
  follow_config();
  performing_ = true;
  perform(effects);
  // Before the node's first step, which would compact entries that the archive lacks.
  services_.duties.step(*this, now_);
  process_events();
  flush();
}

ConnId Driver::new_conn(ListenPort) { return next_conn_++; }

void Driver::dialled(ConnId conn) {
  now_ = ports_.now();
  links_.dialled(conn, now_.mono);
}

void Driver::looked_up(NameAnswer&& answer) {
  now_ = ports_.now();
  links_.looked_up(std::move(answer), now_.mono);
  report_search();
}

void Driver::received(ConnId conn, std::string_view bytes) {
  now_ = ports_.now();
  busy_heartbeats_.check(now_.mono);
  if (links_.owns(conn)) {
    links_.received(conn, bytes, now_.mono);
  } else if (ClientServer* server = clients_.server_of(conn)) {
    server->received(conn, bytes, now_);
  }
}

void Driver::end_of_input(ConnId conn) {
  now_ = ports_.now();
  if (links_.owns(conn)) {
    links_.ended(conn, LinkEnd::kEndOfFile, now_.mono);
  } else if (ClientServer* server = clients_.server_of(conn)) {
    server->end_of_input(conn, now_);
  }
}

void Driver::ended(ConnId conn, LinkEnd how) {
  now_ = ports_.now();
  if (links_.owns(conn)) {
    links_.ended(conn, how, now_.mono);
  } else if (ClientServer* server = clients_.server_of(conn)) {
    server->ended(conn);
  }
}

void Driver::written(ConnId conn, size_t bytes) {
  ClientServer* server = clients_.server_of(conn);
  if (server == nullptr) return;
  now_ = ports_.now();
  server->written(conn, bytes, now_);
}

void Driver::wake() {
  now_ = ports_.now();
  if (boot_is_durable_) links_.wake(now_.mono);
  http_.wake(now_);
  gateway_.serve_waiting(now_);
  check_log_health();
  if (node_.deadline() <= now_.mono) step(Wake{});
}

void Driver::on_request(CoreRequest&& request) {
  std::visit([&](auto& concrete) { step(std::move(concrete)); }, request);
}

void Driver::step(Event&& event) {
  // Effects can raise new events, for example when an answer starts a request's next step. They wait until
  // all effects of the current step are performed, so that writes to the log keep their order.
  if (performing_) {
    later_.push_back(std::move(event));
    return;
  }
  performing_ = true;
  if (!stopped_) process(std::move(event));
  process_events();
}

// Reports have no effects, so they needn't wait for those of the current step.
void Driver::report(Report&& report) {
  Effects none;
  step_node(std::move(report), none);
}

void Driver::step_node(Event&& event, Effects& effects) {
  ports_.before_event(now_, &event);
  node_.step(now_, std::move(event), effects);
  ports_.after_event(effects);
}

void Driver::process_events() {
  performing_ = true;
  while (!later_.empty() && !stopped_) {
    Event next = std::move(later_.front());
    later_.pop_front();
    process(std::move(next));
  }
  later_.clear();
  performing_ = false;
}

void Driver::process(Event&& event) {
  Effects effects = std::move(effects_);
  report(LogRoom{log_space()});
  step_node(std::move(event), effects);
  follow_config();
  perform(effects);
  effects.clear();
  if (effects.capacity() <= kEffectsKept) effects_ = std::move(effects);
}

void Driver::perform(Effects& effects) {
  for (Effect& effect : effects) perform(std::move(effect));
}

void Driver::perform(Effect&& effect) {
  if (auto* persist = std::get_if<Persist>(&effect)) {
    to_write_.push_back(std::move(*persist));
  } else if (auto* checkpoint = std::get_if<Checkpoint>(&effect)) {
    if (!checkpoint_since_) checkpoint_since_ = now_.mono;
    checkpoint_ends_ = checkpoint->end.has_value();
    ports_.checkpoint(std::move(*checkpoint));
  } else if (auto* project = std::get_if<Project>(&effect)) {
    ports_.project(std::move(*project));
  } else if (perform_snapshot(effect) || perform_log(effect)) {
    return;
  } else if (auto* send = std::get_if<Send>(&effect)) {
    const PersistId after = send->after;
    if (gate_.open_for(after)) {
      pass(std::move(*send));
    } else {
      gate_.hold(after, std::move(*send));
    }
  } else if (auto* reply = std::get_if<Reply>(&effect)) {
    const PersistId after = reply->after;
    if (gate_.open_for(after)) {
      pass(std::move(*reply));
    } else {
      gate_.hold(after, std::move(*reply));
    }
  } else if (const auto* notice = std::get_if<Notice>(&effect)) {
    ports_.log(*notice);
  } else if (const auto* stop = std::get_if<Stop>(&effect)) {
    stopped_ = true;
    ports_.stop(stop->reason);
  } else if (auto* removed = std::get_if<Removed>(&effect)) {
    leave_as_removed(std::move(removed->reason));
  } else if (const auto* aside = std::get_if<Quarantine>(&effect)) {
    stopped_ = true;
    ports_.quarantine(*aside);
  } else if (auto* redial = std::get_if<Redial>(&effect)) {
    to_redial_.push_back(std::move(redial->peer));
  } else if (auto* tell = std::get_if<TellScripts>(&effect)) {
    // The node that has taken the request may have seccomp.
    if (gateway_.script_service() == ScriptService::kRefused) {
      step(ScriptsEnded{tell->process, "this node refuses to run scripts without seccomp"});
    } else {
      ports_.tell_scripts(tell->process, std::move(tell->message));
    }
  } else if (const auto* end = std::get_if<EndScripts>(&effect)) {
    ports_.end_scripts(end->process);
  } else if (const auto* announce = std::get_if<Announce>(&effect)) {
    redis_.announce(announce->news, now_);
  }
}

void Driver::pass(Gate::Gated&& effect) {
  if (const auto* send = std::get_if<Send>(&effect)) {
    links_.send(send->to, send->message);
  } else {
    const auto& reply = std::get<Reply>(effect);
    gateway_.answered(reply.request, reply.answer, now_);
  }
}

void Driver::force_new_cluster() {
  const std::string bytes = secrets_.random(16);
  Reader words(bytes);
  const uint64_t first = words.u64();
  forces_new_cluster_ = ClusterId{{first | 1, words.u64()}};
}

void Driver::fetched(const WebAnswer& answer) {
  now_ = ports_.now();
  if (!services_.notifier.take(answer, now_)) dispatcher_.fetched(answer, now_);
}

void Driver::password_done(auth::PasswordDone&& done) {
  now_ = ports_.now();
  dispatcher_.password_done(std::move(done), now_);
}

void Driver::update_peer_targets() {
  const Node::TargetsVersion version = node_.targets_version();
  if (version == targets_) return;
  targets_ = version;
  std::vector<PeerAddress> targets;
  for (PeerTarget& target : node_.peer_targets())
    targets.push_back({std::move(target.id), std::move(target.address)});
  links_.set_targets(std::move(targets), now_.mono);
}

void Driver::report_search() {
  PeersSought sought{links_.sought(now_.mono), may_be_listed_ && links_.lists_itself(),
                     links_.namesake(now_.mono)};
  // The peer still looks linked, but flush() is about to disconnect and redial it.
  if (sought.waits_for.empty() && !to_redial_.empty())
    sought.waits_for = "reconnecting to node " + to_redial_.front();
  if (sought == sought_) return;
  sought_ = sought;
  step(std::move(sought));
}

void Driver::submit(WriteOp&& op, Duration patience) {
  now_ = ports_.now();
  step(ClientWrite{RequestId{}, std::move(op), std::nullopt, now_.mono + patience, std::nullopt});
}

void Driver::write_own(WriteOp&& op) {
  // Until the cluster serves clients, only logins need a duty's writes.
  if (node_.store().version() < protocol::kPrevious && !std::holds_alternative<AccountOp>(op)) return;
  step(ClientWrite{RequestId{}, std::move(op), std::nullopt, now_.mono + limits::kExpiryRetry, std::nullopt});
}

void Driver::worker_ran(std::string_view remark) {
  now_ = ports_.now();
  report(ComponentReport{node_.context().boot.worker, true, std::string(remark)});
}

void Driver::flush_node() {
  if (node_.needs_flush()) step(Flush{});
}

void Driver::flush() {
  // First, so that a node which is about to say goodbye has sent everything.
  flush_node();
  recorder_.follow_leader(!node_.raft().leader().empty(), now_.mono);
  retune();

  follow_shortage();
  follow_memory(false);
  drain_if_leaving();
  if (draining_) continue_drain();
  if (boot_is_durable_) update_peer_targets();
  for (const NodeId& peer : std::exchange(to_redial_, {})) links_.redial(peer, now_.mono);
  if (boot_is_durable_) report_search();

  start_wanted_snapshot();
  if (!stopped_) services_.duties.step(*this, now_);
  // All disks begin with the new writes while this thread sends responses. Followers come first, since the
  // way to their disks is longer.
  links_.flush(now_.mono);
  write_log();
  activity_.serve(now_);
  etcd_.prepare(now_);
  http_.prepare(now_);
  dispatcher_.serve(now_);
  http_.flush(now_);
  etcd_.flush(now_);
  redis_.flush(now_);
  // What clients have asked for since.
  flush_node();
  links_.flush(now_.mono);
  write_log();
  busy_heartbeats_.end_turn(node_.raft(), now_.mono, !gate_.open_for(node_.raft().gate()));
  note_commit();
  follow_deny_list();
  if (const std::optional<ClusterId> cluster = std::exchange(forces_new_cluster_, std::nullopt);
      cluster && !stopped_) {
    stopped_ = true;
    ports_.force_new_cluster(*cluster);
  }
  if (stopped_) {
    // Events are no longer processed, so an overdue deadline would wake the loop again and again.
    ports_.wake_at(Instant::never());
    return;
  }
  Instant next =
      std::min({node_.deadline(), gateway_.deadline(), dispatcher_.deadline(), http_.deadline(),
                redis_.deadline(), etcd_.deadline(), activity_.deadline(), services_.duties.deadline()});
  next = std::min({next, log_health_deadline(), clients_.deadline()});
  if (boot_is_durable_) next = std::min(next, links_.deadline());
  // The node has asked for these during this flush.
  if (!to_redial_.empty()) next = std::min(next, now_.mono);
  if (snapshot_ && !snapshot_->begun) next = std::min(next, snapshot_->deadline);
  if (draining_ && !draining_->left) {
    const bool waits_for_the_cluster = draining_->until_removed && now_.mono >= draining_->listener_closes;
    if (!waits_for_the_cluster)
      next = std::min(next, now_.mono < draining_->listener_closes ? draining_->listener_closes
                                                                   : now_.mono + limits::kDrainCheck);
  }
  ports_.wake_at(next);
}

}  // namespace patronus
