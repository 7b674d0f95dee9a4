/*
 * Files: the simulator decides what a crash loses, so no sync has to reach the real disk. It also learns what the server reads
 * outside of its folder, and when this computer fails it, since it keeps results on disk.
 */
#include "preload.h"
#include <dirent.h>
#include <sys/uio.h>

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

static bool starts_with(const char *text, const char *start) { return strncmp(text, start, strlen(start)) == 0; }

/* The server works in its data folder, and the folder above has the controller's socket. */
static void note_read(const char *path) {
  if (!path || !current() || (path[0] != '/' && !strstr(path, ".."))) return;
  if (starts_with(path, "/proc/") || starts_with(path, "/sys/")) return;
  if (starts_with(path, "/dev/") && !starts_with(path, "/dev/shm/")) return;
  const char *socket = shared->dial_address.sun_path;
  if (strncmp(path, socket, strrchr(socket, '/') - socket) != 0 || strstr(path, "..")) note(READ, 0, path);
}

void note_failure(bool has_failed, int code) {
  if (!has_failed) return;
  int before = errno;
  bool is_of_computer = code == ENOSPC || code == EDQUOT || code == ENOMEM || code == EMFILE || code == ENFILE || code == EIO;
  if (is_of_computer && current()) note(FAILED, code, "");
  errno = before;
}

HOOK int open(const char *path, int flags, ...) {
  char changed[PATH_MAX];
  va_list list;
  va_start(list, flags);
  mode_t mode = va_arg(list, mode_t);
  va_end(list);
  if ((flags & O_ACCMODE) != O_WRONLY && !(flags & O_CREAT)) note_read(path);
  return CHECKED(REAL(open)(real_path(path, changed), flags & ~(O_SYNC | O_DIRECT), mode));
}
ALIAS(open64, open);

HOOK FILE *fopen(const char *path, const char *mode) {
  char changed[PATH_MAX];
  if (mode[0] == 'r') note_read(path);
  FILE *file = REAL(fopen)(real_path(path, changed), mode);
  note_failure(!file, errno);
  return file;
}
ALIAS(fopen64, fopen);

HOOK DIR *opendir(const char *path) {
  note_read(path);
  return REAL(opendir)(path);
}

/* A file that is missing is often never opened. */
HOOK int stat(const char *path, struct stat *status) {
  if (fstatat(AT_FDCWD, path, status, 0) == 0) return 0;
  int code = errno;
  note_read(path);
  return fail(code);
}
ALIAS(stat64, stat);

/* Nobody sees what a command reads, as that of `COPY … FROM PROGRAM`. */
HOOK FILE *popen(const char *command, const char *mode) {
  if (current()) note(READ, 0, "");
  return REAL(popen)(command, mode);
}

HOOK ssize_t pwrite(int fd, const void *bytes, size_t length, off_t at) { return CHECKED(REAL(pwrite)(fd, bytes, length, at)); }
ALIAS(pwrite64, pwrite);
HOOK ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t at) { return CHECKED(REAL(pwritev)(fd, parts, count, at)); }
ALIAS(pwritev64, pwritev);
HOOK int fallocate(int fd, int mode, off_t at, off_t length) { return CHECKED(REAL(fallocate)(fd, mode, at, length)); }
ALIAS(fallocate64, fallocate);
HOOK int mkdir(const char *path, mode_t mode) { return CHECKED(REAL(mkdir)(path, mode)); }
HOOK int fflush(FILE *file) { return CHECKED(REAL(fflush)(file)); }
HOOK int fclose(FILE *file) { return CHECKED(REAL(fclose)(file)); }

HOOK int posix_fallocate(int fd, off_t at, off_t length) {
  int code = REAL(posix_fallocate)(fd, at, length);
  note_failure(code != 0, code);
  return code;
}
ALIAS(posix_fallocate64, posix_fallocate);

HOOK size_t fwrite(const void *items, size_t size, size_t count, FILE *file) {
  size_t written = REAL(fwrite)(items, size, count, file);
  note_failure(size > 0 && written < count, errno);
  return written;
}
