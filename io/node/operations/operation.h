// An operation of the HTTP API: a method at a path. Each is a row in the file of its resource. Everything
// else follows from the rows: which requests lead where, the Allow header, permissions, which parameters are
// known, the labels of metrics, and openapi.json.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <span>
#include <string_view>
#include <type_traits>
#include <typeinfo>

#include "core/base/time.h"
#include "io/contract/route.h"
#include "io/node/operations/schemas.h"
#include "io/protocols/http/message.h"

namespace patronus::api {

struct Call;
struct Step;
struct View;

// Begins an operation. The caller has the role that it needs, and the request has known parameters only.
struct Handler {
  Handler() = default;
  // `Service` is View, or derived from it.
  template <typename Service>
  Handler(Step (*function)(Service& node, Call& call, Now now))
      : service(&typeid(Service)), run([function](View& node, Call& call, Now now) {
          return function(static_cast<Service&>(node), call, now);
        }) {}

  template <typename Service>
  [[nodiscard]] bool takes(const Service&) const {
    return *service == typeid(Service);
  }

  const std::type_info* service = nullptr;
  std::function<Step(View&, Call&, Now)> run;  // only with a view that it takes
};

// The role that an operation needs. For one on a namespace, kViewer is the right to read that, and kOperator
// the right to write it.
enum class Need : uint8_t {
  kNobody,       // no login; tokens are not read
  kAnybody,      // no login, but the handler learns who is logged in
  kApplication,  // the same, for logins at another application
  kMember,       // any user who is logged in
  kViewer,
  kOperator,
  kAdmin,
};

// How recent this node's state must be before the handler is called.
enum class Freshness : uint8_t {
  kAny,       // as recent as checking the caller's token needs; the handler may ask for more
  kOwn,       // works without a leader: a session counts if it is valid in this node's own state
  kCaughtUp,  // the node has applied everything that was committed before the request
};

// Which tokens of programs permit it.
enum class Programs : uint8_t {
  kByNamespace,     // Gateway::authorize() judges its namespace; without one only tokens for all namespaces
  kByAnyNamespace,  // like users, those that have the role, or a grant in any namespace
  kAll,             // the handler asks the gateway about the namespaces that it uses
  kNone,            // it is about a user's password or sessions
};

struct Parameter {
  std::string_view name;
  Schema schema = kText;
  std::string_view description = {};
  bool is_required = false;
};

struct Content {
  Schema schema = {};  // none: no body
  std::string_view media_type = "application/json";
  bool is_optional = false;
  bool is_large = false;  // up to limits::kHttpBodyBytesMax instead of limits::kAccountBodyBytesMax
  bool is_file = false;   // up to limits::kHttpFileBytesMax
  bool is_long = false;   // up to limits::kHttpLongBodyBytesMax
};

struct DeclaredResponse {
  int status = 200;
  std::string_view description;
  std::initializer_list<Parameter> headers = {};
  Schema schema = {};  // none: the route's answer up to status 202, and otherwise no body
  std::string_view media_type = "application/json";
};

// A route of the contract, without its types.
struct AnyRoute {
  AnyRoute() = default;
  template <typename Answer, typename Body>
  // NOLINTNEXTLINE(google-explicit-constructor): a row names its route and nothing else
  AnyRoute(const contract::Route<Answer, Body>& route) : path(route.path), method(route.method) {
    if constexpr (!std::is_same_v<Answer, contract::Nothing>) answer = &contract::table_of<Answer>();
    if constexpr (!std::is_same_v<Body, contract::Nothing>) body = &contract::table_of<Body>();
  }

  std::string_view path;
  http::Method method = http::Method::kGet;
  const Object* answer = nullptr;
  const Object* body = nullptr;
  // For clients of another protocol: rewrites the response for a Problem.
  void (*translate)(http::Response&) = nullptr;
};

[[nodiscard]] constexpr bool has_namespace(std::string_view path) {
  return path.find("/{namespace}") != std::string_view::npos;
}

struct Operation {
  AnyRoute route = {};                 // a row that no program of ours calls may have the next two instead
  http::Method method = route.method;  // GET includes HEAD
  std::string_view path = route.path;  // a template; also for metrics, which never repeat clients' texts
  std::string_view id;                 // for programs that generate clients
  std::string_view summary;
  std::string_view description = {};
  Need need = Need::kAdmin;  // closed unless the row opens it
  Programs programs = Programs::kByNamespace;
  bool in_etcd_namespace = false;  // it concerns that of the caller, and the path names none
  Freshness freshness = need == Need::kAdmin ? Freshness::kCaughtUp : Freshness::kAny;
  // While the cluster's version is lower, it is refused with upgrade_pending. kOldest is only for what an
  // operator needs to bring an old cluster up to date.
  protocol::Version since = protocol::kPrevious;
  // To the log. Such requests count for the user's share of pending writes.
  bool writes = method != http::Method::kGet;
  bool is_exact = false;  // other spellings and methods lead to the next template that matches
  bool ignores_query = route.translate != nullptr;  // unknown parameters are not refused
  bool is_diagnostic = false;                       // also takes the credentials of identify_in_outage()
  bool needs_all_reports = false;  // a replica passes it to the leader, since it hears no other replica
  bool has_head = true;                             // for GET
  bool precedes_factor = false;  // also for a caller who still lacks a second factor that the role needs
  std::initializer_list<Parameter> query = {};
  std::initializer_list<Parameter> headers = {};
  Content body = {.schema = route.body == nullptr ? Schema{} : object(*route.body),
                  .is_optional = route.translate != nullptr};
  std::initializer_list<DeclaredResponse> results = {};
  std::initializer_list<int> errors = {};  // besides those that follow from the rest (see openapi.cpp)
  Handler handler = {};
  void (*translate)(http::Response&) = route.translate;
  bool names_namespace = has_namespace(path);

  [[nodiscard]] Schema schema_of(const DeclaredResponse& result) const {
    const bool is_answer =
        result.schema.type == Type::kNone && route.answer != nullptr && result.status <= 202;
    return is_answer ? object(*route.answer) : result.schema;
  }
};

// True if it reads this header, which is given in lower case.
[[nodiscard]] bool takes_header(const Operation& operation, std::string_view name);

}  // namespace patronus::api
