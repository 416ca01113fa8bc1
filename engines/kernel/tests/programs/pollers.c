// Prints how many cores it may use, and how many milliseconds each of four series of 100 waits takes.

#define _GNU_SOURCE
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

static long millis(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static void sleep_briefly(void) { usleep(1000); }

static void poll_nothing(void) { poll(NULL, 0, 1); }

static void sleep_and_work(void) { getppid(), usleep(1000); }

static void sleep_long(void) { usleep(20000); }

static void ignore(int number) {}

// Returns whether any of many interrupted sleeps has more time left than it has asked for.
static int gains_time(void) {
    signal(SIGALRM, ignore);
    ualarm(25000, 25000);
    for (int round = 0; round < 100; round++) {
        struct timespec asked = {0, 1000000}, left = {0};
        if (nanosleep(&asked, &left) && left.tv_nsec > asked.tv_nsec) return 1;
    }
    return 0;
}

int main(void) {
    cpu_set_t cores;
    sched_getaffinity(0, sizeof cores, &cores);
    printf("%d\n", CPU_COUNT(&cores));

    void (*waits[])(void) = {sleep_briefly, poll_nothing, sleep_and_work, sleep_long};
    for (int index = 0; index < 4; index++) {
        getppid();
        long start = millis();
        for (int round = 0; round < 100; round++) waits[index]();
        // Each wait ends up to 0.1 ms late.
        printf("%ld\n", (millis() - start) / 20 * 20);
    }
    if (gains_time()) puts("a sleep has gained time");
}
