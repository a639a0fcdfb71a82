// The dependencies and in-memory state of the dashboard's handlers.
#pragma once

#include "io/node/operations/view.h"
#include "io/services/web/events.h"
#include "io/services/web/measurements.h"
#include "io/services/web/pages.h"

namespace patronus::api {

struct WebService : View {
  web::Pages pages;
  Events events;
  Measurements measurements = {};
};

}  // namespace patronus::api
