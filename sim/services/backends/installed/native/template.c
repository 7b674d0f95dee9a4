/*
 * A quick start for servers that are one process with threads. The started server freezes into a template, and each run gets a fork
 * of it. A fork has only one thread, so the others are created again on their old stacks, and resume where they were waiting.
 */
#include "preload.h"
#include <sched.h>
#include <setjmp.h>

#define THREAD_FLAGS (CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD | CLONE_SYSVSEM | CLONE_SETTLS | CLONE_CHILD_CLEARTID)

typedef struct Frozen {
  struct Frozen *next;
  Task *task;
  jmp_buf place;
  void *thread_pointer;
  /* `pthread_join` waits for Linux to clear it. It keeps the old id, under which the thread may hold locks. */
  pid_t *glibc_tid;
  /* Enough for the jump. */
  _Alignas(16) char stack[16384];
} Frozen;

static Frozen *frozen;

static void *thread_pointer(void) {
#ifdef __x86_64__
  return (void *)pthread_self();
#else
  return __builtin_thread_pointer();
#endif
}

static int resume(void *thread) { _longjmp(((Frozen *)thread)->place, 1); }

/* The main thread of the template. It returns in each fork. */
static void serve_forks(Task *self) {
  sigset_t request;
  sigemptyset(&request);
  sigaddset(&request, FORK_SIGNAL);
  shared->answer = save_descriptors() ? self->pid : -1;
  ring(&shared->bell);
  for (;;) {
    if (REAL(sigtimedwait)(&request, NULL, NULL) < 0) continue;
    /* Handlers of `pthread_atfork` would forget the other threads. */
    if (REAL(syscall)(SYS_clone, CLONE_PARENT | SIGCHLD, 0l, 0l, 0l, 0l) == 0) break;
  }
  setpgid(0, 0);
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  watch_spins();
  self->tid = REAL(getpid)();
  EACH_TASK(task) task->pid = self->tid;
  if (!restore_descriptors()) REAL(_exit)(1);
  for (Frozen *thread = frozen; thread; thread = thread->next) {
    thread->task->tid = clone(resume, thread->stack + sizeof thread->stack, THREAD_FLAGS, thread, NULL, thread->thread_pointer, thread->glibc_tid);
    if (thread->task->tid < 0) REAL(_exit)(1);
  }
  shared->answer = self->pid;
  ring(&shared->bell);
}

void freeze(Task *self) {
  if (self->tid == self->pid) return serve_forks(self);
  Frozen thread = {frozen, self, .thread_pointer = thread_pointer(), .glibc_tid = (pid_t *)pthread_self()};
  while (*thread.glibc_tid != self->tid) thread.glibc_tid++;
  frozen = &thread;
  if (_setjmp(thread.place)) return;
  shared->answer = self->pid;
  ring(&shared->bell);
  for (;;) real_futex(&(atomic_int){0}, FUTEX_WAIT, 0, NULL);
}

/* A fork needs all memory. */
HOOK int madvise(void *address, size_t length, int advice) {
  return advice == MADV_DONTFORK || advice == MADV_WIPEONFORK ? 0 : REAL(madvise)(address, length, advice);
}
