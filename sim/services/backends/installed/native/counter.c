/*
 * The CPU's time stamp counter, which `rdtsc` reads without libc. MongoDB times its journal and its allocator by it. Linux can make the
 * instruction fault, and the handler answers with a count of the reads. That counter is too slow for WiredTiger, which uses the clock instead.
 */
#include "preload.h"

#ifdef __x86_64__

/* WiredTiger gives up on a counter that moves less than 10 in two reads. tcmalloc needs a frequency above zero. */
#define TICKS_PER_READ 4

static bool is_trapped;
static uint64_t ticks;
/* What the server has asked for, in case of a real fault. */
static struct sigaction own_action;
static pthread_key_t last_key;

static void on_fault(int number, siginfo_t *info, void *context) {
  greg_t *registers = ((ucontext_t *)context)->uc_mcontext.gregs;
  const char *code = (const char *)registers[REG_RIP];
  bool is_rdtsc = info->si_code == SI_KERNEL && memcmp(code, "\x0f\x31", 2) == 0;
  bool is_rdtscp = info->si_code == SI_KERNEL && !is_rdtsc && memcmp(code, "\x0f\x01\xf9", 3) == 0;
  if (is_rdtsc || is_rdtscp) {
    ticks += TICKS_PER_READ;
    registers[REG_RAX] = (uint32_t)ticks;
    registers[REG_RDX] = ticks >> 32;
    if (is_rdtscp) registers[REG_RCX] = 0;
    registers[REG_RIP] += is_rdtscp ? 3 : 2;
  } else if (own_action.sa_handler != SIG_DFL && own_action.sa_handler != SIG_IGN) {
    own_action.sa_sigaction(number, info, context);
  } else {
    signal(number, SIG_DFL);
    raise(number);
  }
}

/* glibc blocks all signals before it frees what is left of a thread, and a fault would then kill the server. */
static void release_thread(void *round) {
  if ((uintptr_t)round < PTHREAD_DESTRUCTOR_ITERATIONS) pthread_setspecific(last_key, (char *)round + 1);
  else prctl(PR_SET_TSC, PR_TSC_ENABLE);
}

void trap_counter_until_thread_ends(void) {
  if (is_trapped) pthread_setspecific(last_key, (void *)1);
}

/* Only in the program that the variable names. The trap outlasts `exec`, where it would kill what a wrapper starts. */
void trap_counter(void) {
  const char *name = getenv("CACHE_SIM_COUNTER");
  char program[PATH_MAX] = "";
  if (!name || readlink("/proc/self/exe", program, sizeof program - 1) < 0) return;
  if (strncmp(basename(program), name, strlen(name)) != 0 || pthread_key_create(&last_key, release_thread) != 0) return;
  struct sigaction action = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER};
  REAL(sigaction)(SIGSEGV, &action, &own_action);
  is_trapped = prctl(PR_SET_TSC, PR_TSC_SIGSEGV) == 0;
}

HOOK int sigaction(int number, const struct sigaction *action, struct sigaction *before) {
  if (!is_trapped) return REAL(sigaction)(number, action, before);
  struct sigaction wanted = action ? *action : own_action;
  sigdelset(&wanted.sa_mask, SIGSEGV);
  if (number != SIGSEGV) return REAL(sigaction)(number, action ? &wanted : NULL, before);
  if (before) *before = own_action;
  own_action = wanted;
  return 0;
}

/* A fault that is blocked kills. */
static const sigset_t *without_fault(const sigset_t *set, sigset_t *copy) {
  if (!is_trapped || !set) return set;
  *copy = *set;
  sigdelset(copy, SIGSEGV);
  return copy;
}

HOOK int pthread_sigmask(int how, const sigset_t *set, sigset_t *before) {
  return REAL(pthread_sigmask)(how, without_fault(set, &(sigset_t){0}), before);
}

HOOK int sigprocmask(int how, const sigset_t *set, sigset_t *before) {
  return REAL(sigprocmask)(how, without_fault(set, &(sigset_t){0}), before);
}

#else

void trap_counter(void) {}
void trap_counter_until_thread_ends(void) {}

#endif
