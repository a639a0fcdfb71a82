#include "io/programs/patronusctl/installer/setup/moved_certificate.h"

#include <algorithm>

#include "io/contract/cluster/joins.h"
#include "io/programs/patronusctl/backups/kit_file.h"
#include "io/programs/patronusctl/backups/kit_sources.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/validity.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/machine/join.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/tokens/renewal_token.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/signing_request.h"

namespace patronus::ctl {
namespace {

TlsPaths files_of_node(const OwnNode& node) { return node.config().peer_tls.value_or(TlsPaths{}); }

tls::PrivateKey key_of_node(const OwnNode& node) {
  const TlsPaths files = files_of_node(node);
  const tls::Certificate present =
      certificate_in(or_stop(read_text(files.certificate.path)), files.certificate.path);
  return or_stop(tls::parse_private_key_of(present.get(), or_stop(read_text(files.key.path))),
                 "'" + files.key.path + "' ");
}

// The request is signed with the node's key, and authenticated with the cluster secret.
HttpReply request_certificate(OwnNode& node, const std::string& address, Question request,
                              const std::vector<std::string>& names) {
  const tls::KeyAndRequest own = or_stop(tls::make_signing_request_for(key_of_node(node).get()),
                                         "OpenSSL failed to create a signing request: ");
  const std::string body = contract::to_json(
      contract::JoinRequest{.id = node.config().node_id, .names = names, .certificate_request = own.request});
  auth::OpensslCrypto crypto(node.config().cluster_secrets.back());
  request.headers = {"Authorization: Renewal " + auth::renewal_token(body, crypto)};
  request.body = body;
  return node.ask(address, request);
}

std::string sign_for_node(const OwnNode& node, const recovery::Kit& files,
                          const std::vector<std::string>& names) {
  const bool has_root = !files.file(kKeyFile).empty();
  const tls::Authority signer =
      or_stop(has_root ? tls::parse_authority(files.file(kKeyFile), files.file(kCertificateFile))
                       : tls::parse_authority(files.file(kNodeAuthorityFile), files.file(kNodeAuthorityFile)),
              "cannot load the certificate authority: ");
  const NodeId& id = node.config().node_id;
  tls::Request request{id, id, names, validity_of({kLeafDays, "", ""}, now())};
  request.validity.not_after = std::min(request.validity.not_after, tls::not_after(signer.certificate.get()));
  if (request.validity.not_after <= now()) throw Stop{kError, "the certificate authority has expired"};
  const tls::Certificate made = or_stop(tls::issue_for(signer, request, key_of_node(node).get()),
                                        "OpenSSL failed to issue a certificate: ");
  return tls::to_pem(made.get()) + (has_root ? "" : tls::to_pem(signer.certificate.get()));
}

}  // namespace

std::string certificate_from_cluster(OwnNode& node, const std::string& address,
                                     const std::vector<std::string>& names) {
  const Answer<contract::JoinAnswer> answer(
      request_certificate(node, address, to(contract::kJoinCluster), names));
  if (answer.status != 200 && problem_of(answer).code != "no_node_authority") throw refusal_of(answer);
  return answer->certificate;
}

std::string certificate_from_authority(OwnNode& node, const std::string& directory, const std::string& kit,
                                       const std::vector<std::string>& names) {
  const recovery::Kit files =
      kit.empty() ? recovery::Kit{.authority = authority_files_in(directory)} : read_kit(kit);
  const std::string own_root =
      root_of({{kCertificateFile, or_stop(read_text(files_of_node(node).authority.path))}});
  const bool has_key = !files.file(kKeyFile).empty() || !files.file(kNodeAuthorityFile).empty();
  if (has_key && root_of(files.authority) == own_root) return sign_for_node(node, files, names);
  if (std::ranges::find_first_of(files.secrets, node.config().cluster_secrets) == files.secrets.end())
    throw Stop{kNotAllowed,
               "'" + (kit.empty() ? directory : kit) + "' belongs to another cluster; nothing was changed"};
  // A kit may lack the CA's keys. Its cluster secret still proves that the user is an operator, so the node
  // signs its own certificate.
  const Answer<contract::JoinAnswer> answer(
      request_certificate(node, OwnNode::kHere, to(contract::kRenewOwnCertificate), names));
  if (answer.status == 0)
    throw Stop{kError,
               "this recovery kit has no CA key, so the node must sign the certificate; run systemctl start "
               "patronusd first"};
  if (answer.status != 200) throw refusal_of(answer);
  return answer->certificate;
}

}  // namespace patronus::ctl
