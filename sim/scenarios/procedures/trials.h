// Trials test what users, administrators and operators rely on, when it is hardest to guarantee: at a node
// that lags, while another request is under way, or with one node down. A trial is straight-line code: while
// it waits for an answer, simulated time goes on. Each group of trials is a class of its own in a
// sim/scenarios/procedures/*.cpp.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/workload/exchange.h"
#include "sim/workload/http_text.h"
#include "sim/world/events.h"
#include "sim/world/host.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"
#include "sim/world/tape.h"
#include "sim/world/trace.h"

namespace patronus::sim {

inline constexpr HostId kExaminerHost = 3030;
inline constexpr uint32_t kExaminerHands = 8;  // requests at a time

struct Question {
  HostId node = 0;
  std::string method;
  std::string path;
  std::string token;    // empty: no token
  std::string body;     // JSON, or the value of a key
  std::string headers;  // complete header lines
};
struct User {
  std::string id;
  std::string email;
  std::string password;
};
struct Session {
  int status = 0;
  std::string token;
  std::string cookie;
};

// What all trials of a world share.
struct Examination {
  struct Asked {
    HostId node;
    uint32_t boots;  // how often the node had started by then
  };
  // What the trials need from the world.
  struct World {
    std::function<std::vector<Host*>()> nodes;  // the members
    std::function<void()> wait_until_ready;     // until all members are ready
  };

  const Profile& profile;
  Events& events;
  Track& tape;
  Network& network;
  Trace& trace;
  World world;
  std::vector<std::unique_ptr<Exchange>> hands{};
  std::vector<std::optional<HttpAnswer>> answers{};
  std::vector<bool> waits{};
  std::vector<Asked> asked{};
  std::vector<Host*> nodes{};
  Session admin{};         // logged in anew before each trial
  const char* trial = "";  // its name
  uint64_t users = 0;      // numbers what trials create, so that names differ
};

class Trials {
 public:
  struct Trial {
    const char* name;
    bool is_possible;
    std::function<void()> run;
  };
  // Thrown if the trial shows nothing this time, for example because of another election or a correction of
  // the time, which invalidates tokens.
  struct GiveUp {};

  explicit Trials(Examination& shared)
      : profile_(shared.profile),
        events_(shared.events),
        tape_(shared.tape),
        network_(shared.network),
        nodes_(shared.nodes),
        admin_(shared.admin),
        users_(shared.users),
        shared_(shared) {}
  virtual ~Trials() = default;
  Trials(const Trials&) = delete;
  Trials& operator=(const Trials&) = delete;

  [[nodiscard]] virtual std::vector<Trial> all() = 0;
  // Logs in as the administrator, for `admin_`.
  void become_admin();

 protected:
  void pass(Duration time);
  // Sends a request and waits for its answer, at most ten seconds. A missing answer is a violation, unless
  // the node has restarted; then the trial gives up.
  HttpAnswer ask(const Question& question);
  // All at once; at most kExaminerHands.
  std::vector<HttpAnswer> ask_all(const std::vector<Question>& questions);
  // Sends a request without waiting; finish() returns its answer. ask() uses hand 0.
  void begin(uint32_t hand, const Question& question);
  HttpAnswer finish(uint32_t hand);
  bool is_under_way(uint32_t hand) const { return shared_.waits[hand]; }
  // Follows a stream, such as a watch. Don't use the hand for other requests meanwhile.
  class Stream {
   public:
    Stream(Exchange& exchange, HostId node, const std::string& request);
    ~Stream() { exchange_.stop(); }
    Stream(const Stream&) = delete;
    Stream& operator=(const Stream&) = delete;
    // Everything that was received so far, with the response's head.
    const std::string& text() const { return text_; }
    bool has_ended() const { return has_ended_; }

   private:
    Exchange& exchange_;
    std::string text_;
    bool has_ended_ = false;
  };
  [[nodiscard]] std::unique_ptr<Stream> follow(uint32_t hand, const Question& question);
  // Throws a violation if the answer has another status. `what` names the request.
  void expect(const HttpAnswer& answer, int status, std::string_view what) const;
  // For a PUT of a key, which may be there already.
  void expect_written(const HttpAnswer& answer, std::string_view what) const;
  [[noreturn]] void fail(const std::string& what) const;
  void expect_that(bool holds, const std::string& otherwise) const {
    if (!holds) fail(otherwise);
  }

  HostId any();
  std::vector<HostId> others(HostId node) const;
  Host& host(HostId id) const;
  // Gives up if there is none.
  Host* leader() const;
  static bool has_vote(const Host& one);
  // Gives a machine an empty disk, and waits until it has a vote again.
  void replace_disk(Host& one);

  // From now on, a new leader or a restart counts as an upset again.
  void calm_down() { calm_ = upsets(); }
  // There was an election or a restart since then, or there is no leader.
  [[nodiscard]] bool is_upset() const;

  Session log_in(HostId node, const User& user, const std::string& headers = {});
  User make_user(HostId node, const std::string& role);
  // Writes a key in the namespace "exam".
  Question put(HostId node, const std::string& key, const std::string& value,
               const std::string& headers = {}) const;
  Question get(HostId node, const std::string& path) const {
    return {node, "GET", path, admin_.token, "", ""};
  }
  // Waits until every node must know that a session has ended.
  void pass_until_known() {
    pass(profile_.by_slowest_clock(3 * profile_.election_timeout) + std::chrono::milliseconds(100));
  }
  void wait_until_ready() { shared_.world.wait_until_ready(); }

  const Profile& profile_;
  Events& events_;
  Track& tape_;
  Network& network_;
  std::vector<Host*>& nodes_;
  Session& admin_;
  uint64_t& users_;

 private:
  uint64_t upsets() const;  // elections and restarts so far
  Exchange::Done answer_to(uint32_t hand, HostId node);

  Examination& shared_;
  uint64_t calm_ = 0;  // upsets() when nothing was wrong
};

}  // namespace patronus::sim
