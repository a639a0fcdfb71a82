#include "io/services/sdwan/probes/engine.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "io/services/sdwan/probes/limits.h"

namespace patronus::sdwan {
namespace {

probe::Nonce nonce_of(std::string_view bytes) {
  probe::Nonce nonce{};
  std::copy_n(bytes.begin(), nonce.size(), nonce.begin());
  return nonce;
}

std::vector<Sample> since_of(const Target* target, WallTime from) {
  std::vector<Sample> found;
  if (target == nullptr) return found;
  std::copy_if(target->samples.begin(), target->samples.end(), std::back_inserter(found),
               [&](const Sample& sample) { return sample.at >= from; });
  return found;
}

std::optional<Sample> latest_of(const Target* target) {
  if (target == nullptr || target->samples.empty()) return std::nullopt;
  return target->samples.back();
}

}  // namespace

Engine::Engine(EngineOptions options, auth::Crypto& crypto, World& world)
    : options_(options),
      crypto_(crypto),
      world_(world),
      names_(limits::kWideEndpointsMax, options.v4, options.v6,
             [this](size_t slot, const Address& name) { world_.look_up(slot, name); }),
      targets_(crypto),
      pace_(options.rate),
      quick_pace_(options.rate / 2) {}

// Silence at the former pace says nothing about this node's lines.
void Engine::set_options(EngineOptions options) {
  options_ = options;
  pace_ = Pace(options.rate);
  quick_pace_ = Pace(options.rate / 2);
  names_.set_families(options.v4, options.v6);
  next_probe_ = world_.now().mono;
  last_heard_ = next_probe_;
}

void Engine::start() {
  const Instant now = world_.now().mono;
  next_probe_ = now;
  next_second_ = now;
  last_heard_ = now;
  deciding_since_ = now;
  wanted_ = now;
  wake();
}

void Engine::wake() {
  const Now now = world_.now();
  // The process was stopped or the loop was blocked. Answers that arrived meanwhile are still unread, and
  // their times would include the pause.
  if (now.mono - wanted_ > limits::kProbeStall) {
    under_way_.give_up();
    last_heard_ = now.mono;
    judged_from_ = now.mono;
  }
  under_way_.expire(now.mono,
                    [&](SentProbe& probe) { missed(probe.target, probe.sent, probe.is_forged, now); });
  look_for_cut_off(now.mono);
  if (has_turned_) propose_verdicts(now);
  if (now.mono >= next_second_) targets_.begin_sweep(world_.tables());
  if (targets_.is_sweeping()) sweep();
  if (now.mono >= next_second_) {
    next_second_ = now.mono + std::chrono::seconds(1);
    each_second(now);
  }
  ask_witnesses(now.mono);
  send_quick(now.mono);
  send_follow_ups(now.mono);
  send_due(now);
  wanted_ = next_turn(world_.now().mono);
  world_.wake_at(wanted_);
}

void Engine::looked_up(size_t slot, const NameAnswer& answer) {
  names_.answered(slot, answer, world_.now().mono);
}

void Engine::sweep() {
  const Tables& tables = world_.tables();
  const Targets::Swept swept = targets_.sweep(tables);
  for (const std::shared_ptr<Target>& target : swept.added) {
    const bool has_verdict = target->is_path
                                 ? tables.paths().at(target->path).has_value()
                                 : tables.endpoint(target->place.first, target->place.second) != nullptr;
    if (!has_verdict && is_stretched()) follow_new(target);
  }
  if (!swept.has_removed) return;
  follow_ups_.drop_removed();
  for (auto* queue : {&changed_, &witnesses_})
    std::erase_if(*queue, [](const auto& target) { return target->is_removed; });
}

void Engine::probe(const std::shared_ptr<Target>& target, Now now) {
  if (follow_agent(*target, now)) return;
  target->probed_at = now.mono;
  expects_answer_ = expects_answer_ || target->reachability().state() != false;
  const Names::Found where = names_.find(target->receiver().place.second, now.mono);
  if (!where.address) {
    if (where.failed) missed(target, now.mono, false, now);
    return;
  }
  SentProbe probe;
  probe.target = target;
  probe.key = target->receiver().key;
  if (target->is_path) probe.far_key = target->destination->key;
  const std::string datagram = datagram_of(*target, probe);
  // Read the clock again, so that the measurement doesn't include the work above.
  probe.sent = world_.now().mono;
  switch (world_.send(*where.address, datagram)) {
    case Sent::kLeft:
      ++figures_.sent;
      pace_.sent(probe.sent);
      under_way_.add(std::move(probe));
      break;
    case Sent::kNotNow:
      ++figures_.unsent;
      break;
    case Sent::kNever:
      // It counts as missed after the usual time. If this machine has no route, all probes fail, and by then
      // it is known to be cut off.
      under_way_.add(std::move(probe));
      break;
  }
}

std::string Engine::datagram_of(const Target& target, SentProbe& sent) {
  const std::string chance = crypto_.random(2 * probe::kNonceBytes);
  sent.nonce = nonce_of(chance);
  probe::Head head;
  head.site = target.receiver().place.first;
  head.nonce = sent.nonce;
  head.sequence = under_way_.next();
  if (!target.is_path) return probe::make_probe(head, sent.key->bytes, hmac_);
  sent.inner_nonce = nonce_of(std::string_view(chance).substr(probe::kNonceBytes));
  probe::Head inner = head;
  inner.site = target.path.destination_site;
  inner.nonce = sent.inner_nonce;
  return probe::make_path_probe(
      head, {target.path.destination_endpoint, probe::make_probe(inner, sent.far_key->bytes, hmac_)},
      sent.key->bytes, hmac_);
}

std::optional<Sample> Engine::latest(const EndpointKey& endpoint) const {
  return latest_of(targets_.find(endpoint));
}
std::optional<Sample> Engine::latest(const PathKey& path) const { return latest_of(targets_.find(path)); }
std::vector<Sample> Engine::since(const EndpointKey& endpoint, WallTime from) const {
  return since_of(targets_.find(endpoint), from);
}
std::vector<Sample> Engine::since(const PathKey& path, WallTime from) const {
  return since_of(targets_.find(path), from);
}
const PathKey* Engine::path_numbered(uint64_t number) const {
  const Target* target = targets_.find(number);
  return target == nullptr ? nullptr : &target->path;
}

}  // namespace patronus::sdwan
