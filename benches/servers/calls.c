// Starts as many idle threads as its first argument says, and makes as many cheap system calls as its second.
// Half of the threads sleep, and the others wait for a descriptor. Each call makes another descriptor ready.

#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

static void *idle(void *sleeps) {
    eventfd_t value;
    if (sleeps) sleep(1000);
    else eventfd_read(eventfd(0, 0), &value);
    return NULL;
}

int main(int count, char **arguments) {
    for (long left = atol(arguments[1]); left > 0; left--) {
        pthread_t thread;
        if (pthread_create(&thread, NULL, idle, (void *)(left % 2))) return 2;
    }

    int counter = eventfd(0, 0);
    for (long left = atol(arguments[2]); left > 0; left--) {
        eventfd_write(counter, 1);
    }
}
