/* Clocks, sleeps and alarms in virtual time. Work takes no time. */
#include "preload.h"
#include <sys/resource.h>
#include <sys/time.h>

/* A task that reads the clock so often in one turn is waiting for it to move. */
#define READS_MAX 1000000
#define READS_PER_US 32
/* Monotonic clocks stay below this, and wall clocks above, so a time says which clock it is of. */
#define WALL_S_MIN 500000000
#define NEVER_S 8000000000

THREAD_LOCAL unsigned clock_read_count;

static int64_t micros_of(const struct timespec *time) { return time->tv_sec * 1000000 + (time->tv_nsec + 999) / 1000; }
static struct timespec timespec_of(int64_t us) { return (struct timespec){us / 1000000, us % 1000000 * 1000}; }
static struct timeval timeval_of(int64_t us) { return (struct timeval){us / 1000000, us % 1000000}; }

int64_t deadline_after(const struct timespec *duration) {
  return !duration || duration->tv_sec > NEVER_S ? NEVER : shared->mono_us + micros_of(duration);
}

int64_t deadline_at(const struct timespec *time) {
  if (!time || time->tv_sec > NEVER_S) return NEVER;
  return micros_of(time) - (time->tv_sec >= WALL_S_MIN ? shared->wall_offset_us : 0);
}

HOOK int clock_gettime(clockid_t clock, struct timespec *time) {
  UNLESS_TASK(clock_gettime, clock, time);
  if (++clock_read_count > READS_MAX && clock_read_count % READS_PER_US == 0) shared->mono_us++;
  bool is_wall = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI;
  *time = timespec_of(shared->mono_us + (is_wall ? shared->wall_offset_us : 0));
  return 0;
}

HOOK int gettimeofday(struct timeval *time, void *zone) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
  if (zone) memset(zone, 0, sizeof(struct timezone));
  return 0;
}

HOOK time_t time(time_t *result) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  return result ? (*result = now.tv_sec) : now.tv_sec;
}

HOOK int getrusage(__rusage_who_t who, struct rusage *usage) {
  memset(usage, 0, sizeof *usage);
  return 0;
}

HOOK int clock_nanosleep(clockid_t clock, int flags, const struct timespec *time, struct timespec *left) {
  UNLESS_TASK(clock_nanosleep, clock, flags, time, left);
  int64_t deadline_us = flags & TIMER_ABSTIME ? deadline_at(time) : deadline_after(time);
  while (!park(NULL, 0, deadline_us) && !is_past(deadline_us)) continue;
  if (is_past(deadline_us)) return 0;
  if (left && !(flags & TIMER_ABSTIME)) *left = timespec_of(deadline_us - shared->mono_us);
  return EINTR;
}

HOOK int nanosleep(const struct timespec *duration, struct timespec *left) {
  int error = clock_nanosleep(CLOCK_MONOTONIC, 0, duration, left);
  return error ? fail(error) : 0;
}

HOOK int usleep(useconds_t us) {
  struct timespec duration = timespec_of(us);
  return nanosleep(&duration, NULL);
}

HOOK unsigned sleep(unsigned seconds) {
  struct timespec left = {seconds, 0};
  return nanosleep(&left, &left) == 0 ? 0 : left.tv_sec;
}

HOOK int setitimer(__itimer_which_t which, const struct itimerval *timer, struct itimerval *before) {
  UNLESS_TASK(setitimer, which, timer, before);
  if (which != ITIMER_REAL) return 0;
  Task *first = current();
  EACH_TASK(task) if (task->tid == first->pid) first = task;
  int64_t delay_us = timer->it_value.tv_sec * 1000000 + timer->it_value.tv_usec;
  int64_t left_us = first->alarm_us == NEVER ? 0 : first->alarm_us - shared->mono_us;
  if (before) *before = (struct itimerval){timeval_of(first->alarm_interval_us), timeval_of(left_us)};
  first->alarm_us = delay_us == 0 ? NEVER : shared->mono_us + delay_us;
  first->alarm_interval_us = timer->it_interval.tv_sec * 1000000 + timer->it_interval.tv_usec;
  return 0;
}

HOOK unsigned alarm(unsigned seconds) {
  struct itimerval before;
  setitimer(ITIMER_REAL, &(struct itimerval){{0, 0}, {seconds, 0}}, &before);
  return before.it_value.tv_sec + (before.it_value.tv_usec > 0);
}

/* It would tick in real time. Event libraries fall back to the time-out of `epoll_wait`. */
HOOK int timerfd_create(int clock, int flags) { return fail(ENOSYS); }
