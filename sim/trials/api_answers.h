// Trials about what nodes say of themselves and of the cluster: just what they know.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sim/trials/api_front.h"

namespace patronus::sim {

// Times, and how they are written.
inline constexpr std::pair<int64_t, const char*> kMoments[] = {
    {0, "1970-01-01T00:00:00.000Z"},
    {951'782'400'007, "2000-02-29T00:00:00.007Z"},
    {1'609'459'199'999, "2020-12-31T23:59:59.999Z"}};

class ApiAnswerTrials final : public FrontTrials {
 public:
  using FrontTrials::FrontTrials;
  std::vector<Trial> all() override;

 private:
  void nodes_say_what_they_know();

  void draw_state();
  NodeView draw_node(const std::string& id);
  std::vector<ComponentView> draw_components();
  void expect_json(const Question& question, int status, const JsonObject& wanted);
  JsonObject node_json(const NodeView& node) const;
  picojson::value nodes_json() const;
  void check_health();
  void check_readiness();
  bool is_degraded() const;
  void check_cluster();
  void check_reports();
  void check_drains();
  void check_redirects();
  void check_revocations();
  void check_farewell();
  void check_balancer();
  void check_users() const;
  void check_sessions() const;

  std::unique_ptr<ApiFront> front_;
};

}  // namespace patronus::sim
