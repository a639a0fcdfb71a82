// The targets to probe, from the cluster's tables: every endpoint of every site, and the paths of enabled
// policies. If the tables change, remaining targets keep their results.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/base/random.h"
#include "core/state/sdwan/tables.h"
#include "io/protocols/auth/crypto.h"
#include "io/services/sdwan/probes/target.h"

namespace patronus::sdwan {

class Targets {
 public:
  explicit Targets(auth::Crypto& crypto) : crypto_(crypto) {}

  // Begins to compare the targets with the tables, if those have changed and no sweep is under way.
  void begin_sweep(const Tables& tables);
  [[nodiscard]] bool is_sweeping() const { return phase_ != Phase::kIdle; }
  struct Swept {
    std::vector<std::shared_ptr<Target>> added;
    bool has_removed = false;  // set once, at the end of a sweep
  };
  // Compares the next limits::kTargetsSwept sites, and after the last one as many paths.
  [[nodiscard]] Swept sweep(const Tables& tables);

  // The next sweep derives the keys of all sites again.
  void forget_keys();

  size_t size() const { return order_.size(); }
  size_t endpoints() const { return endpoints_; }
  // Those that no agent measures.
  size_t probed_endpoints() const { return endpoints_ - reported_endpoints_; }
  // A change drops what this node has measured.
  void set_reported(Target& target, bool is_reported);
  size_t paths() const { return paths_.size(); }
  // Pairs of sites that have paths.
  size_t links() const { return links_; }
  // In the order of probing, which mixes endpoints and paths. It may be removed.
  const std::shared_ptr<Target>& at(size_t position) const { return order_[position]; }
  const Target* find(const EndpointKey& endpoint) const {
    return line(endpoint.first, endpoint.second).get();
  }
  const Target* find(const PathKey& path) const;
  // By its path_number().
  const Target* find(uint64_t path) const;
  // Null if there is no such site.
  const SiteKey* key_of(std::string_view site) const;
  // How many samples are kept for each target.
  size_t samples_kept() const;

  // Call it whenever the target's judgement may have changed.
  void recount(Target& target);
  size_t count(Tally tally) const { return tallies_.at(static_cast<size_t>(tally)); }

 private:
  enum class Phase : uint8_t { kIdle, kSites, kPaths };
  struct KnownSite {
    std::shared_ptr<const SiteKey> key;
    bool is_key_stale = false;
    std::vector<std::shared_ptr<Target>> lines;
  };
  // The keys are those in the targets.
  using Paths = std::map<std::reference_wrapper<const PathKey>, std::shared_ptr<Target>, std::less<PathKey>>;

  void sweep_sites(const Tables& tables, Swept& swept);
  void follow_site(const Site& site, KnownSite& known, Swept& swept);
  void sweep_paths(const Tables& tables, Swept& swept);
  [[nodiscard]] bool follow_path(const Tables& tables, const std::shared_ptr<Target>& target);
  Paths::iterator remove_path(Paths::iterator at);
  void add(const std::shared_ptr<Target>& target, Swept& swept);
  void remove(Target& target);
  std::shared_ptr<Target> line(std::string_view site, std::string_view address) const;

  auth::Crypto& crypto_;
  std::map<std::string, KnownSite, std::less<>> sites_;
  Paths paths_;
  std::unordered_map<uint64_t, const Target*> numbered_paths_;
  std::vector<std::shared_ptr<Target>> order_;
  Random shuffle_{1};
  size_t endpoints_ = 0;
  size_t reported_endpoints_ = 0;
  size_t links_ = 0;
  std::array<size_t, 5> tallies_{};
  std::optional<uint64_t> version_;  // of the tables, when the last sweep began
  Phase phase_ = Phase::kIdle;
  std::string next_site_;  // where the sweep goes on, like the next
  PathKey next_path_;
  bool has_removed_ = false;
};

}  // namespace patronus::sdwan
