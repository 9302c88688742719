// The C headers that AbiTests compares our declarations with.
#define _GNU_SOURCE
#include <stddef.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/timex.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <asm/termbits.h>
#include <linux/audit.h>
#include <linux/bpf.h>
#include <linux/btrfs.h>
#include <linux/capability.h>
#include <linux/close_range.h>
#include <linux/filter.h>
#include <linux/fs.h>
#include <linux/if_arp.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/ioprio.h>
#include <linux/keyctl.h>
#include <linux/magic.h>
#include <linux/openat2.h>
#include <linux/pkt_sched.h>
#include <linux/rtnetlink.h>
#include <linux/sched.h>
#include <linux/sched/types.h>
#include <linux/seccomp.h>
#include <linux/veth.h>

#define AT(type, member) offsetof(struct type, member)
#define SIZE(type) sizeof(struct type)
#define BIT(signal) (1ULL << (SIG##signal - 1))
#define FORWARDED_SIGNALS (BIT(HUP) | BIT(INT) | BIT(QUIT) | BIT(USR1) | BIT(USR2) | BIT(TERM) | BIT(CONT) | BIT(WINCH))
#define HELD_SIGNALS (FORWARDED_SIGNALS | BIT(PIPE) | BIT(CHLD))
#define STATFS_FLAGS AT(statfs, f_flags)

struct rights { struct cmsghdr header; int descriptor; };
