// Keeps as many descriptors of each kind open as its first argument says. It then repeats each group of
// calls as often as its second argument says, and prints the name of the group.

#define _GNU_SOURCE
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define MUST(code) must(#code, (long)(code))
#define COUNT(array) (int)(sizeof array / sizeof *array)
#define PAIRS_MAX 2500

static long must(const char *code, long result) {
    if (result == -1) {
        perror(code);
        exit(1);
    }
    return result;
}

// No descriptor of `idle` is ready, and all of `busy` are.
static int idle, busy, listener, file;
static struct sockaddr_in server;
static char byte;

static void watch(int epoll, int operation, int fd, unsigned events) {
    MUST(epoll_ctl(epoll, operation, fd, &(struct epoll_event){events}));
}

static int open_file(void) { return MUST(open("file", O_RDWR | O_CREAT, 0600)); }

static int open_locked_memory(void) {
    int fd = MUST(memfd_create("crowd", 0));
    MUST(flock(fd, LOCK_EX));
    MUST(write(fd, &byte, 1));
    return fd;
}

static int open_counter(void) {
    int fd = MUST(eventfd(0, 0));
    watch(busy, EPOLL_CTL_ADD, fd, EPOLLOUT);
    return fd;
}

static int open_timer(void) {
    int fd = MUST(timerfd_create(CLOCK_MONOTONIC, 0));
    MUST(timerfd_settime(fd, 0, &(struct itimerspec){.it_value = {1000}}, NULL));
    return fd;
}

static int open_signal_reader(void) {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    return MUST(signalfd(-1, &set, 0));
}

static int open_epoll(void) { return MUST(epoll_create1(0)); }

static int open_udp(void) {
    int fd = MUST(socket(AF_INET, SOCK_DGRAM, 0));
    MUST(bind(fd, &(struct sockaddr){AF_INET}, sizeof(struct sockaddr_in)));
    return fd;
}

static void open_pipe(int *pair) { MUST(pipe(pair)); }

static void open_unix(int *pair) {
    MUST(socketpair(AF_UNIX, SOCK_STREAM, 0, pair));
    MUST(bind(pair[0], &(struct sockaddr){AF_UNIX}, sizeof(sa_family_t)));
}

static void open_tcp(int *pair) {
    pair[0] = MUST(socket(AF_INET, SOCK_STREAM, 0));
    MUST(connect(pair[0], (void *)&server, sizeof server));
    pair[1] = MUST(accept(listener, NULL, NULL));
}

// Each kind opens one descriptor or two at a time.
static struct kind {
    const char *calls;
    int (*open_one)(void);
    void (*open_two)(int *);
    int is_watched;
    int pairs[PAIRS_MAX][2];
} kinds[] = {
    {"pipe, epoll_ctl, close", NULL, open_pipe, 1},
    {"socketpair, bind, epoll_ctl, close", NULL, open_unix, 1},
    {"TCP: connect, accept, epoll_ctl, close", NULL, open_tcp, 1},
    {"UDP: socket, bind, epoll_ctl, close", open_udp, NULL, 1},
    {"open, close", open_file},
    {"memfd_create, flock, write, close", open_locked_memory},
    {"eventfd, epoll_ctl, close", open_counter, NULL, 1},
    {"timerfd, epoll_ctl, close", open_timer, NULL, 1},
    {"signalfd, epoll_ctl, close", open_signal_reader, NULL, 1},
    {"epoll_create, epoll_ctl, close", open_epoll, NULL, 1},
};

static void open_pair(struct kind *kind, int *pair) {
    if (kind->open_two) {
        kind->open_two(pair);
    } else {
        pair[0] = kind->open_one();
        pair[1] = kind->open_one();
    }
    if (kind->is_watched) {
        watch(idle, EPOLL_CTL_ADD, pair[0], EPOLLIN);
    }
}

static void pass_byte(int *pair) {
    MUST(write(pair[1], &byte, 1));
    MUST(read(pair[0], &byte, 1));
}

static void use_pipe(void) { pass_byte(kinds[0].pairs[0]); }

static void use_unix(void) { pass_byte(kinds[1].pairs[0]); }

static void use_tcp(void) { pass_byte(kinds[2].pairs[0]); }

static void use_udp(void) {
    int *pair = kinds[3].pairs[0];
    struct sockaddr_in address;
    MUST(getsockname(pair[0], (void *)&address, &(socklen_t){sizeof address}));
    address.sin_addr = server.sin_addr;
    MUST(sendto(pair[1], &byte, 1, 0, (void *)&address, sizeof address));
    MUST(read(pair[0], &byte, 1));
}

static void use_file(void) {
    MUST(pwrite(file, &byte, 1, 0));
    MUST(fsync(file));
    MUST(pread(file, &byte, 1, 0));
}

static void remove_file(void) {
    MUST(close(MUST(creat("removed", 0600))));
    MUST(unlink("removed"));
    sync();
}

static void remove_watched_file(void) {
    int watches = MUST(inotify_init1(0));
    MUST(close(MUST(creat("watched", 0600))));
    MUST(inotify_add_watch(watches, "watched", IN_DELETE_SELF));
    MUST(unlink("watched"));
    MUST(close(watches));
    sync();
}

static void lock_file(void) {
    MUST(fcntl(file, F_SETLK, &(struct flock){F_WRLCK}));
    MUST(fcntl(file, F_SETLK, &(struct flock){F_UNLCK}));
}

static void map_file(void) { MUST(munmap((void *)MUST(mmap(NULL, 1, PROT_READ, MAP_SHARED, file, 0)), 1)); }

static void duplicate(void) { MUST(close(MUST(dup(file)))); }

static void poll_one(void) { MUST(poll(&(struct pollfd){busy, POLLIN}, 1, 0)); }

static void wait_for_none(void) { MUST(epoll_wait(idle, &(struct epoll_event){0}, 1, 0)); }

static void wait_for_one(void) { MUST(epoll_wait(busy, &(struct epoll_event){0}, 1, 0)); }

static const struct {
    const char *calls;
    void (*make)(void);
} uses[] = {
    {"pipe: write, read", use_pipe},
    {"Unix socket: write, read", use_unix},
    {"TCP: write, read", use_tcp},
    {"UDP: sendto, read", use_udp},
    {"file: pwrite, fsync, pread", use_file},
    {"creat, close, unlink, sync", remove_file},
    {"inotify: watch, unlink", remove_watched_file},
    {"fcntl: lock, unlock", lock_file},
    {"mmap, munmap", map_file},
    {"dup, close", duplicate},
    {"poll of an epoll, all ready", poll_one},
    {"epoll_wait, none ready", wait_for_none},
    {"epoll_wait for one, all ready", wait_for_one},
};

// The sleep lets Seaworthy pass on the line before the next group begins.
static void report(const char *calls) {
    dprintf(1, "%s\n", calls);
    usleep(200000);
}

int main(int count, char **arguments) {
    int kept = atoi(arguments[1]) / 2;
    int rounds = atoi(arguments[2]);
    if (kept < 1 || kept > PAIRS_MAX) {
        return 2;
    }

    idle = open_epoll();
    busy = open_epoll();
    file = open_file();
    listener = MUST(socket(AF_INET, SOCK_STREAM, 0));
    server = (struct sockaddr_in){AF_INET, htons(8000), {htonl(INADDR_LOOPBACK)}};
    MUST(bind(listener, (void *)&server, sizeof server));
    MUST(listen(listener, 8));
    for (int index = 0; index < kept; index++) {
        for (struct kind *kind = kinds; kind < kinds + COUNT(kinds); kind++) {
            open_pair(kind, kind->pairs[index]);
        }
    }
    report("begin");

    // A round replaces the oldest pair, which would move all others in a sorted vector.
    for (struct kind *kind = kinds; kind < kinds + COUNT(kinds); kind++) {
        for (int round = 0; round < rounds; round++) {
            int *pair = kind->pairs[round % kept];
            MUST(close(pair[0]));
            MUST(close(pair[1]));
            open_pair(kind, pair);
        }
        report(kind->calls);
    }
    for (int index = 0; index < COUNT(uses); index++) {
        for (int round = 0; round < rounds; round++) {
            uses[index].make();
        }
        report(uses[index].calls);
    }

    // The benchmark must read the time of the last group before Seaworthy ends.
    for (;;) {
        report("end");
    }
}
