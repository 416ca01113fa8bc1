// What the programs for descriptors and sockets share: ways to wait, and to act while the first thread waits.

#include "cases.h"
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/uio.h>
#include <sys/wait.h>

static char buffer[1 << 20];
static volatile sig_atomic_t signals;

static inline void count_signal(int number) { signals++; }

static inline void catch_signal(int number, int flags) {
    signals = 0;
    MUST(sigaction(number, &(struct sigaction){.sa_handler = count_signal, .sa_flags = flags}, NULL));
}

// Returns what a descriptor is ready for now.
static inline int ready(int fd) {
    struct pollfd request = {fd, POLLIN | POLLOUT | POLLRDHUP};
    MUST(poll(&request, 1, 0));
    return request.revents;
}

// Does the same when it has one of some events.
static inline int await(int fd, int events) {
    MUST(poll(&(struct pollfd){fd, events}, 1, 10000));
    return ready(fd);
}

static inline int unread(int fd) {
    int count;
    return ioctl(fd, FIONREAD, &count) ?: count;
}

static inline void stop_blocking(int fd) { MUST(ioctl(fd, FIONBIO, &(int){1})); }

// Writes to a descriptor that does not block until it is full, and returns the last result.
static inline long fill(int fd) {
    long count;
    while ((count = write(fd, buffer, 65536)) > 0) {
    }
    return count;
}

static inline int watch(int epoll, int operation, int fd, unsigned events) {
    return epoll_ctl(epoll, operation, fd, &(struct epoll_event){events, {.fd = fd}});
}

// Returns the events of the only descriptor that an epoll reports, or 0.
static inline int next_events(int epoll, int millis) {
    struct epoll_event event = {0};
    return epoll_wait(epoll, &event, 1, millis) == -1 ? -1 : (int)event.events;
}

static inline pthread_t start(void *(*work)(void *), long argument) {
    pthread_t thread;
    pthread_create(&thread, NULL, work, (void *)argument);
    return thread;
}

static inline long join(pthread_t thread) {
    void *result;
    pthread_join(thread, &result);
    return (long)result;
}

static inline void *write_later(void *fd) {
    usleep(2000);
    return (void *)write((long)fd, "later", 5);
}

// Reads up to the end, and returns the number of bytes.
static inline void *drain(void *fd) {
    static char drained[65536];
    long total = 0;
    for (long count; (count = MUST(read((long)fd, drained, sizeof drained)));) {
        total += count;
    }
    return (void *)total;
}
