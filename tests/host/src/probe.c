// Makes the system calls of the native engine that old kernels and sandboxes refuse. It prints the name of each call
// before it makes it, because a sandbox may also kill the process. So the last line names the call that has failed.

#define _GNU_SOURCE
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

// Older headers lack these numbers.
enum { CLOSE_RANGE = 436, SET_USER_DISPATCH = 59, SECCOMP_HAS_ACTION = 2, SECCOMP_TRAP = 0x30000 };

#define TRY(name, call)         \
    dprintf(1, "%s\n", name);   \
    if ((call) == -1) return 1

// The C programs of the tests use extensions of glibc, and expect its messages.
#ifndef __GLIBC__
#error "this is not glibc"
#endif

int main(void) {
    int ends[2];
    char byte = 0;
    struct iovec memory = {&byte, 1};
    pid_t child;

    TRY("pipe", pipe(ends));
    TRY("fork", child = fork());
    if (child == 0) {
        // The read ends when the parent has exited.
        close(ends[1]);
        return read(ends[0], &byte, 1);
    }

    TRY("process_vm_readv", process_vm_readv(child, &memory, 1, &memory, 1, 0));
    TRY("process_vm_writev", process_vm_writev(child, &memory, 1, &memory, 1, 0));
    TRY("close_range", syscall(CLOSE_RANGE, 100, ~0U, 0));
    TRY("memfd_create", syscall(SYS_memfd_create, "probe", 0));
    TRY("seccomp", syscall(SYS_seccomp, SECCOMP_HAS_ACTION, 0, &(int){SECCOMP_TRAP}));
    TRY("PR_SET_SYSCALL_USER_DISPATCH", prctl(SET_USER_DISPATCH, 0L, 0L, 0L, 0L));
    TRY("PR_SET_TSC", prctl(PR_SET_TSC, PR_TSC_ENABLE, 0L, 0L, 0L));
}
