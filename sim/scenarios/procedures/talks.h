// Helpers for trials about connections. They send arbitrary text on separate connections (Talk in
// exchange.h), in small worlds without other clients. And they check what every response must have.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sim/scenarios/procedures/apart.h"
#include "sim/workload/exchange.h"
#include "sim/world/host.h"

namespace patronus::sim {

class TalkTrials : public ApartTrials {
 public:
  explicit TalkTrials(Examination& shared) : ApartTrials(shared), clients_(shared.hands) {}

 protected:
  // ask() uses client 0.
  Exchange& client(uint32_t number) const { return *clients_.at(number); }
  // From now on this client comes from there, and not through a load balancer on the node's machine.
  void set_address(uint32_t number, const std::string& ip) {
    network_.set_address(kExaminerHost + number, ip);
  }
  std::string bearer() const { return "Authorization: Bearer " + admin_.token + "\r\n"; }
  // A request without a body.
  static std::string plain(const std::string& what, const std::string& headers = {}) {
    return what + " HTTP/1.1\r\nHost: sim\r\n" + headers + "\r\n";
  }

  // True as soon as it holds; false if it doesn't within this time.
  [[nodiscard]] bool within(Duration patience, const std::function<bool()>& holds);
  // The time until what is on its way has arrived.
  void pass_on_the_way() { pass(2 * profile_.latency_max + std::chrono::milliseconds(1)); }
  // Says it in pieces of up to this size, some of them after a pause.
  void speak(Talk& talk, const std::string& text, size_t piece_max);
  // The next answer. `what` names its request.
  HttpAnswer hear(Talk& talk, std::string_view what, bool is_head = false);
  // The node must close the connection, and say nothing more.
  void expect_end(Talk& talk, std::string_view what);
  // Checks the status and all that every answer of this node has. `id` is the request's X-Request-Id; empty
  // if it had none.
  void expect_whole(const HttpAnswer& answer, int status, const Host& node, std::string_view what,
                    const std::string& id = {}) const;

 private:
  std::vector<std::unique_ptr<Exchange>>& clients_;
};

}  // namespace patronus::sim
