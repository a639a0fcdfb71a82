// Reads the configured certificates and revocation lists at the start.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/settings/config.h"
#include "io/protocols/tls/revocation_watch.h"
#include "io/protocols/tls/watch.h"
#include "io/services/cluster/records/join_settings.h"

namespace patronus::uv {

struct LoadedCertificate {
  tls::CertificateWatch watch;
  std::shared_ptr<const tls::Context> context;
};

struct LoadedRevocations {
  tls::RevocationWatch watch;
  std::shared_ptr<const tls::RevocationLists> lists;
};

struct Certificates {
  std::optional<LoadedCertificate> https;
  std::optional<LoadedCertificate> peers;
  std::optional<LoadedRevocations> revocations;
  api::JoinSettings joins;
};

// Adds a line to `errors` for each file that can't be used.
[[nodiscard]] Certificates load_certificates(const Config& config, std::vector<std::string>& errors);

}  // namespace patronus::uv
