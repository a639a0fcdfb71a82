#include "io/protocols/tls/trust.h"

#include <openssl/err.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/revocation.h"
#include "io/protocols/tls/sign_list.h"

namespace patronus::tls {
namespace {

std::vector<Certificate> certificates_of(std::string_view pem) {
  auto parsed = parse_certificates(pem);
  return parsed.ok() ? std::move(*parsed) : std::vector<Certificate>();
}

bool has_signer(const Certificate& certificate, const std::vector<Certificate>& authorities) {
  const bool is_signed = std::ranges::any_of(authorities, [&](const Certificate& authority) {
    return X509_verify(certificate.get(), X509_get0_pubkey(authority.get())) == 1;
  });
  ERR_clear_error();
  return is_signed;
}

}  // namespace

std::string with_authorities(std::string_view present, std::string_view added) {
  std::string all;
  for (const std::string_view text : {present, added}) {
    for (const Certificate& certificate : certificates_of(text)) {
      if (const std::string pem = to_pem(certificate.get()); !all.contains(pem)) all += pem;
    }
  }
  return all;
}

std::string without_authorities(std::string_view present, std::string_view removed) {
  const std::string unwanted = with_authorities(removed);
  std::string rest;
  for (const Certificate& certificate : certificates_of(with_authorities(present))) {
    if (const std::string pem = to_pem(certificate.get()); !unwanted.contains(pem)) rest += pem;
  }
  return rest;
}

std::string lists_of(std::string_view authorities, std::string_view present, std::string_view added) {
  std::vector<Certificate> lacking = certificates_of(authorities);
  std::string all;
  for (const std::string_view text : {present, added}) {
    const auto lists = parse_lists(text);
    if (!lists.ok()) continue;
    for (const Crl& list : *lists) {
      const auto has_signed = [&](const Certificate& authority) {
        return is_list_of(authority.get(), list.get());
      };
      if (std::erase_if(lacking, has_signed) > 0) all += to_pem(list.get());
    }
  }
  return all;
}

bool is_signed_by(std::string_view chain, std::string_view authorities) {
  const std::vector<Certificate> all = certificates_of(chain);
  return !all.empty() && has_signer(all.front(), certificates_of(authorities));
}

bool depends_on(std::string_view chain, std::string_view authorities) {
  const std::vector<Certificate> signers = certificates_of(authorities);
  return std::ranges::any_of(certificates_of(chain), [&](const Certificate& certificate) {
    return has_signer(certificate, signers);
  });
}

}  // namespace patronus::tls
