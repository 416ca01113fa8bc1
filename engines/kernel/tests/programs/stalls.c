// Has stacks and races: each argument names one case. A test finds a line by the comment at its end.

#define _GNU_SOURCE
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define FUNCTION __attribute__((noinline)) static

static volatile long counter;
static volatile int flag;
static int *volatile nowhere;
static void (*volatile no_function)(void);
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

__attribute__((always_inline)) static inline void store(int *target) {
    *target = 1; // store
}

FUNCTION void fault(void) {
    store(nowhere); // fault
}

FUNCTION void give_up(int signal) {
    abort(); // give_up
}

FUNCTION void *increment(void *unused) {
    long seen = counter;
    counter = seen + 1; // increment
    return NULL;
}

FUNCTION void race(void) {
    pthread_t threads[2];
    for (int index = 0; index < 2; index++) pthread_create(&threads[index], NULL, increment, NULL);
    for (int index = 0; index < 2; index++) pthread_join(threads[index], NULL);
    dprintf(1, "counter %ld\n", counter);
}

// Prints the milliseconds since the first time.
FUNCTION void show_time(void) {
    static long first;
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    long micros = now.tv_sec * 1000000 + now.tv_nsec / 1000;
    if (first == 0) first = micros;
    dprintf(1, "%ld ms\n", (micros - first) / 1000); // show_time
}

FUNCTION void tick(void) {
    for (int round = 0; round < 3; round++) {
        show_time(); // tick
    }
}

FUNCTION void count(void) {
    for (int round = 0; round < 1000000; round++) {
        counter += 1; // count
    }
}

// Each line begins with an instruction that the kernel executes.
FUNCTION void emulated(void) {
    __asm__ volatile("rdtsc" ::: "rax", "rdx"); // rdtsc
    __asm__ volatile("mov $1, %%eax" ::: "rax", "rbx");
    __asm__ volatile("cpuid" ::: "rax", "rbx", "rcx", "rdx"); // cpuid
}

FUNCTION void *set_flag(void *unused) {
    usleep(100);
    flag = 1;
    return NULL;
}

FUNCTION void spin(void) {
    pthread_t thread;
    pthread_create(&thread, NULL, set_flag, NULL);
    while (!flag) {
        __builtin_ia32_pause(); // spin
    }
    pthread_join(thread, NULL);
}

FUNCTION void race_in_child(void) {
    int status;
    if (fork() == 0) {
        race();
        _exit(0);
    }
    wait(&status);
    dprintf(1, "status %d\n", status);
}

FUNCTION void *lock(void *unused) {
    pthread_mutex_lock(&mutex); // lock
    return NULL;
}

FUNCTION void deadlock(void) {
    pthread_t thread;
    lock(NULL);
    pthread_create(&thread, NULL, lock, NULL);
    pause(); // deadlock
}

int main(int argument_count, char **arguments) {
    for (int index = 1; index < argument_count; index++) {
        const char *name = arguments[index];
        if (!strcmp(name, "handle")) signal(SIGSEGV, give_up);
        if (!strcmp(name, "fault")) fault(); // main
        if (!strcmp(name, "jump")) no_function(); // jump
        if (!strcmp(name, "trap")) __asm__("int3");
        if (!strcmp(name, "race")) race();
        if (!strcmp(name, "tick")) tick();
        if (!strcmp(name, "count")) count();
        if (!strcmp(name, "emulated")) emulated();
        if (!strcmp(name, "spin")) spin();
        if (!strcmp(name, "child")) race_in_child();
        if (!strcmp(name, "deadlock")) deadlock();
        if (!strcmp(name, "sleep")) sleep(1);
    }
    return 0;
}
