/* The open files of a template. Each fork opens its own, so that no run shares an offset, a lock or an event with another. */
#include "preload.h"
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/sendfile.h>

#define FDS_MAX 4096

typedef struct {
  enum { KEPT, NAMED, DELETED, PIPE, LISTENER, EVENT, EPOLL } kind;
  int flags;
  off_t offset, length;
  struct sockaddr_un address;
  /* A path, or what /proc/self/fdinfo says. */
  char text[PATH_MAX];
} Descriptor;

static Descriptor *saved;
static int saved_count;
static char folder[PATH_MAX];

static bool read_info(int fd, char text[PATH_MAX]) {
  snprintf(text, PATH_MAX, "/proc/self/fdinfo/%d", fd);
  int info = REAL(open)(text, O_RDONLY);
  ssize_t length = REAL(read)(info, memset(text, 0, PATH_MAX), PATH_MAX);
  REAL(close)(info);
  return length > 0 && length < PATH_MAX;
}

static bool save(int fd, const struct stat *status, Descriptor *to) {
  char link[32];
  int is_listening = 0;
  *to = (Descriptor){KEPT, fcntl(fd, F_GETFL), lseek(fd, 0, SEEK_CUR), status->st_size};
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, to->text, PATH_MAX - 1) < 0) return false;
  if (S_ISCHR(status->st_mode) || fd == atoi(getenv(SHARED_FD_VARIABLE))) return true;
  if (strcmp(to->text, "anon_inode:[eventfd]") == 0) {
    to->kind = EVENT;
    return read_info(fd, to->text);
  }
  if (strcmp(to->text, "anon_inode:[eventpoll]") == 0) {
    to->kind = EPOLL;
    return read_info(fd, to->text);
  }
  if (S_ISFIFO(status->st_mode)) {
    to->kind = PIPE;
    return REAL(poll)(&(struct pollfd){fd, POLLIN}, 1, 0) == 0;
  }
  if (to->text[0] == '/') {
    to->kind = status->st_nlink == 0 ? DELETED : NAMED;
    return true;
  }
  getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &is_listening, &(socklen_t){sizeof is_listening});
  /* An unused socket can stay, but no connection. */
  if (!is_listening) return getpeername(fd, &to->address, &(socklen_t){sizeof to->address}) != 0 && errno == ENOTCONN;
  to->kind = LISTENER;
  return getsockname(fd, &to->address, &(socklen_t){sizeof to->address}) == 0;
}

/* Writes to it would reach the template. Ours is the only one that may be there. */
static bool has_shared_memory(void) {
  char line[PATH_MAX];
  int count = 0;
  FILE *maps = REAL(fopen)("/proc/self/maps", "r");
  if (!maps) return true;
  while (fgets(line, sizeof line, maps)) count += strstr(line, " rw-s ") != NULL;
  fclose(maps);
  return count > 1;
}

bool save_descriptors(void) {
  struct stat status;
  saved = mmap(NULL, FDS_MAX * sizeof *saved, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (saved == MAP_FAILED || !getcwd(folder, sizeof folder) || has_shared_memory()) return false;
  for (int fd = 0; fd < FDS_MAX; fd++) {
    if (fstat(fd, &status) != 0) continue;
    if (!save(fd, &status, &saved[fd])) return false;
    if (saved[fd].kind == NAMED || saved[fd].kind == LISTENER) REAL(close)(fd);
    saved_count = fd + 1;
  }
  return saved_count < FDS_MAX;
}

static int open_again(int fd, const Descriptor *from) {
  int own;
  switch (from->kind) {
    case NAMED:
      return REAL(open)(from->text, from->flags);
    case DELETED:
      own = memfd_create("deleted", 0);
      return sendfile(own, fd, &(off_t){0}, from->length) == from->length ? own : -1;
    case LISTENER:
      own = socket(AF_UNIX, SOCK_STREAM, 0);
      unlink(from->address.sun_path);
      return bind(own, &from->address, sizeof from->address) == 0 && REAL(listen)(own, SOMAXCONN) == 0 ? own : -1;
    case EVENT:
      return eventfd(strtol(strchr(strstr(from->text, "eventfd-count:"), ' '), NULL, 16), strstr(from->text, "semaphore: 1") ? EFD_SEMAPHORE : 0);
    case EPOLL:
      return epoll_create1(0);
    default:
      /* A pipe stays, without what the last fork has left in it. */
      while (REAL(poll)(&(struct pollfd){fd, POLLIN}, 1, 0) > 0 && REAL(read)(fd, (char[PIPE_BUF]){0}, PIPE_BUF) > 0) continue;
      return fd;
  }
}

static bool watch_again(int epoll, const char *info) {
  for (const char *line = info; (line = strstr(line, "tfd:")); line++) {
    unsigned fd, events;
    unsigned long long data;
    if (sscanf(line, "tfd: %u events: %x data: %llx", &fd, &events, &data) != 3) return false;
    if (REAL(epoll_ctl)(epoll, EPOLL_CTL_ADD, fd, &(struct epoll_event){events, {.u64 = data}}) != 0) return false;
  }
  return true;
}

bool restore_descriptors(void) {
  if (chdir(folder) != 0) return false;
  for (int fd = 0; fd < saved_count; fd++) {
    if (saved[fd].kind == KEPT) continue;
    int own = open_again(fd, &saved[fd]);
    if (own < 0 || dup2(own, fd) != fd) return false;
    if (own != fd) REAL(close)(own);
    fcntl(fd, F_SETFL, saved[fd].flags);
    lseek(fd, saved[fd].offset, SEEK_SET);
  }
  for (int fd = 0; fd < saved_count; fd++)
    if (saved[fd].kind == EPOLL && !watch_again(fd, saved[fd].text)) return false;
  return true;
}
