#include "bench/load/protocol.h"

namespace patronus::bench {

std::unique_ptr<Protocol> make_protocol(const Options& options, const Target& target, const Values& values,
                                        std::string& error) {
  switch (options.wire) {
    case Wire::kPatronus:
      return make_patronus(options, target, values);
    case Wire::kEtcdJson:
      return make_etcd_json(options, target, values);
    case Wire::kEtcdGrpc:
      return make_etcd_grpc(options, target, values);
    case Wire::kRedis:
    case Wire::kValkey:
      return make_redis(values, options.wire == Wire::kValkey);
    case Wire::kZooKeeper:
    case Wire::kZooKeeperLocal:
      return make_zookeeper(values, options.wire == Wire::kZooKeeper);
    case Wire::kNats:
    case Wire::kNatsDirect:
      return make_nats(values, options.wire == Wire::kNatsDirect);
  }
  error = "unknown wire";
  return nullptr;
}

}  // namespace patronus::bench
