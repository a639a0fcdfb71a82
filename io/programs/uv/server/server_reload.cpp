// Settings that change while the node runs: its own file after SIGHUP, and what the cluster shares.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "io/contract/settings/config.h"
#include "io/programs/uv/log.h"
#include "io/programs/uv/server/server.h"
#include "io/protocols/auth/openssl_crypto.h"

namespace patronus::uv {
namespace {

// Reads the settings again. CertificateReloader runs it on a worker thread, so that the event loop doesn't
// wait for the files.
struct SettingsWatch {
  SettingSources sources;

  [[nodiscard]] std::optional<std::shared_ptr<const NodeSettings>> look(int64_t,
                                                                        tls::AskedBy asked_by) const {
    if (asked_by != tls::AskedBy::kOperator) return std::nullopt;
    return std::make_shared<const NodeSettings>(read_node_settings(sources, WithCertificates::kNo));
  }
};

std::vector<std::string> restart_only_changes(const Config& running, const Config& read) {
  const SettingTexts live = texts_of({});
  const auto before = understood_settings(running);
  std::vector<std::string> variables;
  for (const auto& setting : understood_settings(read)) {
    const bool is_live =
        live.contains(setting_name(setting.first)) || setting.first == "PATRONUS_CLUSTER_SECRET";
    if (!is_live && !std::ranges::contains(before, setting)) variables.push_back(setting.first);
  }
  return variables;
}

// The secret in use may exist nowhere but in the nodes' memory, so a reload must not drop it.
std::optional<std::string> lost_secret(Driver& driver, const std::vector<auth::ClusterSecret>& secrets) {
  auth::Crypto& active = driver.secrets().active();
  const std::string fingerprint = auth::fingerprint_of(active);
  const auto is_active = [&](const auth::ClusterSecret& secret) {
    return auth::fingerprint_of(*secret.crypto) == fingerprint;
  };
  if (!auth::opens_signing_key(active, driver.node().store().accounts()) ||
      std::ranges::any_of(secrets, is_active))
    return std::nullopt;
  return "the configuration is missing the active cluster secret (" + fingerprint +
         "); restore it, and add any new secret on a separate line. Don't restart the node until this is "
         "fixed";
}

}  // namespace

std::vector<auth::ClusterSecret> cluster_secrets_of(const Config& config) {
  std::vector<auth::ClusterSecret> secrets;
  secrets.reserve(config.cluster_secrets.size());
  for (const std::string& bytes : config.cluster_secrets)
    secrets.push_back({format_cluster_secret(bytes), std::make_unique<auth::OpensslCrypto>(bytes)});
  return secrets;
}

void Server::watch_settings(SettingSources sources) {
  reloader_->add(SettingsWatch{std::move(sources)},
                 [this](const std::shared_ptr<const NodeSettings>& read) { take_settings(*read); });
}

void Server::take_settings(const NodeSettings& read) {
  needs_flush_ = true;
  if (!read.errors.empty()) {
    for (const std::string& error : read.errors)
      log_line(LogLevel::kError, "reload", error + "; no settings were changed");
    return driver_->note_reload({{}, read.errors.front()});
  }
  std::vector<auth::ClusterSecret> secrets = cluster_secrets_of(read.config);
  if (const std::optional<std::string> error = lost_secret(*driver_, secrets)) {
    log_line(LogLevel::kError, "reload", *error + "; no settings were changed");
    return driver_->note_reload({{}, *error});
  }
  driver_->reload(read.config.live, std::move(secrets));
  if (std::exchange(config_.cluster_secrets, read.config.cluster_secrets) != read.config.cluster_secrets) {
    const std::string names = join(driver_->secrets().fingerprints());
    log_line(LogLevel::kInfo, "reload", "cluster secret fingerprints on this node: " + names);
    worker_->secrets_changed();
  }
  std::vector<std::string> pending = restart_only_changes(config_, read.config);
  for (const std::string& variable : pending)
    log_line(LogLevel::kWarn, "reload", variable + " has changed; restart the node to apply it");
  driver_->note_reload({std::move(pending), ""});
}

void Server::settings_changed(const LiveSettings& settings) {
  set_log_level(settings.log_level);
  worker_->settings_changed(settings);
  take_listener_settings(settings);
}

}  // namespace patronus::uv
