// The arm64 port of ../X64/entry.S, which gives the reason for each routine. Review both when PinnedRuntimeVersion changes.
// Two wraps are left out: the processor's features cost only a getauxval here, and prefaulting the heap is tuned for 4 KiB pages.
#include <asm/mman.h>
#include <asm/unistd.h>

// From headers that an assembler can't read.
        .equ    AT_EMPTY_PATH, 0x1000
        .equ    AT_FDCWD, -100
        .equ    MOUNT_ATTR_RDONLY, 1
        .equ    MOUNT_ATTR_SIZE_VER0, 32
        .equ    OPEN_TREE_CLOEXEC, 0x80000
        .equ    OPEN_TREE_CLONE, 1
        .equ    SIG_BLOCK, 0
        .equ    ST_RDONLY, 1
        .equ    STATFS_FLAGS, 80
        .equ    _SC_NPROCESSORS_CONF, 83
        .equ    _SC_NPROCESSORS_ONLN, 84
        .equ    HELD_SIGNALS, 0x8035A07         // HUP, INT, QUIT, USR1, USR2, PIPE, TERM, CHLD, CONT, WINCH

        .macro  function name
        .globl  \name
        .type   \name, %function
\name:
        .endm

        .macro  address register, symbol
        adrp    \register, \symbol
        add     \register, \register, :lo12:\symbol
        .endm

        .macro  syscall number
        mov     x8, \number
        svc     0
        .endm

        // Passes every call but the first on. There is one thread during the first, so this need not be atomic.
        .macro  first_call_only flag, real
        address x9, \flag
        ldrb    w10, [x9]
        cbz     w10, 1f
        b       \real
1:      mov     w10, 1
        strb    w10, [x9]
        .endm

        // Passes the call on unless the string in x0 starts with these bytes.
        .macro  prefix_only prefix, bytes, real
        address x9, \prefix
        mov     x10, 0
1:      ldrb    w11, [x9, x10]
        ldrb    w12, [x0, x10]
        cmp     w11, w12
        b.eq    2f
        b       \real
2:      add     x10, x10, 1
        cmp     x10, \bytes
        b.ne    1b
        .endm

        .text
        .balign 4

// Blocks the signals that are read from a signalfd. For a command that enters a container, executes this program again from a
// read-only mount (CVE-2019-5736); HostProbe rejects the command if that failed. At entry sp points to argc, argv, 0, envp, 0.
function orun_entry
        mov     x19, sp
        address x9, initial_stack
        str     x19, [x9]
        ldr     x9, [x19], 8                    // x19: argv
        add     x20, x19, x9, lsl 3
        add     x20, x20, 8                     // envp
        sub     sp, sp, 128                     // struct statfs
        mov     x0, SIG_BLOCK
        address x1, held_signals
        mov     x2, 0
        mov     x3, 8
        syscall __NR_rt_sigprocmask
        mov     x21, x19
.Lword:
        ldr     x1, [x21], 8
        cbz     x1, .Lready                     // no such command among the arguments
        address x0, entering
.Lcompare:
        ldrb    w9, [x0]
        cbz     w9, .Lword
        mov     x2, x1
.Lletter:
        ldrb    w9, [x0], 1
        ldrb    w10, [x2], 1
        cmp     w9, w10
        b.ne    .Lskip
        cbnz    w9, .Lletter
        b       .Lprotect
.Lskip:
        cbz     w9, .Lcompare
        ldrb    w9, [x0], 1
        b       .Lskip
.Lprotect:
        address x0, own_program
        mov     x1, sp
        syscall __NR_statfs
        cbnz    x0, .Lready
        ldr     x9, [sp, STATFS_FLAGS]
        tst     x9, ST_RDONLY
        b.ne    .Lready                         // already done
        mov     x0, AT_FDCWD
        address x1, own_program
        mov     x2, OPEN_TREE_CLOEXEC
        orr     x2, x2, OPEN_TREE_CLONE
        syscall __NR_open_tree
        tbnz    x0, 63, .Lready
        mov     x21, x0
        address x1, empty
        mov     x2, AT_EMPTY_PATH
        address x3, read_only
        mov     x4, MOUNT_ATTR_SIZE_VER0
        syscall __NR_mount_setattr
        cbnz    x0, .Lclose
        mov     x0, x21
        mov     x2, x19
        mov     x3, x20
        mov     x4, AT_EMPTY_PATH
        syscall __NR_execveat
.Lclose:
        mov     x0, x21
        syscall __NR_close
.Lready:
        add     sp, sp, 128
        b       _start

function __wrap_fopen64
        mov     x0, 0
        ret

function __wrap_statfs64
        mov     w0, -1
        ret

function __wrap_madvise
        cmp     w2, MADV_DONTDUMP
        b.eq    1f
        cmp     w2, MADV_DODUMP
        b.eq    1f
        b       __real_madvise
1:      mov     w0, 0
        ret

function __wrap_pthread_create
        first_call_only had_first_thread, __real_pthread_create
        mov     w0, 0
        ret

// Rounding up to 4 KiB stays inside the stack with larger pages too.
function __wrap_pthread_getattr_np
        first_call_only had_first_stack, __real_pthread_getattr_np
        stp     x1, x30, [sp, -16]!
        mov     x0, x1
        bl      pthread_attr_init
        ldp     x0, x30, [sp], 16
        address x1, initial_stack
        ldr     x1, [x1]
        add     x1, x1, 4095
        and     x1, x1, -4096
        mov     x2, 0x100000                    // 1 MiB
        sub     x1, x1, x2
        b       pthread_attr_setstack

// One more than the highest processor that this process may run on.
function __wrap_sysconf
        cmp     w0, _SC_NPROCESSORS_CONF
        b.eq    1f
        cmp     w0, _SC_NPROCESSORS_ONLN
        b.eq    1f
        b       __real_sysconf
1:      sub     sp, sp, 128
        mov     x0, 0
        mov     x1, 128
        mov     x2, sp
        syscall __NR_sched_getaffinity
        mov     x9, x0                          // the bytes of the mask
        mov     x0, 1
2:      subs    x9, x9, 8
        b.lt    3f
        ldr     x10, [sp, x9]
        cbz     x10, 2b
        clz     x10, x10
        lsl     x0, x9, 3
        add     x0, x0, 64
        sub     x0, x0, x10
3:      add     sp, sp, 128
        ret

function __wrap_opendir
        prefix_only memory_nodes, 25, __real_opendir // with the closing zero
        mov     x0, 0
        ret

function __wrap_getenv
        prefix_only runtime_setting, 7, __real_getenv
        mov     x0, 0
        ret

function __sched_cpualloc
        add     x0, x0, 63
        lsr     x0, x0, 6
        mov     x1, 8
        b       calloc

function __sched_cpufree
        b       free

        .section .bss
        .balign 8
initial_stack:
        .zero   8
had_first_thread:
        .zero   1
had_first_stack:
        .zero   1

        .section .rodata
memory_nodes:
        .asciz  "/sys/devices/system/node"
runtime_setting:
        .ascii  "DOTNET_"
own_program:
        .asciz  "/proc/self/exe"
empty:  .asciz  ""
// Ends with an empty word.
entering:
        .asciz  "create", "run", "exec", "shim", "--protected", ""
        .balign 8
held_signals:
        .quad   HELD_SIGNALS
// struct mount_attr
read_only:
        .quad   MOUNT_ATTR_RDONLY, 0, 0, 0

        .section .note.GNU-stack, "", %progbits
