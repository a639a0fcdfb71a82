// The table of HTTP operations, and which of them a request calls.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "io/node/operations/operation.h"
#include "io/node/operations/problem.h"
#include "io/protocols/http/message.h"

namespace patronus::api {

// All operations at one path.
struct Endpoint {
  std::string_view path;
  std::string_view tag;  // the group in openapi.json
  std::vector<std::string_view> segments;
  std::vector<const Operation*> operations;
  std::string allow;  // the Allow header
};

struct Resource {
  std::string_view tag;  // in openapi.json
  std::span<const Operation> (*operations)();
};

// A list in which paths with fewer parameters come first, and so match first.
class Endpoints {
 public:
  explicit Endpoints(std::span<const Resource> resources);

  [[nodiscard]] const Endpoint* begin() const { return all_.data(); }
  [[nodiscard]] const Endpoint* end() const { return all_.data() + all_.size(); }
  // The first one, from `from` on, whose template fits the segments; end() if there is none.
  [[nodiscard]] const Endpoint* first_fitting(std::span<const std::string> segments,
                                              const Endpoint* from) const {
    return begin() + first_below(root_, segments, static_cast<size_t>(from - begin()));
  }

 private:
  // The templates form a tree, with a level for each segment.
  struct Branch {
    std::string_view word;  // empty for any parameter
    std::vector<Branch> branches = {};
    std::vector<size_t> ends = {};  // positions in all_, in order
  };

  [[nodiscard]] size_t first_below(const Branch& branch, std::span<const std::string> rest,
                                   size_t from) const;

  std::vector<Endpoint> all_;
  Branch root_;
};

// What a request calls. `endpoint` is null if the path is unknown, `operation` if the path doesn't take the
// method.
struct Target {
  const Endpoint* endpoint = nullptr;
  const Operation* operation = nullptr;

  // For metrics and logs.
  [[nodiscard]] std::string_view path() const { return endpoint == nullptr ? "none" : endpoint->path; }
  // Lets the operation translate an error's response (Operation::translate).
  void translate(http::Response& response) const {
    if (operation != nullptr && operation->translate != nullptr && !response.problem.empty())
      operation->translate(response);
  }
};
// A key may contain escaped slashes: it is one segment. /ws is also /api/v1/ws, and /v3beta is /v3.
[[nodiscard]] Target find(const Endpoints& all, const http::Request& request);

// Refuses an unknown path, or a method or header that the path doesn't take. nullopt if the target has an
// operation that the request may call. `lacks_tls`: as in Remote.
[[nodiscard]] std::optional<http::Response> refuse(const Target& target, const http::Request& request,
                                                   bool lacks_tls, const Origin& origin);
// Returns an error if a query parameter is unknown or given twice. The handler checks their values.
[[nodiscard]] std::optional<Problem> parameter_fault(const Operation& operation,
                                                     const http::Request& request);

// The maximum size of a request's body.
[[nodiscard]] size_t body_bytes_max(const Operation& operation);

[[nodiscard]] inline bool is_read(http::Method method) {
  return method == http::Method::kGet || method == http::Method::kHead;
}

}  // namespace patronus::api
