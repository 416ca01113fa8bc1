// What the programs for sockets share: options, addresses and connected pairs on loopback.

#include "waits.h"
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stddef.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>

static int listener, client, server;

static inline void close_all(void) { MUST(syscall(SYS_close_range, 3, ~0U, 0)); }

static inline int set(int fd, int level, int name, int value) { return setsockopt(fd, level, name, &value, sizeof value); }

static inline int get(int fd, int level, int name) {
    int value;
    return getsockopt(fd, level, name, &value, &(socklen_t){sizeof value}) ?: value;
}

static inline int set_timeout(int fd, int name, long micros) {
    return setsockopt(fd, SOL_SOCKET, name, &(struct timeval){0, micros}, sizeof(struct timeval));
}

// Binds or connects a socket to the address of another.
static inline int at_address_of(long call, int fd, int other) {
    struct sockaddr_storage address;
    socklen_t length = sizeof address;
    MUST(getsockname(other, (void *)&address, &length));
    return syscall(call, fd, &address, length);
}

#define BIND_LIKE(fd, other) at_address_of(SYS_bind, fd, other)
#define CONNECT(fd, other) at_address_of(SYS_connect, fd, other)

static inline struct sockaddr_in local(int fd) {
    struct sockaddr_in address;
    MUST(getsockname(fd, (void *)&address, &(socklen_t){sizeof address}));
    return address;
}

static inline int bind_loopback(int fd) {
    struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    return bind(fd, (void *)&address, sizeof address);
}

static inline int bound(int type) {
    int fd = MUST(socket(AF_INET, type, 0));
    MUST(bind_loopback(fd));
    return fd;
}

static inline int with_option(int type, int name) {
    int fd = MUST(socket(AF_INET, type, 0));
    MUST(set(fd, SOL_SOCKET, name, 1));
    return fd;
}

static inline void connect_tcp(void) {
    close_all();
    listener = bound(SOCK_STREAM);
    MUST(listen(listener, 8));
    client = MUST(socket(AF_INET, SOCK_STREAM, 0));
    MUST(CONNECT(client, listener));
    server = MUST(accept(listener, NULL, NULL));
}

static inline void connect_pair(int type) {
    int ends[2];
    close_all();
    MUST(socketpair(AF_UNIX, type, 0, ends));
    client = ends[0];
    server = ends[1];
}
