// The agent's connection to the cluster: it long-polls for changes of the plan, and sends reports. Background
// threads make the requests, so no call blocks. A Way (ways.h) is the local address and device of an uplink.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "core/base/time.h"
#include "io/contract/sdwan/site_agent.h"
#include "io/programs/patronusctl/client/http_client.h"
#include "io/programs/sdwan/site/directory.h"
#include "io/programs/sdwan/site/ways.h"

namespace patronus::ctl::agent {

// Returns a client that verifies nodes with the CA certificates in the file and the ca.crl beside it. If the
// file doesn't exist, the client uses the system's CAs.
[[nodiscard]] std::unique_ptr<HttpClient> client_of_cluster(const std::string& authorities_file,
                                                            Duration timeout);
// What has gone wrong with a request, in one line.
[[nodiscard]] std::string failure_at(const std::string& endpoint, const HttpReply& reply);

// Binds the socket to the device and source address of `way`. Returns false on an error.
[[nodiscard]] bool bind_to_way(int socket, const Way& way);

class ClusterLink {
 public:
  struct Reach {
    std::vector<Way> lines;                  // the most promising first
    std::map<std::string, std::string> ips;  // cached IP addresses by endpoint, since DNS may be unreachable
    std::vector<Way> unmetered = {};         // the working unmetered uplinks, which the link prefers
  };
  struct Received {
    std::optional<contract::PlanChanges> changes;
    std::optional<std::string> revoked;  // the cluster's message, if it has revoked the agent
  };

  // Another thread calls `notify` when take_received() has something.
  ClusterLink(Enrolment self, std::string authorities_file, std::function<void()> notify);
  ~ClusterLink();
  ClusterLink(const ClusterLink&) = delete;
  ClusterLink& operator=(const ClusterLink&) = delete;

  void set_reach(Reach reach);
  // Repeats the request until a node responds. Call it again when the changes have been taken.
  void poll(contract::PlanRequest request);
  [[nodiscard]] Received take_received();

  // Describes the connection, such as "https://192.0.2.1:8443 via eth1". Empty while no node responds.
  [[nodiscard]] std::string way_text();
  // True while the cluster responds and no report is in flight.
  [[nodiscard]] bool can_report();
  // Sends the report once, without retries. Later plans show whether the cluster has recorded it.
  void report(contract::RouteReport report);

 private:
  struct Target {
    Attempt attempt;
    std::string ip;  // empty: the endpoint's name is looked up
    Duration connect_timeout{};
  };

  void run_polls();
  // Returns nullopt when the link ends.
  std::optional<contract::PlanChanges> poll_until_answered(contract::PlanRequest request);
  [[nodiscard]] std::string text_of(const Attempt& attempt) const;
  // The caller must hold mutex_.
  void leave_metered_way();
  void note_success(const Target& target, Duration took);
  // Returns false if the agent is revoked.
  bool note_failure(const Target& target, const HttpReply& reply);
  void run_reports();
  HttpReply ask(HttpClient& client, const Target& target, Question request);
  // Returns false if the link ends meanwhile.
  bool pause(Duration time);

  const Enrolment self_;
  const std::string authorities_file_;
  const std::function<void()> notify_;

  // Only the polling thread uses this group of members.
  WayChooser chooser_;
  std::unique_ptr<HttpClient> client_;  // with the connection of chooser_.current()
  Duration connect_timeout_;
  size_t failed_rounds_ = 0;
  bool is_in_transfer_ = true;  // the next response may be large
  std::optional<std::chrono::steady_clock::time_point> refused_since_;

  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_ending_ = false;
  Reach reach_;
  std::chrono::steady_clock::time_point leave_at_;  // the earliest time for leave_metered_way()
  std::optional<Target> working_;
  std::optional<contract::PlanRequest> request_;
  std::optional<contract::RouteReport> report_;
  Received received_;
  std::set<HttpClient*> asking_;

  std::thread polls_;
  std::thread reports_;
};

}  // namespace patronus::ctl::agent
