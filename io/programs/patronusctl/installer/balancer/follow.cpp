#include "io/programs/patronusctl/installer/balancer/follow.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>

#include "core/base/hash.h"
#include "io/contract/codec.h"
#include "io/programs/dev/loopback.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/installed.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/patronusctl/base/services.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/installer/balancer/haproxy.h"
#include "io/programs/patronusctl/installer/balancer/places.h"
#include "io/protocols/tls/served.h"
#include "io/protocols/tls/trust.h"

namespace patronus::ctl::balancer {
namespace {

Site site_of(const Enrolment& self) {
  return {.self = self,
          .defaults = text_of(kHaproxyDefaults),
          .present = text_of(kNodesFile),
          .interfaces = self.name.empty() ? std::vector<Interface>() : interfaces_here(),
          .is_free = dev::is_free,
          .packaged_rules = hash64(read_text(shared_file(kPackagedConfiguration)).value_or("") +
                                   read_text(shared_file(kPackagedScript)).value_or(""))};
}

// The configuration without the fields that change often or are stored in separate files.
Wanted lasting_part(Wanted cluster) {
  cluster.authorities.clear();
  cluster.revocations.clear();
  cluster.acme_due = false;
  cluster.authority_change.reset();
  return cluster;
}

// Stores the configuration. After a restart the agent then knows the nodes, and ignores older configurations
// from lagging nodes.
void remember(const Wanted& cluster) {
  Wanted stored = stored_configuration();
  stored.revision = cluster.revision;
  const std::string text = contract::to_json(lasting_part(cluster));
  if (text != contract::to_json(stored)) or_stop(write_file(kClusterFile, text, kPublic, IfThere::kReplace));
}

template <typename Response>
Response fetched_from(const Nodes& nodes, const Question& request, const std::string& what) {
  const Answer<Response> answer(nodes.ask(request));
  if (answer.status == 200) return *answer;
  throw Stop{answer.status == 401 ? kNotAllowed : kError,
             "failed to fetch " + what + ": " + failure_of(answer)};
}

void mark_keepalived_due() { or_stop(write_file(kKeepalivedReloadDue, "", kPublic, IfThere::kReplace)); }

void write_keepalived_file(const std::string& text) {
  const std::string program = find_program("keepalived");
  if (program.empty())
    throw Stop{kError, "cannot claim the virtual IP address; run apt-get install keepalived nftables"};
  or_stop(write_file(kKeepalivedDraft, text, kPublic, IfThere::kReplace));
  run_program({program, "--config-test", std::string("--use-file=") + kKeepalivedDraft},
              "keepalived rejected the new configuration: ");
  mark_keepalived_due();
  or_stop(write_file(kKeepalivedFile, text, kPublic, IfThere::kReplace));
  ::unlink(kKeepalivedDraft);
}

// Writes keepalived's configuration, or deletes it if `text` is empty, and applies it. Also completes a
// reload that an earlier call left pending.
void set_keepalived_file(const std::string& text, Rows& written) {
  if (text != text_of(kKeepalivedFile)) {
    if (text.empty()) {
      mark_keepalived_due();
      ::unlink(kKeepalivedFile);
    } else {
      write_keepalived_file(text);
    }
    written.emplace_back(kKeepalivedFile, text.empty() ? "deleted" : "virtual IP address settings");
  }
  if (!is_there(kKeepalivedReloadDue)) return;
  systemctl({text.empty() ? "stop" : "reload-or-restart", kKeepalivedService},
            "failed to apply the keepalived configuration: ");
  ::unlink(kKeepalivedReloadDue);
}

}  // namespace

File lock_files() {
  File lock = or_stop(File::open(kOwnDirectory, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  while (::flock(lock.fd(), LOCK_EX) != 0) {
    if (errno != EINTR) throw Stop{kError, "cannot lock '" + std::string(kOwnDirectory) + "'"};
  }
  return lock;
}

bool lacks_own_certificate(const Wanted& cluster) {
  return needs_own_certificate(tls::served_info(text_of(kOwnPem)), cluster.certificate_names, ctl::now());
}

bool has_retired_certificate(const Wanted& cluster) {
  const auto& change = cluster.authority_change;
  return change && change->step >= contract::AuthorityStep::kReissue &&
         !tls::is_signed_by(text_of(kOwnPem), change->authorities);
}

bool has_applied_authority_change(const Wanted& cluster) {
  const std::string lists = text_of(kRevocationsFile);
  const auto& change = cluster.authority_change;
  return change && text_of(kAuthoritiesFile) == cluster.authorities && !has_retired_certificate(cluster) &&
         tls::lists_of(cluster.authorities, lists, change->revocations) ==
             tls::lists_of(cluster.authorities, lists) &&
         !is_there(kHaproxyReloadDue);
}

bool lacks_shared_certificate(const Wanted& cluster) {
  if (cluster.shared_certificate.empty()) return false;
  const std::optional<tls::ServedInfo> present = tls::served_info(text_of(kSharedPem));
  return !present || present->fingerprint != cluster.shared_certificate;
}

contract::OwnCertificate fetch_own_certificate(const Enrolment& self, const Nodes& nodes) {
  return fetched_from<contract::OwnCertificate>(
      nodes, signed_by(self, to(contract::kRenewBalancer).with({self.request})),
      "the load balancer's certificate");
}

contract::SharedCertificate fetch_shared_certificate(const Enrolment& self, const Nodes& nodes) {
  return fetched_from<contract::SharedCertificate>(
      nodes, signed_by(self, to(contract::kFetchSharedCertificate)), "the shared certificate");
}

void require_revocations(const std::string& revocations) {
  if (!revocations.empty()) return;
  throw Stop{kError,
             "HAProxy requires a certificate revocation list, but the nodes have none; create one with "
             "patronusctl tls crl --dir DIR and set PATRONUS_TLS_CRL to its path"};
}

void write_haproxy_files(const Enrolment& self, const Wanted& cluster, const Fetched& fetched,
                         Followed& result) {
  or_stop(check_texts(cluster));
  std::string shared = fetched.shared ? fetched.shared->chain + fetched.shared->key : text_of(kSharedPem);
  if (cluster.shared_certificate.empty()) shared.clear();
  Site site = site_of(self);
  site.has_shared_certificate = !shared.empty();
  const HaproxyPlan plan = plan_haproxy(cluster, site);
  const std::string revocations =
      newest_revocations(text_of(kRevocationsFile), cluster.revocations, cluster.authorities);
  std::vector<Content> all{{kAuthoritiesFile, cluster.authorities, kPublic, "CA for node certificates"},
                           {kRevocationsFile, revocations, kPublic, "certificate revocation list"}};
  if (fetched.own) {
    all.push_back({kOwnPem, fetched.own->certificate + self.key, kPrivate,
                   "client-facing certificate, valid until " + shown(fetched.own->not_after)});
  }
  // Write the shared certificate's files before patronus.cfg refers to them, and delete them only afterwards.
  // Then a power loss can't leave patronus.cfg with a missing file.
  const auto position = static_cast<ptrdiff_t>(all.size());
  all.push_back({kNodesFile, plan.text, kPublic, "node addresses and ports"});
  all.insert(
      shared.empty() ? all.end() : all.begin() + position,
      {{kSharedPem, shared, kPrivate, "shared certificate"},
       {kCertificateList, shared.empty() ? "" : certificate_list(), kPublic, "list of both certificates"}});
  // Without an enrolment this runs in patronus-balancer.service, whose sandbox is not made for HAProxy.
  const Rows written = self.name.empty() ? write_changed(all) : write_checked(all);
  if (!self.name.empty()) remember(cluster);
  result.written.append_range(written);
  result.problems.append_range(plan.problems);
  result.redis_port = plan.redis_port;
}

void follow_with_keepalived(const Enrolment& self, const Wanted& cluster, Followed& result) {
  or_stop(check_texts(cluster));
  const KeepalivedPlan plan = plan_keepalived(cluster, site_of(self));
  if (!plan.problem.empty()) result.problems.push_back(plan.problem);
  if (!plan.text) return;
  set_keepalived_file(*plan.text, result.written);
  if (!plan.text->empty() && !is_there(kKeepalivedRuntime))
    result.problems.emplace_back(
        "cannot claim the virtual IP address; run systemctl start patronus-keepalived");
  if (!plan.text->empty() && find_program("nft").empty())
    result.problems.emplace_back(
        "restarting this machine may cause requests to fail; run apt-get install nftables");
}

void leave_cluster() {
  Rows ignored;
  set_keepalived_file("", ignored);
  ::unlink(kEnrolmentFile);
  ::unlink(kClusterFile);
}

}  // namespace patronus::ctl::balancer
