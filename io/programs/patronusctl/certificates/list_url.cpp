#include "io/programs/patronusctl/certificates/list_url.h"

#include <vector>

#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/protocols/tls/issue.h"

namespace patronus::ctl {
namespace {

// Nodes and the load balancer serve the list here (io/services/cluster/enrolment/certificates.cpp).
constexpr const char* kPath = "/pki/ca.crl";
constexpr const char* kNodePort = ":8443";

std::string made_up(const IssueOptions& options) {
  std::vector<std::string> names;
  if (!options.host.empty()) names.push_back(options.host);
  names.insert(names.end(), options.names.begin(), options.names.end());
  if (tls::is_dns_name(options.node)) names.push_back(options.node);
  for (const std::string& name : names) {
    if (name.starts_with("*")) continue;  // a wildcard isn't an address
    const bool is_ipv6 = name.find(':') != std::string::npos;
    return "https://" + (is_ipv6 ? "[" + name + "]" : name) + (options.host.empty() ? kNodePort : "") + kPath;
  }
  return "";
}

}  // namespace

void check_list_url(const std::string& url) {
  if (url.empty() || url == kNoListUrl || tls::is_crl_url(url)) return;
  throw Stop{kUsage, "invalid --crl-url '" + url +
                         "': expected a URL such as https://dashboard.example.org/pki/ca.crl, or none"};
}

std::string list_url_of(const IssueOptions& options) {
  std::string url = options.list_url;
  const std::string path = below(options.directory, kListUrlFile);
  if (url.empty() && is_there(path)) {
    url = content_of(read_small_file(path));
    while (!url.empty() && (url.back() == '\n' || url.back() == '\r' || url.back() == ' ')) url.pop_back();
    if (url.empty() || (url != kNoListUrl && !tls::is_crl_url(url))) {
      throw Stop{kError, "'" + path + "' does not contain a valid URL; set it to a URL such as " +
                             "https://dashboard.example.org/pki/ca.crl or to none, or delete the file"};
    }
  }
  if (url.empty()) url = made_up(options);
  return url == kNoListUrl ? std::string() : url;
}

}  // namespace patronus::ctl
