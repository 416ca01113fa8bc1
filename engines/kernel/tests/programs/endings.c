// How connections and long timers end. The program talks only to sockets of its own, on loopback.

#include "sockets.h"
#include <sys/time.h>
#include <sys/timerfd.h>

#define YEAR (365L * 24 * 3600)

static void reset_after_data(void) {
    connect_tcp();
    MUST(write(server, "abc", 3));
    await(client, POLLIN);
    MUST(setsockopt(server, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger)));
    MUST(close(server));
    await(client, POLLERR);
    SHOW(read(client, buffer, 9));
    SHOW(read(client, buffer, 9));
    SHOW(send(client, "x", 1, MSG_NOSIGNAL));
}

static void user_timeout_with_full_window(void) {
    connect_tcp();
    MUST(set(server, IPPROTO_TCP, TCP_USER_TIMEOUT, 300));
    SHOW(fill(server));
}

static void edges_of_a_socket(void) {
    connect_tcp();
    int epoll = MUST(epoll_create1(0));
    MUST(watch(epoll, EPOLL_CTL_ADD, client, EPOLLIN | EPOLLRDHUP | EPOLLET));
    MUST(write(server, "ab", 2));
    SHOW(next_events(epoll, 10000));
    SHOW(next_events(epoll, 5));
    MUST(read(client, buffer, 1));
    SHOW(next_events(epoll, 5));
    MUST(write(server, "c", 1));
    SHOW(next_events(epoll, 10000));
    MUST(shutdown(server, SHUT_WR));
    SHOW(next_events(epoll, 10000));
    SHOW(next_events(epoll, 5));
}

// A write that leaves room is no edge.
static void edges_of_room(void) {
    connect_tcp();
    int epoll = MUST(epoll_create1(0));
    MUST(watch(epoll, EPOLL_CTL_ADD, server, EPOLLOUT | EPOLLET));
    SHOW(next_events(epoll, 0));
    MUST(write(server, "a", 1));
    SHOW(next_events(epoll, 5));
}

// The monotonic clock ends after 292 years, and no timer expires later.
static void long_timers(void) {
    struct itimerval interval = {.it_value.tv_sec = 1L << 40};
    MUST(setitimer(ITIMER_REAL, &interval, NULL) ?: getitimer(ITIMER_REAL, &interval));
    SHOW(interval.it_value.tv_sec / (100 * YEAR));

    int timer = MUST(timerfd_create(CLOCK_MONOTONIC, 0));
    struct itimerspec setting = {.it_value.tv_sec = 1L << 40};
    MUST(timerfd_settime(timer, 0, &setting, NULL) ?: timerfd_gettime(timer, &setting));
    SHOW(setting.it_value.tv_sec / (100 * YEAR));
}

int main(void) {
    reset_after_data();
    user_timeout_with_full_window();
    edges_of_a_socket();
    edges_of_room();
    long_timers();
}
