#include "io/client/requests.h"

#include <openssl/rand.h>

#include "core/base/assert.h"
#include "io/base/json/base64.h"
#include "io/base/percent.h"

namespace patronus::client {

Question question_to(http::Method method, std::string_view path,
                     std::initializer_list<std::string_view> names) {
  static constexpr std::string_view kMethods[] = {"GET", "HEAD", "PUT", "POST", "DELETE", "PATCH"};
  Question request;
  request.is_for_node = true;
  request.method = kMethods[static_cast<size_t>(method)];
  for (const std::string_view name : names) {
    PATRONUS_ASSERT(path.contains('{'), "each name has a parameter");
    request.path.append(path.substr(0, path.find('{'))).append(percent_encoded(name));
    path.remove_prefix(path.find('}') + 1);
  }
  PATRONUS_ASSERT(!path.contains('{'), "each parameter has a name");
  request.path += path;
  return request;
}

void add_parameter(Question& request, std::string_view name, std::string_view value) {
  if (value.empty()) return;
  request.path += request.path.contains('?') ? '&' : '?';
  request.path.append(name).append("=").append(percent_encoded(value));
}

void apply_once(Question& request) {
  std::string key(16, '\0');
  const int status = RAND_bytes(reinterpret_cast<unsigned char*>(key.data()), static_cast<int>(key.size()));
  PATRONUS_ASSERT(status == 1, "the system has random bytes");
  request.headers.push_back("Idempotency-Key: " + json::base64url_encode(key));
  request.is_safe_to_repeat = true;
}

contract::Problem problem_of(const HttpReply& reply) {
  return contract::from_json<contract::Problem>(reply.body);
}

}  // namespace patronus::client
