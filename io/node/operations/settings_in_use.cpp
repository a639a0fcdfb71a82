#include "io/node/operations/settings_in_use.h"

#include <optional>
#include <utility>

#include "io/contract/limits.h"

namespace patronus::api {

SettingTexts cluster_texts(const StateView& store) {
  SettingTexts texts;
  for (const SettingValue& setting : store.registry().cluster_settings().values)
    texts.emplace(setting.name, setting.text);
  return texts;
}

SettingsInUse::SettingsInUse(OwnSettings own, const StateView& store) : own_(std::move(own)) {
  follow(store);
}

void SettingsInUse::follow(const StateView& store) {
  resolved_ = resolve_settings(own_, cluster_texts(store));
  LiveSettings& values = resolved_.values;
  if (values.public_url.empty()) values.public_url = implied_.public_url;
  for (const std::string& text : implied_.proxies) {
    const std::optional<Network> address = parse_ip(text);
    if (!address || values.trusted_proxies.contains(*address)) continue;
    values.trusted_proxies.add(*address);
    values.trusted_proxies_text += (values.trusted_proxies_text.empty() ? "" : ", ") + text;
  }
}

void SettingsInUse::set_implied(ImpliedSettings implied, const StateView& store) {
  implied_ = std::move(implied);
  follow(store);
}

void SettingsInUse::set_own(OwnSettings own, const StateView& store) {
  own_ = std::move(own);
  follow(store);
}

void SettingsInUse::fill_report(contract::NodeReport& report, const StateView& store) const {
  report.own_settings.insert(own_.fixed_listeners.begin(), own_.fixed_listeners.end());
  report.own_settings.insert(own_.texts.begin(), own_.texts.end());
  if (!own_.texts.empty()) report.differing_settings.emplace();
  for (const SettingValue& setting : store.registry().cluster_settings().values) {
    if (own_.texts.contains(setting.name) && own_.texts.at(setting.name) != setting.text)
      report.differing_settings->push_back(setting.name);
  }
  for (const SettingError& error : resolved_.ignored)
    report.ignored_settings[error.name] = error.reason.substr(0, limits::kReportedReasonBytesMax);
  report.needs_restart = reload_.needs_restart;
  report.reload_error = reload_.error.substr(0, limits::kReportedReasonBytesMax);
}

}  // namespace patronus::api
