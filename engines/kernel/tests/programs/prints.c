// Prints while it works or waits. The argument names the case.

#include "cases.h"
#include <pthread.h>
#include <sys/random.h>
#include <sys/uio.h>
#include <time.h>

static int is_loud, count;
static volatile int flag;
static struct { long thread, time, random; } events[60];

static long now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000000 + time.tv_nsec;
}

static void print(void) {
    if (!is_loud) return;
    MUST(write(1, "noise\n", 6));
    MUST(writev(2, (struct iovec[]){{"noi", 3}, {"se\n", 3}}, 2));
}

static void *work(void *thread) {
    for (int round = 0; round < 20; round++) {
        int index = __atomic_fetch_add(&count, 1, __ATOMIC_SEQ_CST);
        print();
        events[index].thread = (long)thread;
        for (int read = 0; read < 40; read++) events[index].time = now();
        print();
        MUST(getrandom(&events[index].random, sizeof(long), 0));
        if (round % 5 == 0) usleep(300);
    }
    return NULL;
}

static void *set_flag_later(void *unused) {
    usleep(2000);
    flag = 1;
    return NULL;
}

int main(int unused, char **arguments) {
    pthread_t threads[3];
    is_loud = strcmp(arguments[1], "mute");
    if (!strcmp(arguments[1], "wait")) {
        pthread_create(threads, NULL, set_flag_later, NULL);
        while (!flag) print();
        for (long end = now() + 2000000; now() < end;) print();
        return 0;
    }
    while (!strcmp(arguments[1], "hang")) MUST(write(1, "", 0));

    for (long index = 0; index < 3; index++) pthread_create(&threads[index], NULL, work, (void *)index);
    for (int index = 0; index < 3; index++) pthread_join(threads[index], NULL);
    for (int index = 0; index < count; index++) {
        printf("%ld %ld %ld\n", events[index].thread, events[index].time, events[index].random);
    }
}
