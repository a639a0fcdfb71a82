// patronusctl tls: a cluster's certificate authority and the certificates of its nodes.
#include "io/programs/patronusctl/client/commands.h"

#include <array>
#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "io/contract/cluster/authority_change.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/revocation.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/uv/trust_files.h"
#include "io/protocols/tls/trust.h"
#include "io/storage/file.h"

namespace patronus::ctl {
namespace {

struct ReplaceOptions {
  std::string directory;
  std::string wait = "2m";  // for each step
  bool force = false;
};

using contract::AuthorityProgress;
using contract::AuthorityStep;

constexpr auto kAuthorityPollInterval = std::chrono::milliseconds(500);
constexpr std::array kStepTexts{"step 1 of 3: trusting both CAs",
                                "step 2 of 3: switching to certificates from the new CA",
                                "step 3 of 3: removing the old CA"};

class Replacement {
 public:
  Replacement(const Connection& connection, const ReplaceOptions& options, Duration timeout)
      : connection_(connection),
        options_(options),
        timeout_(timeout),
        next_(below(options.directory, "next")) {}

  int run() {
    std::optional<contract::AuthorityChange> change = ask(to(contract::kGetAuthorityChange)).change;
    read_next(change && change->step != AuthorityStep::kDone);
    if (!change ||
        change->authorities != tls::with_authorities(request_.authorities, request_.node_authority))
      change = take(AuthorityStep::kTrust);
    while (change->step != AuthorityStep::kDone) {
      print_error(kStepTexts.at(std::to_underlying(change->step)));
      wait_for_all();
      or_stop(uv::follow_as_client(own_authorities(), *change));
      if (change->step == AuthorityStep::kTrust && !are_clients_ready(*change)) return kError;
      change = take(static_cast<AuthorityStep>(std::to_underlying(change->step) + 1));
    }
    or_stop(uv::follow_as_client(own_authorities(), *change));
    report(install_next(), connection_.printer);
    print_error(
        "the CA has been replaced. Clients can now remove the old one; renew your recovery kit and any "
        "unused invitations");
    return kOk;
  }

 private:
  // Uses a new client for each request, because the file of trusted CAs changes between the steps.
  template <typename Body>
  [[nodiscard]] AuthorityProgress ask(const Request<AuthorityProgress, Body>& request) const {
    Cluster cluster(connection_);
    or_stop(Result<>(cluster.usable()), "", kUsage);
    return call(cluster, request).result;
  }

  [[nodiscard]] std::string own_authorities() const { return Cluster(connection_).ca(); }

  void read_next(bool is_in_progress) {
    if (!is_there(below(next_, kCertificateFile))) {
      if (is_in_progress)
        throw Stop{kConflict,
                   "a CA replacement is in progress, but '" + next_ +
                       "' doesn't exist; run this command with the directory that it was started with"};
      or_stop(make_directory(options_.directory));
      (void)provide_authority(next_, "--dir");
      or_stop(remove_file(below(next_, kSecretFile)));
      print_error("created a new CA in '" + next_ + "'");
    }
    request_.authorities = or_stop(read_text(below(next_, kCertificateFile)));
    request_.node_authority =
        or_stop(read_text(below(next_, kNodeAuthorityFile))
                    .suffixed("; it must contain the certificate and key of a CA that signs for the nodes"));
    request_.revocations = uv::pem_in(below(next_, kListFile));
    const std::string old = uv::pem_in(below(options_.directory, kCertificateFile));
    request_.retired = tls::with_authorities(old.empty() ? uv::pem_in(own_authorities()) : old);
    request_.force = options_.force;
  }

  contract::AuthorityChange take(AuthorityStep step) {
    request_.step = step;
    return ask(to(contract::kTakeAuthorityStep).with(request_).repeatable())
        .change.value_or(contract::AuthorityChange{});
  }

  // Waits until all machines have applied the current step. Even with --force, it skips machines only after
  // the timeout.
  void wait_for_all() const {
    const auto end = std::chrono::steady_clock::now() + timeout_;
    AuthorityProgress progress = ask(to(contract::kGetAuthorityChange));
    while (!progress.waiting.empty() && std::chrono::steady_clock::now() < end) {
      std::this_thread::sleep_for(kAuthorityPollInterval);
      progress = ask(to(contract::kGetAuthorityChange));
    }
    if (progress.waiting.empty()) return;
    std::string names;
    for (const contract::AuthorityLaggard& machine : progress.waiting)
      names += "\n  " + shown(machine.name) + (machine.problem.empty() ? "" : ": " + shown(machine.problem));
    if (progress.waiting_count > progress.waiting.size())
      names += "\n  and " + std::to_string(progress.waiting_count - progress.waiting.size()) + " more";
    const bool may_skip = !progress.waiting.front().required;
    if (options_.force && may_skip) return print_warning("these machines must join again:" + names);
    throw Stop{kError,
               "this step is still waiting for:" + names + "\nFix this, then repeat the command to continue" +
                   (may_skip ? ". With --force it continues without them, and they must join again" : "")};
  }

  [[nodiscard]] bool are_clients_ready(const contract::AuthorityChange& change) const {
    const std::string both = below(next_, "both.crt");
    or_stop(write_file(both, tls::with_authorities(change.retired, change.authorities), kPublic,
                       IfThere::kReplace));
    print_error("before you continue, install '" + both +
                "' on all other clients that use the cluster's ca.crt");
    return may_go_on(connection_, "switch to the new CA, which locks out clients that don't trust it");
  }

  // Copies the new CA into the CA directory, and keeps the old files in previous/. next/ is deleted last, so
  // an interrupted call can be repeated.
  [[nodiscard]] Rows install_next() const {
    const std::string previous = below(options_.directory, "previous");
    or_stop(make_directory(previous));
    Rows installed;
    for (const char* name : {kKeyFile, kNodeAuthorityFile, kListFile, kCertificateFile}) {
      const std::string path = below(options_.directory, name);
      const std::string old = uv::pem_in(path);
      const std::string fresh = uv::pem_in(below(next_, name));
      if (!old.empty() && old != fresh)
        or_stop(write_file(below(previous, name), old, kPrivate, IfThere::kReplace));
      const bool is_secret =
          std::string_view(name) == kKeyFile || std::string_view(name) == kNodeAuthorityFile;
      or_stop(fresh.empty() ? remove_file(path)
                            : write_file(path, fresh, is_secret ? kPrivate : kPublic, IfThere::kReplace));
      if (!fresh.empty()) installed.emplace_back(path, "from the new CA");
    }
    for (const char* name : {kCertificateFile, kKeyFile, kNodeAuthorityFile, kListFile, "both.crt"})
      or_stop(remove_file(below(next_, name)));
    std::error_code ignored;
    std::filesystem::remove(next_, ignored);
    return installed;
  }

  const Connection& connection_;
  const ReplaceOptions& options_;
  Duration timeout_;
  std::string next_;
  contract::AuthorityStepRequest request_;
};

// patronusctl tls replace: takes the cluster through the steps that replace its CA.
// Continues where an earlier call has stopped. Returns the exit code, or throws Stop.
int replace_authority(const Connection& connection, const ReplaceOptions& options) {
  return Replacement(connection, options, duration_of("--wait", options.wait, Duration{})).run();
}

constexpr const char* kAbout =
    "Manage the cluster's certificate authority (CA) and its certificates.\n\n"
    "  patronusctl tls init --dir tls\n"
    "  patronusctl tls issue --dir tls --node dashboard1 --name dashboard.example.org\n\n"
    "Keep the CA directory, especially ca.key, off the nodes. Each node needs only its own two files and the "
    "three shared files:\n\n"
    "  dashboard1.crt   PATRONUS_TLS_CERT\n"
    "  dashboard1.key   PATRONUS_TLS_KEY\n"
    "  ca.crt           PATRONUS_PEER_CA\n"
    "  ca.crl           PATRONUS_TLS_CRL\n"
    "  cluster-secret   PATRONUS_CLUSTER_SECRET_FILE\n\n"
    "Clients also use ca.crt to verify nodes. Running nodes pick up replaced files automatically.\n\n"
    "If a key is lost or stolen, run patronusctl tls revoke --dir tls FILE, and copy the new ca.crl to every "
    "node.";

void add_lifetime(const Verb& verb, Lifetime& lifetime, int64_t days) {
  lifetime.days = days;
  verb.with({Option("--days", lifetime.days, "validity period in days, starting now").with_default(),
             {"--not-before", lifetime.not_before,
              "when the certificate becomes valid, such as 2027-01-31T12:00:00Z [an hour ago]"},
             {"--not-after", lifetime.not_after, "when the certificate expires, instead of --days"}});
}

void add_list_options(const Verb& verb, ListOptions& options) {
  verb.with({Option("--dir", options.directory, "CA directory created by tls init").required(),
             {"--days", options.days,
              "days until clients must refresh a cached copy of the list [until the CA expires]"}});
}

// Adds the verbs for revocation.
void add_revocation(const Verb& tls) {
  auto& revoke = tls.keep<ListOptions>();
  add_list_options(tls.add("revoke",
                           "Revoke a certificate by signing a new ca.crl that lists it. Nodes that have the "
                           "new list reject the certificate and close connections that use it. This cannot "
                           "be undone; issue a new certificate with tls renew.",
                           {revoke_certificate, revoke},
                           {{"CERTIFICATE", revoke.certificate,
                             "a node id or host name with a certificate in --dir, a file (./FILE), or a "
                             "serial number as shown by tls show"}}),
                   revoke);

  auto& list = tls.keep<ListOptions>();
  add_list_options(tls.add("crl", "Re-sign ca.crl with the same entries, creating the file if it is missing.",
                           {renew_list, list}),
                   list);
}

struct IssueGiven : IssueOptions {
  bool for_replicas = false;

  IssueOptions wanted() const {
    IssueOptions options = static_cast<const IssueOptions&>(*this);
    if (for_replicas) options.node = kAnyReplica;
    return options;
  }
};

int issue_given(const IssueGiven& given, Printer printer) {
  return issue_certificate(given.wanted(), printer);
}
int renew_given(const IssueGiven& given, Printer printer) {
  return renew_certificate(given.wanted(), printer);
}

void add_issue_options(const Verb& verb, IssueGiven& options) {
  verb.with({Option("--dir", options.directory, "CA directory created by tls init").required(),
             {"--node", options.node, "node id; creates ID.key and ID.crt"},
             Option("--host", options.host,
                    "host name of a server other than a node, such as HAProxy; creates NAME.pem with the "
                    "certificate and key")
                 .excludes("--node"),
             Option("--replicas", options.for_replicas,
                    "create replicas.key and replicas.crt, which all read replicas share and which do not "
                    "permit voting")
                 .excludes("--node"),
             Option("--name", options.names,
                    "host name or IP address that clients connect to; may be repeated. Loopback names "
                    "(localhost, 127.0.0.1) are included only if specified")
                 .repeated(),
             {"--crl-url", options.list_url,
              "URL of ca.crl to embed in the certificate, or none [the URL passed to tls init, else "
              "https://NAME:8443/pki/ca.crl using the first name; without the port for --host]"}});
  add_lifetime(verb, options.lifetime, kLeafDays);
  verb.with({{"--out", options.out, "write the files to this directory instead of --dir"}});
}

}  // namespace

void add_tls_commands(const Verb& top) {
  const Verb tls = top.group("tls", kAbout);

  auto& init = top.keep<InitOptions>();
  add_lifetime(
      tls.add("init",
              "Create a CA, an empty revocation list and the cluster secret: ca.key, ca.crt, ca.crl and "
              "cluster-secret. Existing files are never overwritten.",
              {init_authority, init},
              {Option("--dir", init.directory, "directory for the files; created if necessary").required(),
               {"--name", init.name, "CA name [Patronus CA followed by a random number]"},
               {"--crl-url", init.list_url,
                "URL of ca.crl to embed in future certificates, such as "
                "https://dashboard.example.org/pki/ca.crl; nodes serve the list at this path, including "
                "through a load balancer"}}),
      init.lifetime, kAuthorityDays);

  auto& issue = top.keep<IssueGiven>();
  add_issue_options(tls.add("issue",
                            "Issue a key and certificate for a node (--node) or a load balancer (--host). "
                            "Existing files are never overwritten.",
                            {issue_given, issue}),
                    issue);

  auto& renew = top.keep<IssueGiven>();
  add_issue_options(
      tls.add(
          "renew",
          "Replace a key and certificate created by tls issue. The new certificate keeps the existing names "
          "and adds any that you specify. Each file is replaced atomically, so a running node can load it.",
          {renew_given, renew}),
      renew);

  auto& provided = top.keep<ProvisionOptions>();
  tls.add("provision",
          "Create a CA and the specified certificates in one step, for scripted deployments. Existing files "
          "are kept unless they expire within 90 days.",
          {provision, provided},
          {Option("--dir", provided.directory, "directory for the files; created if necessary").required(),
           {"--out", provided.out,
            "write the nodes' files to this directory instead of --dir; the CA keys are not copied there"},
           Option("--node", provided.nodes, "comma-separated node ids").with_commas(),
           Option("--host", provided.hosts, "comma-separated host names of servers other than nodes")
               .with_commas(),
           Option("--replicas", provided.replica_names,
                  "comma-separated host names of the read replicas; creates their certificate")
               .with_commas(),
           Option("--name", provided.names, "comma-separated names or addresses to add to every certificate")
               .with_commas()});

  auto& replace = top.keep<ReplaceOptions>();
  tls.add(
      "replace",
      "Replace the CA of a running cluster without downtime. Nodes, load balancers and site agents first "
      "trust "
      "both CAs, then get new certificates, then remove the old CA. Repeat the command to continue after an "
      "interruption.",
      {replace_authority, replace},
      {Option("--dir", replace.directory,
              "CA directory. The new CA is created in its subdirectory next, unless you put your own there")
           .required(),
       Option("--wait", replace.wait, "how long to wait for all machines in each step").with_default(),
       {"--force", replace.force,
        "continue without replicas, load balancers and site agents that miss the deadline; they must join "
        "again"}});

  add_revocation(tls);

  auto& files = top.keep<std::vector<std::string>>();
  tls.add("show",
          "Show the subject, issuer and expiry of certificates, or the entries and expiry of a ca.crl. Exit "
          "code 3 if any has expired, is not yet valid, is revoked by a ca.crl among the files, or expires "
          "within 14 days.",
          {show_certificates, files}, {{"FILE", files, "PEM files"}});
}

}  // namespace patronus::ctl
