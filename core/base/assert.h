// Assertions for what can't happen. They stay on in production. Input from outside must never trigger one.
#pragma once

namespace patronus {

// Called with the failed expression, the reason, and file and line. It must not return: production prints one
// line and aborts; the simulator throws, to report the seed. The default handler aborts.
using AssertionHandler = void (*)(const char* expression, const char* reason, const char* file, int line);

// Sets the handler for the whole process; null restores the default.
void set_assertion_handler(AssertionHandler handler);

[[noreturn]] void assertion_failed(const char* expression, const char* reason, const char* file, int line);

}  // namespace patronus

// `reason` says in a few words what should have been true.
#define PATRONUS_ASSERT(expression, reason)             \
  (static_cast<bool>(expression) ? static_cast<void>(0) \
                                 : ::patronus::assertion_failed(#expression, reason, __FILE__, __LINE__))

// An invariant of a data structure. Only builds with test hooks check it: the simulator, the tests and the
// development build. The expression must have no side effect, and must not count work.
#ifdef PATRONUS_MUTANTS
#define PATRONUS_INVARIANT(expression, reason) PATRONUS_ASSERT(expression, reason)
#else
#define PATRONUS_INVARIANT(expression, reason) static_cast<void>(false && static_cast<bool>(expression))
#endif
