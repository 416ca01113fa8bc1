// TCP, UDP and Unix sockets. The program talks only to sockets of its own, on loopback.

#include "sockets.h"

static void connecting(void) {
    close_all();
    SHOW(socket(AF_INET, SOCK_STREAM, IPPROTO_UDP));
    SHOW(socket(AF_INET, SOCK_STREAM | 0x100, 0));
    SHOW(listen(0, 1));
    listener = bound(SOCK_STREAM | SOCK_NONBLOCK);
    SHOW(bind_loopback(listener));
    SHOW(ready(listener));
    SHOW(accept(listener, NULL, NULL));
    SHOW(read(listener, buffer, 1));
    SHOW(send(listener, "a", 1, MSG_NOSIGNAL));
    SHOW(shutdown(listener, SHUT_RDWR));

    client = MUST(socket(AF_INET, SOCK_STREAM, 0));
    SHOW(connect(client, (void *)buffer, 1));
    SHOW(CONNECT(client, listener));
    int refused = MUST(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0));
    SHOW(CONNECT(refused, listener));
    SHOW(await(refused, POLLOUT));
    SHOW(get(refused, SOL_SOCKET, SO_ERROR));
    SHOW(get(refused, SOL_SOCKET, SO_ERROR));
    SHOW(CONNECT(refused, listener));

    listener = bound(SOCK_STREAM | SOCK_NONBLOCK);
    MUST(listen(listener, 8));
    SHOW(get(listener, SOL_SOCKET, SO_ACCEPTCONN));
    SHOW(accept(listener, NULL, NULL));
    SHOW(CONNECT(client, listener));
    SHOW(CONNECT(client, listener));
    SHOW(await(listener, POLLIN));

    struct sockaddr_in peer;
    socklen_t length = 4;
    server = MUST(accept4(listener, (void *)&peer, &length, SOCK_NONBLOCK | SOCK_CLOEXEC));
    SHOW(length);
    SHOW(peer.sin_port == local(client).sin_port);
    SHOW(ntohl(local(client).sin_addr.s_addr));
    SHOW(fcntl(server, F_GETFL) + fcntl(server, F_GETFD));
    SHOW(listen(server, 1));

    SHOW(CONNECT(refused, listener));
    SHOW(await(refused, POLLOUT));
    SHOW(CONNECT(refused, listener));
    await(listener, POLLIN);
    MUST(close(listener));
    SHOW(await(refused, POLLIN));
    SHOW(read(refused, buffer, 1));
    SHOW(getpeername(refused, (void *)&peer, &length));
}

static void *accept_on(void *fd) { return (void *)(long)(accept((long)fd, NULL, NULL) == -1 ? errno : 0); }

static void ports(void) {
    close_all();
    int first = with_option(SOCK_STREAM, SO_REUSEADDR);
    MUST(bind_loopback(first));
    SHOW(BIND_LIKE(socket(AF_INET, SOCK_STREAM, 0), first));
    int second = with_option(SOCK_STREAM, SO_REUSEADDR);
    SHOW(BIND_LIKE(second, first));
    MUST(listen(first, 1));
    SHOW(listen(second, 1));
    SHOW(BIND_LIKE(with_option(SOCK_STREAM, SO_REUSEADDR), first));

    pthread_t thread = start(accept_on, first);
    usleep(1000);
    MUST(shutdown(first, SHUT_RD));
    SHOW(join(thread));

    first = with_option(SOCK_STREAM, SO_REUSEPORT);
    second = with_option(SOCK_STREAM, SO_REUSEPORT);
    MUST(bind_loopback(first));
    SHOW(BIND_LIKE(second, first) ?: listen(first, 64) ?: listen(second, 64));
    for (int index = 0; index < 40; index++) {
        MUST(CONNECT(socket(AF_INET, SOCK_STREAM, 0), first));
    }
    SHOW(await(first, POLLIN) & await(second, POLLIN));
    MUST(close(first));
    SHOW(CONNECT(socket(AF_INET, SOCK_STREAM, 0), second));
}

static void options(void) {
    connect_tcp();
    SHOW(get(client, SOL_SOCKET, SO_TYPE) + get(client, SOL_SOCKET, SO_DOMAIN) + get(client, SOL_SOCKET, SO_PROTOCOL));
    SHOW(set(client, IPPROTO_TCP, TCP_NODELAY, 7) ?: get(client, IPPROTO_TCP, TCP_NODELAY));
    SHOW(set(client, SOL_SOCKET, SO_RCVBUF, 8192) ?: get(client, SOL_SOCKET, SO_RCVBUF));
    SHOW(set(client, IPPROTO_TCP, TCP_KEEPIDLE, 0));
    SHOW(set(client, IPPROTO_TCP, TCP_KEEPCNT, 3) ?: get(client, IPPROTO_TCP, TCP_KEEPCNT));
    SHOW(set(client, IPPROTO_IPV6, IPV6_V6ONLY, 1));
    SHOW(setsockopt(client, SOL_SOCKET, SO_KEEPALIVE, buffer, 1));
    SHOW(get(client, IPPROTO_TCP, TCP_INFO) & 0xff);
    SHOW(set_timeout(client, SO_RCVTIMEO, 1000000));
    SHOW(set_timeout(client, SO_RCVTIMEO, 2000));
    SHOW(read(client, buffer, 1));

    MUST(set(listener, SOL_SOCKET, SO_KEEPALIVE, 1));
    MUST(set_timeout(listener, SO_RCVTIMEO, 2000));
    SHOW(accept(listener, NULL, NULL));
    MUST(CONNECT(socket(AF_INET, SOCK_STREAM, 0), listener));
    await(listener, POLLIN);
    SHOW(get(accept(listener, NULL, NULL), SOL_SOCKET, SO_KEEPALIVE));
}

// What TCP and Unix streams have in common.
static void streams(void) {
    SHOW(ready(client));
    SHOW(recv(server, buffer, 9, MSG_DONTWAIT));
    SHOW(sendmsg(client, &(struct msghdr){.msg_iov = (struct iovec[]){{"ab", 2}, {"cd", 2}}, .msg_iovlen = 2}, 0));
    SHOW(recv(server, buffer, 3, MSG_PEEK));
    SHOW(unread(server));
    SHOW(read(server, buffer, 1));

    pthread_t thread = start(write_later, client);
    memset(buffer, 0, 16);
    SHOW(recv(server, buffer, 8, MSG_WAITALL));
    SHOW_TEXT(buffer);
    join(thread);

    thread = start(drain, server);
    SHOW(write(client, buffer, sizeof buffer));
    SHOW(shutdown(client, SHUT_WR));
    SHOW(join(thread));
    SHOW(ready(server));

    catch_signal(SIGPIPE, 0);
    SHOW(send(client, "a", 1, MSG_NOSIGNAL));
    SHOW(write(client, "a", 1));
    SHOW(signals);
    SHOW(write(server, "back", 4));
    MUST(close(server));
    SHOW(recv(client, buffer, 9, MSG_WAITALL));
    SHOW(await(client, POLLRDHUP));
}

// A full stream gives an edge when it has room again, and a close with unread bytes resets it.
static void full_streams(void) {
    int epoll = MUST(epoll_create1(0));
    stop_blocking(client);
    SHOW(fill(client));
    MUST(watch(epoll, EPOLL_CTL_ADD, client, EPOLLOUT | EPOLLET));
    int events;
    while (!(events = next_events(epoll, 1))) {
        recv(server, buffer, sizeof buffer, MSG_DONTWAIT);
    }
    SHOW(events);

    MUST(write(client, "a", 1));
    await(server, POLLIN);
    MUST(close(server));
    SHOW(await(client, POLLIN));
    SHOW(read(client, buffer, 1));
    SHOW(read(client, buffer, 1));
    SHOW(write(client, "a", 1));
}

static void resets(void) {
    connect_tcp();
    MUST(close(server));
    SHOW(await(client, POLLIN));
    SHOW(write(client, "a", 1));
    SHOW(await(client, POLLERR));
    SHOW(write(client, "a", 1));

    connect_tcp();
    MUST(setsockopt(server, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger)));
    MUST(close(server));
    SHOW(read(client, buffer, 1));
    SHOW(shutdown(client, SHUT_WR));

    connect_tcp();
    pthread_t thread = start(drain, server);
    usleep(1000);
    SHOW(shutdown(server, SHUT_RD));
    SHOW(join(thread));
}

// What all sockets have in common that keep the bounds of messages.
static void messages(void) {
    MUST(write(client, "first", 5));
    SHOW(send(client, "", 0, 0));
    MUST(write(client, "third", 5));
    SHOW(recv(server, buffer, 1, MSG_PEEK | MSG_TRUNC));
    struct msghdr header = {.msg_iov = &(struct iovec){buffer, 2}, .msg_iovlen = 1};
    SHOW(recvmsg(server, &header, 0));
    SHOW(header.msg_flags);
    SHOW(read(server, buffer, 9));
    SHOW(read(server, buffer, 9));
    SHOW(recv(server, buffer, 9, MSG_DONTWAIT));

    struct mmsghdr batch[3] = {{header}, {header}, {header}};
    SHOW(sendmmsg(client, batch, 2, 0));
    SHOW(recvmmsg(server, batch, 2, 0, NULL));
    SHOW(batch[1].msg_len);
    MUST(write(client, "a", 1));
    SHOW(recvmmsg(server, batch, 3, MSG_WAITFORONE, NULL));
}

static void udp(void) {
    close_all();
    client = bound(SOCK_DGRAM);
    server = bound(SOCK_DGRAM);
    SHOW(BIND_LIKE(socket(AF_INET, SOCK_DGRAM, 0), server));
    SHOW(listen(server, 1));
    SHOW(write(client, "a", 1));
    SHOW(ready(server));

    struct sockaddr_in to = local(server), from;
    long control[8];
    struct msghdr header = {&from, sizeof from, &(struct iovec){buffer, 9}, 1, control, sizeof control};
    MUST(set(server, IPPROTO_IP, IP_PKTINFO, 1));
    SHOW(sendto(client, buffer, 65508, 0, (void *)&to, sizeof to));
    SHOW(sendto(client, "hello", 5, 0, (void *)&to, sizeof to));
    await(server, POLLIN);
    SHOW(unread(server));
    SHOW(recvmsg(server, &header, 0));
    SHOW(from.sin_port == local(client).sin_port);
    SHOW(header.msg_controllen);
    SHOW(ntohl(((struct in_pktinfo *)CMSG_DATA(CMSG_FIRSTHDR(&header)))->ipi_addr.s_addr));

    MUST(set(server, IPPROTO_IP, IP_PKTINFO, 0));
    MUST(CONNECT(client, server));
    messages();

    // A socket with a peer takes nothing from another, so its port seems closed.
    int stranger = bound(SOCK_DGRAM);
    MUST(CONNECT(stranger, client));
    SHOW(write(stranger, "a", 1));
    SHOW(await(stranger, POLLERR));
    SHOW(read(stranger, buffer, 1));
    SHOW(connect(stranger, &(struct sockaddr){AF_UNSPEC}, sizeof(struct sockaddr)));
    SHOW(write(stranger, "a", 1));
    SHOW(shutdown(server, SHUT_RD));
    SHOW(read(server, buffer, 1));
}

static void names(void) {
    close_all();
    struct sockaddr_un path = {AF_UNIX, "socket"}, found;
    socklen_t length = sizeof found;
    listener = MUST(socket(AF_UNIX, SOCK_STREAM, 0));
    client = MUST(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0));
    SHOW(listen(listener, 0));
    SHOW(read(client, buffer, 1));
    SHOW(write(client, "a", 1));
    SHOW(set(client, IPPROTO_TCP, TCP_NODELAY, 1));
    SHOW(connect(client, (void *)&path, sizeof path));
    SHOW(bind(listener, (void *)&path, sizeof path));
    SHOW(bind(client, (void *)&path, sizeof path));
    SHOW(CONNECT(client, listener));

    MUST(listen(listener, 0));
    SHOW(CONNECT(socket(AF_UNIX, SOCK_DGRAM, 0), listener));
    SHOW(CONNECT(client, listener));
    SHOW(CONNECT(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0), listener));
    SHOW(write(client, "early", 5));
    server = MUST(accept(listener, (void *)&found, &length));
    SHOW(length);
    SHOW(read(server, buffer, 9));
    length = sizeof found;
    SHOW(getpeername(client, (void *)&found, &length) ?: length);
    SHOW_TEXT(found.sun_path);

    struct ucred peer;
    MUST(getsockopt(server, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}));
    SHOW(peer.pid == getpid() && peer.uid == getuid());

    int waiting = MUST(socket(AF_UNIX, SOCK_STREAM, 0));
    MUST(CONNECT(waiting, listener));
    MUST(close(listener));
    SHOW(read(waiting, buffer, 1));
    SHOW(connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&path, sizeof path));
    SHOW(unlink("socket"));
    SHOW(bind(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&path, sizeof path));

    // The kernel chooses an abstract name.
    client = MUST(socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0));
    server = MUST(socket(AF_UNIX, SOCK_DGRAM, 0));
    SHOW(bind(server, (void *)&path, offsetof(struct sockaddr_un, sun_path)));
    SHOW(getsockname(server, (void *)&found, &length) ?: length);
    SHOW(BIND_LIKE(client, server));
    SHOW(sendto(client, "a", 1, 0, (void *)&found, length));
    SHOW(recvfrom(server, buffer, 9, 0, (void *)&found, &length));
    SHOW(length);
    MUST(CONNECT(client, server));
    SHOW(fill(client));
    MUST(close(server));
    SHOW(write(client, "a", 1));
    SHOW(write(client, "a", 1));
}

static long send_descriptor(int fd) {
    long control[3] = {CMSG_LEN(sizeof fd), SOL_SOCKET | (long)SCM_RIGHTS << 32, fd};
    return sendmsg(client, &(struct msghdr){NULL, 0, &(struct iovec){"fd", 2}, 1, control, sizeof control}, 0);
}

static void rights(void) {
    connect_pair(SOCK_STREAM);
    int ends[2];
    MUST(pipe2(ends, O_NONBLOCK));
    SHOW(send_descriptor(99));
    MUST(write(client, "a", 1));
    for (int index = 0; index < 3; index++) {
        MUST(send_descriptor(ends[1]));
    }
    MUST(close(ends[1]));

    int control[8];
    struct msghdr header = {NULL, 0, &(struct iovec){buffer, 9}, 1, control, sizeof control};
    SHOW(recvmsg(server, &header, MSG_CMSG_CLOEXEC));
    SHOW(header.msg_controllen);
    int received = SHOW(control[4]);
    SHOW(fcntl(received, F_GETFD));
    MUST(write(received, "a", 1));
    MUST(close(received));
    SHOW(read(ends[0], buffer, 9));

    header.msg_controllen = 0;
    SHOW(recvmsg(server, &header, 0));
    SHOW(header.msg_flags);
    SHOW(read(ends[0], buffer, 9));
    MUST(close(server));
    SHOW(read(ends[0], buffer, 9));
}

int main(void) {
    connecting();
    ports();
    options();

    connect_tcp();
    streams();
    connect_pair(SOCK_STREAM);
    streams();
    connect_tcp();
    full_streams();
    connect_pair(SOCK_STREAM);
    full_streams();
    resets();

    udp();
    connect_pair(SOCK_DGRAM);
    messages();
    connect_pair(SOCK_SEQPACKET);
    messages();
    MUST(close(client));
    SHOW(ready(server));
    SHOW(read(server, buffer, 9));

    names();
    rights();
}
