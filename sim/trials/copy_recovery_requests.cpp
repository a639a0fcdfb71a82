// Trials about the recovery of a lost cluster.
#include <string>
#include <utility>

#include "io/api/recovery.h"
#include "io/auth/recovery_token.h"
#include "sim/trials/copy_requests.h"
#include "sim/world/sim_crypto.h"

namespace patronus::sim {

using namespace std::chrono_literals;

void CopyRequestTrials::recovery_requests() {
  SimCrypto crypto("a secret", 1);
  RecoveryInfo remains{ClusterId{{7, 8}}, Term{5}, Index{90}, Index{80}, 3, true, true, true, false, 9s};
  const std::string cluster = remains.cluster_id.hex();
  const auto result = [&](http::Method method, const std::string& token, const std::string& body) {
    http::Request request = json_request(method, body);
    request.headers.push_back({"authorization", "Recovery " + token});
    const auto problem = api::refuse_recovery(request, "n1", remains, crypto);
    return problem ? std::string(problem->code) : "";
  };
  const auto body_of = [](const std::string& id, int term, int index) {
    return R"({"cluster_id":")" + id + R"(","last_term":)" + std::to_string(term) + R"(,"last_index":)" +
           std::to_string(index) + "}";
  };
  const std::string looks = auth::recovery_token(cluster, crypto);
  const std::string founds = auth::founding_token(cluster, "n1", 5, 90, crypto);
  const std::string same = body_of(cluster, 5, 90);
  const auto expect_result = [&](const std::string& is, const std::string& wanted, const char* what) {
    expect_that(is == wanted, std::string(what) + " is answered with '" + is + "', not '" + wanted + "'");
  };
  expect_result(result(http::Method::kGet, looks, ""), "", "a look at what a node has");
  expect_result(result(http::Method::kGet, founds, ""), "unauthorized", "a look with another token");
  expect_result(result(http::Method::kPost, founds, same), "", "going on alone");
  expect_result(result(http::Method::kPost, looks, same), "unauthorized", "going on with the token to look");
  for (const std::string& other : {auth::founding_token(cluster, "n2", 5, 90, crypto),
                                   auth::founding_token(cluster, "n1", 4, 90, crypto),
                                   auth::founding_token(cluster, "n1", 5, 91, crypto)})
    expect_result(result(http::Method::kPost, other, same), "unauthorized", "going on from somewhere else");
  for (const std::string& other :
       {body_of(cluster, 4, 90), body_of(cluster, 5, 89), body_of(ClusterId{{7, 9}}.hex(), 5, 90)})
    expect_result(result(http::Method::kPost, founds, other), "log_changed", "going on from something else");
  remains.is_settled = false;
  expect_result(result(http::Method::kPost, founds, same), "not_settled",
                "going on before all is on the disk");
  remains.is_lost = false;
  expect_result(result(http::Method::kPost, founds, same), "not_lost", "going on while others may lead");
  expect_result(result(http::Method::kGet, looks, ""), "", "a look while others may lead");
  remains.cluster_id = ClusterId{};
  expect_result(result(http::Method::kGet, looks, ""), "no_cluster", "a look at a node without a cluster");
}

void CopyRequestTrials::recovery_answers() {
  const RecoveryInfo remains{ClusterId{{7, 8}},
                             Term{5 + tape_.choose(9)},
                             Index{90 + tape_.choose(9)},
                             Index{50 + tape_.choose(9)},
                             3,
                             tape_.chance(500),
                             tape_.chance(500),
                             tape_.chance(500),
                             false,
                             std::chrono::milliseconds(tape_.choose(9'000))};
  for (const bool has_begun : {false, true}) {
    expect_told(api::recovery_response("n7", remains, has_begun), has_begun ? 202 : 200,
                {{"node", "n7"},
                 {"cluster_id", remains.cluster_id.hex()},
                 {"last_term", std::to_string(remains.last_term.value)},
                 {"last_index", std::to_string(remains.last_index.value)},
                 {"committed_index", std::to_string(remains.committed.value)},
                 {"voters", "3"},
                 {"voter", yes_or_no(remains.is_voter)},
                 {"lost", yes_or_no(remains.is_lost)},
                 {"silence_ms", std::to_string(in_ms(remains.silence))}});
  }
}

}  // namespace patronus::sim
