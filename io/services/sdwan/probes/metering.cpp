#include "io/services/sdwan/probes/metering.h"

#include <map>
#include <set>
#include <string>

#include "core/base/text.h"
#include "core/state/sdwan/path_selection.h"
#include "core/state/sdwan/site_agents.h"
#include "io/base/text.h"
#include "io/services/sdwan/probes/probe.h"
#include "io/services/sdwan/probes/reasons.h"

namespace patronus::sdwan {
namespace {

constexpr double kMonthSeconds = 30 * 86'400;
// Sizes on the wire. An exchange is a probe and its response; kUdpBytes covers the IPv4 and UDP headers.
constexpr double kUdpBytes = 28;
constexpr double kExchangeBytes = 2 * (probe::kProbeBytes + kUdpBytes);
constexpr double kPathExchangeBytes = probe::kPathProbeBytes + probe::kPathAnswerBytes + 2 * kUdpBytes;
constexpr double kTunnelExchangeBytes = 2 * (144 + 32 + kUdpBytes);    // IPv6, padded, in WireGuard
constexpr double kHandshakeBytes = 148 + 92 + 2 * 32 + 4 * kUdpBytes;  // with two keep-alives

bool creates_tunnels(const Tables& tables, const Site& site) {
  const SiteAgent* agent = tables.agents().active(site.id);
  return agent != nullptr && !agent->reach.tunnel_key.empty();
}

bool is_metered_line(const Site& site, const std::string& address) {
  return is_metered(uplink_type(site, address));
}

class ProbeBytes {
 public:
  ProbeBytes(const Tables& tables, const Site& site, size_t nodes, Duration interval)
      : tables_(tables), site_(site), nodes_(static_cast<double>(nodes)), interval_(interval) {}

  std::vector<uint64_t> monthly() {
    std::vector<PolicyPair> pairs = tables_.pairs_of(site_);
    std::erase_if(pairs, [](const PolicyPair& pair) { return !pair.policy->fields.enabled; });
    for (const PolicyPair& pair : pairs) paths_per_line_ += peer_of(pair).fields.endpoints.size();
    for (const PolicyPair& pair : pairs) add(pair);
    for (const auto& [path, is_used] : node_paths_) add_node_probes(*path, is_used);
    std::vector<uint64_t> bytes;
    bytes.reserve(site_.fields.endpoints.size());
    for (const SiteEndpoint& line : site_.fields.endpoints) {
      const bool is_idle = is_metered(line.interface_type) && !used_lines_.contains(line.address);
      const double of_nodes = measures_itself(tables_, site_) ? 0 : node_rate(is_idle, 0) * kExchangeBytes;
      bytes.push_back(static_cast<uint64_t>((per_second_[line.address] + of_nodes) * kMonthSeconds));
    }
    return bytes;
  }

 private:
  const Site& peer_of(const PolicyPair& pair) const {
    return pair.source == &site_ ? *pair.destination : *pair.source;
  }

  bool is_metered_path(const PathKey& path) const {
    return is_metered_line(*tables_.site(path.source_site), path.source_endpoint) ||
           is_metered_line(*tables_.site(path.destination_site), path.destination_endpoint);
  }

  // The probes that all nodes together send to one target in a second.
  double node_rate(bool is_idle, size_t paths) const {
    if (interval_ == Duration{0}) return 0;
    const std::chrono::duration<double> pause = is_idle ? node_idle_interval(paths, interval_) : interval_;
    return (is_idle ? 1 + (nodes_ - 1) / kFollowerSlowdown : nodes_) / pause.count();
  }

  void add_node_probes(const PathKey& path, bool is_used) {
    const bool is_source = path.source_site == site_.id;
    const std::string& line = is_source ? path.source_endpoint : path.destination_endpoint;
    if (is_used) used_lines_.insert(line);
    per_second_[line] +=
        node_rate(!is_used && is_metered_path(path), is_metered_line(site_, line) ? paths_per_line_ : 0) *
        (kExchangeBytes + (is_source ? kPathExchangeBytes : 0));
  }

  void add(const PolicyPair& pair) {
    const bool is_source = pair.source == &site_;
    const Site* measurer = measurer_of(tables_, *pair.source, *pair.destination);
    const bool has_tunnel = creates_tunnels(tables_, site_) && creates_tunnels(tables_, peer_of(pair));
    const double exchange = has_tunnel ? kTunnelExchangeBytes : kExchangeBytes;
    const int agents = (tables_.agents().active(pair.source->id) != nullptr ? 1 : 0) +
                       (tables_.agents().active(pair.destination->id) != nullptr ? 1 : 0);
    const PathKey* selected = selected_path(tables_, pair);
    for (const Tables::PathRow* row : tables_.paths_of(*pair.source, *pair.destination)) {
      const PathKey& path = row->first;
      double& rate = per_second_[is_source ? path.source_endpoint : path.destination_endpoint];
      if (measurer == nullptr) node_paths_[&path] |= selected == nullptr || *selected == path;
      if (selected != nullptr && *selected == path) {
        rate += agents * exchange;
      } else if (measurer != nullptr && agents > 0) {
        const bool is_idle = selected != nullptr && is_metered_path(path);
        const Duration pause = idle_probe_interval(measurer == &site_ ? paths_per_line_ : 0);
        rate += is_idle ? (exchange + (has_tunnel ? kHandshakeBytes : 0)) * 1e3 /
                              static_cast<double>(in_ms(pause))
                        : exchange;
      }
    }
  }

  const Tables& tables_;
  const Site& site_;
  double nodes_;
  Duration interval_;
  size_t paths_per_line_ = 0;
  std::map<const PathKey*, bool> node_paths_;  // whether a policy needs the path
  std::set<std::string> used_lines_;
  std::map<std::string, double> per_second_;  // by the line's address
};

std::vector<std::string> words_of_uplink_type(std::string_view interface_type) {
  std::string text = ascii_lower(interface_type);
  std::ranges::replace_if(text, [](char c) { return c == '-' || c == '_' || c == '.'; }, ' ');
  return list_items(text);
}

}  // namespace

bool is_private_uplink(std::string_view interface_type) {
  return std::ranges::contains(words_of_uplink_type(interface_type), "private");
}

bool is_metered(std::string_view interface_type) {
  static const std::set<std::string> kWords{"lte",    "3g",   "4g",        "5g",     "cellular",
                                            "mobile", "wwan", "satellite", "metered"};
  return std::ranges::any_of(words_of_uplink_type(interface_type),
                             [](const std::string& word) { return kWords.contains(word); });
}

std::vector<uint64_t> monthly_probe_bytes(const Tables& tables, const Site& site, size_t nodes,
                                          Duration probe_interval) {
  return ProbeBytes(tables, site, nodes, probe_interval).monthly();
}

}  // namespace patronus::sdwan
