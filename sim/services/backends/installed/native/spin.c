/*
 * MySQL has threads that spin on a variable without calling libc, and would keep the turn for ever. A timer of CPU time finds them at
 * their `pause` instruction. When it does so does not matter, since spinning changes nothing.
 */
#include "preload.h"
#include <sys/time.h>

#define TICK_US 1000
/* A spin that is bounded ends much sooner. */
#define TICKS_MIN 3

THREAD_LOCAL unsigned spin_tick_count;

static void on_tick(int number, siginfo_t *info, void *context) {
#ifdef __x86_64__
  const char *next = (const char *)((ucontext_t *)context)->uc_mcontext.gregs[REG_RIP];
  bool is_spinning = (uintptr_t)next % 4096 >= 2 && memcmp(next - 2, "\xf3\x90", 2) == 0;
  spin_tick_count = is_spinning ? spin_tick_count + 1 : 0;
  if (spin_tick_count >= TICKS_MIN && current()) park(NULL, 0, 0);
#endif
}

__attribute__((constructor)) void watch_spins(void) {
  if (!getenv("CACHE_SIM_SPINS")) return;
  sigaction(SIGVTALRM, &(struct sigaction){.sa_sigaction = on_tick, .sa_flags = SA_SIGINFO | SA_RESTART}, NULL);
  REAL(setitimer)(ITIMER_VIRTUAL, &(struct itimerval){{0, TICK_US}, {0, TICK_US}}, NULL);
}
