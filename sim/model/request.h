// Requests and responses of all protocols, without their encoding (sim/workload/wire.h has that).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "sim/model/json.h"

namespace patronus::sim::model {

struct State;
using Words = std::vector<std::string>;

struct Request {
  // As in the table of permissions: "PUT /api/v1/state/{namespace}/{key}" or "redis SET".
  std::string action;
  // The parts of the path, and the query. Names that begin with a capital letter are headers. Those that
  // begin with '_' tell the model what the request says in another way: `_after` is the item that a cursor
  // stands for, and
  // `_namespace` that of a Redis database, or of a token for etcd's API.
  std::map<std::string, std::string> args = {};
  Json body = {};                    // a text is sent as it is
  std::vector<Words> commands = {};  // of Redis; "redis EXEC" has those of a transaction

  bool is_redis() const { return action.starts_with("redis "); }
  bool is_etcd() const { return action.starts_with("POST /v3/"); }
  friend bool operator==(const Request&, const Request&) = default;
};

// What a caller presents.
struct Credential {
  enum class Kind { kNone, kSession, kToken };
  Kind kind = Kind::kNone;
  std::string id = {};         // of the session or token
  std::string principal = {};  // the session's user, or the token
  std::string name = {};       // of a token
  std::string secret = {};
  int64_t since = 0;  // the revision that created it
  bool is_damaged = false;
  std::string redis_space = "redis";  // of a token: its database 0
  std::string etcd_space = "etcd";
};

// A Redis database is another namespace for a token that has its own, and so are the keys of etcd's API.
Request as_sent_by(const Credential& credential, Request request);

// Refusals of credentials and for lack of quota have no body, and the same status in all protocols. Other
// problems have their `code`.
struct Response {
  int status = 200;
  Json body = {};
  int64_t etag = 0;
  // Nodes describe some objects as they are when the response is sent, which may be some revisions later.
  std::function<Response(const State&)> later = nullptr;
};

std::string describe(const Request& request);
std::string describe(const Credential& credential);
std::string describe(const Response& response);

}  // namespace patronus::sim::model
