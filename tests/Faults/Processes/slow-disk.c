// Preloaded: whatever waits for the disk takes half a second more, for as long as the file that SLOW_DISK names is there.
// With STALLED_DISK instead, it waits until that file is gone.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static void linger(void) {
    const char *slow = getenv("SLOW_DISK"), *stalled = getenv("STALLED_DISK");
    if (slow && access(slow, F_OK) == 0) usleep(500000);
    while (stalled && access(stalled, F_OK) == 0) usleep(5000);
}

int fsync(int fd) {
    linger();
    return syscall(SYS_fsync, fd);
}

int fdatasync(int fd) {
    linger();
    return syscall(SYS_fdatasync, fd);
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t at) {
    if (fcntl(fd, F_GETFL) & O_DSYNC) linger();
    return syscall(SYS_pwrite64, fd, bytes, count, at);
}
