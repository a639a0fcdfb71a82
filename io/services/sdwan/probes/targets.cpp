#include "io/services/sdwan/probes/targets.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "io/protocols/auth/secret.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/metering.h"
#include "io/services/sdwan/probes/probe_key.h"

namespace patronus::sdwan {
namespace {

// Pending probes still need the key that they were made with. It is wiped when its last user releases it.
struct WipedKey {
  void operator()(SiteKey* key) const {
    auth::wipe(key->bytes);
    delete key;
  }
};

std::shared_ptr<const SiteKey> derived_key(const Site& site, auth::Crypto& crypto) {
  std::unique_ptr<SiteKey, WipedKey> fresh(new SiteKey);
  fresh->generation = site.fields.key_generation;
  fresh->bytes = probe_key(site.id, fresh->generation, crypto);
  return fresh;
}

Tally tally_of(const Target& target) {
  if (target.is_removed) return Tally::kNone;
  if (!target.is_path) return target.judged.state() == true ? Tally::kEndpointReachable : Tally::kNone;
  const std::optional<PathStatus> status = target.path_judged.status();
  return status ? static_cast<Tally>(*status) : Tally::kNone;
}

}  // namespace

void Targets::begin_sweep(const Tables& tables) {
  if (is_sweeping() || version_ == tables.version()) return;
  version_ = tables.version();
  phase_ = Phase::kSites;
  next_site_.clear();
  next_path_ = {};
}

void Targets::forget_keys() {
  for (auto& [id, site] : sites_) site.is_key_stale = true;
  version_.reset();
}

Targets::Swept Targets::sweep(const Tables& tables) {
  Swept swept;
  if (phase_ == Phase::kSites) sweep_sites(tables, swept);
  if (phase_ == Phase::kPaths) sweep_paths(tables, swept);
  swept.has_removed = !is_sweeping() && std::exchange(has_removed_, false);
  if (swept.has_removed) std::erase_if(order_, [](const auto& target) { return target->is_removed; });
  return swept;
}

// Walks through both maps side by side, like the next function.
void Targets::sweep_sites(const Tables& tables, Swept& swept) {
  auto row = tables.sites().lower_bound(next_site_);
  auto known = sites_.lower_bound(next_site_);
  for (size_t step = 0; row != tables.sites().end() || known != sites_.end(); ++step) {
    const bool is_gone = row == tables.sites().end() || (known != sites_.end() && known->first < row->first);
    if (step == limits::kTargetsSwept) {
      next_site_ = is_gone ? known->first : row->first;
      return;
    }
    if (is_gone) {
      for (const std::shared_ptr<Target>& target : known->second.lines) remove(*target);
      known = sites_.erase(known);
      continue;
    }
    known = sites_.try_emplace(known, row->first);
    follow_site((row++)->second, (known++)->second, swept);
  }
  phase_ = Phase::kPaths;
}

void Targets::follow_site(const Site& site, KnownSite& known, Swept& swept) {
  if (std::exchange(known.is_key_stale, false) || !known.key ||
      known.key->generation != site.fields.key_generation)
    known.key = derived_key(site, crypto_);
  const std::vector<SiteEndpoint>& endpoints = site.fields.endpoints;
  std::erase_if(known.lines, [&](const std::shared_ptr<Target>& target) {
    if (std::ranges::count(endpoints, target->place.second, &SiteEndpoint::address) == 0) remove(*target);
    return target->is_removed;
  });
  for (const SiteEndpoint& endpoint : endpoints) {
    const auto is_known = [&](const auto& target) { return target->place.second == endpoint.address; };
    if (std::ranges::any_of(known.lines, is_known)) continue;
    known.lines.push_back(std::make_shared<Target>());
    known.lines.back()->place = {site.id, endpoint.address};
    add(known.lines.back(), swept);
  }
  for (const std::shared_ptr<Target>& target : known.lines) {
    target->key = known.key;
    target->is_metered = is_metered(
        std::ranges::find(endpoints, target->place.second, &SiteEndpoint::address)->interface_type);
    target->is_first_line = target == known.lines.front();
    std::erase_if(target->paths, [](const auto& path) { return path.expired(); });
  }
}

void Targets::sweep_paths(const Tables& tables, Swept& swept) {
  auto row = tables.paths().lower_bound(next_path_);
  auto known = paths_.lower_bound(next_path_);
  for (size_t step = 0; row != tables.paths().end() || known != paths_.end(); ++step) {
    const bool is_known =
        row != tables.paths().end() && known != paths_.end() && known->first.get() == row->first;
    const bool is_gone = !is_known && (row == tables.paths().end() ||
                                       (known != paths_.end() && known->first.get() < row->first));
    if (step == limits::kTargetsSwept) {
      next_path_ = is_gone ? known->first.get() : row->first;
      return;
    }
    if (is_gone) {
      known = remove_path(known);
      continue;
    }
    if (is_known) {
      known = follow_path(tables, known->second) ? std::next(known) : remove_path(known);
    } else {
      const auto target = std::make_shared<Target>();
      target->is_path = true;
      target->path = row->first;
      if (follow_path(tables, target)) {
        paths_.emplace_hint(known, target->path, target);
        numbered_paths_.emplace(path_number(target->path), target.get());
        add(target, swept);
      }
    }
    ++row;
  }
  phase_ = Phase::kIdle;
}

// False if no enabled policy has the path, or if an end is newer than the sweep of the sites. In that case
// another sweep follows.
bool Targets::follow_path(const Tables& tables, const std::shared_ptr<Target>& target) {
  const PathKey& path = target->path;
  const auto link = tables.index().links().find({path.source_site, path.destination_site});
  if (link == tables.index().links().end() || link->second.enabled == 0) return false;
  target->bounds.reset();
  const bool is_linked = target->source && !target->source->is_removed && !target->destination->is_removed;
  if (!is_linked) {
    std::shared_ptr<Target> source = line(path.source_site, path.source_endpoint);
    std::shared_ptr<Target> destination = line(path.destination_site, path.destination_endpoint);
    if (!source || !destination) return false;
    if (source != target->source) source->paths.push_back(target);
    if (destination != target->destination) destination->paths.push_back(target);
    target->source = std::move(source);
    target->destination = std::move(destination);
  }
  target->is_metered = target->source->is_metered || target->destination->is_metered;
  if (target->is_first_line) --links_;
  target->is_first_line = target->source->is_first_line && target->destination->is_first_line;
  if (target->is_first_line) ++links_;
  return true;
}

Targets::Paths::iterator Targets::remove_path(Paths::iterator at) {
  if (at->second->is_first_line) --links_;
  numbered_paths_.erase(path_number(at->first));
  remove(*at->second);
  return paths_.erase(at);
}

// Among many at a random position, so that the paths of a hub are probed all through a long round.
void Targets::add(const std::shared_ptr<Target>& target, Swept& swept) {
  if (!target->is_path) ++endpoints_;
  order_.push_back(target);
  if (order_.size() > limits::kProbesPerTurn) std::swap(order_.back(), order_[shuffle_.below(order_.size())]);
  swept.added.push_back(target);
}

void Targets::set_reported(Target& target, bool is_reported) {
  if (target.is_removed || std::exchange(target.is_reported, is_reported) == is_reported) return;
  if (!target.is_path) is_reported ? ++reported_endpoints_ : --reported_endpoints_;
  target.judged.forget();
  target.path_judged.forget();
  target.window.forget();
}

void Targets::remove(Target& target) {
  set_reported(target, false);
  if (!target.is_path) --endpoints_;
  target.is_removed = true;
  has_removed_ = true;
  recount(target);
}

void Targets::recount(Target& target) {
  if (target.tally != Tally::kNone) --tallies_.at(static_cast<size_t>(target.tally));
  target.tally = tally_of(target);
  if (target.tally != Tally::kNone) ++tallies_.at(static_cast<size_t>(target.tally));
}

std::shared_ptr<Target> Targets::line(std::string_view site, std::string_view address) const {
  const auto at = sites_.find(site);
  if (at == sites_.end()) return nullptr;
  for (const std::shared_ptr<Target>& target : at->second.lines) {
    if (target->place.second == address) return target;
  }
  return nullptr;
}

const Target* Targets::find(const PathKey& path) const {
  const auto at = paths_.find(path);
  return at == paths_.end() ? nullptr : at->second.get();
}

const Target* Targets::find(uint64_t path) const {
  const auto at = numbered_paths_.find(path);
  return at == numbered_paths_.end() ? nullptr : at->second;
}

const SiteKey* Targets::key_of(std::string_view site) const {
  const auto at = sites_.find(site);
  return at == sites_.end() ? nullptr : at->second.key.get();
}

size_t Targets::samples_kept() const {
  return std::clamp(limits::kSamplesKeptAll / std::max<size_t>(order_.size(), 1), limits::kSamplesKeptMin,
                    limits::kSamplesKept);
}

}  // namespace patronus::sdwan
