// Sockets of IPv6. Without an argument, the program talks only to sockets of its own, on loopback. An argument names a
// part that is only for simulated machines.

#include "sockets.h"
#include <ifaddrs.h>
#include <netdb.h>

#define MAPPED "::ffff:127.0.0.1"

static int is_compared;

// Opens a socket of the family of an address. A `!` before the address asks for IPV6_V6ONLY.
static int open_for(int type, const char *ip) {
    int fd = MUST(socket(strchr(ip, ':') ? AF_INET6 : AF_INET, type, 0));
    // On Linux, this keeps a socket on loopback even if it is bound to all addresses. The simulator refuses it.
    if (is_compared && setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, "lo", 3) && errno != ENOPROTOOPT) exit(1);
    if (strchr(ip, ':')) MUST(set(fd, IPPROTO_IPV6, IPV6_V6ONLY, *ip == '!'));
    return fd;
}

// Binds, connects or sends a byte to an address.
static int at(long call, int fd, const char *ip, in_port_t port) {
    struct sockaddr_in four = {AF_INET, port};
    struct sockaddr_in6 six = {AF_INET6, port};
    int is_six = inet_pton(AF_INET6, ip + (*ip == '!'), &six.sin6_addr);
    inet_pton(AF_INET, ip, &four.sin_addr);
    void *address = is_six ? (void *)&six : &four;
    long length = is_six ? sizeof six : sizeof four;
    return call == SYS_sendto ? sendto(fd, "x", 1, 0, address, length) : syscall(call, fd, address, length);
}

static const char *ip_in(void *address, socklen_t length) {
    static char text[64];
    return getnameinfo(address, length, text, sizeof text, NULL, 0, NI_NUMERICHOST) ? "invalid" : text;
}

static const char *ip_from(long call, int fd) {
    struct sockaddr_storage address;
    socklen_t length = sizeof address;
    MUST(call == SYS_recvfrom ? recvfrom(fd, buffer, 1, 0, (void *)&address, &length) : syscall(call, fd, &address, &length));
    return ip_in(&address, length);
}

static int serve(int type, const char *ip, in_port_t port) {
    int fd = open_for(type, ip);
    MUST(at(SYS_bind, fd, ip, port));
    if (type == SOCK_STREAM) MUST(listen(fd, 8));
    return fd;
}

// Closes all sockets, and returns a port that is free at every address.
static in_port_t free_port(int type) {
    int fd = open_for(type, "::");
    MUST(at(SYS_bind, fd, "::", 0));
    in_port_t port = local(fd).sin_port;
    close_all();
    return port;
}

static void conflict(int type, const char *first, const char *second) {
    in_port_t port = free_port(type);
    serve(type, first, port);
    dprintf(1, "type %d, %s after ", type, second);
    show(first, at(SYS_bind, open_for(type, second), second, port));
}

// Takes an address, if it is free, with a socket that refuses all callers. So they reach no other program.
static void reserve(int type, const char *ip, in_port_t port) {
    int fd = open_for(type, ip);
    if (at(SYS_bind, fd, ip, port) == 0 && type == SOCK_DGRAM) MUST(CONNECT(fd, fd));
}

static void talk(int type, const char *bound, const char *target) {
    in_port_t port = free_port(type);
    listener = serve(type, bound, port);
    reserve(type, "::1", port);
    reserve(type, "127.0.0.1", port);
    client = open_for(type, target);
    dprintf(1, "type %d, bound to %s, to ", type, bound);
    if (show(target, at(SYS_connect, client, target, port)) == -1) return;
    MUST(write(client, "x", 1));
    MUST(poll((struct pollfd[]){{listener, POLLIN}, {client, POLLIN}}, 2, 10000));
    if (SHOW(get(client, SOL_SOCKET, SO_ERROR))) return;

    SHOW_TEXT(ip_from(SYS_getsockname, client));
    SHOW_TEXT(ip_from(SYS_getpeername, client));
    struct sockaddr_in6 from;
    socklen_t length = sizeof from;
    server = type == SOCK_STREAM ? MUST(accept(listener, &from, &length)) : listener;
    MUST(type == SOCK_STREAM ? read(server, buffer, 1) : recvfrom(server, buffer, 1, 0, &from, &length));
    SHOW_TEXT(ip_in(&from, length));
    SHOW_TEXT(ip_from(SYS_getsockname, server));
    SHOW(from.sin6_port == local(client).sin_port && local(server).sin_port == port);
    MUST(sendto(server, "yz", 2, 0, &from, length));
    SHOW(read(client, buffer, 9));
}

static void one_listener_for_each_family(void) {
    in_port_t port = free_port(SOCK_STREAM);
    int four = serve(SOCK_STREAM, "0.0.0.0", port), six = serve(SOCK_STREAM, "!::", port);
    MUST(at(SYS_connect, open_for(SOCK_STREAM, "::"), "::1", port));
    MUST(at(SYS_connect, open_for(SOCK_STREAM, "::"), MAPPED, port));
    SHOW_TEXT(ip_from(SYS_accept, four));
    close(four);
    SHOW_TEXT(ip_from(SYS_accept, six));
    close(six);
    SHOW(at(SYS_connect, open_for(SOCK_STREAM, "::"), "::1", port));
}

static void mix_families(int type) {
    in_port_t port = free_port(type);
    serve(type, "::", port);
    SHOW(at(SYS_bind, open_for(type, "::"), "127.0.0.1", 0));
    SHOW(at(SYS_bind, open_for(type, "0.0.0.0"), "::1", 0));
    SHOW(at(SYS_bind, open_for(type, "!::"), MAPPED, 0));
    SHOW(at(SYS_connect, open_for(type, "!::"), MAPPED, port));
    SHOW(at(SYS_connect, open_for(type, "!::"), "127.0.0.1", port));
    SHOW(at(SYS_connect, open_for(type, "0.0.0.0"), "::1", port));
    SHOW(at(SYS_connect, client = open_for(type, "::"), "127.0.0.1", port));
    SHOW_TEXT(ip_from(SYS_getsockname, client));
    SHOW(connect(client, &(struct sockaddr){AF_UNSPEC}, sizeof(struct sockaddr)));
    SHOW_TEXT(ip_from(SYS_getsockname, client));

    SHOW(at(SYS_bind, client, "::1", 0));
    SHOW(get(client, SOL_SOCKET, SO_DOMAIN));
    SHOW(get(client, IPPROTO_IPV6, IPV6_V6ONLY));
    SHOW(set(client, IPPROTO_IPV6, IPV6_V6ONLY, 0));
    SHOW(at(SYS_connect, client, MAPPED, port));
    SHOW(at(SYS_bind, client = open_for(type, "::"), MAPPED, 0));
    SHOW(at(SYS_connect, client, "::1", port));
    SHOW(set(bound(type), IPPROTO_IPV6, IPV6_V6ONLY, 1));
    SHOW(get(bound(type), IPPROTO_IPV6, IPV6_V6ONLY));
}

static void datagrams(const char *target) {
    in_port_t port = free_port(SOCK_DGRAM);
    server = serve(SOCK_DGRAM, "::", port);
    MUST(set(server, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1) ?: set(server, IPPROTO_IP, IP_PKTINFO, 1));
    SHOW(at(SYS_sendto, client = open_for(SOCK_DGRAM, "::"), target, port));

    struct sockaddr_in6 from;
    long controls[16];
    struct msghdr message = {&from, sizeof from, &(struct iovec){buffer, 1}, 1, controls, sizeof controls};
    MUST(recvmsg(server, &message, 0));
    SHOW(message.msg_controllen);
    struct in6_pktinfo *info = (void *)CMSG_DATA(CMSG_FIRSTHDR(&message));
    SHOW_TEXT(inet_ntop(AF_INET6, &info->ipi6_addr, buffer, 64));
    SHOW(info->ipi6_ifindex);
    MUST(sendmsg(server, &message, 0));
    SHOW_TEXT(ip_from(SYS_recvfrom, client));
    SHOW(sendto(server, buffer, 65527, 0, &from, sizeof from));
    SHOW(sendto(server, buffer, 65528, 0, &from, sizeof from));
}

static void options(void) {
    int fd = open_for(SOCK_DGRAM, "::");
    SHOW(set(fd, IPPROTO_IPV6, IPV6_UNICAST_HOPS, 256));
    SHOW(set(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, 7) ?: get(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS));
    SHOW(set(fd, IPPROTO_IPV6, IPV6_TCLASS, 16) ?: get(fd, IPPROTO_IPV6, IPV6_TCLASS));
    SHOW(set(fd, IPPROTO_IPV6, IPV6_TCLASS, -1) ?: get(fd, IPPROTO_IPV6, IPV6_TCLASS));
    SHOW(set(fd, IPPROTO_IPV6, IPV6_FREEBIND, 1) ?: get(fd, IPPROTO_IP, IP_FREEBIND));
    SHOW(set(fd, IPPROTO_IP, IP_TOS, 16) ?: get(fd, IPPROTO_IP, IP_TOS));
}

static void look_around(void) {
    struct ifaddrs *list;
    for (MUST(getifaddrs(&list)); list; list = list->ifa_next) {
        if (list->ifa_addr && list->ifa_addr->sa_family == AF_INET6) {
            dprintf(1, "%s %s\n", list->ifa_name, ip_in(list->ifa_addr, sizeof(struct sockaddr_in6)));
        }
    }
    show("TCP", at(SYS_connect, open_for(SOCK_STREAM, "::"), "2001:db8::1", htons(7)));
    show("UDP", at(SYS_sendto, open_for(SOCK_DGRAM, "::"), "2001:db8::1", htons(7)));
    int fd = open_for(SOCK_STREAM, "::");
    show("bind", at(SYS_bind, fd, "2001:db8::1", htons(7)));
    MUST(set(fd, IPPROTO_IP, IP_FREEBIND, 1));
    show("free bind", at(SYS_bind, fd, "2001:db8::1", htons(7)) ?: listen(fd, 1));
    show("another address", at(SYS_connect, open_for(SOCK_STREAM, "::"), "::1", htons(7)));
    serve(SOCK_STREAM, "::1", htons(7));
    show("stand-in", at(SYS_connect, open_for(SOCK_STREAM, "0.0.0.0"), "127.6.0.7", 0));
}

static void name_callers(void) {
    int tcp = serve(SOCK_STREAM, "::", htons(7)), udp = serve(SOCK_DGRAM, "::", htons(7));
    dprintf(1, "%s\n", ip_from(SYS_accept, tcp));
    dprintf(1, "%s\n", ip_from(SYS_recvfrom, udp));
}

static void call_first(void) {
    usleep(100000);
    MUST(at(SYS_connect, open_for(SOCK_STREAM, "::"), "::ffff:10.0.0.1", htons(7)));
    MUST(at(SYS_sendto, open_for(SOCK_DGRAM, "::"), "::ffff:10.0.0.1", htons(7)));
    pause();
}

int main(int count, char **arguments) {
#define PART(name) if (count > 1 && !strcmp(arguments[1], #name)) return name(), 0
    PART(look_around);
    PART(name_callers);
    PART(call_first);

    is_compared = 1;
    const char *ips[] = {"::", "!::", "::1", MAPPED, "0.0.0.0", "127.0.0.1"};
    for (int type = SOCK_STREAM; type <= SOCK_DGRAM; type++) {
        for (int pair = 0; pair < 36; pair++) {
            conflict(type, ips[pair / 6], ips[pair % 6]);
            talk(type, ips[pair / 6], ips[pair % 6]);
        }
        mix_families(type);
    }
    one_listener_for_each_family();
    datagrams("::1");
    datagrams(MAPPED);
    datagrams("127.0.0.1");
    options();
}
