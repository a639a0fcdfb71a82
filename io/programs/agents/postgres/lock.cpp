#include "io/programs/agents/postgres/lock.h"

#include <cstdlib>

#include "io/base/percent.h"
#include "io/base/values/duration.h"
#include "io/contract/cluster/export_record.h"
#include "io/contract/keys/keys.h"
#include "io/contract/keys/locks.h"
#include "io/programs/agents/postgres/failure.h"
#include "io/programs/agents/postgres/limits.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/http_client.h"

namespace patronus::ctl::postgres {
namespace {

Connection for_renewals(Connection connection, Duration ttl) {
  connection.timeout = format_duration(client::renewal_timeout(ttl));
  return connection;
}

}  // namespace

ExportLock::ExportLock(const Connection& connection, std::chrono::seconds ttl)
    : connection_(for_renewals(connection, ttl)),
      ttl_(ttl),
      renewer_(std::make_unique<Cluster>(connection_), ttl, {}, [this](client::Router& router) {
        // A failure needs no handling here: if the lease ends, the next marker is refused.
        if (const std::string id = lease(); !id.empty()) (void)client::renew_lease(router, id);
        return client::Renewal::kDone;
      }) {}

std::string ExportLock::lease() {
  const std::scoped_lock guard(mutex_);
  return lease_;
}

std::optional<uint64_t> ExportLock::acquire(Cluster& cluster, const std::string& name, Duration wait) {
  if (lease().empty()) {
    const auto reply = attempt(cluster, to(contract::kGrantLease).with({ttl_.count()}).repeatable());
    if (reply.status != 201) throw failure_of(reply);
    const std::scoped_lock guard(mutex_);
    lease_ = shown(reply->id);
  }
  name_ = name;
  auto request = to(contract::kAcquireLock, kExportNamespace, name).repeatable();
  request.with({.lease = lease(), .wait_seconds = std::chrono::ceil<std::chrono::seconds>(wait).count()});
  request.patience = 2 * wait;
  const HttpReply reply = cluster.ask(request);
  if (reply.status == 200) return token_ = integer_of(json_of(reply), "fencing_token");
  if (problem_of(reply).code == "lock_held") return std::nullopt;
  throw failure_of(reply);
}

Marker ExportLock::write_marker(Cluster& cluster) {
  const std::string key = std::string(kExportNamespace) + "/" + percent_encoded(name_);
  auto request = to(contract::kPutKey, kExportNamespace, name_).repeatable();
  request.path += "?lease=" + lease() + "&lock=" + key;
  request.body = "{}";
  const HttpReply reply = cluster.ask(request.query("fencing_token", shown(token_)));
  if (reply.status == 404 || reply.status == 412)
    throw Failure::passing("lost lock " + key + "; nothing was written", kConflict);
  if (reply.status != 200 && reply.status != 201) throw failure_of(reply);
  return {std::string(kExportNamespace), name_, integer_of(json_of(reply), "mod_revision")};
}

// Errors are ignored: the next report follows within seconds.
void ExportLock::write_report(Cluster& cluster, const std::string& location, uint64_t revision,
                              Duration interval) {
  // The lock's name ends with a table's oid, which a restored database changes.
  const std::string key = std::string(kExportRecordPrefix) + name_.substr(0, name_.find('-'));
  auto request = to(contract::kPutKey, kExportNamespace, key).repeatable();
  request.body = contract::to_json(ExportRecord{location, static_cast<int64_t>(revision), in_ms(interval)});
  (void)cluster.ask(request.query("ttl_seconds", shown(in_ms(kExportRecordLife) / 1000)));
}

bool ExportLock::end_lease(const std::string& lease) const {
  if (lease.empty()) return true;
  // Use a separate client, since another thread may call this.
  Cluster cluster(connection_);
  cluster.end_by(std::chrono::steady_clock::now() + limits::kExportReleaseTimeout);
  const HttpReply reply = cluster.ask(client::end_of_lease(lease));
  return reply.status == 204 || reply.status == 404;
}

void ExportLock::release() {
  if (!end_lease(lease())) return;
  const std::scoped_lock guard(mutex_);
  lease_.clear();
}

void ExportLock::release_and_exit(int code) {
  // The mutex stays locked, so that no other thread takes the lock again.
  mutex_.lock();
  (void)end_lease(lease_);
  std::_Exit(code);
}

}  // namespace patronus::ctl::postgres
