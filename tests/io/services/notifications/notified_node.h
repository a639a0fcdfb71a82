// A node of the API with a notifier that the test steps, and a history that the test writes.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/services/events/records.h"
#include "io/services/notifications/limits.h"
#include "tests/io/services/api_node.h"

namespace patronus::test {

class NotifiedNode : public ::testing::Test {
 protected:
  struct Wire : IdlePorts {
    bool fetch(WebRequest&& request) override {
      pending.push_back(std::move(request));
      return true;
    }
    void log(const Notice&) override {}
    void note_outage(std::string&& note) override { outage_note = std::move(note); }
    std::string noted_outage() const override { return outage_note; }
    std::vector<WebRequest> pending;
    std::string outage_note;
  };

  static api::ServiceOptions options() {
    api::ServiceOptions options;
    options.settings.values.public_url = "https://dashboard.example.org";
    return options;
  }
  const StateView& state() { return (*api_.node).store(); }
  int64_t now_ms() { return view_.cluster_stamp(api_.node.now()).wall_ms; }

  // Tokens last a minute, and tests let more time pass.
  ApiAnswer ask(const std::string& line, const std::string& body = {}) {
    api_.token = api_.token_of("u", "s", "admin");
    return api_.ask(line, body);
  }
  // `more`: further members of the request, each after a comma.
  ApiAnswer try_add(const std::string& name, const std::string& url, const std::string& more = "") {
    return ask("POST /api/v1/notifications/targets",
               R"({"name":")" + name + R"(","url":")" + url + "\"" + more + "}");
  }
  void add(const std::string& name, const std::string& more = "") {
    const ApiAnswer added = try_add(name, "https://" + name + ".example.org/key", more);
    EXPECT_EQ(added.status, 201) << added.body;
  }
  picojson::value listed(size_t position = 0) {
    return ask("GET /api/v1/notifications").json().get("targets").get(position);
  }

  events::StoredEvent begin(const std::string& code, const std::string& text = "something is wrong") {
    const uint64_t number = events::head_of(state()).sequence + 1;
    events::StoredEvent stored{.number = number,
                               .event = {.id = code + "-" + std::to_string(number),
                                         .code = code,
                                         .text = text,
                                         .remedy = "mend it: patronusctl mend",
                                         .command = "patronusctl mend",
                                         .began_at = {now_ms()}}};
    store(stored);
    return stored;
  }
  void end(events::StoredEvent stored) {
    stored.ended = events::head_of(state()).sequence + 1;
    stored.event.ended_at = {now_ms()};
    store(stored);
  }
  void store(const events::StoredEvent& stored, StepKind kind = StepKind::kPut) {
    events::Head head = events::head_of(state());
    ++head.sequence;
    BatchOp op{std::string(kEventNamespace), {}, {}, std::nullopt};
    op.then.push_back({StepKind::kPut, std::string(events::kHeadKey), Blob(events::encode(head)), ""});
    op.then.push_back({kind, events::key_of_event(stored.number),
                       kind == StepKind::kPut ? Blob(events::encode(stored)) : Blob(), ""});
    EXPECT_EQ(api_.node.write(std::move(op)).value().outcome, Outcome::kOk);
  }

  // Returns the requests of this time. Those to a host in `silent_` get no response.
  std::vector<WebRequest> run(Duration time, int status = 200) {
    std::vector<WebRequest> requests;
    for (; time > Duration{}; time -= notify::kTick) {
      for (int i = 0; i < 5; ++i) api_.node.pass(notify::kTick / 5);
      for (BatchOp& op : notifier_->step(true, api_.node.now())) api_.node.write(std::move(op));
      for (WebRequest& request : std::exchange(wire_.pending, {})) {
        if (!request.url.contains(silent_)) notifier_->take({request.ticket, status}, api_.node.now());
        requests.push_back(std::move(request));
      }
    }
    return requests;
  }
  // Of a webhook's requests, such as "silent firing".
  static std::vector<std::string> told(const std::vector<WebRequest>& requests) {
    std::vector<std::string> all;
    for (const WebRequest& request : requests) {
      const picojson::value body = body_of(request);
      for (const picojson::value& notification : body.get("notifications").get<picojson::array>())
        all.push_back(notification.get("code").to_str() + " " + notification.get("state").to_str());
    }
    return all;
  }
  static picojson::value body_of(const WebRequest& request) { return ApiAnswer{0, "", request.form}.json(); }
  // As a new process, which knows only the state and the note of an outage.
  void replace_notifier() { notifier_.emplace(view_); }

  ApiNode api_{options()};
  Wire wire_;
  api::View& real_ = api_.services().view;
  api::View view_{real_.self, real_.gateway, real_.state,   real_.crypto,         real_.settings,
                  wire_,      real_.control, real_.metrics, real_.redirect_scheme};
  std::optional<notify::Notifier> notifier_{view_};
  std::string silent_ = "no such host";
};

}  // namespace patronus::test
