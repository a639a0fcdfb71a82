#include "io/programs/patronusctl/certificates/revoked_nodes.h"

#include <filesystem>

#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/protocols/tls/revocation_watch.h"

namespace patronus::ctl {
namespace {

int lists_index() {
  static const int kIndex = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return kIndex;
}

// OpenSSL calls this for each certificate of the chain.
int check_certificate(int accepted, X509_STORE_CTX* store) {
  if (accepted != 1) return accepted;
  const auto* ssl =
      static_cast<const SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const auto* lists =
      static_cast<const tls::RevocationLists*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), lists_index()));
  if (!lists->revoked_at(X509_STORE_CTX_get_current_cert(store))) return 1;
  X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REVOKED);
  return 0;
}

}  // namespace

Result<RevokedNodes> read_revoked_nodes(const std::string& file, const std::string& ca) {
  if (ca.empty()) {
    if (file.empty()) return RevokedNodes();
    return Error::invalid("--crl requires --ca with the CA that signed the list");
  }
  std::string path = file;
  if (path.empty()) {
    path = below(std::filesystem::path(ca).parent_path().string(), kListFile);
    if (!is_there(path)) return RevokedNodes();
  }
  return tls::RevocationWatch({{"--crl", path}, {"--ca", ca}}).load();
}

void refuse_revoked_nodes(SSL_CTX* context, const tls::RevocationLists& lists) {
  // The cast is safe: OpenSSL needs a non-const pointer, but nothing changes the lists.
  SSL_CTX_set_ex_data(context, lists_index(), const_cast<tls::RevocationLists*>(&lists));
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, check_certificate);
}

}  // namespace patronus::ctl
