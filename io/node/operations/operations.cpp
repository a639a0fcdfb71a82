#include "io/node/operations/operations.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/text.h"
#include "io/contract/limits.h"
#include "io/node/operations/conditions.h"
#include "io/protocols/http/syntax.h"

namespace patronus::api {

namespace {

constexpr std::string_view kMethodNames[] = {"GET", "HEAD", "PUT", "POST", "DELETE", "PATCH", "OPTIONS", ""};

std::vector<std::string_view> segments_of(std::string_view path) {
  std::vector<std::string_view> segments;
  // "/" itself has none.
  while (path.size() > 1) {
    path.remove_prefix(1);
    segments.push_back(path.substr(0, path.find('/')));
    path.remove_prefix(segments.back().size());
  }
  return segments;
}

using Segments = std::span<const std::string>;

bool fits_template(std::span<const std::string_view> wanted, Segments segments) {
  // From the end, since most paths begin alike.
  return wanted.size() == segments.size() &&
         std::equal(wanted.rbegin(), wanted.rend(), segments.rbegin(),
                    [](std::string_view word, const std::string& segment) {
                      return segment == word || word.starts_with('{');
                    });
}

// A slash at the end is ignored, unless it may belong to a name, or stand before an empty one: with an unset
// variable, DELETE /api/v1/auth/sessions/$ID must not end all sessions.
bool may_end_with_slash(std::span<const Endpoint> all, const Endpoint& endpoint, Segments segments) {
  if (endpoint.path.find('{') != std::string_view::npos) return false;
  return std::none_of(all.begin(), all.end(), [&](const Endpoint& longer) {
    return longer.path.ends_with('}') &&
           fits_template(std::span(longer.segments).first(longer.segments.size() - 1), segments);
  });
}

// The usual segments of a path that has another name; empty for all others.
std::vector<std::string> segments_of_alias(Segments segments) {
  std::vector<std::string> usual;
  if (segments.empty()) return usual;
  const std::string_view first = segments.front();
  if (first == "ws") usual = {"api", "v1", "ws"};
  if (first == "v3beta") usual = {"v3"};
  if (!usual.empty()) usual.insert(usual.end(), segments.begin() + 1, segments.end());
  return usual;
}

// True if the words of the path are written as in the template, without escapes.
bool is_spelt_out(const Endpoint& endpoint, const http::Request& request) {
  const std::string_view path = std::string_view(request.target).substr(0, request.target.find('?'));
  if (path.ends_with('/')) return false;
  const std::vector<std::string_view> written = segments_of(path);
  return written.size() == endpoint.segments.size() &&
         std::equal(written.begin(), written.end(), endpoint.segments.begin(),
                    [](std::string_view segment, std::string_view wanted) {
                      return segment == wanted || wanted.starts_with('{');
                    });
}

const Operation* operation_of(const Endpoint& endpoint, http::Method method) {
  const bool is_head = method == http::Method::kHead;
  const auto at =
      std::find_if(endpoint.operations.begin(), endpoint.operations.end(), [&](const Operation* one) {
        return is_head ? one->method == http::Method::kGet && one->has_head : one->method == method;
      });
  return at == endpoint.operations.end() ? nullptr : *at;
}

std::vector<Endpoint> make_endpoints(std::span<const Resource> resources) {
  std::vector<Endpoint> all;
  for (const Resource& resource : resources) {
    for (const Operation& operation : resource.operations()) {
      auto at = std::find_if(all.begin(), all.end(),
                             [&](const Endpoint& one) { return one.path == operation.path; });
      if (at == all.end())
        at = all.insert(at, {operation.path, resource.tag, segments_of(operation.path), {}, {}});
      at->operations.push_back(&operation);
      at->allow += at->allow.empty() ? "" : ", ";
      at->allow += kMethodNames[static_cast<size_t>(operation.method)];
      if (operation.method == http::Method::kGet && operation.has_head) at->allow += ", HEAD";
    }
  }
  const auto parameters = [](const Endpoint& one) {
    return std::count_if(one.segments.begin(), one.segments.end(),
                         [](std::string_view segment) { return segment.starts_with('{'); });
  };
  std::stable_sort(all.begin(), all.end(),
                   [&](const Endpoint& a, const Endpoint& b) { return parameters(a) < parameters(b); });
  return all;
}

}  // namespace

Endpoints::Endpoints(std::span<const Resource> resources) : all_(make_endpoints(resources)) {
  for (size_t position = 0; position < all_.size(); ++position) {
    Branch* branch = &root_;
    for (const std::string_view segment : all_[position].segments) {
      const std::string_view word = segment.starts_with('{') ? std::string_view() : segment;
      const auto known = std::ranges::find(branch->branches, word, &Branch::word);
      branch = known != branch->branches.end() ? &*known : &branch->branches.emplace_back(Branch{word});
    }
    branch->ends.push_back(position);
  }
}

size_t Endpoints::first_below(const Branch& branch, Segments rest, size_t from) const {
  if (rest.empty()) {
    const auto at = std::ranges::lower_bound(branch.ends, from);
    return at == branch.ends.end() ? all_.size() : *at;
  }
  const std::string_view segment = rest.front();
  size_t first = all_.size();
  for (const Branch& next : branch.branches) {
    if (next.word.empty() || next.word == segment)
      first = std::min(first, first_below(next, rest.subspan(1), from));
  }
  return first;
}

Target find(const Endpoints& all, const http::Request& request) {
  const std::vector<std::string> usual = segments_of_alias(request.segments);
  const Segments segments = usual.empty() ? request.segments : usual;
  Target refused;
  for (const Endpoint* at = all.first_fitting(segments, all.begin()); at != all.end();
       at = all.first_fitting(segments, at + 1)) {
    const Endpoint& endpoint = *at;
    if (request.ends_with_slash && !may_end_with_slash(all, endpoint, segments)) continue;
    const bool is_exact = endpoint.operations.front()->is_exact;
    if (is_exact && !is_spelt_out(endpoint, request)) continue;
    const Operation* operation = operation_of(endpoint, request.method);
    if (operation != nullptr || !is_exact) return {&endpoint, operation};
    refused.endpoint = &endpoint;
  }
  return refused;
}

std::optional<http::Response> refuse(const Target& target, const http::Request& request, bool lacks_tls,
                                     const Origin& origin) {
  // Probes of Kubernetes use plain HTTP unless they are told otherwise.
  if (lacks_tls && !target.path().starts_with("/health")) {
    http::Response response = problem_response(
        Problem::bad_request("https_required", "this port requires HTTPS; use an https:// address"), origin);
    response.close = true;
    return response;
  }
  if (target.endpoint == nullptr && request.ends_with_slash) {
    return problem_response(
        Problem::bad_request("bad_target",
                             "the path ends with a slash; add the missing name or remove the slash"),
        origin);
  }
  if (target.endpoint == nullptr)
    return problem_response(Problem::not_found("no_such_path", "no resource exists at this path"), origin);
  if (target.operation != nullptr) return refuse_headers(*target.operation, request, origin);
  const std::string& methods = target.endpoint->allow;
  http::Response response = problem_response(
      Problem::method_not_allowed("method_not_allowed", "method not allowed; this path supports " + methods),
      origin);
  response.headers.push_back({"Allow", methods});
  return response;
}

std::optional<Problem> parameter_fault(const Operation& operation, const http::Request& request) {
  if (operation.ignores_query) return std::nullopt;
  const auto is_called = [](const std::string& name) {
    return [&name](const auto& parameter) { return parameter.name == name; };
  };
  for (auto at = request.query.begin(); at != request.query.end(); ++at) {
    const auto& known = operation.query;
    if (std::none_of(known.begin(), known.end(), is_called(at->name))) {
      const std::string list = join(known, ", ", &Parameter::name);
      return Problem::bad_request(
          "unknown_parameter",
          "unknown parameter '" + at->name + "'; " +
              (list.empty() ? "this operation accepts no parameters" : "valid parameters: " + list));
    }
    if (std::any_of(request.query.begin(), at, is_called(at->name)))
      return Problem::bad_request("bad_parameter",
                                  "parameter '" + at->name + "' is specified more than once");
  }
  return std::nullopt;
}

size_t body_bytes_max(const Operation& operation) {
  if (operation.body.is_long) return limits::kHttpLongBodyBytesMax;
  if (operation.body.is_file) return limits::kHttpFileBytesMax;
  return operation.body.is_large ? limits::kHttpBodyBytesMax : limits::kAccountBodyBytesMax;
}

bool takes_header(const Operation& operation, std::string_view name) {
  return std::any_of(operation.headers.begin(), operation.headers.end(),
                     [&](const Parameter& one) { return http::equals_ignoring_case(one.name, name); });
}

}  // namespace patronus::api
