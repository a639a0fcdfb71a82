#include "io/node/operations/settings_in_use.h"

#include <utility>

#include "io/contract/limits.h"

namespace patronus::api {

SettingTexts cluster_texts(const StateView& store) {
  SettingTexts texts;
  for (const SettingValue& one : store.registry().cluster_settings().values)
    texts.emplace(one.name, one.text);
  return texts;
}

SettingsInUse::SettingsInUse(OwnSettings own, const StateView& store) : own_(std::move(own)) {
  follow(store);
}

void SettingsInUse::follow(const StateView& store) {
  resolved_ = resolve_settings(own_, cluster_texts(store));
}

void SettingsInUse::set_own(OwnSettings own, const StateView& store) {
  own_ = std::move(own);
  follow(store);
}

void SettingsInUse::write_report(json::Writer& out, const StateView& store) const {
  if (!own_.texts.empty()) {
    out.begin_object("own_settings");
    for (const auto& [name, text] : own_.texts) out.field(name, text);
    out.end().begin_array("differing_settings");
    for (const SettingValue& one : store.registry().cluster_settings().values) {
      if (own_.texts.contains(one.name) && own_.texts.at(one.name) != one.text) out.value(one.name);
    }
    out.end();
  }
  if (!resolved_.ignored.empty()) {
    out.begin_object("ignored_settings");
    for (const SettingError& one : resolved_.ignored)
      out.field(one.name, one.reason.substr(0, limits::kReportedReasonBytesMax));
    out.end();
  }
  if (!reload_.needs_restart.empty()) {
    out.begin_array("needs_restart");
    for (const std::string& variable : reload_.needs_restart) out.value(variable);
    out.end();
  }
  if (!reload_.error.empty())
    out.field("reload_error", reload_.error.substr(0, limits::kReportedReasonBytesMax));
}

}  // namespace patronus::api
