/*
 * The library that is preloaded into a server. It replaces the functions of libc that block, read a clock or draw randomness.
 * One that would block tries without blocking, and passes the turn on until it is worth trying again.
 */
#pragma once
#include "shared.h"
#include <dlfcn.h>
#include <limits.h>
#include <pthread.h>
#include <stdarg.h>

/* Servers export thousands of names, so ours are hidden unless they replace one of libc. */
#define HOOK __attribute__((visibility("default")))
#define ALIAS(name, of) __asm__(".globl " #name "\n.set " #name ", " #of)
#define REAL(name) \
  ({ \
    static __typeof__(&name) real; \
    real ? real : (real = (__typeof__(&name))dlsym(RTLD_NEXT, #name)); \
  })
#define THREAD_LOCAL __thread __attribute__((tls_model("initial-exec")))

/* Null in a process that the scheduler does not know, such as a command of `system()`. It gets the real functions. */
Task *current(void);
#define UNLESS_TASK(name, ...) \
  if (!current()) return REAL(name)(__VA_ARGS__)

/* Waits for `wake(object)`, one of the events, the deadline or a signal. It may return early. True if a signal was delivered. */
bool park(const void *object, uint64_t events, int64_t deadline_us);
/* Waits for `wake(object)`. False at the deadline. */
bool await_wake(const void *object, int64_t deadline_us);
/* Wakes those that have waited longest, and returns how many. */
int wake(const void *object, int count_max, bool is_across_processes);
void note(uint32_t type, uint32_t id, const char *text);
/* Tells the simulator if the call that has just returned has failed for lack of room or memory. It leaves `errno` as it is. */
void note_failure(bool has_failed, int code);
#define CHECKED(call) \
  ({ \
    __auto_type result = (call); \
    note_failure(result < 0, errno); \
    result; \
  })

/* Null is never. */
int64_t deadline_after(const struct timespec *duration);
int64_t deadline_at(const struct timespec *time);
static inline bool is_past(int64_t deadline_us) { return deadline_us <= shared->mono_us; }
extern THREAD_LOCAL unsigned clock_read_count, unlock_count, spin_tick_count;
void watch_spins(void);
/* New threads inherit the trap, and have to call the second. */
void trap_counter(void);
void trap_counter_until_thread_ends(void);

/* Returns in each fork of the template. */
void freeze(Task *self);
/* False if the process has something that forks cannot have for themselves. */
bool save_descriptors(void);
bool restore_descriptors(void);

void fill_random(void *bytes, size_t length);
bool is_random_device(const struct stat *status);

static inline int fail(int code) {
  errno = code;
  return -1;
}
