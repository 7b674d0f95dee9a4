/* The CPU's counter of real time, which an instruction reads without libc. */
#include "preload.h"

#if defined(__x86_64__)

/*
 * MongoDB times its journal and its allocator by `rdtsc`. Linux can make the instruction fault, and the handler answers with a count of
 * the reads. That counter is too slow for WiredTiger, which uses the clock instead.
 */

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

#elif defined(__aarch64__)

/*
 * Linux cannot make a read of CNTVCT_EL0 fault. Newer versions of Redis and Valkey run their timers by it, unless its frequency is zero:
 * then they use `clock_gettime`. So the instructions that read the frequency are replaced, in the memory of the process.
 */
#include <link.h>

/* `mrs xN, cntfrq_el0` and `mov xN, #0`. Both have N in their lowest bits. */
#define READ_FREQUENCY 0xd53be000u
#define SET_TO_ZERO 0xd2800000u
#define REGISTER_BITS 0x1fu

static void replace_instruction(uint32_t *place, uint32_t instruction) {
  uintptr_t page_bytes = sysconf(_SC_PAGESIZE);
  void *page = (void *)((uintptr_t)place & ~(page_bytes - 1));
  if (mprotect(page, page_bytes, PROT_READ | PROT_WRITE | PROT_EXEC) != 0) {
    perror("cache-sim: cannot hide the CPU's counter: mprotect");
    _exit(126);
  }
  *place = instruction;
  __builtin___clear_cache((char *)place, (char *)(place + 1));
  mprotect(page, page_bytes, PROT_READ | PROT_EXEC);
}

static int hide_frequency(struct dl_phdr_info *program, size_t size, void *unused) {
  for (int index = 0; index < program->dlpi_phnum; index++) {
    const ElfW(Phdr) *segment = &program->dlpi_phdr[index];
    if (segment->p_type != PT_LOAD || !(segment->p_flags & PF_X)) continue;
    uint32_t *code = (uint32_t *)(program->dlpi_addr + segment->p_vaddr);
    for (size_t at = 0; at < segment->p_filesz / sizeof *code; at++) {
      if ((code[at] & ~REGISTER_BITS) != READ_FREQUENCY) continue;
      replace_instruction(&code[at], SET_TO_ZERO | (code[at] & REGISTER_BITS));
    }
  }
  /* The program comes first. This ends the walk before its libraries. */
  return 1;
}

void trap_counter(void) {
  if (getenv("CACHE_SIM_NO_FREQUENCY")) dl_iterate_phdr(hide_frequency, NULL);
}

void trap_counter_until_thread_ends(void) {}

#else

void trap_counter(void) {}
void trap_counter_until_thread_ends(void) {}

#endif
