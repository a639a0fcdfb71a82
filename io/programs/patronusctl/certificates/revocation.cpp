#include "io/programs/patronusctl/certificates/revocation.h"

#include <algorithm>
#include <optional>

#include "io/base/limits.h"
#include "io/base/time_text.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/validity.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/sign_list.h"

namespace patronus::ctl {
namespace {

constexpr const char* kNoList = "OpenSSL failed to create the revocation list: ";
constexpr size_t kSerialDigits = 32;  // of certificates from tls issue

// The current list. If there is none, an empty one with number 0.
tls::RevocationInfo current_list(const tls::Authority& authority, const std::string& directory) {
  const std::string path = below(directory, kListFile);
  if (!is_there(path)) {
    print_warning("'" + path +
                  "' does not exist, so a new, empty revocation list is used; if a node still has the file, "
                  "copy it from there first");
    tls::RevocationInfo none;
    none.number = 0;
    return none;
  }
  const auto lists = or_stop(tls::parse_lists(or_stop(read_text(path))), "'" + path + "' ");
  const X509_CRL* list = lists.front().get();
  // Otherwise this would sign entries that were added to the file by others.
  if (!tls::is_list_of(authority.certificate.get(), list)) {
    throw Stop{kError, "'" + path + "' is not signed by the CA in '" + directory +
                           "'; restore that CA's revocation list"};
  }
  tls::RevocationInfo info = tls::describe(list);
  if (!info.number)
    throw Stop{kError, "'" + path + "' has no CRL number, or its number cannot be incremented"};
  return info;
}

// All authorities that sign certificates. Each needs its own list. All lists have the same entries, which is
// safe since serials are random and never used twice.
struct Authorities {
  tls::Authority root;
  std::optional<tls::Authority> for_nodes;
};

struct Target {
  std::string serial;
  std::string text;  // description for messages
};

bool signed_by(const tls::Authority& authority, X509* certificate) {
  const bool is_signed = X509_verify(certificate, X509_get0_pubkey(authority.certificate.get())) == 1;
  (void)tls::take_openssl_error();
  return is_signed;
}

Target target_in(const std::string& path, const Authorities& authorities) {
  const tls::Certificate read = certificate_in(or_stop(read_text(path)), path);
  X509* certificate = read.get();
  if (!signed_by(authorities.root, certificate) &&
      !(authorities.for_nodes && signed_by(*authorities.for_nodes, certificate))) {
    throw Stop{kError, "'" + path + "' was issued by a different CA and can only be revoked by that CA"};
  }
  const tls::CertificateInfo info = tls::describe(certificate);
  if (info.is_authority) {
    throw Stop{kError, "'" + path + "' is a CA certificate and cannot be revoked; replace it with " +
                           "patronusctl tls replace --dir DIR"};
  }
  return Target{info.serial, (info.node.empty() ? info.subject : tls::owner_of(info.node)) + ", valid from " +
                                 rfc3339_seconds(info.not_before) + " to " + rfc3339_seconds(info.not_after)};
}

// Parses a serial with or without colons ("12:ab", as OpenSSL prints it). Nullopt if it isn't one of ours.
std::optional<std::string> serial_from(const std::string& text) {
  std::string serial;
  for (const char c : text) {
    if (c == ':') continue;
    const bool lower = c >= 'a' && c <= 'f';
    if (!lower && !(c >= 'A' && c <= 'F') && !(c >= '0' && c <= '9')) return std::nullopt;
    serial += lower ? static_cast<char>(c - 'a' + 'A') : c;
  }
  return serial.size() == kSerialDigits ? std::optional(serial) : std::nullopt;
}

// Tries files first, since a node's id may look like a serial.
Target target_of(const ListOptions& options, const Authorities& authorities) {
  const std::string& what = options.certificate;
  if (what.find('/') != std::string::npos) return target_in(what, authorities);
  for (const char* ending : {".crt", ".pem"}) {
    const std::string path = below(options.directory, what + ending);
    if (is_there(path)) return target_in(path, authorities);
  }
  if (const std::optional<std::string> serial = serial_from(what))
    return Target{*serial, "serial " + *serial};
  throw Stop{kError, "certificate '" + what + "' not found: there is no '" + below(options.directory, what) +
                         ".crt' or .pem file, and it is not a serial number of " +
                         std::to_string(kSerialDigits) +
                         " hexadecimal digits; specify a node, a host, a file (./FILE) or a serial number"};
}

int sign_and_write(const Authorities& authorities, const tls::RevocationInfo& info,
                   const ListOptions& options, const std::string& what, Printer printer) {
  tls::ListRequest request;
  request.number = info.number.value_or(0) + 1;
  request.this_update = now();
  // By default the list is valid as long as the authority. The next update only limits the age of copies, and
  // nodes read the list from their own disk as soon as it changes. An earlier date would protect nobody, and
  // the operator would have to sign lists regularly.
  request.next_update = tls::not_after(authorities.root.certificate.get());
  if (options.days > 0) request.next_update = std::min(request.next_update, now() + options.days * kDay);
  if (request.next_update <= now()) {
    throw Stop{kError,
               "the CA in '" + options.directory + "' expired on " + rfc3339_seconds(request.next_update) +
                   "; create a new CA with patronusctl tls init --dir DIR and reissue all node certificates"};
  }
  request.revoked = info.revoked;
  std::string pem;
  for (const tls::Authority* one :
       {&authorities.root, authorities.for_nodes ? &*authorities.for_nodes : nullptr}) {
    if (one == nullptr) continue;
    pem += tls::to_pem(or_stop(tls::sign_list(*one, request), kNoList).get());
  }
  const std::string path = below(options.directory, kListFile);
  or_stop(write_file(path, pem, kPublic, IfThere::kReplace));
  report({{path, "revocation list " + std::to_string(request.number) + ", valid until " +
                     rfc3339_seconds(request.next_update) + ", " + what +
                     "; copy it to every node (PATRONUS_TLS_CRL) and update the recovery kit"}},
         printer);
  return kOk;
}

// Checks the options first.
Authorities open_authorities(const ListOptions& options) {
  if (options.days < 0 || options.days > 36'500)
    throw Stop{kUsage, "--days " + std::to_string(options.days) +
                           " is out of range; use 1 to 36500, or omit the option"};
  return {open_authority(options.directory), open_node_authority(options.directory)};
}

}  // namespace

std::string first_list(const tls::KeyAndCertificate& pem, const tls::Validity& validity) {
  const auto authority = or_stop(tls::parse_authority(pem.key, pem.certificate), kNoList);
  const int64_t from = std::max(validity.not_before, std::min(now(), validity.not_after - 1));
  return tls::to_pem(or_stop(tls::sign_list(authority, {1, from, validity.not_after, {}}), kNoList).get());
}

int revoke_certificate(const ListOptions& options, Printer printer) {
  const Authorities authorities = open_authorities(options);
  const Target target = target_of(options, authorities);
  tls::RevocationInfo info = current_list(authorities.root, options.directory);
  for (const tls::RevokedCertificate& one : info.revoked) {
    if (one.serial != target.serial) continue;
    report({{below(options.directory, kListFile),
             "unchanged: " + target.text + " was already revoked on " + rfc3339_seconds(one.at)}},
           printer);
    return kOk;
  }
  if (info.revoked.size() >= limits::kTlsRevokedMax) {
    throw Stop{kError, "the revocation list is full (" + std::to_string(limits::kTlsRevokedMax) +
                           " certificates); create a new CA with patronusctl tls init --dir DIR"};
  }
  info.revoked.push_back({target.serial, now()});
  return sign_and_write(authorities, info, options, "revokes " + target.text, printer);
}

int renew_list(const ListOptions& options, Printer printer) {
  const Authorities authorities = open_authorities(options);
  const tls::RevocationInfo info = current_list(authorities.root, options.directory);
  return sign_and_write(authorities, info, options,
                        "revoked certificates: " + std::to_string(info.revoked.size()), printer);
}

}  // namespace patronus::ctl
