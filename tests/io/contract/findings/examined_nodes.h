// Builds what nodes say about themselves, for the tests of findings.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "io/contract/codec.h"
#include "io/contract/findings/findings.h"

namespace patronus::findings::findings_test {

inline constexpr int64_t kDay = 86'400;

// At Unix time 0.
inline std::vector<Finding> find(const std::vector<Examined>& examined) {
  return findings::find(examined, 0);
}

inline void set_free_permille(Examined& examined, int64_t permille) {
  examined.report.disk_free_bytes = permille;
  examined.report.disk_size_bytes = 1000;
}

inline picojson::value parsed(const std::string& text) {
  picojson::value value;
  EXPECT_EQ(picojson::parse(value, text), "");
  return value;
}

inline std::vector<contract::ComponentReport> components(const std::string& text) {
  return contract::from_json<contract::NodeReport>(parsed(text)).components;
}

inline std::string member(const std::string& id, const std::string& more = "") {
  return R"({"id":")" + id +
         R"(","role":"follower","standing":"voter","voter":true,"healthy":true,"draining":false,)" +
         R"("log_room":"plenty","version":"1","lag_entries":0,"address":"x:1")" + more + "}";
}
inline Examined node(const std::string& id, const std::string& members, const std::string& more = "") {
  Examined entry;
  entry.place = "https://" + id;
  entry.node = id;
  entry.status = contract::from_json<contract::ClusterStatus>(
      parsed(R"({"cluster_id":"c1","leader":"n1","healthy":true,"quorum":2,"failure_tolerance":1,"nodes":[)" +
             members + "]" + more + "}"));
  entry.report.components = components(R"({"components":[{"name":"wal","ok":true,"reason":""}]})");
  return entry;
}
inline const std::string kThree = member("n1") + "," + member("n2") + "," + member("n3");

// True if one finding has all of this.
inline testing::AssertionResult finds(const std::vector<Finding>& findings, Severity severity,
                                      const std::string& text, const std::string& remedy) {
  std::string all;
  for (const Finding& entry : findings) {
    if (entry.severity == severity && entry.text.contains(text) && entry.remedy.contains(remedy))
      return testing::AssertionSuccess();
    all += entry.text + " => " + entry.remedy + "\n";
  }
  return testing::AssertionFailure() << "found only:\n" << all;
}

}  // namespace patronus::findings::findings_test
