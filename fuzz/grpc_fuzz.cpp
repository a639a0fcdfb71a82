// Random input of a gRPC client that has a token, to a whole node. It is either the bytes of HTTP/2, or
// messages for any methods, whose responses must be well-formed. When the client has gone, nothing may be
// left.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/protocols/grpc/client.h"
#include "io/protocols/grpc/protobuf.h"
#include "io/services/etcd/rpc/methods.h"
#include "tests/io/programs/driver/served.h"

namespace {

using namespace patronus;

void require(bool holds) {
  if (!holds) __builtin_trap();
}

size_t take_byte(std::string_view& input) {
  if (input.empty()) return 0;
  const auto byte = static_cast<unsigned char>(input.front());
  input.remove_prefix(1);
  return byte;
}

// Each step is a method or one of the earlier calls, and a message.
void send_messages(test::Served& node, ConnId conn, grpc::Client& client, const grpc::Client::Metadata& login,
                   std::string_view input) {
  std::vector<int32_t> calls;
  while (!input.empty()) {
    const size_t choice = take_byte(input);
    const size_t size = take_byte(input);
    const std::string_view message = input.substr(0, size);
    input.remove_prefix(message.size());
    const bool is_new = choice < 128 || calls.empty();
    if (is_new) calls.push_back(client.begin(etcd::methods()[choice % etcd::methods().size()].name, login));
    const int32_t call = is_new ? calls.back() : calls[choice % calls.size()];
    choice >= 240 ? client.cancel(call) : client.send(call, message, false);
    require(client.feed(node.send(conn, client.take_output())));
  }
  node.pass(test::Served::kTick);
  require(client.feed(node.read(conn)));
  for (const int32_t call : calls) {
    while (const std::optional<std::string> response = client.take_message(call))
      require(grpc::Fields::parse(*response, SIZE_MAX).has_value());
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string_view input(reinterpret_cast<const char*>(data), size);
  test::Served node({});
  const std::string header = node.bearer();
  const size_t begin = header.find("Bearer");
  const grpc::Client::Metadata login{{"token", header.substr(begin, header.find('\r') - begin)}};
  const ConnId conn = node->accepted(ListenPort::kEtcd, {"10.0.0.2"});
  grpc::Client client("a", false);
  const size_t mode = take_byte(input);
  if (mode % 4 != 0) {
    send_messages(node, conn, client, login, input);
  } else {
    // The frames may belong to these calls.
    for (const char* method :
         {"/etcdserverpb.Watch/Watch", "/etcdserverpb.KV/Txn", "/etcdserverpb.Lease/LeaseKeepAlive"})
      (void)client.begin(method, login);
    (void)node.send(conn, client.take_output());
    for (size_t at = 0; at < input.size(); at += 1 + mode)
      (void)node.send(conn, std::string(input.substr(at, 1 + mode)));
  }
  node->ended(conn, LinkEnd::kEndOfFile);
  for (int i = 0; i < 3; ++i) node.pass(test::Served::kTick);
  require(node->kept().http_requests == 0 && node->kept().http_bytes == 0);
  return 0;
}
