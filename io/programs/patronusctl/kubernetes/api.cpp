#include "io/programs/patronusctl/kubernetes/api.h"

#include <chrono>
#include <cstdlib>
#include <string_view>
#include <thread>

#include "io/base/text.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl::kubernetes {
namespace {

constexpr std::string_view kAccountDirectory = "/var/run/secrets/kubernetes.io/serviceaccount/";
constexpr std::chrono::seconds kApiTimeout{15};
// Enough for a restart of the API server, and for a new role to take effect.
constexpr int kApiAttempts = 30;
constexpr int kForbiddenAttempts = 5;

std::string account_file(const char* name) {
  return std::string(trimmed(content_of(read_small_file(std::string(kAccountDirectory) + name))));
}

std::string api_endpoint() {
  // NOLINTBEGIN(concurrency-mt-unsafe): no thread changes the environment
  const char* host = std::getenv("KUBERNETES_SERVICE_HOST");
  const char* port = std::getenv("KUBERNETES_SERVICE_PORT");
  // NOLINTEND(concurrency-mt-unsafe)
  if (host == nullptr || port == nullptr)
    throw Stop{kUsage,
               "this command is meant for the Helm chart's Jobs; outside a pod, use keys.sh and update.sh"};
  const bool is_v6 = std::string_view(host).find(':') != std::string_view::npos;
  return std::string("https://") + (is_v6 ? "[" : "") + host + (is_v6 ? "]:" : ":") + port;
}

}  // namespace

const picojson::value& member_at(const picojson::value& object, Path path) {
  static const picojson::value kMissing;
  const picojson::value* at = &object;
  for (const char* name : path) at = at->is<picojson::object>() ? &at->get(name) : &kMissing;
  return *at;
}

std::string text_at(const picojson::value& object, Path path) {
  const picojson::value& found = member_at(object, path);
  return found.is<picojson::null>() ? "" : found.to_str();
}

std::string refusal_in(const HttpReply& reply) {
  if (reply.status == 0) return "the Kubernetes API server is unreachable: " + reply.error;
  const std::string message = text_at(json_of(reply), {"message"});
  return message.empty() ? "the Kubernetes API server responded with status " + std::to_string(reply.status)
                         : message;
}

Api::Api()
    : endpoint_(api_endpoint()),
      namespace_(account_file("namespace")),
      client_(std::string(kAccountDirectory) + "ca.crt", kApiTimeout) {}

// Every request may be repeated: a creation fails the second time, and an eviction names the pod's uid.
HttpReply Api::attempt(const char* method, Kind kind, const std::string& name, const std::string& body) {
  Question request;
  request.method = method;
  request.path = std::string(kind.group) + "/namespaces/" + namespace_ + "/" + kind.plural +
                 (name.empty() ? "" : "/" + name);
  if (!body.empty()) request.body = body;
  if (request.method == "PATCH") request.content_type = "application/merge-patch+json";
  for (int attempts = 1;; ++attempts) {
    // The kubelet replaces the token before it expires.
    request.headers = {"Authorization: Bearer " + account_file("token")};
    HttpReply reply = client_.ask(endpoint_, request);
    const bool is_forbidden = reply.status == 401 || reply.status == 403;
    if (is_forbidden && attempts >= kForbiddenAttempts) throw Stop{kNotAllowed, refusal_in(reply)};
    if ((!is_forbidden && reply.status != 0 && reply.status < 500) || attempts == kApiAttempts) return reply;
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

std::optional<picojson::value> Api::find(Kind kind, const std::string& name) {
  const HttpReply reply = attempt("GET", kind, name, "");
  if (reply.status == 404) return std::nullopt;
  if (reply.status != 200) throw Stop{kError, refusal_in(reply)};
  return json_of(reply);
}

void Api::change(const char* method, Kind kind, const std::string& name, const std::string& body) {
  const HttpReply reply = attempt(method, kind, name, body);
  if (reply.status / 100 != 2) throw Stop{kError, refusal_in(reply)};
}

}  // namespace patronus::ctl::kubernetes
