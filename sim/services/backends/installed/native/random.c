/* Randomness from the seed of the run. */
#include "preload.h"
#include <sys/sysmacros.h>

/* SplitMix64. */
void fill_random(void *bytes, size_t length) {
  if (!current()) return (void)REAL(syscall)(SYS_getrandom, bytes, length, 0);
  for (size_t at = 0; at < length; at += 8) {
    uint64_t bits = shared->random_state += 0x9e3779b97f4a7c15;
    bits = (bits ^ bits >> 30) * 0xbf58476d1ce4e5b9;
    bits = (bits ^ bits >> 27) * 0x94d049bb133111eb;
    bits ^= bits >> 31;
    memcpy((char *)bytes + at, &bits, length - at < 8 ? length - at : 8);
  }
}

bool is_random_device(const struct stat *status) {
  return S_ISCHR(status->st_mode) && (status->st_rdev == makedev(1, 8) || status->st_rdev == makedev(1, 9));
}

HOOK ssize_t getrandom(void *bytes, size_t length, unsigned flags) {
  fill_random(bytes, length);
  return length;
}

HOOK int getentropy(void *bytes, size_t length) {
  fill_random(bytes, length);
  return 0;
}

HOOK void arc4random_buf(void *bytes, size_t length) { fill_random(bytes, length); }
HOOK uint32_t arc4random(void) {
  uint32_t bits;
  fill_random(&bits, sizeof bits);
  return bits;
}

/* `std::random_device` would ask the CPU. */
ALIAS(_ZNSt13random_device9_M_getvalEv, arc4random);

/* OpenSSL would mix in addresses and the CPU's counter. */
HOOK int RAND_bytes(unsigned char *bytes, int length) {
  fill_random(bytes, length);
  return 1;
}
ALIAS(RAND_priv_bytes, RAND_bytes);

/* stdio does not go through our `read`. A stream on a device has no buffer yet, since we never let it read. */
HOOK size_t fread(void *bytes, size_t size, size_t count, FILE *file) {
  struct stat status;
  if (file->_IO_read_end != file->_IO_read_base || fstat(fileno(file), &status) != 0 || !is_random_device(&status))
    return REAL(fread)(bytes, size, count, file);
  fill_random(bytes, size * count);
  return count;
}
