// Polls with a timeout of zero. Prints how many milliseconds a short series takes, how many a long one with
// work between the polls takes, and how many polls without work fit into a second.

#include <poll.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

static long millis(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

int main(void) {
    long start = millis();
    for (int round = 0; round < 60; round++) poll(NULL, 0, 0);
    long few = millis() - start;

    start = millis();
    for (int round = 0; round < 1000; round++) getppid(), poll(NULL, 0, 0);
    long with_work = millis() - start;

    // The limit ends the loop soon even if no poll waits.
    long polls = 0;
    for (start = millis(); millis() - start < 1000 && polls < 5000; polls++) poll(NULL, 0, 0);

    printf("%ld\n%ld\n%ld\n", few, with_work, polls);
}
