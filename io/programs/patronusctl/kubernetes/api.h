// The API of Kubernetes, as a pod reaches it with its service account. The functions throw Stop.
#pragma once

#include <initializer_list>
#include <optional>
#include <string>

#include "io/base/json/value.h"
#include "io/programs/patronusctl/client/http_client.h"

namespace patronus::ctl::kubernetes {

using Path = std::initializer_list<const char*>;
// The member at this path; null if it is missing.
[[nodiscard]] const picojson::value& member_at(const picojson::value& object, Path path);
// A string, number or boolean there as text; empty if it is missing.
[[nodiscard]] std::string text_at(const picojson::value& object, Path path);

// A kind of object, in the pod's namespace.
struct Kind {
  const char* group;
  const char* plural;
};
inline constexpr Kind kSecrets{"/api/v1", "secrets"};
inline constexpr Kind kConfigMaps{"/api/v1", "configmaps"};
inline constexpr Kind kPods{"/api/v1", "pods"};
inline constexpr Kind kClaims{"/api/v1", "persistentvolumeclaims"};
inline constexpr Kind kStatefulSets{"/apis/apps/v1", "statefulsets"};
inline constexpr Kind kDeployments{"/apis/apps/v1", "deployments"};
inline constexpr Kind kBudgets{"/apis/policy/v1", "poddisruptionbudgets"};

class Api {
 public:
  Api();

  const std::string& own_namespace() const { return namespace_; }
  // nullopt if there is no such object.
  [[nodiscard]] std::optional<picojson::value> find(Kind kind, const std::string& name);
  // PATCH is a merge patch. `name` may be empty, or lead on to a subresource.
  void change(const char* method, Kind kind, const std::string& name, const std::string& body);
  // The same, but it returns a refusal, unless the service account lacks the right.
  [[nodiscard]] HttpReply attempt(const char* method, Kind kind, const std::string& name,
                                  const std::string& body);

 private:
  std::string endpoint_;
  std::string namespace_;
  HttpClient client_;
};

// Why the API server has refused a request, or hasn't responded.
[[nodiscard]] std::string refusal_in(const HttpReply& reply);

}  // namespace patronus::ctl::kubernetes
