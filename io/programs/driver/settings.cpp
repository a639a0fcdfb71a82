// Applies the current settings and cluster secrets to all parts of the node.
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "io/programs/driver/driver.h"
#include "io/services/cluster/enrolment/balancers.h"
#include "io/services/cluster/records/placement.h"

namespace patronus {

// It runs after each event, before the effects: a response may depend on what the same step has applied.
void Driver::follow_config() {
  if (api::follow_balancers(services_.cluster, services_.settings, now_)) use_settings();
  const Store& store = node_.store();
  const SigningKey* key = store.accounts().active_key();
  if (config_changes_ == store.registry().config_changes() && (key == nullptr || key->id == signing_key_))
    return;
  config_changes_ = store.registry().config_changes();
  if (key != nullptr) signing_key_ = key->id;
  secrets_.follow(store);
  services_.settings.follow(store);
  use_settings();
}

void Driver::use_settings() {
  services_.duties.repeat_soon();
  services_.backups.archiver.reconsider();
  const LiveSettings& values = services_.settings.values();
  SettingTexts texts = texts_of(values);
  if (texts == settings_told_) return;
  std::string changes;
  for (const auto& [name, text] : texts) {
    if (settings_told_.at(name) != text)
      changes.append(changes.empty() ? "" : ", ").append(name + "=" + text);
  }
  settings_told_ = std::move(texts);
  clients_.trust(values.trusted_proxies);
  ports_.settings_changed(values);
  ports_.log({NoticeKind::kSettings, "applied settings: " + changes});
}

void Driver::reload(OwnSettings own, std::vector<auth::ClusterSecret> secrets) {
  now_ = ports_.now();
  secrets_.replace(std::move(secrets), node_.store());
  services_.accounts.logins.try_keys_again();
  services_.settings.set_own(std::move(own), node_.store());
  use_settings();
}

void Driver::note_reload(api::ReloadOutcome outcome) {
  services_.settings.note_reload(std::move(outcome));
  services_.cluster.next_report = Instant{};
}

void Driver::retune() {
  const NodeContext& node = node_.context();
  const LiveSettings& values = services_.settings.values();
  const std::string* preferred = node.store.registry().cluster_settings().find(kLeaderZoneSetting);
  const int bonus =
      preferred != nullptr && *preferred == services_.cluster.zone ? limits::kLeaderZonePriority : 0;
  const Retune tuning{values.timeouts(), static_cast<uint8_t>(node.boot.leader_priority + bonus),
                      api::is_canary(node, node.boot.id)};
  if (std::exchange(tuned_, tuning) != tuning) step(tuning);
}

}  // namespace patronus
