// What trials about users, sessions and tokens have in common.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "io/base/json/value.h"
#include "sim/scenarios/procedures/trials.h"

namespace patronus::sim {

// A session as a browser knows it.
struct Visit {
  std::string token;
};

class PeopleTrials : public Trials {
 public:
  using Trials::Trials;

 protected:
  // Like ask(), but gives up if there was an election, during which a node may refuse any request.
  HttpAnswer request(const Question& question);
  // Any number of requests, some of them at a time.
  std::vector<HttpAnswer> request_all(const std::vector<Question>& questions);
  // The same request at every node.
  std::vector<HttpAnswer> request_everywhere(const Question& question);

  // The body of an answer in JSON.
  picojson::value read(const HttpAnswer& answer) const;

  // Logs in.
  Visit visit(HostId node, const User& user);
  static std::string with_cookies(const std::string& cookies) { return "Cookie: " + cookies + "\r\n"; }

  void delete_user(const std::string& id);

  // How long the cluster has had a leader. Sessions live by this time.
  int64_t lease_ms() const;

 private:
  HttpAnswer judged(HttpAnswer answer);

  Term term_;  // of the last leader that was seen while requests were answered
};

}  // namespace patronus::sim
