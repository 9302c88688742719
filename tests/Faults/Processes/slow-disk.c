// Preloaded: whatever waits for the disk takes half a second more, for as long as the file that SLOW_DISK names is there.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static void linger(void) {
    if (access(getenv("SLOW_DISK"), F_OK) == 0) usleep(500000);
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
