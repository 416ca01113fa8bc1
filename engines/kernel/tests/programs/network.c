// What only a simulated machine can do. The argument names the part to run.

#include "waits.h"
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/tcp.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>

#define ROUNDS 30

static struct sockaddr_in address(const char *ip) { return (struct sockaddr_in){AF_INET, htons(7), {inet_addr(ip)}}; }

static int open_at(int type, int (*call)(int, __CONST_SOCKADDR_ARG, socklen_t), const char *ip) {
    struct sockaddr_in at = address(ip);
    int fd = MUST(socket(AF_INET, type, 0));
    if (call(fd, &at, sizeof at) == 0) {
        return fd;
    }
    int error = errno;
    close(fd);
    errno = error;
    return -1;
}

// Returns every byte and every datagram to its sender.
static void echo(void) {
    int listener = MUST(open_at(SOCK_STREAM, bind, "0.0.0.0"));
    int udp = MUST(open_at(SOCK_DGRAM, bind, "0.0.0.0"));
    int epoll = MUST(epoll_create1(0));
    MUST(listen(listener, 8));
    MUST(watch(epoll, EPOLL_CTL_ADD, listener, EPOLLIN));
    MUST(watch(epoll, EPOLL_CTL_ADD, udp, EPOLLIN));

    for (struct epoll_event event; MUST(epoll_wait(epoll, &event, 1, -1));) {
        int fd = event.data.fd;
        if (fd == listener) {
            MUST(watch(epoll, EPOLL_CTL_ADD, MUST(accept(listener, NULL, NULL)), EPOLLIN));
            continue;
        }
        struct sockaddr_in from;
        socklen_t length = sizeof from;
        long count = recvfrom(fd, buffer, sizeof buffer, 0, &from, &length);
        if (count <= 0 || sendto(fd, buffer, count, MSG_NOSIGNAL, &from, length) == -1) {
            close(fd);
        }
    }
}

// Prints an outcome unless it is the same as the last one.
static void report(const char *outcome) {
    static char last[64];
    if (strcmp(last, outcome)) {
        dprintf(1, "%s\n", strcpy(last, outcome));
    }
}

// Asks the second machine ten times a second, over a connection that it opens again when it breaks.
static void ask_tcp(void) {
    for (int round = 0, fd = -1; round < ROUNDS; round++) {
        usleep(100000);
        if (fd == -1 && (fd = open_at(SOCK_STREAM, connect, "10.0.0.2")) == -1) {
            report(strerror(errno));
            continue;
        }
        MUST(setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &(int){2000}, sizeof(int)));

        int answer = -1;
        long count = send(fd, &round, 4, MSG_NOSIGNAL) == -1 ? -1 : recv(fd, &answer, 4, MSG_WAITALL);
        report(count == -1 ? strerror(errno) : count == 0 ? "ended" : answer == round ? "answered" : "wrong");
        if (count <= 0) {
            close(fd);
            fd = -1;
        }
    }
}

// Does the same with datagrams, and prints the answers of each round.
static void ask_udp(void) {
    usleep(100000);
    int fd = MUST(open_at(SOCK_DGRAM | SOCK_NONBLOCK, connect, "10.0.0.2"));
    for (int round = 0; round < ROUNDS; round++) {
        MUST(write(fd, &round, 4));
        usleep(100000);
        int answers = 0;
        for (int answer; read(fd, &answer, 4) == 4;) {
            answers += answer == round;
        }
        dprintf(1, "%d\n", answers);
    }
}

static void look_around(void) {
    struct ifaddrs *list;
    MUST(getifaddrs(&list));
    for (; list; list = list->ifa_next) {
        if (list->ifa_addr && list->ifa_addr->sa_family == AF_INET) {
            dprintf(1, "%s %s", list->ifa_name, inet_ntoa(((struct sockaddr_in *)list->ifa_addr)->sin_addr));
            dprintf(1, "/%s\n", inet_ntoa(((struct sockaddr_in *)list->ifa_netmask)->sin_addr));
        }
    }

    int udp = MUST(open_at(SOCK_DGRAM, connect, "10.0.0.9"));
    struct ifreq requests[4];
    struct ifconf config = {sizeof requests, {(char *)requests}};
    MUST(ioctl(udp, SIOCGIFCONF, &config));
    SHOW(config.ifc_len / sizeof *requests);
    MUST(ioctl(udp, SIOCGIFMTU, &requests[1]));
    SHOW(requests[1].ifr_mtu);
    SHOW(if_nametoindex("eth0"));

    struct sockaddr_in own;
    MUST(getsockname(udp, &own, &(socklen_t){sizeof own}));
    SHOW_TEXT(inet_ntoa(own.sin_addr));
    show("UDP", write(udp, "a", 1));
    show("TCP", open_at(SOCK_STREAM, connect, "10.0.0.9"));
    show("bind", open_at(SOCK_STREAM, bind, "10.0.0.9"));
}

// Copies its input to its output up to a `!`, and waits for it with an edge.
static void copy(void) {
    int epoll = MUST(epoll_create1(0));
    MUST(watch(epoll, EPOLL_CTL_ADD, 0, EPOLLIN | EPOLLET));
    stop_blocking(0);
    while (next_events(epoll, -1)) {
        for (long count; (count = read(0, buffer, sizeof buffer)) > 0;) {
            MUST(write(1, buffer, count));
            if (buffer[count - 1] == '!') {
                return;
            }
        }
    }
}

// A read that waits keeps its pipe, although the descriptor is closed and then names another pipe.
static void reuse(void) {
    int old[2], new[2];
    MUST(pipe(old));
    pthread_t reader = start(drain, old[0]);
    usleep(1000);
    MUST(pipe(new));
    MUST(dup2(new[0], old[0]));
    MUST(write(old[1], "old", 3));
    MUST(close(new[1]));
    SHOW(join(reader));
}

static void *write_once(void *fd) { return (void *)write((long)fd, "once", 4); }

// A write that waits for its sync is not repeated on the pipe that its descriptor names by then.
static void reuse_file(void) {
    int ends[2];
    MUST(pipe(ends));
    int file = MUST(open("synced", O_WRONLY | O_CREAT | O_DSYNC, 0600));
    pthread_t writer = start(write_once, file);
    while (!lseek(file, 0, SEEK_CUR)) {
    }
    MUST(dup2(ends[1], file));
    SHOW(join(writer));
    SHOW(unread(ends[0]));
}

static void multicast(void) { show("write", write(open_at(SOCK_DGRAM, connect, "224.0.0.7"), "a", 1)); }

#define ANY_OF(...) ((long[]){__VA_ARGS__}[rand() % (sizeof((long[]){__VA_ARGS__}) / sizeof(long))])

// Returns an argument of a kind. It is often wrong, but asks for nothing that the simulator lacks.
static long argument(char kind) {
    static long words[8], control[4], parts[4], header[16], name[2];
    switch (kind) {
    case 'd':
        return 3 + rand() % 12;
    case 'n':
        return ANY_OF(0, 1, 2, 3, 8, 16, 128, 70000, -1);
    case 'k':
        return ANY_OF(SOCK_STREAM, SOCK_STREAM, SOCK_DGRAM, SOCK_SEQPACKET) | ANY_OF(0, SOCK_NONBLOCK, SOCK_NONBLOCK);
    case 'f':
        return ANY_OF(0, 0, MSG_PEEK, MSG_WAITALL, MSG_WAITALL | MSG_PEEK, MSG_TRUNC, MSG_DONTWAIT);
    case 'o':
        return ANY_OF(SO_REUSEADDR, SO_REUSEPORT, SO_LINGER, SO_RCVBUF, SO_RCVTIMEO, SO_SNDTIMEO, SO_KEEPALIVE);
    case 'b':
        return ANY_OF((long)buffer, (long)buffer, (long)buffer, 0, -1);
    case 'w':
        for (int index = 0; index < 8; index++) {
            words[index] = ANY_OF(0, 1, 5, 16, -1, 1L << 62, EPOLLIN | EPOLLET);
        }
        return (long)words;
    case 'a':
        name[0] = ANY_OF(AF_INET, AF_INET, AF_UNIX, AF_UNIX, AF_UNSPEC) | (1 + rand() % 2) << 24;
        return (long)name;
    case 'h':
        memcpy(control, (long[]){ANY_OF(20, 20, 24, 0, -1), 1 | 1L << 32, argument('d'), 0}, sizeof control);
        memcpy(parts, (long[]){argument('b'), argument('n'), (long)buffer, 2}, sizeof parts);
        memcpy(header, (long[]){0, 0, (long)parts, rand() % 3, (long)control, ANY_OF(0, 17, 24)}, 48);
        memcpy(header + 8, header, 64);
        return (long)header;
    case 's':
        return 16;
    default:
        return kind - '0';
    }
}

// Makes random calls. A timer ends those that wait.
static void garbage(void) {
    static const struct {
        long number;
        char kinds[7];
    } calls[] = {
        {SYS_socket, "2k0"},         {SYS_socket, "1k0"},      {SYS_socketpair, "1k0b"},   {SYS_pipe, "b"},
        {SYS_eventfd, "n"},          {SYS_epoll_create, "1"},  {SYS_timerfd_create, "10"}, {SYS_dup2, "dd"},
        {SYS_bind, "das"},           {SYS_listen, "dn"},       {SYS_connect, "das"},       {SYS_accept, "dbw"},
        {SYS_shutdown, "dn"},        {SYS_read, "dbn"},        {SYS_write, "dbn"},         {SYS_writev, "dw2"},
        {SYS_sendto, "dbnfas"},      {SYS_recvfrom, "dbnfbw"}, {SYS_sendmsg, "dhf"},       {SYS_recvmsg, "dhf"},
        {SYS_sendmmsg, "dh2f"},      {SYS_recvmmsg, "dh2f0"},  {SYS_setsockopt, "d1ows"},  {SYS_getsockopt, "d1nbw"},
        {SYS_epoll_ctl, "dndw"},     {SYS_epoll_wait, "dbnn"}, {SYS_poll, "w8n"},          {SYS_select, "nw00w"},
        {SYS_timerfd_settime, "dnw0"}, {SYS_getpeername, "dbw"}, {SYS_close, "d"},         {SYS_connect, "dan"},
    };
    unsigned seed;
    MUST(getrandom(&seed, sizeof seed, 0));
    srand(seed);
    catch_signal(SIGPIPE, 0);
    catch_signal(SIGALRM, 0);
    MUST(setitimer(ITIMER_REAL, &(struct itimerval){{0, 1000}, {0, 1000}}, NULL));

    for (int round = 0; round < 4000; round++) {
        int index = rand() % (sizeof calls / sizeof *calls);
        long values[6] = {0};
        for (int position = 0; calls[index].kinds[position]; position++) {
            values[position] = argument(calls[index].kinds[position]);
        }
        if (syscall(calls[index].number, values[0], values[1], values[2], values[3], values[4], values[5]) >= 15) {
            syscall(SYS_close_range, 15, ~0U, 0);
        }
    }
}

// Sets timers, and then sets them again or closes them.
static void postpone(void) {
    int kept = MUST(timerfd_create(CLOCK_MONOTONIC, 0));
    for (int seconds = 1; seconds <= 50; seconds++) {
        struct itimerspec setting = {.it_value = {seconds}};
        int closed = MUST(timerfd_create(CLOCK_MONOTONIC, 0));
        MUST(timerfd_settime(closed, 0, &setting, NULL) ?: close(closed));
        MUST(timerfd_settime(kept, 0, &setting, NULL));
    }
    long expiries;
    MUST(read(kept, &expiries, sizeof expiries));
}

int main(int count, char **arguments) {
#define PART(name) if (!strcmp(arguments[1], #name)) name()
    PART(echo);
    PART(ask_tcp);
    PART(ask_udp);
    PART(look_around);
    PART(copy);
    PART(reuse);
    PART(reuse_file);
    PART(multicast);
    PART(garbage);
    PART(postpone);
}
