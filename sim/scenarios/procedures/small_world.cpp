#include "sim/scenarios/procedures/small_world.h"

#include <algorithm>
#include <utility>

#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

Profile SmallWorld::calm_profile(const Profile& like, uint32_t nodes) {
  Profile calm;
  calm.nodes = nodes;
  calm.election_timeout = like.election_timeout;
  calm.heartbeat_interval = like.heartbeat_interval;
  // So short that no election happens by itself, and that a node which comes back hears of a new cluster
  // before it could be elected in the old one.
  calm.latency_max =
      std::min<Duration>(like.latency_max, std::min<Duration>(5ms, like.election_timeout / 20));
  calm.latency_min = std::min<Duration>(like.latency_min, calm.latency_max / 2);
  calm.sync_max = std::min<Duration>(like.sync_max, std::min<Duration>(10ms, like.election_timeout / 20));
  calm.sync_min = std::min<Duration>(like.sync_min, calm.sync_max / 2);
  calm.session_idle = 2h;
  // A segment must hold any entry: some trials make long ones. Production's are large enough for all.
  calm.segment_bytes = std::max(like.segment_bytes, 16 * limits::kKiB);
  calm.checkpoint_pace = like.checkpoint_pace;
  calm.log_retention = like.log_retention;
  calm.request_timeout = like.request_timeout;
  calm.ceilings = like.ceilings;
  calm.certificates = like.certificates;
  // No promise depends on how bytes are split into packets, or on a message arriving only once.
  calm.chunks = like.chunks;
  calm.duplication = like.duplication;
  calm.replays = like.replays;
  calm.archive = like.archive;
  return calm;
}

SmallWorld::SmallWorld(Examination& outside, const Profile& profile, const Special& special)
    : outside_(outside),
      profile_(profile),
      tape_(Tape::from_seed(outside.tape.word())),
      low_ceilings_(profile_.ceilings),
      trace_(outside.trace.keeps()),
      network_(events_, tape_, profile_, *this),
      checkers_(hosts_, events_, profile_.responses),
      examination_{.profile = profile_,
                   .events = events_,
                   .tape = outside.tape,
                   .network = network_,
                   .trace = trace_,
                   .world = {[this] { return examination_.nodes; }, [this] { wait_until_ready(); }}} {
  if (profile_.archive.is_on) {
    archive_.emplace(profile_, events_, tape_, hosts_);
    archive_->heal();
  }
  for (HostId id = 0; id < profile_.nodes + profile_.extras; ++id) {
    hosts_.push_back(std::make_unique<Host>(
        id, profile_, events_, tape_, network_, trace_,
        [this](const Host& host) {
          if (is_checked_) checkers_.after_step(host);
          if (archive_) archive_->after_step(host);
        },
        [this] { return checkers_.committed() > 0; },
        [this](const Host& host) {
          if (is_checked_) checkers_.after_removal(host);
        },
        snapshot_terms_));
    hosts_.back()->special() = special;
    if (archive_) hosts_.back()->use_archive(archive_->target());
    if (id < profile_.nodes) examination_.nodes.push_back(hosts_.back().get());
  }
  for (uint32_t i = 0; i < kExaminerHands; ++i)
    examination_.hands.push_back(std::make_unique<Exchange>(kExaminerHost + i, events_, network_));
  examination_.answers.resize(kExaminerHands);
  examination_.waits.resize(kExaminerHands);
  examination_.asked.resize(kExaminerHands);
  examination_.trial = outside.trial;
}

// Its notes follow those of the world outside, whose time stands still meanwhile.
SmallWorld::~SmallWorld() {
  for (const Recording::Note& note : std::as_const(trace_).recording().notes) {
    outside_.trace.line(outside_.events.now(), "small " + note.who,
                        "at " + std::to_string(in_ms(note.at - Instant{})) + " ms: " + note.text);
  }
  outside_.trace.fold(events_.count(), static_cast<uint64_t>(events_.now().ns), network_.messages());
}

void SmallWorld::run_for(Duration time) {
  const Instant end = events_.now() + time;
  events_.at(end, [] {});
  while (events_.now() < end) events_.step();
}

void SmallWorld::wait_until(const std::string& what, Duration patience, const std::function<bool()>& holds) {
  const Instant limit = events_.now() + patience;
  while (!holds()) {
    if (events_.now() >= limit)
      throw Violation("trial", std::string(examination_.trial) + ": " + what + " within " +
                                   std::to_string(in_ms(patience)) + " ms");
    run_for(5ms);
  }
}

void SmallWorld::wait_until_ready() {
  for (const auto& host : hosts_) {
    if (!host->is_up()) continue;
    wait_until(host->name() + " does not become ready", patience(),
               [&] { return host->is_up() && status_of(host->node(), host->clock()).ready; });
  }
}

void SmallWorld::found() {
  for (Host* one : examination_.nodes) one->start();
  const Host* teller = nullptr;
  wait_until("no cluster is founded", patience(), [&] {
    for (const Host* one : examination_.nodes) {
      if (!one->setup_token().empty()) teller = one;
    }
    return teller != nullptr;
  });
  wait_until("nobody can be the administrator", patience(), [&] { return make_administrator(*teller); });
  wait_until_ready();
}

bool SmallWorld::make_administrator(const Host& teller) {
  const std::string body = R"({"email":")" + std::string(kSimEmail) + R"(","name":"Root","password":")" +
                           std::string(kSimPassword) + R"("})";
  int status = 0;
  bool is_over = false;
  examination_.hands.front()->ask(
      teller.id(),
      json_post("/api/v1/auth/init-admin", "Authorization: Setup " + teller.setup_token() + "\r\n", body),
      10s, [&](const std::optional<HttpAnswer>& answer) {
        status = answer ? answer->status : 0;
        is_over = true;
      });
  while (!is_over) events_.step();
  return status == 201;
}

void SmallWorld::demand_rest() {
  for (const auto& host : hosts_) {
    if (!host->is_up()) continue;
    wait_until(host->name() + " keeps requests although nobody waits, and gives them up", patience(), [&] {
      const Driver::Kept kept = host->is_up() ? host->kept() : Driver::Kept{};
      return kept.requests + kept.http_requests + kept.effects == 0;
    });
  }
  if (!archive_) return;
  archive_->demand_complete_archive();
  archive_->at_end();
}

Exchange* SmallWorld::hand(HostId host) {
  return host < kExaminerHost ? nullptr : examination_.hands.at(host - kExaminerHost).get();
}

std::optional<ConnId> SmallWorld::on_accept(HostId host, ListenPort listen_port) {
  return hosts_.at(host)->accept(listen_port);
}

void SmallWorld::on_dialled(HostId host, ConnId conn) {
  if (Exchange* asker = hand(host)) return asker->dialled(conn);
  hosts_.at(host)->dialled(conn);
}

void SmallWorld::on_bytes(HostId host, ConnId conn, std::string bytes) {
  if (Exchange* asker = hand(host)) return asker->received(conn, std::move(bytes));
  hosts_.at(host)->received(conn, std::move(bytes));
}

void SmallWorld::on_end_of_input(HostId host, ConnId conn) {
  if (Exchange* asker = hand(host)) return asker->ended(conn);
  hosts_.at(host)->end_of_input(conn);
}

void SmallWorld::on_ended(HostId host, ConnId conn, LinkEnd how) {
  if (Exchange* asker = hand(host)) return asker->ended(conn);
  hosts_.at(host)->ended(conn, how);
}

}  // namespace patronus::sim
