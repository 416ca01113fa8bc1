// The options, ports and send queues of connections. The program talks only to sockets of its own, on loopback.

#include "sockets.h"
#include <time.h>

static int unsent(int fd) {
    int count;
    return ioctl(fd, TIOCOUTQ, &count) ?: count;
}

static void unsent_bytes(void) {
    SHOW(unsent(client));
    stop_blocking(client);
    SHOW(fill(client));
    SHOW(unsent(client) > 0);
    pthread_t reader = start(drain, server);
    for (int round = 0; round < 10000 && unsent(client); round++) usleep(1000);
    SHOW(unsent(client));
    close(client);
    join(reader);
}

// Closes the server with a full send queue, and shows whether the client still gets all of it.
static void close_with_full_queue(const char *name) {
    stop_blocking(server);
    long missing = 0, count;
    for (int round = 0; round < 3; round++, usleep(5000))
        while ((count = send(server, buffer, sizeof buffer, 0)) > 0) missing += count;
    close(server);

    while ((count = read(client, buffer, sizeof buffer)) > 0) missing -= count;
    show(name, count);
    SHOW(missing > 0);
}

static void closes(void) {
    connect_tcp();
    close_with_full_queue("plain close");

    connect_tcp();
    MUST(write(client, "x", 1));
    await(server, POLLIN);
    close_with_full_queue("close with unread input");

    connect_tcp();
    MUST(setsockopt(server, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger)));
    close_with_full_queue("close with a linger of 0");
}

static void unsent_bytes_after_shutdown(void) {
    connect_tcp();
    stop_blocking(client);
    SHOW(fill(client));
    MUST(shutdown(client, SHUT_WR));
    SHOW(unsent(client) > 1);
    drain((void *)(long)server);
    for (int round = 0; round < 10000 && unsent(client); round++) usleep(1000);
    SHOW(unsent(client));
}

static void write_to_shut_down_peer(void) {
    connect_tcp();
    MUST(shutdown(server, SHUT_RDWR));
    await(client, POLLRDHUP);
    SHOW(write(client, "x", 1));
    await(client, POLLHUP);
    SHOW(send(client, "y", 1, MSG_NOSIGNAL));
    SHOW(read(server, buffer, 1));
    SHOW(read(server, buffer, 1));
}

static void bind_beside_open_connection(void) {
    connect_tcp();
    SHOW(listen(listener, 16));
    SHOW(unsent(listener));
    close(listener);
    SHOW(BIND_LIKE(socket(AF_INET, SOCK_STREAM, 0), server));
    SHOW(BIND_LIKE(with_option(SOCK_STREAM, SO_REUSEADDR), server));
    MUST(set(server, SOL_SOCKET, SO_REUSEADDR, 1));
    SHOW(BIND_LIKE(listener = with_option(SOCK_STREAM, SO_REUSEADDR), server) ?: listen(listener, 1));
}

static void options(void) {
    int fd = MUST(socket(AF_INET, SOCK_STREAM, 0));
#define SET_AND_GET(level, name, value) show(#name " " #value, set(fd, level, name, value) ?: get(fd, level, name))
    SET_AND_GET(IPPROTO_IP, IP_FREEBIND, 5);
    SET_AND_GET(IPPROTO_IP, IP_TTL, 0);
    SET_AND_GET(IPPROTO_IP, IP_RECVTTL, 0);
    SET_AND_GET(IPPROTO_TCP, TCP_SYNCNT, 0);
    SET_AND_GET(IPPROTO_TCP, TCP_SYNCNT, 127);
    SET_AND_GET(IPPROTO_TCP, TCP_FASTOPEN, 5);
    SET_AND_GET(IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS, 1);
    SET_AND_GET(SOL_SOCKET, SO_RCVLOWAT, 0);
    SET_AND_GET(SOL_SOCKET, SO_RCVLOWAT, 1);
    SET_AND_GET(SOL_SOCKET, SO_MAX_PACING_RATE, 1000000);
    SET_AND_GET(SOL_SOCKET, 9999, 1);

    socklen_t length = 99;
    SHOW(setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, "reno", 4));
    SHOW(getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, buffer, &length) ?: length);
    SHOW_TEXT(buffer);
}

// Is only for a simulated machine, because the time differs between versions of Linux.
static void few_retries(void) {
    listener = bound(SOCK_STREAM);
    MUST(listen(listener, 0));
    int first = bound(SOCK_STREAM), second = bound(SOCK_STREAM);
    MUST(set(first, IPPROTO_TCP, TCP_SYNCNT, 1) ?: set(second, IPPROTO_TCP, TCP_SYNCNT, 2));
    MUST(CONNECT(first, listener));
    stop_blocking(first);
    fill(first);

    struct timespec begin, end;
    clock_gettime(CLOCK_MONOTONIC, &begin);
    show("second", CONNECT(second, listener));
    clock_gettime(CLOCK_MONOTONIC, &end);
    show("seconds", end.tv_sec - begin.tv_sec + (end.tv_nsec - begin.tv_nsec) / 1e9 + 0.5);
    show("error of the first", get(first, SOL_SOCKET, SO_ERROR));
}

int main(int count, char **arguments) {
    if (count > 1) return few_retries(), 0;
    connect_tcp();
    unsent_bytes();
    connect_pair(SOCK_STREAM);
    unsent_bytes();
    unsent_bytes_after_shutdown();
    closes();
    write_to_shut_down_peer();
    bind_beside_open_connection();
    options();
}
