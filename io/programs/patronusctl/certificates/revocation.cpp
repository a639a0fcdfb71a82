#include "io/programs/patronusctl/certificates/revocation.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "io/base/limits.h"
#include "io/base/time_text.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/validity.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/sign_list.h"

namespace patronus::ctl {
namespace {

constexpr size_t kSerialDigits = 32;  // of certificates from tls issue

// The current list. If there is none, an empty one with number 0.
std::variant<tls::RevocationInfo, ListFault> current_list(const tls::Authority& authority,
                                                          const std::string& directory) {
  const std::string path = below(directory, kListFile);
  if (!is_there(path)) {
    print_warning("'" + path +
                  "' is not there, so one is begun that revokes nothing; if nodes still have it, copy " +
                  "it from there first");
    tls::RevocationInfo none;
    none.number = 0;
    return none;
  }
  const ReadFile file = read_small_file(path);
  if (!file.error.empty()) return ListFault{file.error};
  const auto parsed = tls::parse_lists(file.content);
  if (const auto* why = std::get_if<std::string>(&parsed)) return ListFault{"'" + path + "' " + *why};
  const X509_CRL* list = std::get<std::vector<tls::Crl>>(parsed).front().get();
  // Otherwise this would sign entries that were added to the file by others.
  if (!tls::is_list_of(authority.certificate.get(), list)) {
    return ListFault{"'" + path + "' is not signed by the authority in '" + directory +
                     "'; put its own list back"};
  }
  tls::RevocationInfo info = tls::describe(list);
  if (!info.number) return ListFault{"'" + path + "' has no number, or one that can't be counted on from"};
  return info;
}

// All authorities that sign certificates. Each needs its own list. All lists have the same entries, which is
// safe since serials are random and never used twice.
struct Authorities {
  tls::Authority root;
  std::optional<tls::Authority> for_nodes;
};

std::variant<Authorities, std::string> open_authorities(const std::string& directory) {
  auto root = open_authority(directory);
  if (const auto* why = std::get_if<std::string>(&root)) return *why;
  auto for_nodes = open_node_authority(directory);
  if (const auto* why = std::get_if<std::string>(&for_nodes)) return *why;
  return Authorities{std::move(std::get<tls::Authority>(root)),
                     std::move(std::get<std::optional<tls::Authority>>(for_nodes))};
}

struct Target {
  std::string serial;
  std::string text;  // description for messages
};

bool signed_by(const tls::Authority& authority, X509* certificate) {
  const bool is_signed = X509_verify(certificate, X509_get0_pubkey(authority.certificate.get())) == 1;
  (void)tls::take_openssl_error();
  return is_signed;
}

std::variant<Target, ListFault> target_in(const std::string& path, const Authorities& authorities) {
  const ReadFile file = read_small_file(path);
  if (!file.error.empty()) return ListFault{file.error};
  const auto parsed = tls::parse_certificates(file.content);
  if (const auto* why = std::get_if<std::string>(&parsed)) return ListFault{"'" + path + "' " + *why};
  X509* certificate = std::get<std::vector<tls::Certificate>>(parsed).front().get();
  if (!signed_by(authorities.root, certificate) &&
      !(authorities.for_nodes && signed_by(*authorities.for_nodes, certificate))) {
    return ListFault{"'" + path + "' is a certificate of another authority, which alone can revoke it"};
  }
  const tls::CertificateInfo info = tls::describe(certificate);
  if (info.is_authority) {
    return ListFault{"'" + path +
                     "' is the authority itself, which can't revoke itself; make a new one with " +
                     "patronusctl tls init and give all nodes certificates of it"};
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
std::variant<Target, ListFault> target_of(const ListOptions& options, const Authorities& authorities) {
  const std::string& what = options.certificate;
  if (what.find('/') != std::string::npos) return target_in(what, authorities);
  for (const char* ending : {".crt", ".pem"}) {
    const std::string path = below(options.directory, what + ending);
    if (is_there(path)) return target_in(path, authorities);
  }
  if (const std::optional<std::string> serial = serial_from(what))
    return Target{*serial, "serial " + *serial};
  return ListFault{"'" + what + "' is no certificate: there is neither '" + below(options.directory, what) +
                   ".crt' nor .pem, and it is no serial of " + std::to_string(kSerialDigits) +
                   " hexadecimal digits; name a node, a host, a file as ./FILE, or a serial"};
}

int sign_and_write(const Authorities& authorities, const tls::RevocationInfo& info,
                   const ListOptions& options, const std::string& what, Format format) {
  tls::ListRequest request;
  request.number = info.number.value_or(0) + 1;
  request.this_update = now();
  // By default the list is valid as long as the authority. The next update only limits the age of copies, and
  // nodes read the list from their own disk as soon as it changes. An earlier date would protect nobody, and
  // the operator would have to sign lists regularly.
  request.next_update = tls::not_after(authorities.root.certificate.get());
  if (options.days > 0) request.next_update = std::min(request.next_update, now() + options.days * kDay);
  if (request.next_update <= now()) {
    return fail("the authority in '" + options.directory + "' expired on " +
                rfc3339_seconds(request.next_update) +
                "; make a new one with patronusctl tls init and give all nodes certificates of it");
  }
  request.revoked = info.revoked;
  std::string pem;
  for (const tls::Authority* one :
       {&authorities.root, authorities.for_nodes ? &*authorities.for_nodes : nullptr}) {
    if (one == nullptr) continue;
    const auto list = tls::sign_list(*one, request);
    if (const auto* why = std::get_if<std::string>(&list)) return fail("OpenSSL made no list: " + *why);
    pem += tls::to_pem(std::get<tls::Crl>(list).get());
  }
  const std::string path = below(options.directory, kListFile);
  if (const auto error = write_file(path, pem, kPublic, IfThere::kReplace)) return fail(*error);
  report(
      {{path, "list " + std::to_string(request.number) + ", until " + rfc3339_seconds(request.next_update) +
                  ", " + what + "; copy it to every node (PATRONUS_TLS_CRL)"}},
      format);
  return kOk;
}

std::string check(const ListOptions& options) {
  if (options.days >= 0 && options.days <= 36'500) return "";
  return "--days " + std::to_string(options.days) + " is out of range; use 1 to 36500, or leave it out";
}

}  // namespace

std::variant<std::string, ListFault> first_list(const tls::KeyAndCertificate& pem,
                                                const tls::Validity& validity) {
  const auto authority = tls::parse_authority(pem.key, pem.certificate);
  if (const auto* why = std::get_if<std::string>(&authority)) return ListFault{*why};
  const auto list = tls::sign_list(
      std::get<tls::Authority>(authority),
      {1, std::max(validity.not_before, std::min(now(), validity.not_after - 1)), validity.not_after, {}});
  if (const auto* why = std::get_if<std::string>(&list)) return ListFault{*why};
  return tls::to_pem(std::get<tls::Crl>(list).get());
}

int revoke_certificate(const ListOptions& options, Format format) {
  if (const std::string error = check(options); !error.empty()) return fail(error, kUsage);
  const auto opened = open_authorities(options.directory);
  if (const auto* why = std::get_if<std::string>(&opened)) return fail(*why);
  const auto& authorities = std::get<Authorities>(opened);
  const auto found = target_of(options, authorities);
  if (const auto* why = std::get_if<ListFault>(&found)) return fail(why->text);
  const Target& target = std::get<Target>(found);
  auto current = current_list(authorities.root, options.directory);
  if (const auto* why = std::get_if<ListFault>(&current)) return fail(why->text);
  auto& info = std::get<tls::RevocationInfo>(current);
  for (const tls::RevokedCertificate& one : info.revoked) {
    if (one.serial != target.serial) continue;
    report({{below(options.directory, kListFile),
             "unchanged: " + target.text + " was revoked on " + rfc3339_seconds(one.at) + " already"}},
           format);
    return kOk;
  }
  if (info.revoked.size() >= limits::kTlsRevokedMax) {
    return fail("the list is full, with " + std::to_string(limits::kTlsRevokedMax) +
                " certificates; make a new authority with patronusctl tls init");
  }
  info.revoked.push_back({target.serial, now()});
  return sign_and_write(authorities, info, options, "revokes " + target.text, format);
}

int renew_list(const ListOptions& options, Format format) {
  if (const std::string error = check(options); !error.empty()) return fail(error, kUsage);
  const auto opened = open_authorities(options.directory);
  if (const auto* why = std::get_if<std::string>(&opened)) return fail(*why);
  const auto& authorities = std::get<Authorities>(opened);
  const auto current = current_list(authorities.root, options.directory);
  if (const auto* why = std::get_if<ListFault>(&current)) return fail(why->text);
  const auto& info = std::get<tls::RevocationInfo>(current);
  return sign_and_write(authorities, info, options, "revokes " + std::to_string(info.revoked.size()), format);
}

}  // namespace patronus::ctl
