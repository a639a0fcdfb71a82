#include "io/programs/patronusctl/certificates/authority_directory.h"

#include <openssl/crypto.h>

#include <ctime>
#include <utility>

#include "core/base/limits.h"
#include "io/base/json/writer.h"
#include "io/programs/patronusctl/base/environment.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/stop.h"

namespace patronus::ctl {

std::string below(const std::string& directory, const std::string& name) { return directory + "/" + name; }

std::string default_authority() {
  const std::string home = variable_or_empty("HOME");
  return below(home.empty() ? "/root" : home, "patronus-authority");
}

int64_t now() { return std::time(nullptr); }

void report(const Rows& files, Printer printer) {
  std::string text;
  json::Writer out(text);
  out.begin_object().begin_array("files");
  for (const auto& [path, what] : files) out.begin_object().field("path", path).field("what", what).end();
  out.finish();
  printer.result(text, [&] { print_rows(files); });
}

tls::Authority open_authority(const std::string& directory) {
  std::string key = or_stop(read_text(below(directory, kKeyFile))
                                .suffixed("; create a CA with patronusctl tls init --dir " + directory));
  const std::string certificate = or_stop(read_text(below(directory, kCertificateFile)));
  auto authority = tls::parse_authority(key, certificate);
  OPENSSL_cleanse(key.data(), key.size());
  return or_stop(std::move(authority), "cannot load the CA in '" + directory + "': ");
}

std::optional<tls::Authority> open_node_authority(const std::string& directory) {
  const std::string path = below(directory, kNodeAuthorityFile);
  if (!is_there(path)) return std::nullopt;
  std::string file = or_stop(read_text(path));
  auto authority = tls::parse_authority(file, file);
  OPENSSL_cleanse(file.data(), file.size());
  return or_stop(std::move(authority), "cannot load '" + path + "': ");
}

tls::Certificate certificate_in(const std::string& pem, const std::string& path) {
  return std::move(or_stop(tls::parse_certificates(pem), "'" + path + "' ").front());
}

void check_names(const std::string& option, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (!tls::is_alternative_name(name))
      throw Stop{kUsage, "invalid " + option + " '" + name + "': expected a host name or IP address"};
  }
}

void refuse_node_id(const std::string& id) {
  throw Stop{kUsage, "invalid --node '" + id + "': expected 1 to " + std::to_string(limits::kNodeIdBytesMax) +
                         " letters, digits, '.', '-' or '_'"};
}

}  // namespace patronus::ctl
