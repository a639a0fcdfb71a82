#include "sim/scenarios/language/runner.h"

#include <algorithm>
#include <utility>

#include "io/base/values/duration.h"
#include "sim/world/violation.h"

namespace patronus::sim::language {

using namespace std::chrono_literals;

namespace {

using Quantifier = NodeSelector::Quantifier;

// A world without faults of its own. Timings, and how often logs are compacted, are drawn as for any world.
Profile profile_of(const Settings& settings, Tape& tape) {
  const Profile drawn = draw_profile(tape);
  Track& track = tape.track("scenario-profile");
  Profile p;
  p.nodes = settings.nodes;
  p.clients = 3;
  p.think_max = track.pause(50ms, 400ms);
  // What is drawn leaves a heartbeat ample time.
  const Duration slowest = std::max(settings.latency.value_or(0ms), settings.sync_time.value_or(0ms));
  p.election_timeout = settings.election_timeout.value_or(std::max(track.between(300ms, 1s), 20 * slowest));
  p.heartbeat_interval = p.election_timeout / (5 + track.choose(3));
  const Duration quick = std::min<Duration>(p.election_timeout / 40, 10ms);
  p.latency_max = settings.latency.value_or(track.between(quick / 20, quick));
  p.latency_min = settings.latency.value_or(track.between(p.latency_max / 10, p.latency_max));
  p.sync_max = settings.sync_time.value_or(track.between(quick / 20, quick));
  p.sync_min = settings.sync_time.value_or(track.between(p.sync_max / 10, p.sync_max));
  p.session_idle = drawn.session_idle;
  p.segment_bytes = drawn.segment_bytes;
  p.checkpoint_pace = drawn.checkpoint_pace;
  p.log_retention = drawn.log_retention;
  p.chunks = drawn.chunks;
  p.certificates = drawn.certificates;
  p.comparison_interval = track.between(1s, 3s);
  p.frame_loss = p.duplication = p.reordering = settings.loses_messages;
  if (settings.appends_one_entry) p.ceilings[static_cast<size_t>(Ceiling::kAppendBytes)] = 1;
  p.databases = true;
  // No fault is drawn. These tell the checkers what a file may do.
  p.freezes = p.loses = true;
  return p;
}

std::string describe_timings(const Profile& p) {
  const auto range = [](Duration low, Duration high) {
    return (low == high ? "" : std::to_string(low / 1us) + " to ") + std::to_string(high / 1us) + " us";
  };
  return std::to_string(p.nodes) + " nodes, election timeout " + std::to_string(p.election_timeout / 1ms) +
         " ms, latency " + range(p.latency_min, p.latency_max) + ", sync time " +
         range(p.sync_min, p.sync_max);
}

bool has_role(const Host& host, const std::string& role) {
  if (role == "all") return true;
  if (!host.is_up()) return false;
  const Raft& raft = host.node().raft();
  if (role == "followers") return !raft.is_leader() && !raft.leader().empty();
  return role == "candidates" ? std::holds_alternative<Candidate>(raft.role()) : raft.is_leader();
}

// Ends a run at a line of the file, as opposed to a finding of the world's checkers.
struct Unmet : Violation {
  using Violation::Violation;
};

}  // namespace

Outcome run_scenario(const Scenario& scenario, Tape tape, bool keep_trace, bool replays) {
  Profile profile = profile_of(scenario.settings, tape);
  profile.replays = replays;
  World world(tape, profile, keep_trace);
  Runner runner(scenario, world, tape);
  Outcome outcome = outcome_of(world, tape, [&] { runner.run(); });
  outcome.profile = describe_timings(profile);
  return outcome;
}

Runner::Runner(const Scenario& scenario, World& world, Tape& tape)
    : scenario_(scenario),
      world_(world),
      choices_(tape.track("scenario")),
      client_(*this, world.scenario_client_) {}

void Runner::run() {
  const std::vector<Step>& steps = scenario_.steps;
  try {
    set_up();
    for (size_t i = 0; i < steps.size(); ++i) {
      step_ = &steps[i];
      tell("line " + std::to_string(step_->line), step_->text);
      std::get<Statement::Act>(step_->statement->function)(*this, *step_);
      check_watches();
      const bool is_judged =
          i + 1 < steps.size() && steps[i + 1].statement->kind == Statement::Kind::kResponse;
      if (step_->statement->kind == Statement::Kind::kClient && !is_judged) client_.expect_success();
    }
    step_ = nullptr;
    finish();
  } catch (const Unmet&) {
    throw;
  } catch (const Violation& violation) {
    const std::string where =
        step_ != nullptr ? ":" + std::to_string(step_->line) : ", outside its statements";
    const std::string detail = std::string(violation.what()).substr(violation.checker.size() + 2);
    throw Violation(violation.checker, detail + " (" + scenario_.path + where + ")");
  }
}

void Runner::fail(const std::string& what) const {
  if (step_ == nullptr) throw Unmet(scenario_.path, "before the first statement: " + what);
  throw Unmet(scenario_.path + ":" + std::to_string(step_->line), step_->text + ": " + what);
}

// The statements begin with a cluster that is ready and idle, and a client that is logged in.
void Runner::set_up() {
  for (const auto& host : world_.hosts_) host->special().loses_database = false;
  world_.start_nodes();
  check_databases();
  SessionClient& founder = *world_.users_[0];
  founder.finish();
  founder.start();
  const auto is_calm = [&] {
    return founder.admin_exists() && std::ranges::all_of(world_.hosts_, [&](const auto& host) {
             return host->is_up() && host->node().store().applied().value == world_.checkers_.committed() &&
                    host->node().raft().log().last_index() == host->node().store().applied() &&
                    status_of(host->node(), host->clock()).ready;
           });
  };
  const auto settle = [&] {
    if (!run_until(is_calm, patience())) fail("with these settings the cluster does not become ready");
  };
  settle();
  client_.log_in({world_.hosts_.front().get()});
  client_.expect_success();
  settle();
  begun_ = world_.events_.now();
}

// As each node's database thread does.
void Runner::check_databases() {
  for (Host* host : machines()) {
    if (host->is_up() && !host->is_frozen() && !host->has_damaged_database()) host->find_database_intact();
  }
  world_.events_.after(1s, [this] { check_databases(); });
}

void Runner::finish() {
  watches_.clear();
  tell("file", "ends; the final checks follow");
  if (!world_.is_losing_) return world_.finish();
  world_.heal();
  world_.follow_findings();
}

Runner::Hosts Runner::machines() const {
  Hosts all;
  for (const auto& host : world_.hosts_) all.push_back(host.get());
  for (const auto& [id, clone] : world_.clones_) all.push_back(clone.get());
  return all;
}

bool Runner::has_own_name(const Host* host) const {
  return std::ranges::any_of(
      names_, [&](const auto& named) { return named.second.size() == 1 && named.second[0] == host; });
}

Runner::Hosts Runner::fitting(const NodeSelector& selector) const {
  Hosts all;
  for (const std::string& name : selector.names) {
    const auto named = names_.find(name);
    Hosts found = named == names_.end() ? Hosts{} : named->second;
    const bool is_role = name == "all" || name == "leader" || name == "followers" || name == "candidates";
    for (const auto& host : world_.hosts_) {
      const bool is_other = name == "others" && !has_own_name(host.get());
      if (is_other || host->name() == name || (is_role && has_role(*host, name))) found.push_back(host.get());
    }
    // A leader that is cut off or frozen may not know yet that it has a successor.
    if (name == "leader" && found.size() > 1)
      found = {std::ranges::max(found, {}, [](const Host* host) { return host->node().raft().term(); })};
    for (Host* host : found) {
      if (std::ranges::find(all, host) == all.end()) all.push_back(host);
    }
  }
  return all;
}

Runner::Hosts Runner::choose(const NodeSelector& selector) {
  const auto exist = [&] {
    return std::ranges::none_of(selector.names,
                                [&](const std::string& name) { return fitting({{}, {name}}).empty(); });
  };
  if (!run_until(exist, patience()))
    fail("there is no such node for " + spell_duration(patience()) + describe_subject({}));
  Hosts hosts = fitting(selector);
  if (selector.quantifier != Quantifier::kOne) return hosts;
  // So two lines "let NAME be a follower" name two nodes.
  const auto is_named = [&](const Host* host) { return has_own_name(host); };
  if (step_->statement->form.starts_with("let") && !std::ranges::all_of(hosts, is_named))
    std::erase_if(hosts, is_named);
  return {hosts[choices_.choose(static_cast<uint32_t>(hosts.size()))]};
}

void Runner::give_name(const std::string& name, const Hosts& hosts) {
  names_[name] = hosts;
  for (const Host* host : hosts) {
    tell(label_of(host->id()), (hosts.size() == 1 ? "is called " : "is one of ") + name);
    if (hosts.size() == 1 || !has_own_name(host)) world_.trace_.recording().names[host->id()] = name;
  }
}

Duration Runner::time_of(const Step& step) const {
  return step.time + step.timeouts * world_.profile_.election_timeout;
}

Duration Runner::patience() const {
  const Duration time = std::min<Duration>(20 * world_.profile_.election_timeout + 30s, kLengthMax / 2);
  return std::chrono::floor<std::chrono::seconds>(time);
}

bool Runner::run_until(const std::function<bool()>& holds, Duration time) {
  Events& events = world_.events_;
  const Instant limit = events.now() + time;
  events.at(limit, [] {});
  while (!holds()) {
    if (events.next() > limit) return false;
    if (step_ != nullptr && events.next() - begun_ > kLengthMax)
      fail("the scenario lasts longer than " + spell_duration(kLengthMax));
    for (const auto& [id, clone] : world_.clones_) {
      if (!clone->is_up()) clone_down_at_[id] = events.now();
    }
    events.step();
    check_watches();
    if (clone_may_take_part()) allow_losses();
  }
  return true;
}

void Runner::pass(Duration time) {
  run_until([] { return false; }, time);
}

bool Runner::holds(const Step& step) {
  const Step& condition = step.condition.front();
  const Hosts hosts = fitting(condition.nodes.front());
  const auto is_so = [&](const Host* host) {
    return std::get<Statement::Test>(condition.statement->function)(*this, condition, *host) !=
           condition.is_negated;
  };
  const Quantifier quantifier = condition.nodes.front().quantifier;
  if (quantifier == Quantifier::kEach) return !hosts.empty() && std::ranges::all_of(hosts, is_so);
  return std::ranges::any_of(hosts, is_so) == (quantifier == Quantifier::kOne);
}

void Runner::expect_within(const Step& step, Duration time) {
  if (time == Duration{} ? holds(step) : run_until([&] { return holds(step); }, time)) return;
  fail((time == Duration{} ? "not so" : "still not so after " + spell_duration(time)) +
       describe_subject(step));
}

void Runner::expect_for(const Step& step, Duration time) {
  const Duration before = elapsed();
  if (run_until([&] { return !holds(step); }, time))
    fail("not so after " + spell_duration(elapsed() - before) + describe_subject(step));
}

void Runner::watch(const Step& step, bool value) { watches_.emplace_back(&step, value); }

void Runner::check_watches() {
  for (const auto& [step, value] : watches_) {
    if (holds(*step) == value) continue;
    const uint32_t line = std::exchange(step_, step)->line;
    fail((value ? "not so during line " : "it happens during line ") + std::to_string(line) +
         describe_subject(*step));
  }
}

std::string Runner::describe_subject(const Step& step) const {
  const Step& condition = step.condition.empty() ? step : step.condition.front();
  Hosts hosts = condition.nodes.empty() ? Hosts{} : fitting(condition.nodes.front());
  std::string text;
  for (const Host* host : hosts.empty() ? machines() : hosts) text += "; " + describe(*host, condition);
  return text;
}

std::string Runner::describe(const Host& host, const Step& condition) const {
  std::string text = label_of(host.id());
  for (const auto& [name, hosts] : names_) {
    if (hosts.size() == 1 && hosts[0] == &host) text += " (" + name + ")";
  }
  if (!host.is_up()) return text + " is down";
  const Raft& raft = host.node().raft();
  text += raft.is_leader()        ? " leads"
          : raft.leader().empty() ? " has no leader"
                                  : " follows " + raft.leader();
  text += " in term " + std::to_string(raft.term().value) + (host.is_frozen() ? ", is frozen" : "");
  if (!condition.words.empty()) {
    const std::optional<std::string> value = applied_value(host, condition.words[0]);
    return text + (value ? ", has " + condition.words[0] + " = " + *value : ", has no " + condition.words[0]);
  }
  if (status_of(host.node(), host.clock()).ready) return text + ", is ready";
  text += ", is not ready";
  for (const ComponentView& component : components_of(host.node(), host.clock())) {
    if (!component.allows_ready()) return text + " (" + component.name + ": " + component.reason + ")";
  }
  return text;
}

}  // namespace patronus::sim::language
