#include "core/node/health/health.h"

#include <algorithm>
#include <utility>

namespace patronus {

void Health::add(std::string name, Now now, Duration silence_max) {
  Component component;
  component.name = std::move(name);
  component.silence_max = silence_max;
  component.since = now.wall;
  component.last_report = now.mono;
  component.last_report_wall = now.wall;
  components_.push_back(std::move(component));
}

void Health::report(std::string_view name, bool ok, std::string_view text, Now now) {
  const auto at = std::ranges::find(components_, name, &Component::name);
  if (at == components_.end()) return;
  const bool was_silent = at->ok && at->is_silent(now);
  if (was_silent && !ok) {
    at->since = at->silent_since();  // it has counted as failed since then
  } else if (was_silent || ok != at->ok) {
    at->since = now.wall;
  }
  at->ok = ok;
  at->reason = text;
  at->last_report = now.mono;
  at->last_report_wall = now.wall;
}

std::vector<ComponentView> Health::view(Now now, size_t more) const {
  std::vector<ComponentView> views;
  views.reserve(components_.size() + more);
  for (const Component& component : components_) {
    if (component.ok && component.is_silent(now)) {
      views.push_back({component.name, false, "has not reported in time", component.silent_since()});
    } else {
      views.push_back({component.name, component.ok, component.reason, component.since});
    }
  }
  return views;
}

}  // namespace patronus
