// Makes a request with and without mistakes, and compares the responses with the description of its
// operation.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>

#include "io/node/operations/openapi.h"
#include "io/services/endpoints.h"
#include "tests/io/services/api_node.h"
#include "tests/io/services/cluster/fake_issuer.h"
#include "tests/io/services/schema_check.h"

namespace patronus::api::contract_test {

using test::ApiAnswer;
using test::ApiNode;

inline api::ServiceOptions options() {
  api::ServiceOptions options;
  options.joins = test::join_settings();
  options.settings.values.public_url = "https://dashboard.example.org";
  options.settings.values.application_hosts = {"app.example.org"};
  return options;
}

class Contract : public ::testing::Test {
 protected:
  Contract() {
    backup::Report report;
    report.at_ms = api_.node.now().wall.unix_ms;
    report.targets = {{"s3", "s3://x", "g", backup::LogPosition{1, 2}, report.at_ms, 0, 0, ""}};
    api_.services().backups.backup.report = report;
    for (const char* role : {"viewer", "operator"}) {
      const std::string id = role;
      api_.write(CreateUserOp{id, id + "@example.org", id, *role_of(role), "stored", false});
      api_.write(OpenSessionOp{"s-" + id, id, 1, ApiNode::kHourMs, ApiNode::kHourMs, "", ""});
    }
  }

  // Makes the request without permission, then with mistakes, and then as it is. With `status` 0 the answer
  // depends on the node's state.
  const ApiAnswer& check(std::string_view id, const std::string& line, int status,
                         const std::string& body = {}, const std::string& headers = {}) {
    const Operation* operation = operation_of(id);
    EXPECT_NE(operation, nullptr) << id;
    if (operation == nullptr) return last_;
    tried_.insert(std::string(id));
    SCOPED_TRACE(line + " " + body);
    check_permission(*operation, line, body, headers);
    if (!operation->ignores_query) {
      const std::string more = line + (line.contains('?') ? "&" : "?") + "mistake=1";
      EXPECT_EQ(judge(*operation, api_.ask(more, body, headers)).text("code"), "unknown_parameter");
    }
    // Other protocols have their own rules for mistakes.
    if (operation->body.media_type == "application/json" && !body.empty() && operation->translate == nullptr)
      check_fields(*operation, line, body, headers);
    last_ = judge(*operation, api_.ask(line, body, headers));
    EXPECT_TRUE(status == 0 || last_.status == status) << last_.status << " " << last_.body;
    return last_;
  }

  void check_node();
  void check_cluster();
  void check_balancers();
  void check_copies();
  void check_keys();
  void check_application_objects();
  void check_namespaces();
  void check_etcd();
  void check_tables();
  void check_site_agents(const std::string& site, const std::string& policy, const std::string& peer);
  void check_users();
  void check_factors();
  void check_provider();

  static const Operation* operation_of(std::string_view id) {
    for (const Endpoint& endpoint : endpoints()) {
      for (const Operation* operation : endpoint.operations) {
        if (operation->id == id) return operation;
      }
    }
    return nullptr;
  }

  ApiNode api_{options()};
  ApiAnswer last_;
  std::set<std::string> tried_;

 private:
  // The response must be as described.
  ApiAnswer judge(const Operation& operation, ApiAnswer&& answer) {
    const std::string type = answer.header("Content-Type");
    const auto result = std::find_if(
        operation.results.begin(), operation.results.end(), [&](const DeclaredResponse& candidate) {
          return candidate.status == answer.status && (operation.schema_of(candidate).type == Type::kNone
                                                           ? answer.body.empty()
                                                           : type.starts_with(candidate.media_type));
        });
    if (type == "application/problem+json" || (operation.translate != nullptr && answer.status >= 400)) {
      EXPECT_TRUE(errors_of(operation).contains(answer.status)) << answer.body;
    } else if (result != operation.results.end() && result->media_type == "application/json") {
      if (operation.schema_of(*result).type != Type::kNone) {
        EXPECT_EQ(test::schema_fault(operation.schema_of(*result), answer.json(), "body"), "") << answer.body;
      }
    } else {
      const bool is_described =
          std::any_of(operation.results.begin(), operation.results.end(),
                      [&](const DeclaredResponse& candidate) { return candidate.status == answer.status; });
      EXPECT_TRUE(is_described) << answer.head << answer.body.substr(0, 200);
    }
    return std::move(answer);
  }

  void check_permission(const Operation& operation, const std::string& line, const std::string& body,
                        const std::string& headers) {
    if (operation.need < Need::kViewer) return;
    const std::string admin = std::exchange(api_.token, "");
    EXPECT_EQ(judge(operation, api_.ask(line, body, headers)).status, 401);
    const std::pair<Need, const char*> lower[] = {{Need::kOperator, "viewer"}, {Need::kAdmin, "operator"}};
    for (const auto& [need, role] : lower) {
      if (operation.need != need) continue;
      api_.token = api_.token_of(role, "s-" + std::string(role), role);
      EXPECT_EQ(judge(operation, api_.ask(line, body, headers)).status, 403);
    }
    api_.token = admin;
  }

  // Each field must be checked as it is described.
  void check_fields(const Operation& operation, const std::string& line, const std::string& body,
                    const std::string& headers) {
    const auto parsed = json::parse(body, {});
    const auto& fields = parsed->get<picojson::object>();
    const auto refuses = [&](const picojson::object& wrong) {
      const ApiAnswer answer = judge(operation, api_.ask(line, picojson::value(wrong).serialize(), headers));
      EXPECT_TRUE(answer.status == 400 || answer.status == 422)
          << picojson::value(wrong).serialize() << ": " << answer.status << " " << answer.body;
    };
    picojson::object more = fields;
    more["mistake"] = picojson::value(true);
    refuses(more);
    for (const auto& [name, value] : fields) {
      const Field* field = test::field_of(*operation.body.schema.object, name);
      ASSERT_NE(field, nullptr) << name << " is not described";
      picojson::object other = fields;
      other[name] = picojson::value(picojson::object{{"x", picojson::value(true)}});
      refuses(other);
      if (!field->schema.is_required()) continue;
      other.erase(name);
      refuses(other);
    }
  }
};

}  // namespace patronus::api::contract_test
