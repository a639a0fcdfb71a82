// Reads the listen addresses and their certificates. HTTPS needs a certificate and a key; listeners for peers
// also need an authority. Without TLS only loopback addresses are allowed.
#include <utility>

#include "io/contract/settings/reading.h"

namespace patronus {
namespace {

constexpr const char* kHowToGetCertificates =
    "the files created by patronusctl tls init and patronusctl tls issue";

bool is_given(const Reading& in, std::string_view name) { return !in.text(name, "").empty(); }

// Refuses PEM text in place of a path. That is an easy mistake, since PATRONUS_X_FILE is replaced by the
// file's content, and an error message with the value would write a key to the log.
bool is_path(Reading& in, std::string_view name) {
  const std::string text = in.text(name, "");
  if (text.find("-----BEGIN") == std::string::npos && text.find('\n') == std::string::npos) return true;
  in.wrong_secret(name, "contains file contents instead of a path; set PATRONUS_" + std::string(name) +
                            " (without _FILE) to the path of the file");
  return false;
}

PathSetting path_of(Reading& in, std::string_view name) {
  return {"PATRONUS_" + std::string(name), in.path(name, "")};
}

// True if both are set. Adds an error if one is missing.
bool has_pair(Reading& in, std::string_view certificate, std::string_view key, std::string_view what) {
  if (!is_path(in, certificate) || !is_path(in, key)) return false;
  if (is_given(in, certificate) && is_given(in, key)) return true;
  const bool lacks_key = is_given(in, certificate);
  in.wrong(lacks_key ? key : certificate, "",
           "is not set, but PATRONUS_" + std::string(lacks_key ? certificate : key) + " is; " +
               std::string(what) + " requires both, so use " + kHowToGetCertificates);
  return false;
}

// A port alone has the host of `otherwise`.
std::optional<Address> read_address(Reading& in, std::string_view name, std::string_view otherwise) {
  const std::string text = in.text(name, otherwise);
  std::optional<Address> address = parse_address(text, otherwise.substr(0, otherwise.find(':')));
  if (address && address->is_loopback() && !parse_address(text))
    in.warn(
        name, text,
        "is interpreted as " + address->text() + " because only loopback addresses are allowed without TLS");
  if (!address) {
    in.wrong(name, text, "is not a valid address; expected host:port, for example " + std::string(otherwise));
  }
  return address;
}

void read_https(Reading& in, Config& config) {
  const bool wanted = is_given(in, "TLS_CERT") || is_given(in, "TLS_KEY");
  if (!wanted) {
    for (const char* name : {"NODE_ADDR", "PUBLIC_ADDR"}) {
      const std::optional<std::string> address = in.given(name);
      if (!address) continue;
      in.wrong(
          name, *address,
          std::string("requires a certificate for HTTPS; set PATRONUS_TLS_CERT and PATRONUS_TLS_KEY to ") +
              kHowToGetCertificates);
    }
    return;
  }
  const std::optional<Address> address = read_address(in, "NODE_ADDR", "0.0.0.0:8443");
  if (!has_pair(in, "TLS_CERT", "TLS_KEY", "HTTPS") || !address) return;
  config.listen_https = address;
  if (!in.is_off("PUBLIC_ADDR")) config.listen_public = read_address(in, "PUBLIC_ADDR", "0.0.0.0:8444");
  config.https_tls = TlsPaths{path_of(in, "TLS_CERT"), path_of(in, "TLS_KEY"), {}};
}

void read_plain(Reading& in, Config& config) {
  const std::string text = in.text("LISTEN_PLAIN", "");
  const bool has_https = is_given(in, "TLS_CERT") || is_given(in, "TLS_KEY");
  if (in.is_off("LISTEN_PLAIN")) {
    if (has_https || in.given("NODE_ADDR")) return;
    in.wrong("LISTEN_PLAIN", text,
             std::string("is not set, and neither is PATRONUS_TLS_CERT for HTTPS; set PATRONUS_TLS_CERT and "
                         "PATRONUS_TLS_KEY to ") +
                 kHowToGetCertificates +
                 ", or serve plain HTTP on a loopback address such as 127.0.0.1:8081");
    return;
  }
  const std::optional<Address> address = read_address(in, "LISTEN_PLAIN", "127.0.0.1:8081");
  if (!address) return;
  if (!address->is_loopback()) {
    in.wrong("LISTEN_PLAIN", text,
             "is not a loopback address; plain HTTP requires an address such as 127.0.0.1:" +
                 std::to_string(address->port) + " (use PATRONUS_NODE_ADDR for HTTPS)");
    return;
  }
  config.listen_plain = address;
}

// For the clients of another protocol.
std::optional<Address> read_client_port(Reading& in, std::string_view name, const std::string& usual_port) {
  const std::string text = in.text(name, "off");
  if (in.is_off(name)) return std::nullopt;
  const bool has_certificate = is_given(in, "TLS_CERT") || is_given(in, "TLS_KEY");
  std::optional<Address> address =
      read_address(in, name, (has_certificate ? "0.0.0.0:" : "127.0.0.1:") + usual_port);
  if (!address || address->is_loopback() || has_certificate) return address;
  in.wrong(
      name, text,
      std::string(
          "is not a loopback address, so TLS is required; set PATRONUS_TLS_CERT and PATRONUS_TLS_KEY to ") +
          kHowToGetCertificates +
          ", or use a loopback address such as 127.0.0.1:" + std::to_string(address->port));
  return std::nullopt;
}

// True if TLS between nodes is requested, even if the settings have errors.
bool read_peer_tls(Reading& in, Config& config) {
  const bool has_own = is_given(in, "PEER_CERT") || is_given(in, "PEER_KEY");
  if (!is_given(in, "PEER_CA")) {
    if (!has_own) return false;
    in.wrong("PEER_CA", "",
             "is not set, but " +
                 std::string(is_given(in, "PEER_CERT") ? "PATRONUS_PEER_CERT" : "PATRONUS_PEER_KEY") +
                 " is; a CA is required to verify peers, so use the ca.crt created by patronusctl tls init");
    return true;
  }
  if (!is_path(in, "PEER_CA")) return true;
  const std::string_view certificate = has_own ? "PEER_CERT" : "TLS_CERT";
  const std::string_view key = has_own ? "PEER_KEY" : "TLS_KEY";
  if (!has_own && !is_given(in, certificate) && !is_given(in, key)) {
    in.wrong("PEER_CERT", "",
             std::string("is not set, and neither is PATRONUS_TLS_CERT; PATRONUS_PEER_CA requires a "
                         "certificate to present to peers, so use ") +
                 kHowToGetCertificates);
    return true;
  }
  // A missing file for HTTPS was reported by read_https().
  const bool complete = has_own ? has_pair(in, certificate, key, "peer TLS") : config.https_tls.has_value();
  if (complete)
    config.peer_tls = TlsPaths{path_of(in, certificate), path_of(in, key), path_of(in, "PEER_CA")};
  return true;
}

// A file that the peers' authority has signed.
std::optional<PathSetting> read_signed(Reading& in, std::string_view name, const std::string& if_alone) {
  if (!is_given(in, name) || !is_path(in, name)) return std::nullopt;
  if (is_given(in, "PEER_CA")) return path_of(in, name);
  in.wrong(name, in.text(name, ""), if_alone + "; set PATRONUS_PEER_CA to the ca.crt in the same directory");
  return std::nullopt;
}

void read_peer_listen_port(Reading& in, Config& config) {
  const bool encrypted = read_peer_tls(in, config);
  const std::optional<Address> address =
      read_address(in, "PEER_ADDR", encrypted ? "0.0.0.0:7443" : "127.0.0.1:7443");
  if (!address) return;
  if (!encrypted && !address->is_loopback()) {
    in.wrong("PEER_ADDR", in.text("PEER_ADDR", ""),
             std::string("is not a loopback address, so TLS is required between nodes; set PATRONUS_PEER_CA, "
                         "PATRONUS_TLS_CERT and PATRONUS_TLS_KEY to ") +
                 kHowToGetCertificates +
                 ", or use a loopback address such as 127.0.0.1:" + std::to_string(address->port));
  }
  config.peer_address = *address;
}

// The address for others: a wildcard is replaced by the host name.
std::optional<Address> reachable(const Reading& in, const Address& served) {
  if (!is_wildcard(served.host)) return served;
  return parse_address(in.host_name() + ":" + std::to_string(served.port));
}

void read_advertised(Reading& in, Config& config) {
  config.advertised_peer = reachable(in, config.peer_address).value_or(config.peer_address).text();
  if (const std::optional<std::string> text = in.given("ADVERTISE_ADDR")) {
    const std::optional<Address> address = parse_address(*text);
    if (!address || is_wildcard(address->host)) {
      in.wrong("ADVERTISE_ADDR", *text,
               "is not a valid address for clients to connect to; expected host:port, for example "
               "dashboard1:8443");
      return;
    }
    if (const auto misread = misread_address(*text)) in.warn("ADVERTISE_ADDR", *text, *misread);
    config.advertised_api = address->text();
    return;
  }
  const std::optional<Address>& served = config.listen_https ? config.listen_https : config.listen_plain;
  if (!served) return;  // reported by read_https() or read_plain()
  const std::optional<Address> address = reachable(in, *served);
  if (!address) {
    in.wrong("ADVERTISE_ADDR", "",
             "is not set, and there is no usable host name to fall back on; specify an address such as "
             "dashboard1:" +
                 std::to_string(served->port));
    return;
  }
  config.advertised_api = address->text();
}

}  // namespace

void read_listen_ports(Reading& in, Config& config) {
  read_https(in, config);
  read_plain(in, config);
  config.listen_redis = read_client_port(in, "REDIS_ADDR", "6379");
  config.listen_sentinel = read_client_port(in, "SENTINEL_ADDR", "26379");
  config.listen_etcd = read_client_port(in, "ETCD_ADDR", "2379");
  config.has_own_redis_address = is_given(in, "REDIS_ADDR");
  config.has_own_etcd_address = is_given(in, "ETCD_ADDR");
  const auto fix = [&](const char* setting, const std::optional<Address>& address) {
    config.live.fixed_listeners[setting] = address ? std::to_string(address->port) : "off";
  };
  if (config.has_own_redis_address) fix("redis_listener", config.listen_redis);
  if (config.has_own_etcd_address) fix("etcd_listener", config.listen_etcd);
  read_peer_listen_port(in, config);
  config.revocations = read_signed(in, "TLS_CRL", "can't be verified without the CA that signed it");
  config.node_authority = read_signed(in, "NODE_CA", "can't be used without the root CA that signed it");
  read_advertised(in, config);
}

}  // namespace patronus
