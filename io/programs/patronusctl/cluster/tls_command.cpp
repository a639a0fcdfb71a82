// patronusctl tls: a cluster's certificate authority and the certificates of its nodes.
#include "io/programs/patronusctl/client/commands.h"

#include <string>
#include <vector>

#include "io/programs/patronusctl/certificates/authority.h"
#include "io/programs/patronusctl/certificates/revocation.h"

namespace patronus::ctl {
namespace {

constexpr const char* kAbout =
    "The cluster's own authority, and the certificates it issues.\n\n"
    "  patronusctl tls init --dir tls\n"
    "  patronusctl tls issue --dir tls --node dashboard1 --name dashboard.example.org\n\n"
    "Keep the directory of the authority (ca.key above all) off the nodes. Copy to each node only its own\n"
    "two files and three that are the same everywhere:\n\n"
    "  dashboard1.crt   PATRONUS_TLS_CERT\n"
    "  dashboard1.key   PATRONUS_TLS_KEY\n"
    "  ca.crt           PATRONUS_PEER_CA\n"
    "  ca.crl           PATRONUS_TLS_CRL\n"
    "  cluster-secret   PATRONUS_CLUSTER_SECRET_FILE\n\n"
    "Clients check a node against ca.crt too. A running node notices when its files are replaced.\n\n"
    "If a key is lost or stolen, run patronusctl tls revoke, and copy the new ca.crl to every node.";

void add_lifetime(const Verb& verb, Lifetime& lifetime, int64_t days) {
  lifetime.days = days;
  verb.with({Option("--days", lifetime.days, "how long it is valid from now").with_default(),
             {"--not-before", lifetime.not_before,
              "when the certificate becomes valid, such as 2027-01-31T12:00:00Z [an hour ago]"},
             {"--not-after", lifetime.not_after, "when the certificate expires, instead of --days"}});
}

void add_list_options(const Verb& verb, ListOptions& options) {
  verb.with({Option("--dir", options.directory, "the authority's directory, from tls init").required(),
             {"--days", options.days,
              "when clients that keep a copy must fetch the next one [as long as the authority lasts]"}});
}

// Adds the verbs for revocation.
void add_revocation(const Verb& tls) {
  auto& revoke = tls.keep<ListOptions>();
  add_list_options(tls.add("revoke",
                           "Revokes a certificate: signs a new ca.crl that lists it. A node that has the new "
                           "list refuses the certificate, and closes the connections that use it. This can't "
                           "be undone; issue a new certificate with tls renew.",
                           {revoke_certificate, revoke},
                           {{"CERTIFICATE", revoke.certificate,
                             "a node id or host name that has a certificate in --dir; a file, as ./FILE; or "
                             "a serial, as tls show prints it"}}),
                   revoke);

  auto& list = tls.keep<ListOptions>();
  add_list_options(
      tls.add("crl", "Signs ca.crl again, with the same certificates; creates the file if it is missing.",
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

int issue_given(const IssueGiven& given, Format format) { return issue_certificate(given.wanted(), format); }
int renew_given(const IssueGiven& given, Format format) { return renew_certificate(given.wanted(), format); }

void add_issue_options(const Verb& verb, IssueGiven& options) {
  verb.with({Option("--dir", options.directory, "the authority's directory, from tls init").required(),
             {"--node", options.node, "the id of a node: makes ID.key and ID.crt"},
             Option("--host", options.host,
                    "the host name of a server that isn't a node, such as HAProxy: makes NAME.pem with "
                    "certificate and key")
                 .excludes("--node"),
             Option("--replicas", options.for_replicas,
                    "for all replicas: makes replicas.key and replicas.crt, with which no node can vote")
                 .excludes("--node"),
             Option("--name", options.names,
                    "a host name or IP address under which clients reach it; may be repeated. Loopback names "
                    "(localhost, 127.0.0.1) are in it only if they are given")
                 .repeated(),
             {"--crl-url", options.list_url,
              "where the certificate says that ca.crl is found, or none [as tls init was told, else "
              "https://NAME:8443/pki/ca.crl with the first name, for --host without the port]"}});
  add_lifetime(verb, options.lifetime, kLeafDays);
  verb.with({{"--out", options.out, "where the files go, instead of --dir"}});
}

}  // namespace

void add_tls_commands(const Verb& top) {
  const Verb tls = top.group("tls", kAbout);

  auto& init = top.keep<InitOptions>();
  add_lifetime(
      tls.add("init",
              "Makes an authority, its list of revoked certificates (empty), and "
              "the cluster's secret: ca.key, ca.crt, ca.crl, "
              "cluster-secret. Nothing is overwritten.",
              {init_authority, init},
              {Option("--dir", init.directory, "the directory for the files; it is created if necessary")
                   .required(),
               {"--name", init.name, "the authority's name [Patronus CA and a random number]"},
               {"--crl-url", init.list_url,
                "where certificates issued later say that ca.crl is found, such as "
                "https://dashboard.example.org/pki/ca.crl: nodes serve it there, also behind a balancer"}}),
      init.lifetime, kAuthorityDays);

  auto& issue = top.keep<IssueGiven>();
  add_issue_options(
      tls.add(
          "issue",
          "Makes a key and a certificate for a node (--node) or a balancer (--host). Nothing is overwritten.",
          {issue_given, issue}),
      issue);

  auto& renew = top.keep<IssueGiven>();
  add_issue_options(
      tls.add("renew",
              "Replaces a key and certificate from tls issue. The new certificate keeps the old names, and "
              "adds those that you give. Each file is replaced atomically, so a running node can load it.",
              {renew_given, renew}),
      renew);

  auto& provided = top.keep<ProvisionOptions>();
  tls.add("provision",
          "Makes all that a cluster needs, for scripts that start one: an authority and the certificates "
          "named here. Existing files are kept, unless they expire within 90 days.",
          {provision, provided},
          {Option("--dir", provided.directory, "the directory for the files; it is created if necessary")
               .required(),
           {"--out", provided.out,
            "where nodes find their files, instead of --dir; the authority's keys are not copied there"},
           Option("--node", provided.nodes, "ids of nodes, with commas").with_commas(),
           Option("--host", provided.hosts, "host names of servers that aren't nodes, separated by commas")
               .with_commas(),
           Option("--replicas", provided.replica_names,
                  "names under which replicas are found, with commas: makes their certificate")
               .with_commas(),
           Option("--name", provided.names, "names or addresses for each certificate, with commas")
               .with_commas()});

  add_revocation(tls);

  auto& files = top.keep<std::vector<std::string>>();
  tls.add("show",
          "Shows the owner, issuer and expiry of certificates. For a ca.crl, shows what it revokes and when "
          "it expires. Exit code 3 if one has expired, is not valid yet, is revoked by a ca.crl among the "
          "files, or has 14 days or less to go.",
          {show_certificates, files}, {{"FILE", files, "PEM files"}});
}

}  // namespace patronus::ctl
