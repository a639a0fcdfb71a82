// Registers the bundled application with the services.
#include "io/services/bundling/service.h"
#include "io/services/sdwan/service.h"

namespace patronus::api {

std::unique_ptr<BundledService> make_bundled_service(const View& view) {
  return std::make_unique<SdwanService>(view);
}

std::span<const Resource> bundled_resources() { return sdwan_resources(); }

}  // namespace patronus::api
