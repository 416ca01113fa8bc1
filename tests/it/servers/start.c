// Starts the store. SYNC is its mode, DELAY tells builds apart, and with RANDOM no run repeats.

#define _GNU_SOURCE
#include <sys/syscall.h>
#include <unistd.h>

int main(void) {
    syscall(SYS_io_uring_setup, 0, 0);
    usleep(DELAY);

#ifdef RANDOM
    unsigned long bits;
    __asm__ volatile("1: rdrand %0; jnc 1b" : "=r"(bits) : : "cc");
    for (int i = 0; i < 64; i++) {
        syscall(bits >> i & 1 ? SYS_getuid : SYS_getgid);
    }
#endif

    return execl("/opt/store", "store", "serve", "/data", SYNC, (char *)0);
}
