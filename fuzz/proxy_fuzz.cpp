// Random bytes at the start of a connection, where a load balancer sends its PROXY header. The verdict must
// not depend on how the bytes arrive.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "io/protocols/auth/proxy_header.h"

namespace {

using patronus::auth::ProxyHeader;
using Status = ProxyHeader::Status;
using namespace std::string_view_literals;

constexpr std::string_view kSignature = "\r\n\r\n\0\r\nQUIT\n"sv;

void require(bool holds) {
  if (!holds) __builtin_trap();
}

void check(std::string_view bytes) {
  const ProxyHeader whole = patronus::auth::read_proxy_header(bytes);
  require(whole.status != Status::kIncomplete || bytes.size() < patronus::auth::kProxyHeaderBytesMax);
  require(whole.bytes <= std::min(bytes.size(), patronus::auth::kProxyHeaderBytesMax));
  require(whole.status != Status::kComplete || bytes.starts_with(kSignature));
  require(whole.status == Status::kComplete || !whole.client);
  for (size_t size = 0; size < std::min(bytes.size(), patronus::auth::kProxyHeaderBytesMax); ++size) {
    const ProxyHeader part = patronus::auth::read_proxy_header(bytes.substr(0, size));
    require(part.status == Status::kIncomplete || part == whole);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  check(bytes);
  check(std::string(kSignature).append(bytes));
  return 0;
}
