// Starts as many idle threads as its first argument says, and makes as many cheap system calls as its second.

#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

static void *idle(void *unused) {
    sleep(1000);
    return NULL;
}

int main(int count, char **arguments) {
    for (long left = atol(arguments[1]); left > 0; left--) {
        pthread_t thread;
        if (pthread_create(&thread, NULL, idle, NULL)) return 2;
    }
    for (long left = atol(arguments[2]); left > 0; left--) {
        getppid();
    }
}
