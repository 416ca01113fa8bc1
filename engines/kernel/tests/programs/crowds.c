// Many descriptors at once: the kernel keeps indexes and counts for them, which no program may notice.

#include "waits.h"
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/signalfd.h>
#include <sys/statfs.h>

#define CROWD 60

// Returns an epoll that watches a crowd of counters, of which every third is not ready.
static int watch_crowd(unsigned mode) {
    int epoll = MUST(epoll_create1(0));
    for (int index = 0; index < CROWD; index++) {
        int counter = MUST(eventfd(1, 0));
        MUST(watch(epoll, EPOLL_CTL_ADD, counter, EPOLLIN | mode));
        if (index % 3 == 0) MUST(read(counter, buffer, 8));
    }
    return epoll;
}

// Returns the number of descriptors that some waits report exactly once, or with `repeats` at least once.
static int reported(int epoll, int waits, int capacity, int repeats) {
    int counts[1024] = {0}, total = 0;
    struct epoll_event events[CROWD];
    while (waits--) {
        int count = MUST(epoll_wait(epoll, events, capacity, 0));
        for (int index = 0; index < count; index++) counts[events[index].data.fd]++;
    }
    for (int fd = 0; fd < 1024; fd++) total += counts[fd] == 1 || (repeats && counts[fd]);
    return total;
}

static void more_events_than_room(void) {
    int level = watch_crowd(0);
    SHOW(reported(level, 2, 20, 0));
    SHOW(ready(level));
    SHOW(reported(level, 1, CROWD, 0));
    SHOW(reported(level, 600, 3, 1));

    int edge = watch_crowd(EPOLLET);
    SHOW(reported(edge, 6, 7, 0));
    SHOW(ready(edge));
}

static sigset_t *only(int signal) {
    static sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, signal);
    return &set;
}

static void signal_readers(void) {
    int epoll = MUST(epoll_create1(0)), readers[CROWD];
    int numbers[] = {SIGUSR1, SIGHUP, SIGRTMAX};
    for (int index = 0; index < CROWD; index++) {
        MUST(sigprocmask(SIG_BLOCK, only(numbers[index % 3]), NULL));
        readers[index] = MUST(signalfd(-1, only(numbers[index % 3]), SFD_NONBLOCK));
        MUST(watch(epoll, EPOLL_CTL_ADD, readers[index], EPOLLIN | EPOLLET));
    }

    // A signal that one reader has taken is a new edge for all of them when it comes again.
    for (int index = 0; index < 6; index++) {
        raise(numbers[index / 2]);
        SHOW(reported(epoll, 2, CROWD, 0));
        MUST(read(readers[index / 2], buffer, sizeof(struct signalfd_siginfo)));
    }

    MUST(close(readers[0]));
    MUST(signalfd(readers[3], only(SIGUSR2), 0));
    raise(SIGUSR1);
    SHOW(reported(epoll, 1, CROWD, 0));

    int other = MUST(epoll_create1(0));
    MUST(watch(other, EPOLL_CTL_ADD, readers[1], EPOLLIN));
    SHOW(next_events(other, 0));
    MUST(signalfd(readers[1], only(SIGUSR1), 0));
    SHOW(next_events(other, 0));
}

static int create(const char *path, int mebibytes) {
    int file = MUST(open(path, O_RDWR | O_CREAT, 0600));
    while (mebibytes--) MUST(write(file, buffer, 1 << 20));
    return file;
}

static long used_mebibytes(void) {
    struct statfs space;
    MUST(statfs("/dev/shm", &space));
    return (space.f_blocks - space.f_bfree) * space.f_bsize >> 20;
}

// Is only for a simulated machine, where no other program uses the memory. It leaves a removed file open.
static void free_memory(void) {
    SHOW(used_mebibytes());
    int first = create("/dev/shm/a", 2), second = create("/dev/shm/a", 0);
    MUST(unlink("/dev/shm/a") ?: close(first));
    SHOW(used_mebibytes());
    SHOW(ftruncate(second, 1 << 20) ?: used_mebibytes());
    SHOW(close(second) ?: used_mebibytes());

    MUST(close(create("/dev/shm/a", 1)) ?: close(create("/dev/shm/b", 2)));
    SHOW(rename("/dev/shm/a", "/dev/shm/b") ?: used_mebibytes());
    SHOW(link("/dev/shm/b", "/dev/shm/c") ?: unlink("/dev/shm/b") ?: used_mebibytes());
    SHOW(unlink("/dev/shm/c") ?: used_mebibytes());

    int unnamed = MUST(memfd_create("a", 0));
    MUST(write(unnamed, buffer, 1 << 20));
    SHOW(close(unnamed) ?: used_mebibytes());
    create("/dev/shm/a", 1);
    SHOW(unlink("/dev/shm/a") ?: used_mebibytes());
    pause();
}

// Writes more than the disk's limit. Many files are open, so the removed ones are rarely freed.
static void free_disk(void) {
    char name[16];
    for (int index = 0; index < 300; index++) {
        sprintf(name, "%d", index);
        create(name, 0);
    }
    int kept = create("kept", 0);
    MUST(write(kept, "kept", 4));
    MUST(unlink("kept"));

    for (int round = 0; round < 10; round++) {
        MUST(close(create("new", 8)) ?: round % 2 ? rename("new", "old") : unlink("new"));
    }
    SHOW(pread(kept, buffer, 9, 0));
}

int main(int count, char **arguments) {
    if (count > 1) return !strcmp(arguments[1], "memory") ? free_memory() : free_disk(), 0;
    more_events_than_room();
    signal_readers();
}
