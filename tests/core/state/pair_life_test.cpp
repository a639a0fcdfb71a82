// Random changes of sites, tags and policies. What the tables keep up to date entry by entry must be what a
// look at everything gives.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "tests/core/state/restarted_state.h"

namespace patronus::test::pair_life_test {
namespace {

std::vector<PolicyPair> pairs_by_definition(const Tables& tables) {
  std::vector<PolicyPair> all;
  for (const auto& [id, policy] : tables.policies()) {
    const PolicyFields& fields = policy.fields;
    for (const auto& [source, site] : tables.sites()) {
      const bool has_tag = std::ranges::count(site.fields.details.tags, fields.source_tag) > 0;
      if (source == fields.source_site || (has_tag && source != fields.destination_site))
        all.push_back({&policy, &site, tables.site(fields.destination_site)});
    }
  }
  return all;
}

void check_pairs_and_paths(const Tables& tables) {
  const std::vector<PolicyPair> all = pairs_by_definition(tables);
  require(tables.pairs() == all && tables.pair_count() == all.size(), "the pairs are those of the policies");
  std::map<PathKey, bool> is_probed;
  for (const PolicyPair& pair : all) {
    require(tables.pair_by_key(pair.key()) == pair, "a pair is found by its key");
    for (const SiteEndpoint& from : pair.source->fields.endpoints) {
      for (const SiteEndpoint& to : pair.destination->fields.endpoints)
        is_probed[{pair.source->id, from.address, pair.destination->id, to.address}] |=
            pair.policy->fields.enabled;
    }
  }
  require(tables.paths().size() == is_probed.size(), "there are no other paths");
  for (const auto& [key, state] : tables.paths())
    require(is_probed.at(key) || !state, "only a path that is probed has a result");
  for (const auto& [id, site] : tables.sites()) {
    std::vector<PolicyPair> own = all;
    std::erase_if(own, [at = &site](const PolicyPair& candidate) {
      return candidate.source != at && candidate.destination != at;
    });
    require(std::ranges::is_permutation(tables.pairs_of(site), own), "a site has the pairs that end at it");
  }
}

class PairLife : public RestartedState {
 public:
  PairLife(uint64_t seed, protocol::Version version) : dice_(seed) {
    for (protocol::Version next = 2; next <= version; ++next) write(RaiseVersionOp{next});
  }

  void step() {
    pass(dice_.percent(25) ? dice_.pause_ms(200) : 1);
    const auto seen = views();
    const Index before = store.applied();
    if (store.version() < protocol::kNewest && dice_.percent(1)) {
      write(RaiseVersionOp{static_cast<protocol::Version>(store.version() + 1)});
    } else {
      write(draw());
    }
    check_pairs_and_paths(tables());
    if (store.version() >= protocol::kPathSelection) check_selections();
    std::set<std::string> told;
    const std::optional<std::vector<SiteLink>> touched = tables().journal().after(before);
    for (const SiteLink& link : touched.value()) {
      told.insert(link.first);
      told.insert(link.second);
    }
    for (const auto& [id, view] : views()) {
      require(told.contains(id) || (seen.contains(id) && seen.at(id) == view),
              "a site learns of each change of its routes");
    }
    if (dice_.percent(5)) restart();
  }
  uint64_t switches_after_hold = 0;

 private:
  [[nodiscard]] const Tables& tables() const { return store.tables(); }
  [[nodiscard]] bool has_routing() const { return store.version() >= protocol::kSiteRouting; }

  void check_selections() {
    std::map<std::string, Selection> all;
    for (const PolicyPair& pair : tables().pairs()) {
      const auto known = selections_.find(pair.key());
      const Selection* before = known == selections_.end() ? nullptr : &known->second;
      const std::optional<Selection> next = next_selection(tables(), pair, before, store.applied(), now);
      const Selection& expected = all[pair.key()] = next ? *next : *before;
      require(tables().selection(pair) != nullptr && *tables().selection(pair) == expected,
              "each selection is that of a look at all pairs");
      if (next && before != nullptr && before->due_lease_ms != 0 && now.lease_ms >= before->due_lease_ms)
        ++switches_after_hold;
    }
    require(std::get<const SelectionTable&>(Tables::tables(tables())).size() == all.size(),
            "a selection goes with its pair");
    selections_ = std::move(all);
  }

  // What an agent at each site would be told.
  [[nodiscard]] std::map<std::string, std::string> views() const {
    std::map<std::string, std::string> all;
    for (const auto& [id, site] : tables().sites()) {
      std::string& view = all[id] = serialized(site);
      for (const PolicyPair& pair : tables().pairs_of(site)) {
        const Selection* selection = tables().selection(pair);
        view += serialized(*pair.policy) + serialized(*pair.source) + serialized(*pair.destination) +
                (selection != nullptr && selection->path ? row_name(*selection->path) : "");
      }
    }
    return all;
  }

  std::string one_of(const char* kind, uint64_t count) { return kind + std::to_string(dice_.below(count)); }
  std::vector<std::string> tags() {
    std::set<std::string> drawn;
    for (uint64_t left = dice_.below(3); left > 0; --left) drawn.insert(one_of("t", 3));
    return {drawn.begin(), drawn.end()};
  }
  std::vector<Network> networks() {
    if (dice_.percent(30)) return {};
    const std::string text =
        one_of("10.", 3) + one_of(".", 2) + ".0/" + std::to_string(8 + 8 * dice_.below(3));
    return {Network::parse(text).value().masked(), Network::parse(one_of("fd00::", 9)).value()};
  }
  ImportedSite site() {
    ImportedSite row{{one_of("s", 5), {}, 1}};
    for (const char* address : {"h:1", "h:2", "h:3"}) {
      if (dice_.percent(70)) row.fields.endpoints.push_back({address, "lte", dice_.below(3)});
    }
    if (store.version() >= protocol::kSiteDetails && dice_.percent(70)) row.details.tags = tags();
    if (has_routing()) row.details.networks = networks();
    return row;
  }
  PolicyFields policy() {
    PolicyFields fields{one_of("p", 6),
                        dice_.percent(85),
                        one_of("s", 5),
                        one_of("s", 5),
                        static_cast<PathPreference>(1 + dice_.below(4)),
                        80'000,
                        {},
                        {}};
    if (!has_routing()) return fields;
    if (dice_.percent(50)) std::tie(fields.source_site, fields.source_tag) = std::pair("", one_of("t", 3));
    if (dice_.percent(30)) fields.networks = networks();
    fields.priority = static_cast<uint16_t>(dice_.below(3));
    return fields;
  }
  ImportedPolicy imported_policy() {
    const PolicyFields fields = policy();
    return {.policy_name = fields.name,
            .source_site = fields.source_site,
            .destination_site = fields.destination_site,
            .enabled = fields.enabled,
            .source_tag = fields.source_tag};
  }
  VerdictsOp verdicts() {
    VerdictsOp op;
    const uint64_t share = dice_.percent(20) ? 90 : 5;
    for (const auto& [key, state] : tables().paths()) {
      if (!dice_.percent(share)) continue;
      op.paths.push_back({key, dice_.percent(10) ? PathStatus::kDown : PathStatus::kUp,
                          static_cast<uint32_t>(dice_.below(90'000)), 0, 0,
                          static_cast<uint8_t>(dice_.below(101))});
    }
    return op;
  }
  TableOp draw() {
    const uint64_t kind = dice_.below(20);
    const bool has_imports = store.version() >= protocol::kSiteDetails;
    const std::string import_id = "i" + std::to_string(store.applied().value) + "-00000";
    if (kind < 3) {
      const ImportedSite row = site();
      const Site* known = tables().site_by_name(row.name());
      return PutSiteOp{
          known != nullptr ? known->id : row.name(), known == nullptr, row.fields, {}, row.details};
    }
    if (kind < 6) {
      const PolicyFields fields = policy();
      return PutPolicyOp{fields.name, tables().policy(fields.name) == nullptr, fields, {}};
    }
    if (kind == 6) return DeleteSiteOp{one_of("s", 5), {}};
    if (kind == 7) return DeletePolicyOp{one_of("p", 6), {}};
    // Only known sites, so that their ids stay their names.
    if (ImportSitesOp op{import_id, {site(), site()}};
        kind == 8 && has_imports && tables().plan(op).created == 0)
      return op;
    if (kind == 9 && has_imports) return ImportPoliciesOp{import_id, {imported_policy(), imported_policy()}};
    if (kind == 10 && has_routing()) return ChangeSitesOp{{one_of("s", 5), one_of("s", 5)}, tags(), tags()};
    return verdicts();
  }

  Dice dice_;
  std::map<std::string, Selection> selections_;
};

TEST(PairLife, AgreesWithALookAtEverything) {
  uint64_t switches_after_hold = 0;
  for (uint64_t seed = 0; seed < 12; ++seed) {
    SCOPED_TRACE(seed);
    PairLife life(seed, static_cast<protocol::Version>(std::min<uint64_t>(1 + seed % 6, protocol::kNewest)));
    for (int i = 0; i < 300; ++i) life.step();
    switches_after_hold += life.switches_after_hold;
  }
  EXPECT_GT(switches_after_hold, 10U);
}

}  // namespace
}  // namespace patronus::test::pair_life_test
