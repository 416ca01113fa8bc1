// Calls that a simulated machine refuses. Each line begins with the name that the report must have.

#include "sockets.h"
#include <linux/futex.h>
#include <linux/rtnetlink.h>

int main(void) {
    show("tuxcall", syscall(SYS_tuxcall));
    show("syscall_9999", syscall(9999));
    show("kill(SIGSTOP)", raise(SIGSTOP));
    show("stopping a process with SIGTSTP", raise(SIGTSTP));
    MUST(raise(SIGCONT));

    connect_tcp();
    show("setsockopt(SO_RCVLOWAT)", set(client, SOL_SOCKET, SO_RCVLOWAT, 2));
    show("getsockopt(TCP_REPAIR)", get(client, IPPROTO_TCP, TCP_REPAIR));
    show("setsockopt(option 999 of level 6)", set(client, IPPROTO_TCP, 999, 1));
    show("MSG_OOB", send(client, "x", 1, MSG_OOB));
    MUST(get(client, IPPROTO_IP, IP_RECVTTL));
    connect_pair(SOCK_STREAM);
    show("setsockopt(SO_PASSCRED)", set(client, SOL_SOCKET, SO_PASSCRED, 1));
    show("socket(AF_INET6, SOCK_STREAM, IPPROTO_SCTP)", socket(AF_INET6, SOCK_STREAM, IPPROTO_SCTP));
    struct nlmsghdr request[2] = {{sizeof request, RTM_GETNEIGH}};
    show("netlink(RTM_GETNEIGH)", write(socket(AF_NETLINK, SOCK_RAW, NETLINK_ROUTE), request, sizeof request));

    show("fcntl(F_SETOWN)", fcntl(client, F_SETOWN, getpid()));
    show("O_ASYNC or O_DIRECT for a pipe or a socket", fcntl(client, F_SETFL, O_ASYNC));
    show("pipe2(O_DIRECT)", pipe2((int[2]){0}, O_DIRECT));
    show("splice", splice(open("/dev/zero", O_RDONLY | O_DIRECT), NULL, 1, NULL, 1, 0));
    show("futex(FUTEX_LOCK_PI)", syscall(SYS_futex, &(int){0}, FUTEX_LOCK_PI, 0, NULL));
}
