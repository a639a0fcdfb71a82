#include "io/programs/patronusctl/accounts/token_certificate.h"

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <variant>
#include <vector>

#include "io/base/json/writer.h"
#include "io/base/percent.h"
#include "io/base/time_text.h"
#include "io/programs/patronusctl/accounts/accounts.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/tls/issue.h"

namespace patronus::ctl {
namespace {

constexpr int64_t kNoEndOfValidity = 253'402'300'799;  // RFC 5280, section 4.1.2.5

struct ClientFiles {
  std::string certificate;
  std::string key;
};

std::variant<picojson::value, int> find_token(Cluster& cluster, const std::string& name) {
  const std::variant<std::string, int> id = id_of_token(cluster, name);
  if (const int* code = std::get_if<int>(&id)) return *code;
  const std::variant<picojson::array, int> all = all_items(cluster, "/api/v1/tokens");
  if (const int* code = std::get_if<int>(&all)) return *code;
  for (const picojson::value& token : std::get<picojson::array>(all)) {
    if (text_of(token, "id") == std::get<std::string>(id)) return token;
  }
  print_error("there is no such token; patronusctl token list shows them");
  return kError;
}

ClientFiles files_named(const std::string& out, std::string name) {
  std::ranges::replace_if(name, [](unsigned char c) { return std::isalnum(c) == 0 && c != '-'; }, '_');
  const std::string& path = out.empty() ? name : out;
  return {path + ".crt", path + ".key"};
}

std::optional<std::string> write_client_files(const ClientFiles& files, const tls::KeyAndCertificate& made) {
  if (is_there(files.key) || is_there(files.certificate))
    return (is_there(files.key) ? files.key : files.certificate) +
           " exists; remove it, or choose another name with --out";
  if (auto error = write_file(files.key, made.key, kPrivate, IfThere::kRefuse)) return error;
  std::optional<std::string> error =
      write_file(files.certificate, made.certificate, kPublic, IfThere::kRefuse);
  if (error) (void)std::remove(files.key.c_str());
  return error;
}

HttpReply register_key(Cluster& cluster, const std::string& id, const std::string& certificate) {
  const auto parsed = tls::parse_certificates(certificate);
  Question question = get("/api/v1/tokens/" + percent_encoded(id) + "/certificates");
  question.method = "POST";
  question.is_safe_to_repeat = true;
  json::Writer(question.body.emplace())
      .begin_object()
      .field("key", tls::key_name(std::get<std::vector<tls::Certificate>>(parsed).front().get()))
      .finish();
  return cluster.ask(question);
}

}  // namespace

int make_token_certificate(Cluster& cluster, const std::string& token, const std::string& out) {
  const std::variant<picojson::value, int> found = find_token(cluster, token);
  if (const int* code = std::get_if<int>(&found)) return *code;
  const std::string id = text_of(std::get<picojson::value>(found), "id");
  const std::string name = text_of(std::get<picojson::value>(found), "name");
  const std::optional<int64_t> expires_ms =
      parse_time(text_of(std::get<picojson::value>(found), "expires_at"));
  const int64_t now_ms = wall_now_ms();
  if (expires_ms && *expires_ms <= now_ms) {
    print_error("the token has expired; patronusctl token add makes another");
    return kError;
  }
  const auto made = tls::make_client_certificate(
      id, {now_ms / 1000 - tls::kBackdatedSeconds, expires_ms ? *expires_ms / 1000 : kNoEndOfValidity});
  const auto* pair = std::get_if<tls::KeyAndCertificate>(&made);
  const ClientFiles files = files_named(out, name);
  if (const std::optional<std::string> error =
          pair == nullptr ? std::get<std::string>(made) : write_client_files(files, *pair)) {
    print_error(*error);
    return kError;
  }
  if (const HttpReply reply = register_key(cluster, id, std::get<tls::KeyAndCertificate>(made).certificate);
      reply.status != 204) {
    (void)std::remove(files.key.c_str());
    (void)std::remove(files.certificate.c_str());
    return explain(reply);
  }
  if (cluster.format() != Format::kJson) {
    print_rows({{"certificate", files.certificate},
                {"key", files.key},
                {"stands for", "the token " + name + " (" + id + "), and ends with it"}});
    return kOk;
  }
  std::string text;
  json::Writer(text)
      .begin_object()
      .field("token", id)
      .field("certificate", files.certificate)
      .field("key", files.key)
      .finish();
  print_line(text);
  return kOk;
}

}  // namespace patronus::ctl
