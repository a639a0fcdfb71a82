// What etcd 3.4 answers, as its API reference says, on a map. Messages are the JSON of etcd's gateway, except
// that bytes are plain text, not base64, and that there are no headers.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/json/value.h"

namespace patronus::sim {

class EtcdModel {
 public:
  using Json = picojson::value;
  using Fields = picojson::object;
  struct Answer {
    int status = 200;
    Fields fields;
  };

  // Does a RequestOp of a transaction, such as {"request_put": {...}}, as a write of this revision. Returns
  // the response inside the ResponseOp. A refused request changes nothing.
  [[nodiscard]] Answer apply(const Json& op, uint64_t revision);

  // They return false if the lease exists, or doesn't.
  [[nodiscard]] bool grant(int64_t lease) { return leases_.insert(lease).second; }
  [[nodiscard]] bool revoke(int64_t lease, uint64_t revision);
  const std::set<int64_t>& leases() const { return leases_; }
  picojson::array keys_of(int64_t lease) const;

  // All events so far that a watch with this WatchCreateRequest gets.
  picojson::array events(const Json& watch) const;

 private:
  struct Key {
    std::string value;
    int64_t create = 0;
    int64_t mod = 0;
    int64_t version = 0;
    int64_t lease = 0;
  };
  struct Change {
    std::string key;
    int64_t revision = 0;
    std::optional<Key> before;
    std::optional<Key> after;
  };
  struct Refusal {
    int status;
  };

  // `before` is the state in which the whole request began. All comparisons look at that.
  Fields run(const Json& op, const EtcdModel& before);
  Fields range(const Json& request) const;
  Fields put(const Json& request);
  Fields erase(const Json& request);
  Fields txn(const Json& request, const EtcdModel& before);
  bool holds(const Json& compare) const;
  std::vector<std::string> select(const Json& request) const;
  static Json shown(const std::string& name, const Key& key, bool with_value = true);

  std::map<std::string, Key> keys_;
  std::set<int64_t> leases_;
  std::vector<Change> changes_;
  int64_t revision_ = 0;
};

}  // namespace patronus::sim
