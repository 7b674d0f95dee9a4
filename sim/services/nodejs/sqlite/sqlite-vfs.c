/*
 * A virtual file system (VFS) for SQLite that forwards each operation to JavaScript: see sim/services/nodejs/sqlite/vfs.ts.
 *
 * The library is loaded twice: as a Node.js addon, and as an extension of each copy of SQLite in the process. Both interfaces have a
 * stable ABI, and the few parts in use are declared here, so that building it needs no headers of theirs.
 */
#include <dlfcn.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* Node-API */

typedef void *Env, *Value;
int napi_open_handle_scope(Env, void **), napi_close_handle_scope(Env, void *);
int napi_create_reference(Env, Value, uint32_t, void **), napi_get_reference_value(Env, void *, Value *);
int napi_create_double(Env, double, Value *), napi_get_value_int64(Env, Value, int64_t *);
int napi_create_buffer_copy(Env, size_t, const void *, void **, Value *), napi_get_buffer_info(Env, Value, void **, size_t *);
int napi_create_string_latin1(Env, const char *, size_t, Value *), napi_set_named_property(Env, Value, const char *, Value);
int napi_create_function(Env, const char *, size_t, Value (*)(Env, void *), void *, Value *);
int napi_call_function(Env, Value, Value, size_t, const Value *, Value *);
int napi_get_cb_info(Env, void *, size_t *, Value *, Value *, void **), napi_add_env_cleanup_hook(Env, void (*)(void *), void *);
int napi_create_bigint_int64(Env, int64_t, Value *), napi_get_value_bigint_int64(Env, Value, int64_t *, _Bool *);
int napi_get_value_double(Env, Value, double *);

/* SQLite */

enum { OK = 0, ERROR = 1, IOERR = 10, NOTFOUND = 12, OK_LOAD_PERMANENTLY = 256 };
enum { SHM_UNLOCK = 1, POWERSAFE_OVERWRITE = 0x1000, UTF8 = 1, INNOCUOUS = 0x200000 };

typedef struct Vfs {
  int version, file_size, path_max;
  struct Vfs *next;
  const char *name;
  void *data, *open, *delete, *access, *full_path, *dynamic_linking[4], *randomness, *sleep, *time, *last_error, *time_ms;
} Vfs;

typedef struct {
  int version;
  void *close, *read, *write, *truncate, *sync, *size, *lock, *unlock, *is_reserved, *control, *sector_size, *characteristics;
  void *shm_map, *shm_lock, *shm_barrier, *shm_unmap;
} Methods;

typedef struct {
  const Methods *methods;
  int64_t id;
} File;

/* An extension gets SQLite's functions as a table, sqlite3_api_routines, which only ever grows at its end. */
typedef void *const *Api;
#define create_function(api) ((int (*)(void *, const char *, int, int, void *, void *, void *, void *))(api)[45])
#define result_blob(api) ((void (*)(void *, const void *, int, void (*)(void *)))(api)[78])
#define result_int64(api) ((void (*)(void *, int64_t))(api)[83])
#define value_int(api) ((int (*)(void *))(api)[106])
#define result_error_nomem(api) ((void (*)(void *))(api)[137])
#define vfs_find(api) ((Vfs * (*)(const char *))(api)[141])
#define vfs_register(api) ((int (*)(Vfs *, int))(api)[142])
#define auto_extension(api) ((int (*)(void *))(api)[192])

/* Calls to JavaScript */

typedef struct {
  const char *name;
  int64_t id, a, b;
  /* JavaScript gets a copy of `in`. What it leaves in that copy goes to `out`. */
  const void *in;
  void *out;
  size_t length;
  /* Receives the address of a result that is a buffer. */
  void **address;
} Call;

enum { DEFERRED_MAX = 64 };
static _Thread_local Env env;
static _Thread_local void *handler;
static _Thread_local Call deferred[DEFERRED_MAX];
static _Thread_local int deferred_count, is_opening;

/* A negative result is an error code of SQLite, negated. */
static int64_t call_now(Call call) {
  void *scope, *copy = NULL;
  Value function, result, args[5] = {0};
  int64_t number = -IOERR;
  if (!env || napi_open_handle_scope(env, &scope)) return number;
  int failed = napi_get_reference_value(env, handler, &function) ||
               napi_create_string_latin1(env, call.name, strlen(call.name), &args[0]) ||
               napi_create_double(env, call.id, &args[1]) || napi_create_double(env, call.a, &args[2]) ||
               napi_create_double(env, call.b, &args[3]) ||
               (call.in && napi_create_buffer_copy(env, call.length, call.in, &copy, &args[4])) ||
               napi_call_function(env, function, function, call.in ? 5 : 4, args, &result);
  if (!failed && call.out) memcpy(call.out, copy, call.length);
  if (!failed && napi_get_value_int64(env, result, &number) && !napi_get_buffer_info(env, result, call.address, NULL)) number = OK;
  napi_close_handle_scope(env, scope);
  return number;
}

static int64_t call_in_order(Call call) {
  for (int i = 0; i < deferred_count; i++) call_now(deferred[i]);
  deferred_count = 0;
  return call_now(call);
}

#define CALL(...) call_in_order((Call){__VA_ARGS__})

static int status(int64_t result) { return result < 0 ? -result : OK; }

/* Bindings release locks after they have thrown, when running JavaScript would drop their exception. Nobody can tell until the next call. */
static int defer(Call call) {
  if (deferred_count == DEFERRED_MAX) return status(call_in_order(call));
  deferred[deferred_count++] = call;
  return OK;
}

/* Files */

static int file_close(File *f) { return defer((Call){"close", f->id}); }
static int file_read(File *f, void *to, int length, int64_t at) { return status(CALL("read", f->id, at, .in = to, to, length)); }
static int file_write(File *f, void *from, int length, int64_t at) { return status(CALL("write", f->id, at, .in = from, .length = length)); }
static int file_truncate(File *f, int64_t length) { return status(CALL("truncate", f->id, length)); }
static int file_sync(File *f, int flags) { return status(CALL("sync", f->id)); }
static int file_size(File *f, int64_t *size) { return status(*size = CALL("size", f->id)); }
static int file_lock(File *f, int level) { return status(CALL("lock", f->id, level)); }
static int file_unlock(File *f, int level) { return defer((Call){"unlock", f->id, level}); }
static int file_is_reserved(File *f, int *is_reserved) { return status(*is_reserved = CALL("isReserved", f->id)); }
static int file_control(File *f, int operation, void *argument) { return NOTFOUND; }
static int file_sector_size(File *f) { return 4096; }
static int file_characteristics(File *f) { return POWERSAFE_OVERWRITE; }
static void shm_barrier(File *f) {}
static int shm_unmap(File *f, int is_deleted) { return defer((Call){"unmapIndex", f->id}); }

static int shm_map(File *f, int region, int length, int may_extend, void **address) {
  *address = NULL;
  return status(CALL("mapIndex", f->id, region, may_extend ? length : 0, .address = address));
}

static int shm_lock(File *f, int first, int count, int flags) {
  int slots = ((1 << count) - 1) << first;
  return flags & SHM_UNLOCK ? defer((Call){"unlockIndex", f->id, slots}) : status(CALL("lockIndex", f->id, slots, flags));
}

static const Methods METHODS = {
  2, file_close, file_read, file_write, file_truncate, file_sync, file_size, file_lock, file_unlock, file_is_reserved,
  file_control, file_sector_size, file_characteristics, shm_map, shm_lock, shm_barrier, shm_unmap,
};

/* The file system and the clock */

#define PATH(path) .in = (path), .length = strlen(path) + 1

static int vfs_open(Vfs *vfs, const char *path, File *f, int flags, int *granted) {
  f->id = CALL("open", .a = flags, PATH(path ? path : ""));
  f->methods = f->id < 0 ? NULL : &METHODS;
  if (granted) *granted = flags;
  return status(f->id);
}

static int vfs_full_path(Vfs *vfs, const char *path, int length, char *to) {
  strncpy(to, path, length);
  return status(CALL("resolve", .in = to, to, length));
}

static int vfs_delete(Vfs *vfs, const char *path, int is_synced) { return status(CALL("delete", .a = is_synced, PATH(path))); }
static int vfs_access(Vfs *vfs, const char *path, int flags, int *exists) { return status(*exists = CALL("exists", PATH(path))); }
static int vfs_sleep(Vfs *vfs, int us) { return CALL("sleep", .a = us), us; }
static int vfs_time_ms(Vfs *vfs, int64_t *ms) { return status(*ms = CALL("now")); }

/* Each copy of SQLite. Its own random generator is shared by all threads, so the SQL functions that use it are replaced. */

enum { COPIES_MAX = 4 };
static struct { Api api; Vfs own, *real; } copies[COPIES_MAX];
static int copy_count;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

static void sql_random(Api api, void *context, int count, void **args) {
  int64_t number = 0;
  int length = count == 0 ? (int)sizeof number : value_int(api)(args[0]);
  if (length < 1) length = 1;
  void *bytes = count == 0 ? &number : calloc(length, 1);
  if (!bytes) return result_error_nomem(api)(context);
  CALL("random", .in = bytes, bytes, length);
  if (count == 0) result_int64(api)(context, number);
  else result_blob(api)(context, bytes, length, free);
}

/* A function cannot ask which copy calls it without knowing that copy's table. */
#define RANDOM(i) static void random_##i(void *context, int count, void **args) { sql_random(copies[i].api, context, count, args); }
RANDOM(0) RANDOM(1) RANDOM(2) RANDOM(3)
static void *const RANDOMS[COPIES_MAX] = {random_0, random_1, random_2, random_3};

static int index_of(Api api) {
  int i = 0;
  while (i < copy_count && copies[i].api != api) i++;
  return i;
}

static int on_connection(void *db, char **error, Api api) {
  if (!is_opening) return OK;
  void *function = RANDOMS[index_of(api)];
  return create_function(api)(db, "random", 0, UTF8 | INNOCUOUS, NULL, function, NULL, NULL) ||
         create_function(api)(db, "randomblob", 1, UTF8 | INNOCUOUS, NULL, function, NULL, NULL);
}

int sqlite3_extension_init(void *db, char **error, Api api) {
  pthread_mutex_lock(&mutex);
  int i = index_of(api);
  if (i == copy_count && i < COPIES_MAX) {
    Vfs *real = vfs_find(api)(NULL);
    copies[i].api = api;
    copies[i].real = real;
    copies[i].own = (Vfs){
      2, sizeof(File), real->path_max, .name = "cache-sim", .open = vfs_open, vfs_delete, vfs_access, vfs_full_path,
      .randomness = real->randomness, .sleep = vfs_sleep, .time_ms = vfs_time_ms,
    };
    memcpy(copies[i].own.dynamic_linking, real->dynamic_linking, sizeof real->dynamic_linking);
    auto_extension(api)(on_connection);
    copy_count++;
  }
  pthread_mutex_unlock(&mutex);
  return i < COPIES_MAX ? OK_LOAD_PERMANENTLY : ERROR;
}

/* The addon */

static Value first_argument(Env caller, void *info) {
  Value argument;
  napi_get_cb_info(caller, info, &(size_t){1}, &argument, NULL, NULL);
  return argument;
}

static void forget_env(void *unused) { env = NULL; }

static Value set_handler(Env caller, void *info) {
  env = caller;
  napi_create_reference(env, first_argument(env, info), 1, &handler);
  napi_add_env_cleanup_hook(env, forget_env, env);
  return NULL;
}

/* A connection keeps the VFS that was the default when it opened. So code outside of the simulation keeps the real one. */
static Value opening(Env caller, void *info) {
  Value open = first_argument(caller, info), result = NULL;
  int is_outermost = is_opening++ == 0;
  if (is_outermost) pthread_mutex_lock(&mutex);
  for (int i = 0; i < copy_count; i++) vfs_register(copies[i].api)(&copies[i].own, 1);
  napi_call_function(caller, open, open, 0, NULL, &result);
  is_opening--;
  if (!is_outermost) return result;
  for (int i = 0; i < copy_count; i++) vfs_register(copies[i].api)(copies[i].real, 1);
  pthread_mutex_unlock(&mutex);
  return result;
}

/* Calls of the C interface of a binding's own SQLite: see library.ts. */

enum { WORDS_MAX = 5 };
typedef struct { Value values[WORDS_MAX + 1]; intptr_t words[WORDS_MAX + 1]; } Arguments;

/* A bigint, a number, or the address of a buffer. */
static Arguments arguments_of(Env caller, void *info) {
  Arguments all = {0};
  size_t count = WORDS_MAX + 1;
  napi_get_cb_info(caller, info, &count, all.values, NULL, NULL);
  for (size_t i = 0; i < count && i <= WORDS_MAX; i++) {
    int64_t number = 0;
    void *address = NULL;
    if (napi_get_value_bigint_int64(caller, all.values[i], &number, &(_Bool){0}) && napi_get_value_int64(caller, all.values[i], &number))
      napi_get_buffer_info(caller, all.values[i], &address, NULL);
    all.words[i] = address ? (intptr_t)address : number;
  }
  return all;
}

static Value bigint(Env caller, int64_t number) {
  Value result = NULL;
  napi_create_bigint_int64(caller, number, &result);
  return result;
}

static Value find_function(Env caller, void *info) {
  Arguments all = arguments_of(caller, info);
  void *library = dlopen((char *)all.words[0], RTLD_LAZY | RTLD_NOLOAD);
  return bigint(caller, library ? (intptr_t)dlsym(library, (char *)all.words[1]) : 0);
}

/* On 64-bit systems, integers and pointers are passed in the same registers, and a function ignores those it has no use for. */
static Value call_function(Env caller, void *info) {
  Arguments all = arguments_of(caller, info);
  intptr_t *w = all.words;
  return bigint(caller, ((int64_t (*)(intptr_t, intptr_t, intptr_t, intptr_t, intptr_t))w[0])(w[1], w[2], w[3], w[4], w[5]));
}

static Value bind_double(Env caller, void *info) {
  Arguments all = arguments_of(caller, info);
  double number = 0;
  napi_get_value_double(caller, all.values[3], &number);
  return bigint(caller, ((int (*)(intptr_t, int, double))all.words[0])(all.words[1], all.words[2], number));
}

static Value column_double(Env caller, void *info) {
  Arguments all = arguments_of(caller, info);
  Value result = NULL;
  napi_create_double(caller, ((double (*)(intptr_t, int))all.words[0])(all.words[1], all.words[2]), &result);
  return result;
}

static Value read_bytes(Env caller, void *info) {
  Arguments all = arguments_of(caller, info);
  const char *from = all.words[0] ? (char *)all.words[0] : "";
  Value result = NULL;
  napi_create_buffer_copy(caller, all.words[1] < 0 ? strlen(from) : all.words[1], from, NULL, &result);
  return result;
}

/* SQLite calls it only where waiting can help. The caller waits in virtual time, and tries again. */
static _Thread_local int has_asked_to_wait;
static int note_busy(void *unused, int count) { return has_asked_to_wait = 1, 0; }
static Value busy_handler(Env caller, void *info) { return has_asked_to_wait = 0, bigint(caller, (intptr_t)note_busy); }
static Value was_busy(Env caller, void *info) { return bigint(caller, has_asked_to_wait); }

static void export(Env caller, Value exports, const char *name, Value (*callback)(Env, void *)) {
  Value function;
  napi_create_function(caller, name, strlen(name), callback, NULL, &function);
  napi_set_named_property(caller, exports, name, function);
}

Value napi_register_module_v1(Env caller, Value exports) {
  export(caller, exports, "setHandler", set_handler);
  export(caller, exports, "opening", opening);
  export(caller, exports, "find", find_function);
  export(caller, exports, "call", call_function);
  export(caller, exports, "bindDouble", bind_double);
  export(caller, exports, "columnDouble", column_double);
  export(caller, exports, "read", read_bytes);
  export(caller, exports, "busyHandler", busy_handler);
  export(caller, exports, "wasBusy", was_busy);
  return exports;
}
