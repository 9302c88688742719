// The arm64 port of ../X64/spawn.S, which describes the operations. It uses no stack and reads no data but its plan.
// A system call preserves every register but x0.
#include <asm/errno.h>
#include <asm/unistd.h>

op      .req    x12
slots   .req    x13
errors  .req    x14

        .macro  argument number
        ldr     x\number, [op, 24 + 8 * \number]
        ldrb    w9, [op, 16 + \number]
        cmp     w9, 255
        b.eq    1f
        ldr     x\number, [slots, x9, lsl 3]
1:
        .endm

        // Writes { w9, w0 } to the error descriptor, from one of the plan's registers.
        .macro  report slot
        add     x1, slots, 8 * \slot
        stp     w9, w0, [x1]
        mov     x0, errors
        mov     x2, 8
        mov     x8, __NR_write
        svc     0
        .endm

        .text
        .balign 4
        .globl  orun_spawn
        .type   orun_spawn, %function
orun_spawn:
        mov     op, x2
        mov     slots, x3
        mov     errors, x4
        mov     x8, __NR_clone3
        svc     0
        cbz     x0, .Lnext
        ret

.Lnext:
        argument 0
        argument 1
        argument 2
        argument 3
        argument 4
        argument 5
        ldrsw   x8, [op]
        tbnz    x8, 63, .Lpseudo
        svc     0
.Lresult:
        cmn     x0, 4095
        b.hs    .Lerror
        ldrsh   x9, [op, 4]
        tbnz    x9, 63, .Ldone
        str     x0, [slots, x9, lsl 3]
.Ldone:
        ldrh    w9, [op, 12]
.Ladvance:
        add     x9, x9, 1
        mov     x10, 80
        madd    op, x9, x10, op
        b       .Lnext
.Lerror:
        neg     w0, w0
        cmp     w0, EINTR
        b.eq    .Lnext
        cmp     w0, EAGAIN                      // openat2 raced with a rename or mount: retry
        b.ne    .Lfinal
        cmp     x8, __NR_openat2
        b.eq    .Lnext
.Lfinal:
        ldrh    w9, [op, 8]
        cmp     w0, w9
        b.eq    .Ltolerated
        ldrh    w9, [op, 10]
        cmp     w0, w9
        b.eq    .Ltolerated
        ldrh    w9, [op, 14]
        report  254
        mov     x0, 1
        b       .Lexit
.Ltolerated:
        ldrh    w9, [op, 6]
        b       .Ladvance
.Lpseudo:
        cmn     x8, 1
        b.eq    .Lstore
        cmn     x8, 2
        b.eq    .Lexpect
        cmn     x8, 3
        b.eq    .Lreport
        cmn     x8, 5
        b.eq    .Lrebirth
.Lexit:
        mov     x8, __NR_exit_group
        svc     0
        udf     0
.Lstore:
        str     w1, [x0]
        mov     x0, 0
        b       .Lresult
.Lexpect:
        ldr     x0, [x0]
        and     x0, x0, x1
        subs    x0, x0, x2
        b.eq    .Lresult
        neg     x0, x3
        b       .Lresult
.Lreport:
        mov     errors, x0
        mov     x0, 0
        b       .Lresult
.Lrebirth:
        mov     x8, __NR_clone3
        svc     0
        cmp     x0, 0
        b.le    .Lresult
        mov     w9, 0xFFFFFFFC
        report  252                             // the child may be reporting from 254 at this moment
        mov     x0, 0
        b       .Lexit
        .size   orun_spawn, . - orun_spawn

        .section .note.GNU-stack, "", %progbits
