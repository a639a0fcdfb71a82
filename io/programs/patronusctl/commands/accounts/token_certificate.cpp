#include "io/programs/patronusctl/commands/accounts/token_certificate.h"

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <cstdio>

#include "core/base/result.h"
#include "io/base/json/writer.h"
#include "io/base/time_text.h"
#include "io/contract/accounts/tokens.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/commands/accounts/accounts.h"
#include "io/protocols/tls/issue.h"

namespace patronus::ctl {
namespace {

constexpr int64_t kNoEndOfValidity = 253'402'300'799;  // RFC 5280, section 4.1.2.5

contract::Token find_token(Cluster& cluster, const std::string& id) {
  for (const contract::Token& token : items_of(cluster, to(contract::kListTokens))) {
    if (token.id == id) return token;
  }
  throw Stop{kError, "token not found; see patronusctl token list"};
}

Result<> write_client_files(const ClientFiles& files, const tls::KeyAndCertificate& made) {
  TRY(write_file(files.key, made.key, kPrivate, IfThere::kRefuse));
  Result<> done = write_file(files.certificate, made.certificate, kPublic, IfThere::kRefuse);
  if (!done.ok()) (void)std::remove(files.key.c_str());
  return done;
}

}  // namespace

ClientFiles unused_files(const std::string& out, std::string name) {
  std::ranges::replace_if(name, [](unsigned char c) { return std::isalnum(c) == 0 && c != '-'; }, '_');
  const std::string& path = out.empty() ? name : out;
  for (const std::string& file : {path + ".key", path + ".crt"}) {
    if (is_there(file))
      throw Stop{kError, file + " already exists; remove it or choose another name with --out"};
  }
  return {path + ".crt", path + ".key"};
}

void certify(Cluster& cluster, const std::string& id, int64_t expires_ms, const ClientFiles& files) {
  const auto made =
      or_stop(tls::make_client_certificate(id, {wall_now_ms() / 1000 - tls::kBackdatedSeconds,
                                                expires_ms != 0 ? expires_ms / 1000 : kNoEndOfValidity}));
  or_stop(write_client_files(files, made));
  const std::string key = tls::key_name(tls::parse_certificates(made.certificate)->front().get());
  const HttpReply reply = cluster.ask(to(contract::kAddTokenCertificate, id).with({key}).repeatable());
  if (reply.status != 204) {
    (void)std::remove(files.key.c_str());
    (void)std::remove(files.certificate.c_str());
    throw Stop{explain(reply)};
  }
}

int make_token_certificate(Cluster& cluster, const std::string& token, const std::string& out) {
  const std::string id = token_id(cluster, token);
  const contract::Token found = find_token(cluster, id);
  const int64_t expires_ms = found.expires_at.unix_ms;
  if (expires_ms != 0 && expires_ms <= wall_now_ms())
    throw Stop{kError, "the token has expired; create a new one with patronusctl token add NAME"};
  const ClientFiles files = unused_files(out, found.name);
  certify(cluster, id, expires_ms, files);
  HttpReply done;
  json::Writer(done.body)
      .begin_object()
      .field("token", id)
      .field("certificate", files.certificate)
      .field("key", files.key)
      .finish();
  return tell_rows(cluster, done,
                   {{"certificate", files.certificate},
                    {"key", files.key},
                    {"identity", "token " + found.name + " (" + id +
                                     "); the certificate is valid only as long as the token is"}});
}

}  // namespace patronus::ctl
