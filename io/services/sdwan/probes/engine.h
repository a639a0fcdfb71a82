// The SD-WAN engine, which runs on every node. It probes every endpoint of every site, and every path of
// enabled policies, once per interval, spread evenly, and stores the results. On the leader it also proposes
// verdicts. It has no socket and no clock; its owner implements World.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/state/sdwan/tables.h"
#include "io/base/values/address.h"
#include "io/protocols/auth/crypto.h"
#include "io/protocols/auth/hmac.h"
#include "io/services/sdwan/probes/figures.h"
#include "io/services/sdwan/probes/follow_ups.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/names.h"
#include "io/services/sdwan/probes/pace.h"
#include "io/services/sdwan/probes/probe.h"
#include "io/services/sdwan/probes/samples.h"
#include "io/services/sdwan/probes/targets.h"
#include "io/services/sdwan/probes/udp_address.h"
#include "io/services/sdwan/probes/under_way.h"
#include "io/services/sdwan/probes/verdicts.h"

namespace patronus::sdwan {

class World {
 public:
  virtual ~World() = default;

  virtual Now now() = 0;
  [[nodiscard]] virtual Sent send(const UdpAddress& to, std::string_view datagram) = 0;
  // Answered by Engine::looked_up() with the same slot, which is below kProbeLookUpsMax.
  virtual void look_up(size_t slot, const Address& name) = 0;
  // Calls Engine::wake() at this time at the latest. Replaces the time requested before.
  virtual void wake_at(Instant at) = 0;

  virtual const Tables& tables() const = 0;
  // True if this node leads, has applied all committed entries, and every member understands verdicts.
  virtual bool may_propose() const = 0;
  virtual void propose(VerdictsOp&& verdicts) = 0;
  // Called every second while the engine runs. `remark` is text for people, usually empty.
  virtual void turned(const std::string& remark) = 0;
};

struct EngineOptions {
  Duration interval{};  // 0: no probes
  bool v4 = true;       // whether IPv4 and IPv6 addresses can be reached
  bool v6 = true;
  size_t rate = limits::kProbesPerSecond;
};

class Engine final : public Samples {
 public:
  Engine(EngineOptions options, auth::Crypto& crypto, World& world);

  void start();
  const EngineOptions& options() const { return options_; }
  // It takes effect with the next wake-up, within a second.
  void set_options(EngineOptions options);
  void derive_keys_again() { targets_.forget_keys(); }
  void wake();
  void received(std::string_view datagram);
  void looked_up(size_t slot, const NameAnswer& answer);

  const Figures& figures() const { return figures_; }

  // Samples:
  std::optional<Sample> latest(const EndpointKey& endpoint) const override;
  std::optional<Sample> latest(const PathKey& path) const override;
  std::vector<Sample> since(const EndpointKey& endpoint, WallTime from) const override;
  std::vector<Sample> since(const PathKey& path, WallTime from) const override;
  const PathKey* path_numbered(uint64_t number) const override;
  double interval_seconds() const override { return figures_.interval_seconds; }

 private:
  // Quick probes of a target that may be down, kQuickProbeSpacing apart.
  struct QuickProbes {
    std::shared_ptr<Target> target;
    Instant next;
    size_t left = limits::kQuickProbes;
  };

  // One pass over the targets.
  struct Round {
    size_t probes = 0;
    size_t spare_every = 1;  // a path that no policy selects is probed in one of so many rounds
    Duration duration{};
  };

  // engine.cpp
  void sweep();
  void probe(const std::shared_ptr<Target>& target, Now now);
  std::string datagram_of(const Target& target, SentProbe& sent);

  // engine_rounds.cpp
  Duration time_to_send(size_t probes) const;
  bool is_stretched() const;
  Round round() const;
  bool is_spare(const Target& target) const;
  void send_due(Now now);
  void send_quick(Instant now);
  bool sends_follow_ups() const;
  void send_follow_ups(Instant now);
  void ask_witnesses(Instant now);
  void follow_new(const std::shared_ptr<Target>& target);
  void follow_up(const std::shared_ptr<Target>& target, bool answered, bool is_quality_unexpected);
  void reconsider_paths(const Target& endpoint);
  Instant next_turn(Instant now);

  // engine_metering.cpp
  // Decides in each turn of a target. True if the turn is skipped, to save the data of a metered line.
  bool skips_idle(Target& target, Now now);
  bool is_in_doubt(Target& target);
  bool is_needed(const Target& path) const;
  Duration idle_pause(const Target& target, Instant now) const;

  // engine_outcomes.cpp
  void on_answer(SentProbe& probe, std::string_view datagram, Now now);
  void on_path_answer(SentProbe& probe, std::string_view datagram, Now now);
  // Classifies an answer that matches no probe.
  void on_stray(const probe::Head& head, std::string_view datagram);
  // The probe got no valid answer. `is_heard`: the first site's responder has sent something.
  void missed(const std::shared_ptr<Target>& target, Instant sent, bool is_heard, Now now);
  bool is_of_far_site(const SentProbe& probe, std::string_view answer);
  void judge(const std::shared_ptr<Target>& target, bool answered, Instant sent);
  void keep_sample(Target& target, Now now);
  void heard(const std::shared_ptr<Target>& endpoint, Now now);
  void look_for_cut_off(Instant now);

  // engine_agents.cpp
  // The site whose agent measures the target; null if the nodes do.
  const Site* measurer(const Target& target) const;
  // In place of a probe. False if no agent measures the target.
  bool follow_agent(Target& target, Now now);
  bool has_lost(const Site& site, Now now) const;
  void examine_reported(Target& target, Now now, std::vector<EndpointFinding>& endpoints,
                        std::vector<PathFinding>& paths);

  // engine_verdicts.cpp
  void each_second(Now now);
  void propose_verdicts(Now now);
  void note_change(const std::shared_ptr<Target>& target);
  const PathVerdict* follow_verdict(Target& path);
  std::optional<PathFinding> finding_of(Target& path);
  void count();
  std::string remark() const;

  EngineOptions options_;
  auth::Crypto& crypto_;
  World& world_;
  auth::HmacSha256 hmac_;
  Names names_;
  Targets targets_;
  ProbesUnderWay under_way_;
  VerdictKeeper keeper_;
  Figures figures_;
  Pace pace_;
  Pace quick_pace_;
  std::deque<QuickProbes> quick_;  // ordered by time
  FollowUps follow_ups_;
  std::deque<std::shared_ptr<Target>> witnesses_;  // the endpoints that were heard last
  Instant witnesses_asked_;
  std::deque<std::shared_ptr<Target>> changed_;  // these are checked for verdicts before the others
  bool has_turned_ = false;  // an endpoint or path changed since verdicts were last considered
  size_t cursor_ = 0;        // the next target to probe
  size_t rounds_ = 0;
  size_t scan_cursor_ = 0;  // the next target to check for verdicts
  Instant next_probe_;
  Instant next_second_;
  Instant wanted_;          // the wake-up time that was requested
  Instant last_heard_;      // when the last authentic answer arrived
  Instant judged_from_;     // results of probes sent before that are ignored
  Instant deciding_since_;  // this node has been the leader since then
  Instant decided_;         // when it could last propose
  bool is_cut_off_ = false;
  bool expects_answer_ = false;  // since the last answer, a target that is not down was probed
};

}  // namespace patronus::sdwan
