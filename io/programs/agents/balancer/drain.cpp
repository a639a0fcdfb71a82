// Drains the virtual IP address. While the machine still has the address, it holds back new connections, and
// HAProxy finishes the open connections. Then the address moves, and the next load balancer gets the
// connections that were held.
#include "io/programs/agents/balancer/agent.h"

#include <sys/types.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include "core/base/number_text.h"
#include "io/programs/agents/balancer/held_connections.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/services.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/installer/balancer/enrolment.h"
#include "io/programs/patronusctl/installer/balancer/haproxy.h"
#include "io/programs/patronusctl/installer/balancer/places.h"

namespace patronus::ctl::balancer {
namespace {

constexpr const char* kHaproxyPidFile = "/run/haproxy.pid";  // as in Debian's service
// How long requests in flight may take. New clients wait meanwhile.
constexpr std::chrono::seconds kRequestsEndTimeout{2};
constexpr std::chrono::seconds kMoveTimeout{2};
constexpr std::chrono::milliseconds kSuccessorProbeTimeout{50};
constexpr std::chrono::seconds kWorkersEndTimeout{1};
// A connection that the new worker accepted would be left without an answer when the address moves. So the
// hold lasts as long as patronus-keepalived.service may take to stop, however slowly HAProxy reloads.
constexpr std::chrono::seconds kHoldWhileDraining{15};
// Long enough for keepalived to release the address. A restarted keepalived needs about as long to claim it
// again.
constexpr std::chrono::seconds kHoldAfterwards{5};

// Replaces an earlier hold atomically. The entry expires, so nothing has to undo this.
void hold_back_new_connections(const Network& address, std::chrono::seconds duration) {
  const std::string program = find_program("nft");
  if (program.empty())
    throw Stop{kError, "can't hold new connections without nft; run apt-get install nftables"};
  const std::string type = address.is_v6 ? "ipv6_addr" : "ipv4_addr";
  const std::string family = address.is_v6 ? "ip6" : "ip";
  run_program({program,
               "add table inet patronus; delete table inet patronus; add table inet patronus; "
               "add set inet patronus draining { type " +
                   type + "; timeout " + std::to_string(duration.count()) +
                   "s; }; "
                   "add element inet patronus draining { " +
                   address.address_text() +
                   " }; "
                   "add chain inet patronus input { type filter hook input priority -10; }; "
                   "add rule inet patronus input " +
                   family + " daddr @draining tcp flags & (syn | ack) == syn drop"},
              "can't hold new connections: ");
}

std::vector<pid_t> process_ids_in(const std::string& path) {
  std::vector<pid_t> all;
  std::ifstream file(path);
  for (pid_t pid = 0; file >> pid && pid > 1;) all.push_back(pid);
  return all;
}

bool is_held_here(const Network& address) {
  return interface_with(interfaces_here(), address.address_text()) != nullptr;
}

// Waits for the requests of HAProxy's old workers, and then stops the workers. WebSocket, Redis and idle
// connections must be closed while the address is still here, or their clients wouldn't notice.
void end_workers(const std::vector<pid_t>& workers) {
  const auto is_running = [](pid_t pid) { return ::kill(pid, 0) == 0; };
  const auto is_busy = [&](pid_t pid) {
    return is_running(pid) && has_recent_requests(streams_of_worker(pid));
  };
  // Twice in a row, since a response may still be on its way out, or a new connection in its handshake.
  int idle_checks = 0;
  (void)happens_within(kRequestsEndTimeout, [&] {
    idle_checks = std::ranges::any_of(workers, is_busy) ? 0 : idle_checks + 1;
    return idle_checks == 2;
  });
  for (const pid_t pid : workers) ::kill(pid, SIGTERM);
  if (!happens_within(kWorkersEndTimeout, [&] { return std::ranges::none_of(workers, is_running); }))
    throw Stop{kError, "the old HAProxy workers are still running"};
}

// Stops keepalived, which systemd would do only after this command. Returns true once another machine accepts
// connections at the address.
bool hand_over(const Network& address) {
  const char* main_process = std::getenv("MAINPID");  // NOLINT(concurrency-mt-unsafe): nothing sets variables
  const int64_t keepalived = exact_number(main_process != nullptr ? main_process : "").value_or(0);
  if (keepalived <= 1 || ::kill(static_cast<pid_t>(keepalived), SIGTERM) != 0) return false;
  const Address front{address.address_text(), https_listener(text_of(kHaproxyDefaults)).port};
  return happens_within(kMoveTimeout, [&] {
    return !is_held_here(address) && accept_connections({front}, kSuccessorProbeTimeout).front();
  });
}

}  // namespace

void drain_address() {
  const std::optional<Network> address = Network::parse(stored_configuration().virtual_address);
  if (!address || !is_held_here(*address)) return;
  const std::optional<HaproxyState> before = haproxy_state();
  const std::vector<pid_t> master = process_ids_in(kHaproxyPidFile);
  if (!before || master.size() != 1) return;
  const std::string id = std::to_string(master.front());
  const std::vector<pid_t> workers = process_ids_in("/proc/" + id + "/task/" + id + "/children");
  // The file may be left from an earlier HAProxy.
  if (std::ranges::none_of(workers, [&](pid_t pid) { return std::to_string(pid) == before->worker; }))
    throw Stop{kError, "'" + std::string(kHaproxyPidFile) + "' does not match the running HAProxy process"};
  HeldConnections held(*address);
  hold_back_new_connections(*address, kHoldWhileDraining);
  // Reload HAProxy: its old workers then close each connection after its next response. Use a signal, since
  // systemctl refuses a reload during a shutdown.
  if (::kill(master.front(), SIGUSR2) != 0 || !is_replaced_soon(*before))
    throw Stop{kError, "HAProxy failed to reload; its connections will be dropped"};
  end_workers(workers);
  const bool has_moved = hand_over(*address);
  const size_t waited = has_moved ? held.pass_on() : 0;
  hold_back_new_connections(*address, kHoldAfterwards);
  print_error("closed all connections to " + address->address_text());
  if (has_moved)
    print_error("another load balancer took over the address; new connections handed over: " +
                std::to_string(waited));
}

}  // namespace patronus::ctl::balancer
