/* Files: the simulator decides what a crash loses, so no sync has to reach the real disk. */
#include "preload.h"

/* Tells the simulator how much of an append-only file is safe. */
HOOK int fsync(int fd) {
  UNLESS_TASK(fsync, fd);
  struct stat status;
  char link[32], path[PATH_MAX] = "";
  if (fstat(fd, &status) != 0) return -1;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (fcntl(fd, F_GETFL) & O_APPEND && readlink(link, path, sizeof path - 1) > 0) note(SYNCED, status.st_size, path);
  return 0;
}
ALIAS(fdatasync, fsync);
HOOK int syncfs(int fd) { return 0; }
HOOK int sync_file_range(int fd, off64_t offset, off64_t length, unsigned flags) { return 0; }

/* Linux does not know the process id that the server sees. */
static const char *real_path(const char *path, char changed[PATH_MAX]) {
  char *rest;
  if (path && strncmp(path, "/proc/", 6) == 0 && getenv("CACHE_SIM_EMPTY_PROC")) return "/dev/null";
  if (!path || strncmp(path, "/proc/", 6) != 0 || strtol(path + 6, &rest, 10) != getpid()) return path;
  snprintf(changed, PATH_MAX, "/proc/self%s", rest);
  return changed;
}

HOOK int open(const char *path, int flags, ...) {
  char changed[PATH_MAX];
  va_list list;
  va_start(list, flags);
  mode_t mode = va_arg(list, mode_t);
  va_end(list);
  return REAL(open)(real_path(path, changed), flags & ~(O_SYNC | O_DIRECT), mode);
}
ALIAS(open64, open);

HOOK FILE *fopen(const char *path, const char *mode) {
  char changed[PATH_MAX];
  return REAL(fopen)(real_path(path, changed), mode);
}
ALIAS(fopen64, fopen);
