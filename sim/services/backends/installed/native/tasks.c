/* Threads, processes and signals: how tasks begin, wait and end. */
#include "preload.h"
#include <sys/shm.h>

/* Tasks that yield so often at one moment are waiting for time to pass. */
#define YIELDS_MAX 10000
#define YIELD_US 1000

Shared *shared;
static THREAD_LOCAL Task *self;
static pid_t virtual_parent = 1;
/* Until they are waited for, which may be long after their tasks are gone. */
static struct {
  pid_t pid, virtual_pid;
} children[TASKS_MAX];
static int child_count;

long real_futex(atomic_int *word, int operation, int value, const struct timespec *timeout) {
  return REAL(syscall)(SYS_futex, word, operation, value, timeout);
}

/* The constructors of other libraries may call us before ours has run. */
__attribute__((constructor)) static void attach(void) {
  static bool is_tried;
  if (is_tried || !environ) return;
  is_tried = true;
  const char *fd = getenv(SHARED_FD_VARIABLE);
  if (!fd) return;
  shared = (Shared *)REAL(syscall)(SYS_mmap, NULL, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED, atol(fd), 0l);
  if (shared == MAP_FAILED) return;
  EACH_TASK(task) if (task->tid == REAL(syscall)(SYS_gettid)) self = task;
  if (self) trap_counter();
}

Task *current(void) {
  if (!self) attach();
  return self;
}

static sigset_t block_signals(void) {
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  return before;
}

static void await_turn(void) {
  while (!atomic_exchange(&self->bell, 0)) real_futex(&self->bell, FUTEX_WAIT, 0, NULL);
}

static bool has_signal_to_handle(const sigset_t *blocked) {
  sigset_t pending;
  sigpending(&pending);
  sigdelset(&pending, SIGVTALRM);
  for (int number = 1; number < NSIG; number++) {
    struct sigaction action;
    if (sigismember(&pending, number) != 1 || sigismember(blocked, number) || sigaction(number, NULL, &action) != 0) continue;
    if (action.sa_handler != SIG_IGN && action.sa_handler != SIG_DFL) return true;
  }
  return false;
}

bool park(const void *object, uint64_t events, int64_t deadline_us) {
  int error = errno;
  sigset_t blocked = block_signals();
  if (is_past(deadline_us) && ++shared->yield_count > YIELDS_MAX) deadline_us = shared->mono_us + YIELD_US;
  if (self->object != object) self->ticket = shared->ticket_count++;
  self->object = object;
  self->events = events;
  self->deadline_us = deadline_us;
  self->state = is_past(deadline_us) ? RUNNABLE : WAITING;
  pass_turn();
  await_turn();
  if (shared->is_freezing) {
    freeze(self);
    await_turn();
  }
  bool is_interrupted = self->is_signalled && has_signal_to_handle(&blocked);
  self->is_signalled = false;
  clock_read_count = unlock_count = spin_tick_count = 0;
  pthread_sigmask(SIG_SETMASK, &blocked, NULL);
  errno = error;
  return is_interrupted;
}

bool await_wake(const void *object, int64_t deadline_us) {
  do park(object, 0, deadline_us);
  while (self->object && !is_past(deadline_us));
  bool is_woken = !self->object;
  self->object = NULL;
  return is_woken;
}

int wake(const void *object, int count_max, bool is_across_processes) {
  int count = 0;
  for (; count < count_max; count++) {
    Task *first = NULL;
    EACH_TASK(task) {
      if (task->object != object || !(is_across_processes || task->pid == self->pid)) continue;
      if (!first || task->ticket < first->ticket) first = task;
    }
    if (!first) break;
    first->object = NULL;
    first->state = RUNNABLE;
  }
  return count;
}

void note(uint32_t type, uint32_t id, const char *text) {
  Header header = {type, id, strlen(text)};
  while (shared->notes_length + sizeof header + header.length > sizeof shared->notes) park(NULL, 0, shared->mono_us + 1);
  memcpy(mempcpy(shared->notes + shared->notes_length, &header, sizeof header), text, header.length);
  shared->notes_length += sizeof header + header.length;
}

HOOK int sched_yield(void) {
  UNLESS_TASK(sched_yield);
  park(NULL, 0, 0);
  return 0;
}

HOOK int sched_getcpu(void) { return 0; }

static Task *add_task(void) {
  Task *task = shared->tasks;
  while (task < shared->tasks + shared->task_count && task->state != FREE) task++;
  if (task == shared->tasks + TASKS_MAX) return NULL;
  if (task == shared->tasks + shared->task_count) shared->task_count++;
  *task = (Task){RUNNABLE, .pid = self->pid, .virtual_pid = self->virtual_pid, .alarm_us = NEVER};
  return task;
}

typedef struct {
  Task *task;
  void *(*run)(void *), *argument;
  sigset_t blocked;
} ThreadStart;

static void end_thread(void *unused) {
  self->ending = THREAD_ENDS;
  ring(&shared->bell);
}

static void *run_thread(void *given) {
  ThreadStart start = *(ThreadStart *)given;
  void *result;
  self = start.task;
  await_turn();
  self->tid = REAL(syscall)(SYS_gettid);
  trap_counter_until_thread_ends();
  free(given);
  pthread_sigmask(SIG_SETMASK, &start.blocked, NULL);
  pthread_cleanup_push(end_thread, NULL);
  result = start.run(start.argument);
  pthread_cleanup_pop(true);
  return result;
}

HOOK int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *), void *argument) {
  UNLESS_TASK(pthread_create, thread, attributes, run, argument);
  ThreadStart *start = malloc(sizeof *start);
  Task *task = start ? add_task() : NULL;
  if (!task) {
    free(start);
    return EAGAIN;
  }
  sigset_t blocked = block_signals();
  *start = (ThreadStart){task, run, argument, blocked};
  int error = REAL(pthread_create)(thread, attributes, run_thread, start);
  if (error) {
    task->state = FREE;
    free(start);
  } else task->thread = (uintptr_t)*thread;
  pthread_sigmask(SIG_SETMASK, &blocked, NULL);
  return error;
}

HOOK int pthread_join(pthread_t thread, void **result) {
  UNLESS_TASK(pthread_join, thread, result);
  if (thread == pthread_self()) return EDEADLK;
  int error;
  while ((error = pthread_tryjoin_np(thread, result)) == EBUSY) park((void *)thread, 0, NEVER);
  return error;
}

HOOK pid_t fork(void) {
  UNLESS_TASK(fork);
  Task *parent = self, *task = child_count < TASKS_MAX ? add_task() : NULL;
  if (!task) return fail(EAGAIN);
  /* Handlers of `pthread_atfork` may wait before the child exists. */
  *task = (Task){UNBORN, .virtual_pid = FIRST_PID + shared->process_count++, .alarm_us = NEVER};
  sigset_t blocked = block_signals();
  pid_t pid = REAL(fork)();
  note_failure(pid < 0, ENOMEM);
  if (pid == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    virtual_parent = parent->virtual_pid;
    child_count = 0;
    self = task;
    await_turn();
  } else if (pid > 0) {
    task->state = RUNNABLE;
    children[child_count].pid = task->pid = task->tid = pid;
    children[child_count++].virtual_pid = pid = task->virtual_pid;
  } else task->state = FREE;
  pthread_sigmask(SIG_SETMASK, &blocked, NULL);
  return pid;
}

__attribute__((destructor)) static void end_process(void) {
  /* The child of `vfork` has its parent's task. */
  if (!self || self->pid != REAL(getpid)()) return;
  self->ending = PROCESS_ENDS;
  ring(&shared->bell);
}

HOOK void _exit(int code) {
  end_process();
  for (;;) REAL(syscall)(SYS_exit_group, code);
}

HOOK pid_t getpid(void) { return current() ? self->virtual_pid : REAL(getpid)(); }
HOOK pid_t getppid(void) { return current() ? virtual_parent : REAL(getppid)(); }

/* Zero if it is no process of the server. */
static pid_t real_pid(pid_t virtual_pid) {
  EACH_TASK(task) if (task->virtual_pid == virtual_pid) return task->pid;
  for (int index = 0; index < child_count; index++)
    if (children[index].virtual_pid == virtual_pid) return children[index].pid;
  return 0;
}

HOOK pid_t wait4(pid_t wanted, int *status, int options, struct rusage *usage) {
  if (!current() || child_count == 0 || (wanted > 0 && wanted < FIRST_PID)) return REAL(wait4)(wanted, status, options, usage);
  if (wanted > 0 && !(wanted = real_pid(wanted))) return fail(ECHILD);
  pid_t pid;
  while ((pid = REAL(wait4)(wanted, status, options | WNOHANG, usage)) == 0 && !(options & WNOHANG)) park(NULL, 0, NEVER);
  for (int index = 0; index < child_count; index++) {
    if (children[index].pid != pid) continue;
    pid = children[index].virtual_pid;
    children[index] = children[--child_count];
  }
  return pid;
}
HOOK pid_t wait3(int *status, int options, struct rusage *usage) { return wait4(-1, status, options, usage); }
HOOK pid_t waitpid(pid_t wanted, int *status, int options) { return wait4(wanted, status, options, NULL); }

/* A process group stands for its leader. */
HOOK int kill(pid_t target, int number) {
  UNLESS_TASK(kill, target, number);
  pid_t pid = target == 0 ? self->pid : real_pid(abs(target));
  if (!pid) return fail(ESRCH);
  if (number != 0) wake_signalled(pid);
  if (REAL(kill)(pid, number) != 0) return -1;
  if (number != SIGKILL) return 0;
  while (!has_ended(pid, 1000)) continue;
  forget_process(pid);
  return 0;
}

HOOK int pthread_kill(pthread_t thread, int number) {
  if (current() && number != 0) wake_signalled(self->pid);
  /* In the fork of a template, glibc has the ids of the template's threads. */
  if (current()) EACH_TASK(task) {
    if (task->pid != self->pid || task->thread != thread || task->tid == 0) continue;
    return REAL(syscall)(SYS_tgkill, task->pid, task->tid, number) == 0 ? 0 : errno;
  }
  return REAL(pthread_kill)(thread, number);
}

HOOK int sigtimedwait(const sigset_t *set, siginfo_t *info, const struct timespec *timeout) {
  UNLESS_TASK(sigtimedwait, set, info, timeout);
  for (int64_t deadline_us = deadline_after(timeout);;) {
    int number = REAL(sigtimedwait)(set, info, &(struct timespec){0, 0});
    if (number > 0 || errno != EAGAIN || is_past(deadline_us)) return number;
    if (park(NULL, 0, deadline_us)) return fail(EINTR);
  }
}
HOOK int sigwaitinfo(const sigset_t *set, siginfo_t *info) { return sigtimedwait(set, info, NULL); }
HOOK int sigwait(const sigset_t *set, int *number) {
  while ((*number = sigtimedwait(set, NULL, NULL)) < 0)
    if (errno != EINTR) return errno;
  return 0;
}
HOOK int pause(void) { return ppoll(NULL, 0, NULL, NULL); }
HOOK int sigsuspend(const sigset_t *mask) { return ppoll(NULL, 0, NULL, mask); }

/* System V memory would outlive a server that is killed. Once removed, it goes with its last user. */
static int created_segment = -1;
HOOK int shmget(key_t key, size_t size, int flags) {
  UNLESS_TASK(shmget, key, size, flags);
  return flags & IPC_CREAT ? (created_segment = REAL(shmget)(IPC_PRIVATE, size, flags)) : fail(ENOENT);
}
HOOK void *shmat(int id, const void *address, int flags) {
  void *memory = REAL(shmat)(id, address, flags);
  if (id == created_segment) shmctl(id, IPC_RMID, NULL);
  return memory;
}
