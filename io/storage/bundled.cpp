// Registers the bundled application with the storage.
#include "io/storage/bundled_storage.h"
#include "io/storage/sdwan/storage.h"

namespace patronus {

BundledStorage bundled_storage() { return {sdwan::sql_tables(), sdwan::revocations}; }

}  // namespace patronus
