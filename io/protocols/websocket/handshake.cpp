#include "io/protocols/websocket/handshake.h"

#include <openssl/evp.h>

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "io/base/json/base64.h"
#include "io/protocols/http/syntax.h"

namespace patronus::websocket {
namespace {

constexpr std::string_view kVersion = "13";
constexpr size_t kKeyBytes = 16;

bool lists(const http::Request& request, std::string_view header, std::string_view word) {
  bool found = false;
  http::for_each_element(request.list(header).value_or(""), [&](std::string_view one) {
    found = found || http::equals_ignoring_case(one, word);
  });
  return found;
}

// RFC 6455 section 4.2.2, step 5.4. SHA-1 protects nothing here; it only shows that the server understood.
std::string accept_key(const std::string& key) {
  const std::string text = key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  unsigned size = 0;
  if (EVP_Digest(text.data(), text.size(), hash.data(), &size, EVP_sha1(), nullptr) != 1) return {};
  return json::base64_encode({reinterpret_cast<const char*>(hash.data()), size});
}

}  // namespace

Result<http::Response, http::Refusal> accept(const http::Request& request) {
  if (!lists(request, "upgrade", "websocket") || !lists(request, "connection", "upgrade"))
    return http::Refusal{426, "upgrade_required", "this path requires a WebSocket connection"};
  if (request.list("sec-websocket-version") != kVersion)
    return http::Refusal{426, "upgrade_required", "only WebSocket version 13 is supported"};
  const std::optional<std::string> key = request.list("sec-websocket-key");
  const std::optional<std::string> nonce = key ? json::base64_decode(*key) : std::nullopt;
  if (!nonce || nonce->size() != kKeyBytes)
    return http::Refusal{400, "bad_header", "Sec-WebSocket-Key must be 16 base64-encoded bytes"};
  const std::string accepted = accept_key(*key);
  if (accepted.empty()) return http::Refusal{500, "internal", "SHA-1 is not available in OpenSSL"};
  http::Response response;
  response.status = 101;
  response.headers.push_back({"Upgrade", "websocket"});
  response.headers.push_back({"Sec-WebSocket-Accept", accepted});
  return response;
}

void add_offer(http::Response& response) {
  response.headers.push_back({"Upgrade", "websocket"});
  response.headers.push_back({"Sec-WebSocket-Version", std::string(kVersion)});
}

}  // namespace patronus::websocket
