// Loops without system calls. Each argument names one that waits for another thread, or one that computes.

#define _GNU_SOURCE
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define APART __attribute__((noinline)) static

static volatile long flag, attempts, lock;

static void take_lock(void) {
    while (__atomic_exchange_n(&lock, 1, __ATOMIC_ACQUIRE)) {}
}

static void *set_flag_later(void *unused) {
    usleep(1000);
    take_lock();
    flag = 1;
    lock = 0;
    return NULL;
}

// Starts the thread that ends a wait.
static void begin(void) {
    pthread_t thread;
    flag = 0;
    pthread_create(&thread, NULL, set_flag_later, NULL);
}

APART void count(void) {
    while (!flag) attempts++;
}

APART unsigned draw(unsigned long bound) {
    static unsigned long state = 1;
    state = state * 6364136223846793005 + 1442695040888963407;
    return (state >> 32) * bound >> 32;
}

// Takes another path in each round, as a `select` of Go does.
APART void choose(void) {
    static volatile long chosen[3];
    while (!flag) {
        attempts++;
        if (draw(2)) chosen[draw(3)]++;
    }
}

// Has a path so rare that many samples lack it.
APART void count_with_rare_path(void) {
    while (!flag)
        if (++attempts % 4096 == 0) draw(2);
}

// Holds the lock at the head of its loop.
APART void hold_lock(long step) {
    for (take_lock(); !flag; take_lock()) {
        attempts += step;
        lock = 0;
    }
    lock = 0;
}

APART void count_to_limit(void) {
    while (!flag && attempts < 1L << 60) attempts++;
}

// Crashes when its counter overflows, as a debug build of Rust does.
APART void count_in_32_bits(void) {
    for (int count = 0; !flag; attempts++)
        if (__builtin_add_overflow(count, 1, &count)) abort();
}

// Has a file and a listener, as a server does, which its end would close.
APART void give_up(void) {
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in address = {AF_INET, htons(8000)};
    if (bind(listener, (void *)&address, sizeof address) || listen(listener, 1) || creat("data", 0600) < 0) abort();

    for (long count = 0; !flag; attempts++)
        if (++count == 1L << 30) {
            puts("the other thread does not answer");
            exit(1);
        }
}

// Gives up in the same way, but each round has 2,000 instructions.
APART void give_up_after_long_rounds(void) {
    for (long count = 0; !flag; attempts++) {
        __asm__ volatile(".rept 2000; imul %%rax, %%rax; .endr" ::: "rax");
        if (++count == 200000) abort();
    }
}

static void set_flag(int number) {
    flag = 1;
}

static void overflow_before_alarm(void) {
    signal(SIGALRM, set_flag);
    ualarm(1000, 0);
    count_in_32_bits();
}

static void give_up_with_shared_memory(void) {
    if (mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0) != MAP_FAILED) give_up();
}

// Crashes after a long computation that no other thread could have ended.
APART void reject_checksum(void) {
    static volatile long data[1 << 16];
    long sum = 0;
    for (long index = 0; index < 1L << 29; index++) sum += data[index & 0xffff];
    if (sum == 0) abort();
}

static void generate_code(void) {
    // 1: incq (%rsi); cmpq $0, (%rdi); je 1b; ret
    const unsigned char code[] = {0x48, 0xff, 0x06, 0x48, 0x83, 0x3f, 0x00, 0x74, 0xf7, 0xc3};
    void *page = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    memcpy(page, code, sizeof code);
    mprotect(page, 4096, PROT_READ | PROT_EXEC);
    ((void (*)(volatile long *, volatile long *))page)(&flag, &attempts);
    if (memcmp(page, code, sizeof code)) abort();
}

// Waits if `step` is 0, and otherwise computes in the same loop.
APART void count_down(long step) {
    for (volatile long left = 50000; left && !flag; left -= step) attempts++;
}

// Does the same for a long time, if `step` is 1.
APART void count_far(long step) {
    for (volatile long left = 100000000; left && !flag; left -= step) attempts++;
}

// Looks like a wait, because its condition sees the same value until the end.
APART void divide(void) {
    static volatile double limit = 1e8;
    for (volatile double done = 0; !flag && (long)(done / limit) < 1;) done += 1;
}

// Changes only a register of the x87.
APART void count_in_x87(void) {
    for (long double done = 0; done < 1e8; done++) __asm__ volatile("");
}

static void *interrupt(void *thread) {
    for (int round = 0; round < 20; round++) usleep(1000), pthread_kill((pthread_t)thread, SIGUSR1);
    flag = 1;
    return NULL;
}

static void ignore(int number) {}

static void count_with_signals(void) {
    pthread_t thread;
    while (!flag) usleep(100);
    flag = 0;
    signal(SIGUSR1, ignore);
    pthread_create(&thread, NULL, interrupt, (void *)pthread_self());
    count();
}

static long now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000 + time.tv_nsec / 1000;
}

int main(int number, char **arguments) {
    setlinebuf(stdout);
    for (int index = 1; index < number; index++) {
        const char *name = arguments[index];
        if (strcmp(name, "alone") && strcmp(name, "alarm")) begin();
        long start = now();

        if (!strcmp(name, "count") || !strcmp(name, "alone")) count();
        if (!strcmp(name, "choose")) choose();
        if (!strcmp(name, "rare path")) count_with_rare_path();
        if (!strcmp(name, "hold lock")) hold_lock(1);
        if (!strcmp(name, "hold lock in a cycle")) hold_lock(0);
        if (!strcmp(name, "count to limit")) count_to_limit();
        if (!strcmp(name, "overflow")) count_in_32_bits();
        if (!strcmp(name, "give up")) give_up();
        if (!strcmp(name, "long rounds")) give_up_after_long_rounds();
        if (!strcmp(name, "alarm")) overflow_before_alarm();
        if (!strcmp(name, "shared memory")) give_up_with_shared_memory();
        if (!strcmp(name, "checksum")) reject_checksum();
        if (!strcmp(name, "generate code")) generate_code();
        if (!strcmp(name, "wait in count_down")) count_down(0);
        if (!strcmp(name, "compute in count_down")) count_down(1);
        if (!strcmp(name, "wait in count_far")) count_far(0);
        if (!strcmp(name, "compute in count_far")) count_far(1);
        if (!strcmp(name, "divide")) divide();
        if (!strcmp(name, "x87")) count_in_x87();
        if (!strcmp(name, "signals")) count_with_signals();

        printf("%s: flag %ld, %ld attempts, %ld us\n", name, flag, attempts, now() - start);
        while (!flag) usleep(100);
    }
}
