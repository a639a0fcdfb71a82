// Settings of the memory allocator, jemalloc, for programs in which a single slow step matters. jemalloc
// reads them from this name before main() runs. MALLOC_CONF in the environment changes them.
//
// With glibc's allocator, a million keys that expired at once stopped the event loop for 265 ms, since it
// sorted all freed blocks in one call.
// - Its own thread returns free memory to the kernel, so that the event loop doesn't.
// - It does so within a second. With the default of ten, a node would hold most of what it has freed in a
//   burst of writes.
// - Two arenas are enough: nearly everything is allocated by the event loop.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf = "background_thread:true,narenas:2,dirty_decay_ms:1000";
}
