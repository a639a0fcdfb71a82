#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace patronus::bench {

// The protocol of the requests.
enum class Wire : std::uint8_t {
  kPatronus,
  kEtcdJson,
  kEtcdGrpc,
  kRedis,
  kValkey,  // each write waits until it is on the disks of the primary and of a replica
  kZooKeeper,
  kZooKeeperLocal,  // reads without `sync`, which may return an old value
  kNats,
  kNatsDirect  // reads from any replica, which may return an old value
};
enum class Kind : std::uint8_t { kWrite, kRead };

struct Target {
  std::string host;
  std::string port;
  std::string authority() const { return host + ":" + port; }
};

struct Options {
  std::string workload;
  Wire wire = Wire::kPatronus;
  Kind kind = Kind::kWrite;
  std::vector<Target> targets;
  std::vector<std::string> headers;  // additional header lines for HTTP/1.1 and gRPC, such as a token
  std::size_t clients = 64;
  std::size_t keys = 10'000;
  std::size_t value_size = 256;
  double seconds = 5;
  double warmup = 1;
  double request_timeout = 5;
  std::uint64_t seed = 1;
  bool each_key_once = false;
  std::optional<std::size_t> new_keys;  // write this key and those after it, instead of random ones
  bool verify = true;
};

struct ParsedOptions {
  bool ok = false;
  bool help = false;
  std::string error;
  Options options;
};

ParsedOptions parse_options(int argc, const char* const* argv);
const char* usage();

}  // namespace patronus::bench
