// What trials in small worlds of their own have in common (sim/scenarios/procedures/small_world.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "io/base/json/value.h"
#include "sim/scenarios/procedures/small_world.h"
#include "sim/scenarios/procedures/trials.h"

namespace patronus::sim {

class ApartTrials : public Trials {
 public:
  explicit ApartTrials(Examination& shared) : Trials(shared), outside_(shared) {}

 protected:
  // Runs a trial of the class `Group` in a small world.
  template <typename Group>
  void try_apart(const Profile& profile, const Special& special, void (Group::*trial)()) {
    SmallWorld world(outside_, profile, special);
    world.found();
    Group there(world.examination());
    there.world_ = &world;
    there.become_admin();
    (there.*trial)();
    world.demand_rest();
  }
  Profile calm_profile(uint32_t nodes) const { return SmallWorld::calm_profile(profile_, nodes); }
  // Only for trials that run in a small world.
  SmallWorld& world() const { return *world_; }

  // Repeats the request while it is answered 503, as right after an election.
  HttpAnswer insist(const Question& question, int status, std::string_view what);
  // Throws a violation unless the answer is this problem.
  void expect_problem(const HttpAnswer& answer, int status, std::string_view code,
                      std::string_view what) const;
  picojson::value read(const HttpAnswer& answer) const;
  Question ask_as_admin(HostId node, const std::string& method, const std::string& path,
                        const std::string& body = {}) const {
    return {node, method, path, admin_.token, body, ""};
  }
  // Works with a program's token from now on, which outlives any session.
  void become_program();
  // Kills a node's process, and waits until it is ready again. All others must be up.
  void restart(Host& one);
  // Waits until all nodes have the same state.
  void expect_one_state();

 private:
  Examination& outside_;
  SmallWorld* world_ = nullptr;
};

}  // namespace patronus::sim
