// A call of a gRPC client. Its messages go to the dispatcher, and the responses come back as messages.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "io/node/calls/dispatcher.h"
#include "io/node/clients/turn.h"
#include "io/protocols/grpc/connection.h"
#include "io/services/etcd/rpc/methods.h"

namespace patronus::etcd {

class ServedCall final : public CallingClient, public http::Outlet {
 public:
  // What a call needs of its connection.
  class Owner {
   public:
    virtual ~Owner() = default;
    [[nodiscard]] virtual grpc::Connection& grpc() = 0;
    [[nodiscard]] virtual const Remote& remote() const = 0;
    [[nodiscard]] virtual bool claim(std::string_view application, Now now) = 0;
    [[nodiscard]] virtual activity::Client& figures() = 0;
    // Asks for a flush of the connection, because it has output or an event.
    virtual void touch() = 0;
    // Asks the connection to call advance() for this call soon.
    virtual void schedule(grpc::CallId id) = 0;
  };

  // All reference arguments must outlive the call.
  ServedCall(Dispatcher& dispatcher, Owner& owner, grpc::CallId id, const Method& method, grpc::Head&& head,
             Instant now);
  ~ServedCall() override { dispatcher_.detach(number_); }
  ServedCall(const ServedCall&) = delete;
  ServedCall& operator=(const ServedCall&) = delete;

  // Begins the requests that have arrived.
  void advance(Now now, const TurnBudget& budget);
  // Call it after some output was sent to the client.
  void sent();
  // Enforces timeouts and repeats health checks. Call it several times a second.
  void check(Now now, bool has_leader);
  // Ends an open-ended stream, such as a watch, so that the client resumes it on another node.
  void send_away(Now now);

  [[nodiscard]] const Method& method() const { return method_; }
  [[nodiscard]] const Remote& remote() const override { return owner_.remote(); }
  [[nodiscard]] bool claim(std::string_view application, Now now) override {
    return owner_.claim(application, now);
  }
  [[nodiscard]] activity::Client& figures() override { return owner_.figures(); }
  void answer(http::Response&& response, const std::string& request_id, Now now) override;
  [[nodiscard]] http::Outlet* outlet() override { return this; }
  void append(Instant, std::string_view part) override { send(std::string(part)); }
  void finish(Instant, const grpc::Status& status) override { end(status); }
  [[nodiscard]] size_t unwritten() const override { return owner_.grpc().unsent(id_); }
  void set_stream_bytes(size_t bytes) override { owner_.grpc().set_kept(id_, bytes); }
  [[nodiscard]] std::optional<std::string> take_message() override;
  [[nodiscard]] bool is_input_done() const override { return owner_.grpc().is_input_done(id_); }

 private:
  void ask(std::string&& message, Now now);
  void ask_for_health(std::string_view message, Now now);
  void report_health(bool is_ready);
  [[nodiscard]] grpc::Status error_in(const http::Response& response) const;
  void send(std::string&& bytes);
  void end(const grpc::Status& status);

  Dispatcher& dispatcher_;
  Owner& owner_;
  grpc::CallId id_;
  const Method& method_;
  grpc::Head head_;
  ConnId number_;  // identifies this call to the dispatcher
  Instant since_;
  Instant deadline_;
  bool has_asked_ = false;
  bool has_ended_ = false;
  bool is_health_due_ = false;
  size_t in_flight_ = 0;
  std::optional<bool> was_ready_;  // the last status sent to a health watch
};

}  // namespace patronus::etcd
