// patronusctl tls show.
#include <algorithm>
#include <utility>

#include "io/base/json/writer.h"
#include "io/base/time_text.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/certificates/authority.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/validity.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/revocation.h"

namespace patronus::ctl {
namespace {

constexpr int64_t kSoonDays = 14;

// The remaining validity.
struct Remaining {
  int64_t days = 0;    // rounded down; negative after the end
  std::string status;  // "ok", "expires soon", "expired", "not valid yet" or "revoked"
};

struct ShownCertificate {
  std::string file;
  tls::CertificateInfo info;
  Remaining remaining;
};

struct ShownList {
  std::string file;
  tls::RevocationInfo info;
  Remaining remaining;
};

struct Shown {
  std::vector<ShownCertificate> certificates;
  std::vector<ShownList> lists;
};

Remaining remaining(int64_t begins, int64_t ends, int64_t now) {
  const int64_t left = ends - now;
  Remaining result;
  result.days = left >= 0 ? left / kDay : -((-left + kDay - 1) / kDay);
  result.status = left <= 0                  ? "expired"
                  : begins > now             ? "not valid yet"
                  : left <= kSoonDays * kDay ? "expires soon"
                                             : "ok";
  return result;
}

// Adds the certificates and lists in the file.
Result<> look_at(const std::string& path, int64_t now, Shown& shown) {
  const std::string pem = TRY(read_text(path));
  const bool has_list = pem.find("-----BEGIN X509 CRL-----") != std::string::npos;
  if (has_list) {
    const auto lists = TRY(tls::parse_lists(pem).prefixed("'" + path + "' "));
    for (const tls::Crl& one : lists) {
      tls::RevocationInfo info = tls::describe(one.get());
      const Remaining left = remaining(info.this_update, info.next_update, now);
      shown.lists.push_back({path, std::move(info), left});
    }
    if (pem.find("-----BEGIN CERTIFICATE-----") == std::string::npos) return {};
  }
  const auto certificates = TRY(tls::parse_certificates(pem).prefixed("'" + path + "' "));
  for (const tls::Certificate& one : certificates) {
    tls::CertificateInfo info = tls::describe(one.get());
    const Remaining left = remaining(info.not_before, info.not_after, now);
    shown.certificates.push_back({path, std::move(info), left});
  }
  return {};
}

// Marks certificates that are revoked by one of the lists shown with them.
void mark_revoked(Shown& shown) {
  for (ShownCertificate& one : shown.certificates) {
    for (const ShownList& list : shown.lists) {
      const bool listed =
          std::any_of(list.info.revoked.begin(), list.info.revoked.end(),
                      [&](const tls::RevokedCertificate& entry) { return entry.serial == one.info.serial; });
      if (listed && list.info.issuer == one.info.issuer) one.remaining.status = "revoked";
    }
  }
}

Rows rows_of(const ShownCertificate& one) {
  const tls::CertificateInfo& info = one.info;
  return {{"file", one.file},
          {"subject", info.subject},
          {"node", shown(info.node)},
          {"names", shown(info.names)},
          {"issuer", info.issuer},
          {"serial", info.serial},
          {"key", info.key},
          {"CA", info.is_authority ? "yes" : "no"},
          {"CRL URL", shown(info.crl_url)},
          {"not before", rfc3339_seconds(info.not_before)},
          {"not after", rfc3339_seconds(info.not_after)},
          {"days left", std::to_string(one.remaining.days)},
          {"status", one.remaining.status}};
}

Rows rows_of(const ShownList& one) {
  const tls::RevocationInfo& info = one.info;
  Rows rows{{"file", one.file},
            {"issuer", info.issuer},
            {"number", info.number ? std::to_string(*info.number) : "-"},
            {"signed on", rfc3339_seconds(info.this_update)},
            {"next update", rfc3339_seconds(info.next_update)},
            {"days left", std::to_string(one.remaining.days)},
            {"status", one.remaining.status},
            {"revoked", std::to_string(info.revoked.size())}};
  for (const tls::RevokedCertificate& entry : info.revoked) {
    rows.emplace_back("", entry.serial + " on " + rfc3339_seconds(entry.at));
  }
  return rows;
}

void print_as_table(const Shown& shown) {
  bool first = true;
  const auto print = [&first](const Rows& rows) {
    if (!std::exchange(first, false)) print_line("");
    print_rows(rows);
  };
  for (const ShownCertificate& one : shown.certificates) print(rows_of(one));
  for (const ShownList& one : shown.lists) print(rows_of(one));
}

void put_text_or_null(json::Writer& out, const char* name, const std::string& text) {
  out.key(name);
  if (text.empty()) {
    out.null();
  } else {
    out.value(text);
  }
}

void put_certificate(json::Writer& out, const ShownCertificate& one) {
  const tls::CertificateInfo& info = one.info;
  out.begin_object().field("file", one.file).field("subject", info.subject);
  put_text_or_null(out, "node", info.node);
  out.begin_array("names");
  for (const std::string& name : info.names) out.value(name);
  out.end().field("issuer", info.issuer).field("serial", info.serial).field("key", info.key);
  out.field("is_authority", info.is_authority);
  put_text_or_null(out, "crl_url", info.crl_url);
  out.field("not_before", rfc3339_seconds(info.not_before));
  out.field("not_after", rfc3339_seconds(info.not_after));
  out.field("days_left", one.remaining.days).field("status", one.remaining.status).end();
}

void put_list(json::Writer& out, const ShownList& one) {
  const tls::RevocationInfo& info = one.info;
  out.begin_object().field("file", one.file).field("issuer", info.issuer).key("number");
  if (info.number) {
    out.value(*info.number);
  } else {
    out.null();
  }
  out.field("this_update", rfc3339_seconds(info.this_update));
  out.field("next_update", rfc3339_seconds(info.next_update));
  out.field("days_left", one.remaining.days).field("status", one.remaining.status).begin_array("revoked");
  for (const tls::RevokedCertificate& entry : info.revoked) {
    out.begin_object().field("serial", entry.serial).field("at", rfc3339_seconds(entry.at)).end();
  }
  out.end().end();
}

void print_as_json(const Shown& shown) {
  std::string text;
  json::Writer out(text);
  out.begin_object().begin_array("certificates");
  for (const ShownCertificate& one : shown.certificates) put_certificate(out, one);
  out.end().begin_array("revocation_lists");
  for (const ShownList& one : shown.lists) put_list(out, one);
  out.finish();
  print_line(text);
}

template <typename Each>
bool all_ok(const std::vector<Each>& all) {
  return std::all_of(all.begin(), all.end(), [](const Each& one) { return one.remaining.status == "ok"; });
}

}  // namespace

int show_certificates(const std::vector<std::string>& paths, Printer printer) {
  Shown shown;
  int code = kOk;
  const int64_t at = now();
  for (const std::string& path : paths) {
    const Result<> looked = look_at(path, at, shown);
    if (looked.ok()) continue;
    print_error(looked.message());
    code = kError;
  }
  mark_revoked(shown);
  if (printer.is_json()) {
    print_as_json(shown);
  } else {
    print_as_table(shown);
  }
  if (code != kOk) return code;
  return all_ok(shown.certificates) && all_ok(shown.lists) ? kOk : kDegraded;
}

}  // namespace patronus::ctl
