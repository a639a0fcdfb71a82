// patronusctl tls: a cluster's certificate authority and the certificates of its nodes.
#include "io/programs/patronusctl/client/commands.h"

#include <string>
#include <vector>

#include "io/programs/patronusctl/certificates/authority.h"
#include "io/programs/patronusctl/certificates/revocation.h"
#include "io/programs/patronusctl/installer/authority/replace_authority.h"

namespace patronus::ctl {
namespace {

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
