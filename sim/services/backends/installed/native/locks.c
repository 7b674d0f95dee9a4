/* Mutexes, condition variables, semaphores and futexes. */
#include "preload.h"
#include <semaphore.h>

static bool await_unlock(const void *lock, int64_t deadline_us) {
  shared->lock_waiter_count++;
  bool is_unlocked = await_wake(lock, deadline_us);
  shared->lock_waiter_count--;
  return is_unlocked;
}

/* A task that unlocks so often in one turn may be polling for another. It sleeps about as long as that much work takes. */
#define UNLOCKS_MAX 50021
#define PREEMPTED_US 10000

THREAD_LOCAL unsigned unlock_count;

static int unlocked(const void *lock, int result) {
  if (current() && shared->lock_waiter_count > 0) wake(lock, INT_MAX, true);
  return result;
}

/* The three ways to take a lock: without a deadline, with one, and with one on a given clock. */
#define LOCK_HOOKS(Type, plain, timed, clocked, attempt, result_of) \
  static int acquire_##plain(Type *lock, const struct timespec *time) { \
    int error; \
    while ((error = attempt(lock)) == EBUSY) \
      if (!await_unlock(lock, deadline_at(time))) return result_of(ETIMEDOUT); \
    return error ? result_of(error) : 0; \
  } \
  HOOK int plain(Type *lock) { return current() ? acquire_##plain(lock, NULL) : REAL(plain)(lock); } \
  HOOK int timed(Type *lock, const struct timespec *time) { \
    return current() ? acquire_##plain(lock, time) : REAL(timed)(lock, time); \
  } \
  HOOK int clocked(Type *lock, clockid_t clock, const struct timespec *time) { \
    return current() ? acquire_##plain(lock, time) : REAL(clocked)(lock, clock, time); \
  }

static int try_semaphore(sem_t *semaphore) { return sem_trywait(semaphore) == 0 ? 0 : errno == EAGAIN ? EBUSY : errno; }

LOCK_HOOKS(pthread_mutex_t, pthread_mutex_lock, pthread_mutex_timedlock, pthread_mutex_clocklock, pthread_mutex_trylock, (int))
LOCK_HOOKS(pthread_rwlock_t, pthread_rwlock_rdlock, pthread_rwlock_timedrdlock, pthread_rwlock_clockrdlock, pthread_rwlock_tryrdlock, (int))
LOCK_HOOKS(pthread_rwlock_t, pthread_rwlock_wrlock, pthread_rwlock_timedwrlock, pthread_rwlock_clockwrlock, pthread_rwlock_trywrlock, (int))
LOCK_HOOKS(sem_t, sem_wait, sem_timedwait, sem_clockwait, try_semaphore, fail)

HOOK int pthread_mutex_unlock(pthread_mutex_t *lock) {
  int result = unlocked(lock, REAL(pthread_mutex_unlock)(lock));
  if (++unlock_count >= UNLOCKS_MAX && current()) park(NULL, 0, shared->mono_us + PREEMPTED_US);
  return result;
}
HOOK int pthread_rwlock_unlock(pthread_rwlock_t *lock) { return unlocked(lock, REAL(pthread_rwlock_unlock)(lock)); }
HOOK int sem_post(sem_t *semaphore) { return unlocked(semaphore, REAL(sem_post)(semaphore)); }

HOOK int pthread_spin_lock(pthread_spinlock_t *lock) {
  while (pthread_spin_trylock(lock) != 0) sched_yield();
  return 0;
}

HOOK int pthread_once(pthread_once_t *once, void (*initialize)(void)) {
  /* glibc sets the lowest bit while another thread is initializing. */
  while (current() && *(volatile pthread_once_t *)once & 1) sched_yield();
  return REAL(pthread_once)(once, initialize);
}

static int await_condition(pthread_cond_t *condition, pthread_mutex_t *lock, const struct timespec *time) {
  unlocked(lock, REAL(pthread_mutex_unlock)(lock));
  bool is_woken = await_wake(condition, deadline_at(time));
  pthread_mutex_lock(lock);
  return is_woken ? 0 : ETIMEDOUT;
}

HOOK int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *lock) {
  UNLESS_TASK(pthread_cond_wait, condition, lock);
  return await_condition(condition, lock, NULL);
}

HOOK int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *lock, const struct timespec *time) {
  UNLESS_TASK(pthread_cond_timedwait, condition, lock, time);
  return await_condition(condition, lock, time);
}

HOOK int pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *lock, clockid_t clock, const struct timespec *time) {
  UNLESS_TASK(pthread_cond_clockwait, condition, lock, clock, time);
  return await_condition(condition, lock, time);
}

HOOK int pthread_cond_signal(pthread_cond_t *condition) {
  UNLESS_TASK(pthread_cond_signal, condition);
  wake(condition, 1, false);
  return 0;
}

HOOK int pthread_cond_broadcast(pthread_cond_t *condition) {
  UNLESS_TASK(pthread_cond_broadcast, condition);
  wake(condition, INT_MAX, false);
  return 0;
}

static long futex(const int *word, int operation, int value, const struct timespec *time) {
  int command = operation & FUTEX_CMD_MASK;
  if (command == FUTEX_WAKE || command == FUTEX_WAKE_BITSET) return wake(word, value, !(operation & FUTEX_PRIVATE_FLAG));
  if (command != FUTEX_WAIT && command != FUTEX_WAIT_BITSET) return fail(ENOSYS);
  if (*word != value) return fail(EAGAIN);
  return await_wake(word, command == FUTEX_WAIT ? deadline_after(time) : deadline_at(time)) ? 0 : fail(ETIMEDOUT);
}

HOOK long syscall(long number, ...) {
  long args[6];
  va_list list;
  va_start(list, number);
  for (int index = 0; index < 6; index++) args[index] = va_arg(list, long);
  va_end(list);
  if (number == SYS_futex && current()) return futex((int *)args[0], args[1], args[2], (struct timespec *)args[3]);
  if (number == SYS_getrandom && current()) {
    fill_random((void *)args[0], args[1]);
    return args[1];
  }
  return REAL(syscall)(number, args[0], args[1], args[2], args[3], args[4], args[5]);
}
