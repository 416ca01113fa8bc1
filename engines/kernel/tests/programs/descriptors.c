// Descriptors, pipes, notifiers and polling.

#include "waits.h"
#include <sys/eventfd.h>
#include <sys/select.h>
#include <sys/sendfile.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>

static int in, out;

// Closes all but the standard streams, and opens a pipe.
static void begin(int flags) {
    int ends[2];
    MUST(syscall(SYS_close_range, 3, ~0U, 0));
    MUST(pipe2(ends, flags));
    in = ends[0];
    out = ends[1];
}

// Sends SIGALRM every two milliseconds, or no longer.
static void interrupt(int is_on) {
    struct timeval period = {0, is_on ? 2000 : 0};
    MUST(setitimer(ITIMER_REAL, &(struct itimerval){period, period}, NULL));
}

static void tables(void) {
    begin(O_CLOEXEC);
    SHOW(in);
    SHOW(dup(in));
    SHOW(fcntl(in, F_GETFD));
    SHOW(fcntl(5, F_GETFD));
    SHOW(fcntl(in, F_DUPFD_CLOEXEC, 20));
    SHOW(fcntl(in, F_DUPFD, 20));
    SHOW(fcntl(in, F_DUPFD, -1));
    SHOW(dup2(out, 20));
    SHOW(fcntl(20, F_GETFD));
    SHOW(fcntl(20, F_GETFL));
    SHOW(dup2(in, in));
    SHOW(dup2(99, 20));
    SHOW(dup2(in, -1));
    SHOW(dup3(in, in, 0));
    SHOW(dup3(in, 6, O_CLOEXEC));
    SHOW(ioctl(6, FIONCLEX) ?: fcntl(6, F_GETFD));

    SHOW(fcntl(5, F_SETFL, O_NONBLOCK | O_RDWR));
    SHOW(fcntl(in, F_GETFL));
    SHOW(close(5));
    SHOW(close(5));
    SHOW(dup(in));
    SHOW(syscall(SYS_close_range, 20, 30, 4) ?: fcntl(21, F_GETFD));
    SHOW(syscall(SYS_close_range, 30, 20, 0));
    SHOW(isatty(in));
}

static void children(void) {
    begin(0);
    MUST(dup3(out, 8, O_CLOEXEC));
    MUST(dup2(out, 9));
    if (MUST(fork()) == 0) {
        execl("/bin/sh", "sh", "-c", "exec 2>/dev/null; echo kept >&9; echo lost >&8; echo again >/dev/fd/9", NULL);
    }
    MUST(syscall(SYS_close_range, out, ~0U, 0));
    SHOW(drain((void *)(long)in));
    MUST(wait(NULL));
}

static void pipes(void) {
    begin(O_NONBLOCK);
    struct stat status;
    SHOW(fstat(in, &status) ?: status.st_mode);
    SHOW(lseek(in, 0, SEEK_SET));
    SHOW(read(in, buffer, 1));
    SHOW(read(in, buffer, 0));
    SHOW(read(out, buffer, 1));
    SHOW(write(in, "a", 1));
    SHOW(writev(out, (struct iovec[]){{"ab", 2}, {NULL, 0}, {"cde", 3}}, 3));
    SHOW(unread(in));
    SHOW(syscall(SYS_read, in, 1, 1));
    SHOW(readv(in, (struct iovec[]){{buffer + 2, 3}, {buffer, 9}}, 2));
    SHOW_TEXT(buffer);
    SHOW(syscall(SYS_readv, in, buffer, 1025));

    SHOW(fcntl(in, F_GETPIPE_SZ));
    SHOW(write(out, buffer, 100000));
    SHOW(ready(out));
    SHOW(fcntl(in, F_SETPIPE_SZ, 4096));
    SHOW(read(in, buffer, 100));
    SHOW(write(out, buffer, 4096));
    SHOW(read(in, buffer, 100000));
    SHOW(fcntl(in, F_SETPIPE_SZ, 5000));

    MUST(write(out, "a", 1));
    MUST(close(out));
    SHOW(ready(in));
    SHOW(read(in, buffer, 9));
    SHOW(read(in, buffer, 9));
    SHOW(ready(in));

    begin(0);
    catch_signal(SIGPIPE, 0);
    MUST(close(in));
    SHOW(ready(out));
    SHOW(write(out, "a", 1));
    SHOW(signals);
}

static void blocking(void) {
    begin(0);
    pthread_t thread = start(drain, in);
    SHOW(write(out, buffer, sizeof buffer));
    MUST(close(out));
    SHOW(join(thread));

    begin(0);
    catch_signal(SIGALRM, 0);
    interrupt(1);
    SHOW(read(in, buffer, 9));
    SHOW(write(out, buffer, 100000));
    MUST(read(in, buffer, 100000));
    catch_signal(SIGALRM, SA_RESTART);
    SHOW(poll(&(struct pollfd){in, POLLIN}, 1, -1));
    SHOW(next_events(epoll_create(1), -1));
    thread = start(write_later, out);
    SHOW(read(in, buffer, 9));
    interrupt(0);
    join(thread);
}

static void counters(void) {
    begin(0);
    eventfd_t value;
    int counter = MUST(eventfd(2, EFD_NONBLOCK));
    SHOW(eventfd_write(counter, 3));
    SHOW(read(counter, &value, 4));
    SHOW(eventfd_read(counter, &value) ?: value);
    SHOW(eventfd_read(counter, &value));
    SHOW(ready(counter));
    SHOW(eventfd_write(counter, -1));
    SHOW(eventfd_write(counter, -2));
    SHOW(eventfd_write(counter, 1));
    SHOW(ready(counter));

    int semaphore = MUST(eventfd(2, EFD_SEMAPHORE));
    SHOW(eventfd_read(semaphore, &value) ?: value);
    SHOW(ready(semaphore));
    SHOW(eventfd(0, 2));
}

static void timers(void) {
    begin(0);
    eventfd_t count;
    struct itimerspec left;
    int timer = MUST(timerfd_create(CLOCK_MONOTONIC, 0));
    MUST(timerfd_settime(timer, 0, &(struct itimerspec){{7, 0}, {100, 500000000}}, NULL));
    SHOW(ready(timer));
    SHOW(timerfd_settime(timer, 0, &(struct itimerspec){{0, 0}, {0, 1000000}}, &left) ?: left.it_interval.tv_sec);
    SHOW(eventfd_read(timer, &count) ?: count);
    SHOW(timerfd_gettime(timer, &left) ?: left.it_value.tv_nsec);
    SHOW(timerfd_gettime(in, &left));
    SHOW(eventfd_write(timer, 1));

    int epoll = MUST(epoll_create1(0));
    MUST(watch(epoll, EPOLL_CTL_ADD, timer, EPOLLIN | EPOLLET));
    MUST(timerfd_settime(timer, 0, &(struct itimerspec){{0, 1000000}, {0, 1000000}}, NULL));
    SHOW(next_events(epoll, -1));
    SHOW(next_events(epoll, 4));
    SHOW(eventfd_read(timer, &count) ?: (count >= 4));
    SHOW(next_events(epoll, -1));

    // A time of zero disarms the timer.
    MUST(timerfd_settime(timer, 0, &(struct itimerspec){{0, 0}, {0, 0}}, NULL));
    SHOW(next_events(epoll, 4));

    int wall = MUST(timerfd_create(CLOCK_REALTIME, TFD_NONBLOCK));
    SHOW(eventfd_read(wall, &count));
    MUST(timerfd_settime(wall, TFD_TIMER_ABSTIME, &(struct itimerspec){{0, 0}, {1, 0}}, NULL));
    SHOW(await(wall, POLLIN));

    // The periods count from a time in the past.
    struct timespec now;
    usleep(60000);
    MUST(clock_gettime(CLOCK_REALTIME, &now));
    long past = now.tv_sec * 1000000000 + now.tv_nsec - 50000000;
    struct itimerspec since_then = {{0, 10000000}, {past / 1000000000, past % 1000000000}};
    MUST(timerfd_settime(wall, TFD_TIMER_ABSTIME, &since_then, NULL));
    SHOW(await(wall, POLLIN));
    SHOW(eventfd_read(wall, &count) ?: (count >= 6));
}

static void signal_readers(void) {
    begin(0);
    sigset_t set, none;
    sigemptyset(&none);
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    sigaddset(&set, SIGCHLD);
    MUST(sigprocmask(SIG_BLOCK, &set, NULL));

    struct signalfd_siginfo info;
    int reader = MUST(signalfd(-1, &set, SFD_NONBLOCK));
    int epoll = MUST(epoll_create1(0));
    MUST(watch(epoll, EPOLL_CTL_ADD, reader, EPOLLIN));
    SHOW(read(reader, &info, sizeof info));
    MUST(sigqueue(getpid(), SIGUSR1, (union sigval){42}));
    SHOW(next_events(epoll, -1));
    SHOW(read(reader, &info, 8));
    SHOW(read(reader, &info, sizeof info));
    SHOW(info.ssi_signo * 100 + info.ssi_int);
    SHOW(info.ssi_pid == getpid() && info.ssi_uid == getuid() && info.ssi_code == SI_QUEUE);

    if (MUST(fork()) == 0) {
        _exit(7);
    }
    SHOW(next_events(epoll, -1));
    MUST(read(reader, &info, sizeof info));
    SHOW(info.ssi_pid == wait(NULL) ? info.ssi_status : 0);
    SHOW(signalfd(in, &set, 0));

    catch_signal(SIGUSR1, 0);
    MUST(close(reader));
    raise(SIGUSR1);
    SHOW(ppoll(NULL, 0, NULL, &none));
    raise(SIGUSR1);
    SHOW(pselect(0, NULL, NULL, NULL, NULL, &none));
    raise(SIGUSR1);
    SHOW(epoll_pwait(epoll, (void *)buffer, 1, -1, &none));
    raise(SIGUSR1);
    SHOW(signals);
}

static void polls(void) {
    begin(0);
    struct pollfd requests[] = {{in, POLLIN, 77}, {out, POLLOUT}, {-1, POLLIN, 77}, {50, POLLIN}};
    SHOW(poll(requests, 4, -1));
    for (int index = 0; index < 4; index++) {
        SHOW(requests[index].revents);
    }
    SHOW(poll(requests, 1, 2));
    SHOW(ppoll(requests, 1, &(struct timespec){0, -1}, NULL));
    SHOW(ready(MUST(open("file", O_CREAT | O_RDONLY, 0600))));

    fd_set readers, writers;
    struct timeval timeout = {0, 2000};
    FD_ZERO(&readers);
    FD_SET(in, &readers);
    SHOW(syscall(SYS_select, in + 1, &readers, NULL, NULL, &timeout));
    SHOW(FD_ISSET(in, &readers) + timeout.tv_usec);

    pthread_t thread = start(write_later, out);
    timeout.tv_sec = 100;
    FD_SET(in, &readers);
    SHOW(select(in + 1, &readers, NULL, NULL, &timeout));
    SHOW(timeout.tv_sec > 50 && timeout.tv_sec < 100);
    join(thread);

    FD_SET(out, &readers);
    writers = readers;
    SHOW(select(out + 1, &readers, &writers, NULL, NULL));
    SHOW(FD_ISSET(in, &readers) && FD_ISSET(out, &writers));
    // Linux reads no more of a set than its table has room for.
    memset(buffer, 0xff, 1024);
    memset(buffer, 0, 128);
    FD_SET(in, (fd_set *)buffer);
    SHOW(select(8192, (fd_set *)buffer, NULL, NULL, NULL));
    FD_SET(10, &readers);
    SHOW(select(11, &readers, NULL, NULL, NULL));
}

static void epolls(void) {
    begin(O_NONBLOCK);
    int epoll = MUST(epoll_create1(EPOLL_CLOEXEC));
    SHOW(epoll_create(0));
    SHOW(watch(epoll, EPOLL_CTL_MOD, in, EPOLLIN));
    SHOW(watch(epoll, EPOLL_CTL_ADD, in, EPOLLIN));
    SHOW(watch(epoll, EPOLL_CTL_ADD, in, EPOLLIN));
    SHOW(watch(epoll, EPOLL_CTL_ADD, epoll, EPOLLIN));
    SHOW(watch(in, EPOLL_CTL_ADD, out, EPOLLIN));
    SHOW(watch(epoll, EPOLL_CTL_ADD, MUST(open("file", O_RDONLY)), EPOLLIN));
    SHOW(epoll_wait(epoll, (void *)buffer, 0, 0));
    SHOW(syscall(SYS_epoll_pwait2, epoll, buffer, 1, &(struct timespec){0, 1000}, NULL, 8));

    pthread_t thread = start(write_later, out);
    SHOW(next_events(epoll, -1));
    SHOW(next_events(epoll, 0));
    join(thread);

    MUST(watch(epoll, EPOLL_CTL_MOD, in, EPOLLIN | EPOLLET));
    SHOW(next_events(epoll, 0));
    SHOW(next_events(epoll, 0));
    MUST(write(out, "a", 1));
    SHOW(next_events(epoll, 0));

    MUST(watch(epoll, EPOLL_CTL_MOD, in, EPOLLIN | EPOLLONESHOT));
    SHOW(next_events(epoll, 0));
    MUST(write(out, "a", 1));
    SHOW(next_events(epoll, 0));

    // An interest lasts as long as its description.
    MUST(watch(epoll, EPOLL_CTL_MOD, in, EPOLLIN));
    int copy = MUST(dup(in));
    MUST(close(in));
    SHOW(next_events(epoll, 0));
    MUST(close(copy));
    SHOW(next_events(epoll, 0));
    MUST(watch(epoll, EPOLL_CTL_ADD, out, 0));
    SHOW(next_events(epoll, 0));
    SHOW(epoll_ctl(epoll, EPOLL_CTL_DEL, out, NULL) ?: next_events(epoll, 0));
}

static void edges(void) {
    begin(O_NONBLOCK);
    int epoll = MUST(epoll_create1(0));
    fill(out);
    MUST(watch(epoll, EPOLL_CTL_ADD, out, EPOLLOUT | EPOLLET));
    SHOW(next_events(epoll, 0));
    MUST(read(in, buffer, 8192));
    SHOW(next_events(epoll, 0));
    MUST(read(in, buffer, 8192));
    SHOW(next_events(epoll, 0));

    // Each write is an edge, also if the counter is never read.
    for (int index = 0; index < 3; index++) {
        int counter = MUST(eventfd(1, 0));
        MUST(watch(epoll, EPOLL_CTL_ADD, counter, EPOLLIN | EPOLLET));
    }
    SHOW(epoll_wait(epoll, (void *)buffer, 2, 0));
    SHOW(epoll_wait(epoll, (void *)buffer, 2, 0));
    MUST(eventfd_write(epoll + 1, 1));
    SHOW(epoll_wait(epoll, (void *)buffer, 2, 0));
}

static void nests(void) {
    begin(0);
    int chain[6];
    for (int index = 0; index < 6; index++) {
        chain[index] = MUST(epoll_create1(0));
        SHOW(watch(chain[index], EPOLL_CTL_ADD, index ? chain[index - 1] : in, EPOLLIN));
    }
    SHOW(watch(chain[0], EPOLL_CTL_ADD, chain[1], EPOLLIN));
    SHOW(ready(chain[4]));

    pthread_t thread = start(write_later, out);
    SHOW(next_events(chain[4], -1));
    SHOW(ready(chain[4]));
    MUST(read(in, buffer, 9));
    SHOW(next_events(chain[4], 0));
    join(thread);
}

// `sendfile` to a socket that blocks returns only at its count, or at the end of the file.
static void sending_files(void) {
    int file = MUST(open("sent", O_RDWR | O_CREAT, 0600));
    MUST(ftruncate(file, 600000));
    int sockets[2];
    MUST(socketpair(AF_UNIX, SOCK_STREAM, 0, sockets));
    pthread_t reader = start(drain, sockets[0]);
    SHOW(sendfile(sockets[1], file, NULL, 500000));
    off_t offset = 100;
    SHOW(sendfile(sockets[1], file, &offset, 1000000));
    SHOW(offset);
    SHOW(lseek(file, 0, SEEK_CUR));
    MUST(close(sockets[1]));
    SHOW(join(reader));
}

int main(void) {
    tables();
    children();
    pipes();
    blocking();
    counters();
    timers();
    signal_readers();
    polls();
    epolls();
    edges();
    nests();
    sending_files();
}
