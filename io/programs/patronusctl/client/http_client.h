// The library's requests (io/client) as patronusctl uses them: with advice about its options, and with
// revocation lists.
#pragma once

#include <string>
#include <utility>

#include "io/client/requests.h"
#include "io/programs/patronusctl/certificates/revoked_nodes.h"

namespace patronus::ctl {

using client::add_parameter, client::apply_once, client::failure_at, client::is_success, client::problem_of;
using client::Answer, client::HttpReply, client::Question, client::question_to, client::Request, client::to;
using client::to_key_named;

inline constexpr std::string_view kOldNodeHint =
    "; if the node runs an older release than this patronusctl, use the patronusctl of that release";

// Certificates in `revoked` are refused; it may be null.
[[nodiscard]] inline client::HttpClient::Settings http_settings(std::string ca, Duration timeout,
                                                                RevokedNodes revoked) {
  client::HttpClient::Settings settings{std::move(ca),
                                        timeout,
                                        {"; use --ca FILE to specify a trusted CA, such as tls/ca.crt",
                                         "; use --ca with a copy of a node's ca.crt", kOldNodeHint}};
  if (revoked)
    settings.set_up_tls = [lists = std::move(revoked)](SSL_CTX* context) {
      refuse_revoked_nodes(context, *lists);
    };
  return settings;
}

struct HttpClient : client::HttpClient {
  HttpClient(std::string ca, Duration timeout, RevokedNodes revoked = nullptr)
      : client::HttpClient(http_settings(std::move(ca), timeout, std::move(revoked))) {}
};

}  // namespace patronus::ctl
