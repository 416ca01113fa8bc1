// Does what a seed must decide, or what no seed can: each argument names one case.

#define _GNU_SOURCE
#include <cpuid.h>
#include <limits.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include <x86intrin.h>

static char order[64];
static int turns;
static volatile int flag;

static void *take_turns(void *name) {
    for (int turn = 0; turn < 8; turn++) {
        syscall(SYS_getpid);
        order[__atomic_fetch_add(&turns, 1, __ATOMIC_SEQ_CST)] = *(char *)name;
    }
    return NULL;
}

static void race(void) {
    pthread_t threads[3];
    for (int index = 0; index < 3; index++) pthread_create(&threads[index], NULL, take_turns, "abc" + index);
    for (int index = 0; index < 3; index++) pthread_join(threads[index], NULL);
    printf("order %s\n", order);
}

// Prints all that differs between two runs on Linux.
static void chance(void) {
    unsigned long random;
    struct timespec now;
    if (getrandom(&random, sizeof random, 0) < 0) abort();
    clock_gettime(CLOCK_REALTIME, &now);
    printf("random %lx %lx\n", random, *(unsigned long *)getauxval(AT_RANDOM));
    printf("time %ld.%09ld %llu\n", now.tv_sec, now.tv_nsec, __rdtsc());
    printf("addresses %p %p %p %p %d\n", &now, malloc(1), malloc(1 << 20), chance, getpid());

    unsigned a, b, c, d;
    __cpuid(1, a, b, c, d);
    printf("core %u, rdrand %u\n", b >> 24, !!(c & bit_RDRND));
}

static void *set_flag_later(void *unused) {
    usleep(1000);
    flag = 1;
    return NULL;
}

static void spin(void) {
    pthread_t thread;
    pthread_create(&thread, NULL, set_flag_later, NULL);
    while (!flag) _mm_pause();
    chance();
}

// Counts in memory for many ticks, while its registers and flags repeat.
static void count_in_memory(void) {
    static long left = 256 * 120000000L;
    __asm__ volatile("1: subq $256, %0; jnz 1b" : "+m"(left));
}

static void poll_clock(void) {
    struct timespec start, now;
    clock_gettime(CLOCK_MONOTONIC, &start);
    do clock_gettime(CLOCK_MONOTONIC, &now);
    while ((now.tv_sec - start.tv_sec) * 1000000000 + now.tv_nsec - start.tv_nsec < 5000000);
}

static void use_memory(void) {
    for (;;) memset(mmap(NULL, 1 << 20, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0), 1, 1 << 20);
}

// Lets the kernel write 32 MiB, so that the program has hardly any ticks.
static void use_memory_in_calls(void) {
    char *pages = malloc(32 << 20);
    for (int page = 0; page < 8192; page++) syscall(SYS_time, pages + 4096 * page);
}

static void nest_handlers(int number) {
    static int depth;
    if (++depth < 70) raise(number);
}

static void catch_nested(int number) {
    sigaction(number, &(struct sigaction){.sa_handler = nest_handlers, .sa_flags = SA_NODEFER}, NULL);
}

static void flood(void) {
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);
    for (pid_t own = getpid();;) kill(own, SIGRTMIN);
}

// Uses 16 MiB of stack.
static int descend(int depth) {
    volatile char frame[4096] = {1};
    return depth == 4096 ? 0 : descend(depth + 1) + frame[0];
}

static void raise_stack_limit(void) {
    setrlimit(RLIMIT_STACK, &(struct rlimit){64 << 20, 64 << 20});
}

// Looks at the code to which it returns, as an unwinder does.
static void check_return(int number) {
    if (*(unsigned char *)__builtin_return_address(0) == 0xe9) puts("a jump has replaced the return");
}

static void handle_many_signals(void) {
    signal(SIGUSR2, check_return);
    for (int count = 0; count < 100; count++) raise(SIGUSR2);
    puts("handled");
}

int main(int count, char **arguments) {
    for (int index = 1; index < count; index++) {
        const char *name = arguments[index];
        if (!strcmp(name, "race")) race();
        if (!strcmp(name, "chance")) chance();
        if (!strcmp(name, "spin")) spin();
        if (!strcmp(name, "poll")) poll_clock();
        if (!strcmp(name, "sleep")) sleep(60);
        if (!strcmp(name, "memory")) use_memory();
        if (!strcmp(name, "memory in calls")) use_memory_in_calls();
        if (!strcmp(name, "count")) count_in_memory();
        if (!strcmp(name, "for ever")) nanosleep(&(struct timespec){LONG_MAX, 0}, NULL);
        if (!strcmp(name, "many calls"))
            for (int count = 0; count < 100; count++) getppid();
        if (!strcmp(name, "many signals")) handle_many_signals();
        if (!strcmp(name, "catch")) catch_nested(SIGTERM);
        if (!strcmp(name, "nest")) catch_nested(SIGUSR1), raise(SIGUSR1);
        if (!strcmp(name, "deep")) flag = descend(0);
        if (!strcmp(name, "deep with a higher limit")) raise_stack_limit(), flag = descend(0);
        if (!strcmp(name, "hang")) while (!flag) _mm_pause();
        if (!strcmp(name, "flood")) flood();
        if (!strcmp(name, "refused")) syscall(SYS_io_uring_setup, 0, 0);
        if (!strcmp(name, "fault")) *(volatile int *)NULL = 1;
        if (!strcmp(name, "abort")) abort();
    }
    return 0;
}
