#include "io/base/version.h"

namespace patronus {

const char* const kProgramVersion = PATRONUS_VERSION;

}  // namespace patronus
