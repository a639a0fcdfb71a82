// The world's faults, aimed at the nodes that a file names. They last until the file ends them.
#include <algorithm>

#include "core/base/limits.h"
#include "core/node/belonging/limits.h"
#include "sim/scenarios/language/runner.h"

namespace patronus::sim::language {

using namespace std::chrono_literals;

void Runner::partition(const std::vector<Hosts>& sides) {
  world_.count("partition");
  world_.network_.heal_all();
  std::map<const Host*, const Hosts*> side_of;
  std::string text;
  for (const Hosts& side : sides) {
    text += text.empty() ? "" : " |";
    for (const Host* host : side) {
      if (!side_of.emplace(host, &side).second) fail(label_of(host->id()) + " is on two sides");
      text += " " + label_of(host->id());
    }
  }
  for (const auto& [from, side] : side_of) {
    for (const auto& [to, other_side] : side_of) {
      if (side != other_side) world_.network_.cut(from->id(), to->id());
    }
  }
  tell("network", "splits:" + text);
}

void Runner::isolate(const Hosts& hosts) {
  Hosts rest = machines();
  std::erase_if(rest, [&](const Host* host) { return std::ranges::find(hosts, host) != hosts.end(); });
  std::vector<Hosts> sides;
  for (Host* host : hosts) sides.push_back({host});
  if (!rest.empty()) sides.push_back(rest);
  partition(sides);
}

void Runner::cut(const Hosts& from, const Hosts& to) {
  for (const Host* sender : from) {
    for (const Host* receiver : to) {
      if (sender != receiver) world_.cut_one_way(sender->id(), receiver->id());
    }
  }
}

void Runner::delay(const Hosts& from, const Hosts& to, Duration by) {
  world_.count("slow link");
  for (const Host* sender : from) {
    for (const Host* receiver : to) world_.network_.slow_down(sender->id(), receiver->id(), by);
  }
}

Host& Runner::running(Host& host) const {
  if (!host.is_up() || host.is_frozen())
    fail(label_of(host.id()) + (host.is_up() ? " is frozen" : " is down"));
  return host;
}

void Runner::crash(Host& host, bool power_cut) {
  if (host.is_up()) world_.count(power_cut ? "power cut" : "crash");
  host.crash(power_cut);
}

void Runner::stop(Host& host) {
  if (!host.is_up()) return;
  world_.count("drain");
  running(host).drain(0ms, nullptr);
  if (!run_until([&] { return !host.is_up(); }, patience())) fail(label_of(host.id()) + " does not stop");
}

void Runner::spoil_disk(Host& host, bool damage) {
  if (host.id() < kFirstClone && !world_.may_wipe(host.id())) allow_losses();
  world_.spoil_disk(host, damage);
}

void Runner::roll_back(Host& host) {
  const HostId id = host.id();
  if (!host.disk().copied_epochs())
    fail(label_of(id) + " has no image; \"take an image of\" makes one for one use");
  if (id < kFirstClone && !(world_.may_wipe(id) && world_.others_know(id))) allow_losses();
  world_.count("disk rolled back");
  world_.put_image_back(host);
}

void Runner::clone(const Hosts& originals, const std::string& name) {
  Hosts clones;
  for (const Host* original : originals) {
    if (original->id() >= kFirstClone) fail("a clone can't be cloned");
    if (world_.clone_of(*original).is_up())
      fail("a node has one clone at most, and that of " + original->name() + " runs");
    Host& clone = world_.copy_machine(*original);
    clone.special().loses_database = false;
    for (const Host* other : originals) clone.special().cloned_peers.insert(other->id());
    clone_down_at_[clone.id()] = world_.events_.now();
    world_.count("clone");
    clones.push_back(&clone);
  }
  give_name(name, clones);
}

// A clone that has waited for long enough counts as its original, which has moved.
bool Runner::clone_may_take_part() const {
  return std::ranges::any_of(clone_down_at_, [&](const auto& clone) {
    return world_.events_.now() - clone.second > limits::kOtherAddressPatience - 5s;
  });
}

void Runner::recover(Host& host) {
  allow_losses();
  world_.count("recovery");
  running(host).recover();
  const uint32_t boots = host.boots();
  if (!run_until([&] { return host.boots() > boots; }, patience()))
    fail(label_of(host.id()) + " does not start again");
}

void Runner::allow_losses() {
  if (world_.is_losing_) return;
  stop_load();
  world_.count("losses allowed");
  tell("world", "may lose acknowledged writes from here on; only the checks for such losses apply");
  world_.allow_losses();
}

void Runner::start_load() {
  if (has_had_load_) fail("the load can be started once, and only while no acknowledged write can be lost");
  has_had_load_ = true;
  world_.start_clients();
  world_.users_[1]->start();
}

void Runner::stop_load() {
  has_had_load_ = true;
  for (const auto& client : world_.clients_) client->finish();
  world_.users_[1]->finish();
  const auto is_idle = [](const auto& client) { return client->idle(); };
  while (!std::ranges::all_of(world_.clients_, is_idle) || !world_.users_[1]->idle()) {
    world_.events_.step();
    check_watches();
  }
}

}  // namespace patronus::sim::language
