#include "sim/workload/joiner.h"

#include <algorithm>

#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr Duration kJoinerPatience = 6s;  // longer than a node takes to answer 503
constexpr uint32_t kAsks = 4;             // per machine and token

}  // namespace

Joiner::Joiner(const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace)
    : profile_(profile),
      events_(events),
      tape_(tape.track("joiner")),
      any_node_(tape_, profile.nodes),
      trace_(trace),
      administrator_(kJoinerHost, events, network),
      machines_{Machine{Exchange(kJoinerHost + 1, events, network), {}, 0},
                Machine{Exchange(kJoinerHost + 2, events, network), {}, 0}} {}

void Joiner::start() {
  if (profile_.joins) rest();
}

void Joiner::rest() {
  if (finishing_) return;
  events_.after(tape_.pause(1ms, std::max<Duration>(profile_.think_max, 200ms) * 8), [this] {
    if (finishing_) return;
    if (session_.empty()) return log_in();
    make_token();
  });
}

void Joiner::log_in() {
  administrator_.ask(any_node_(), login_request(), kJoinerPatience,
                     [this](const std::optional<HttpAnswer>& answer) {
                       if (answer && answer->status == 200)
                         session_ = text_between(answer->body, "\"access_token\":\"", "\"");
                       rest();
                     });
}

void Joiner::make_token() {
  nodes_invited_ = !tape_.chance(500) ? 1 : tape_.chance(500) ? 2 : 0;
  const char* wanted = nodes_invited_ == 1   ? ""
                       : nodes_invited_ == 2 ? R"({"count":2})"
                                             : R"({"kind":"balancer"})";
  administrator_.ask(
      any_node_(),
      json_post("/api/v1/cluster/join-tokens", "Authorization: Bearer " + session_ + "\r\n", wanted),
      kJoinerPatience, [this](const std::optional<HttpAnswer>& answer) {
        if (answer && answer->status == 401) session_.clear();
        if (!answer || answer->status != 201) return rest();
        secret_ = text_between(answer->body, "\"token\":\"", ".");
        ++tokens_;
        for (Machine& machine : machines_) {
          machine.got_in.reset();
          machine.asks = kAsks;
          join(machine);
        }
      });
}

void Joiner::join(Machine& machine) {
  const std::string name = &machine == &machines_[0] ? "first" : "second";
  const std::string body = R"({"id":"new-)" + name + R"(","certificate_request":"of the )" + name + R"("})";
  machine.exchange.ask(any_node_(),
                       json_post("/api/v1/cluster/join", "Authorization: Join " + secret_ + "\r\n", body),
                       kJoinerPatience, [this, &machine](const std::optional<HttpAnswer>& answer) {
                         if (answer) judge(machine, *answer);
                         if (--machine.asks > 0) {
                           events_.after(tape_.pause(1ms, 300ms), [this, &machine] { join(machine); });
                         } else if (machines_[0].asks == 0 && machines_[1].asks == 0) {
                           rest();
                         }
                       });
}

void Joiner::judge(Machine& machine, const HttpAnswer& answer) {
  if (answer.status != 200 && answer.status != 401) return;
  const bool gets_in = answer.status == 200;
  // A token is valid for an hour, which may end at once if wrong clocks are corrected.
  if (!gets_in && profile_.time_may_be_corrected()) return;
  if (gets_in && nodes_invited_ == 0) throw Violation("joins", "a load balancer's join token lets a node in");
  if (!gets_in && nodes_invited_ == 2)
    throw Violation("joins", "a join token for two machines refuses one: " + answer.body);
  if (machine.got_in && *machine.got_in != gets_in)
    throw Violation("joins",
                    gets_in ? "a join token that was refused lets the same machine in later"
                            : "a machine that got in is refused when it repeats its request: " + answer.body);
  const Machine& other = &machine == &machines_[0] ? machines_[1] : machines_[0];
  if (gets_in && other.got_in.value_or(false) && nodes_invited_ == 1)
    throw Violation("joins", "one join token lets two machines in");
  if (gets_in && !machine.got_in) ++joined_;
  if (!machine.got_in && trace_.keeps())
    trace_.line(events_.now(), "joiner", gets_in ? "a machine joins" : "a machine is refused");
  machine.got_in = gets_in;
}

}  // namespace patronus::sim
