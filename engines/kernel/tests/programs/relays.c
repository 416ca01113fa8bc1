// Splice, the descriptors of processes, and the datagrams that come back with an error.

#include "sockets.h"
#include <linux/errqueue.h>
#include <linux/sched.h>

static int ends[2];

// Returns the text that one read of a descriptor gets.
static const char *text_of(int fd) {
    buffer[MUST(read(fd, buffer, 100))] = 0;
    return buffer;
}

static void splice_streams(void) {
    MUST(pipe(ends));
    SHOW(splice(ends[0], NULL, client, NULL, 10, SPLICE_F_NONBLOCK));
    pthread_t writer = start(write_later, client);
    SHOW(splice(server, NULL, ends[1], NULL, 3, 0));
    join(writer);
    SHOW(splice(server, NULL, ends[1], NULL, 100, 0));
    SHOW(splice(ends[0], NULL, server, NULL, 100, 0));
    SHOW_TEXT(text_of(client));
    SHOW(splice(server, NULL, client, NULL, 1, 0));

    stop_blocking(server);
    SHOW(splice(server, NULL, ends[1], NULL, 100, 0));
    MUST(shutdown(client, SHUT_WR));
    await(server, POLLIN);
    SHOW(splice(server, NULL, ends[1], NULL, 100, 0));
}

static void splice_files(void) {
    close_all();
    int file = MUST(open("file", O_RDWR | O_CREAT, 0600));
    int other[2];
    MUST(pipe(ends));
    MUST(pipe(other));
    off_t offset = 2;
    pthread_t writer = start(write_later, ends[1]);
    SHOW(splice(ends[0], NULL, file, NULL, 100, 0));
    join(writer);
    SHOW(splice(file, &offset, ends[1], NULL, 100, 0));
    SHOW(offset);
    SHOW(splice(ends[0], NULL, other[1], NULL, 100, 0));
    SHOW(splice(other[0], NULL, file, &offset, 100, 0));
    SHOW(lseek(file, 0, SEEK_CUR));
    SHOW(splice(file, NULL, ends[1], NULL, 100, 0));
    SHOW_TEXT(text_of(ends[0]));
    SHOW(splice(file, NULL, ends[1], NULL, 100, 0));

    SHOW(splice(ends[0], &offset, file, NULL, 1, 0));
    SHOW(splice(ends[1], NULL, file, NULL, 1, 0));
    SHOW(splice(ends[0], NULL, ends[1], NULL, 1, 0));
    SHOW(splice(ends[0], NULL, file, NULL, 1, 16));
    SHOW(splice(ends[0], NULL, open("file", O_WRONLY | O_APPEND), NULL, 1, 0));
    int appending[2];
    MUST(pipe(appending) | fcntl(appending[1], F_SETFL, O_APPEND));
    SHOW(splice(file, &(off_t){0}, appending[1], NULL, 1, 0));

    stop_blocking(other[1]);
    fill(other[1]);
    SHOW(splice(file, &(off_t){0}, other[1], NULL, 1, 0));
    catch_signal(SIGPIPE, 0);
    MUST(close(other[0]));
    SHOW(splice(file, &(off_t){0}, other[1], NULL, 1, 0));
    SHOW(signals);
    MUST(close(ends[1]));
    SHOW(splice(ends[0], NULL, file, NULL, 1, 0));
}

static long signal_process(int fd, int number) { return syscall(SYS_pidfd_send_signal, fd, number, NULL, 0); }

static void processes(void) {
    close_all();
    int fd = -1;
    siginfo_t info;
    int child = MUST(syscall(SYS_clone, CLONE_PIDFD | SIGCHLD, NULL, &fd, NULL, NULL));
    if (child == 0) {
        _exit(pause());
    }
    SHOW(fd);
    SHOW(fcntl(fd, F_GETFD));
    SHOW(ready(fd));
    SHOW(read(fd, buffer, 1));
    SHOW(waitid(P_PIDFD, fd, &info, WEXITED | WNOHANG) ?: info.si_pid);
    int second = SHOW(syscall(SYS_pidfd_open, child, O_NONBLOCK));
    SHOW(waitid(P_PIDFD, second, &info, WEXITED));
    char text[256] = "";
    sprintf(text, "/proc/self/fdinfo/%d", second);
    MUST(read(open(text, O_RDONLY), text, sizeof text - 1));
    SHOW(strstr(text, "Pid:") != NULL);

    int epoll = MUST(epoll_create1(0));
    MUST(watch(epoll, EPOLL_CTL_ADD, second, EPOLLIN | EPOLLET));
    SHOW(signal_process(fd, SIGKILL));
    SHOW(next_events(epoll, 10000));
    SHOW(waitid(P_PIDFD, fd, &info, WEXITED) ?: info.si_status);
    SHOW(waitid(P_PIDFD, fd, &info, WEXITED));
    SHOW(signal_process(fd, 0));
    SHOW(signal_process(epoll, 0));
    SHOW(syscall(SYS_pidfd_open, child, 0));
    SHOW(syscall(SYS_pidfd_open, 0, 0));

    struct clone_args arguments = {.flags = CLONE_PIDFD, .pidfd = (long)&fd, .exit_signal = SIGCHLD};
    long clone = syscall(SYS_clone3, &arguments, sizeof arguments);
    if (clone == -1 && (errno == ENOSYS || errno == EPERM)) {
        dprintf(1, "clone3: \"skipped: this machine forbids the call, as Docker does by default\"\n");
        return;
    }
    if (MUST(clone) == 0) {
        _exit(7);
    }
    SHOW(waitid(P_PIDFD, fd, &info, WEXITED) ?: info.si_status);
}

static void returned_datagrams(void) {
    close_all();
    client = bound(SOCK_DGRAM);
    server = bound(SOCK_DGRAM);
    struct sockaddr_in closed = local(server), to;
    MUST(close(server));
    SHOW(set(client, IPPROTO_IP, IP_MULTICAST_IF, INADDR_ANY));
    MUST(set(client, IPPROTO_IP, IP_RECVERR, 1));
    MUST(sendto(client, buffer, 1000, 0, (void *)&closed, sizeof closed));
    SHOW(await(client, POLLERR));
    SHOW(recv(client, buffer, 1, 0));
    SHOW(ready(client));

    long control[16];
    struct msghdr message = {&to, sizeof to, &(struct iovec){buffer, 2000}, 1, control, sizeof control};
    SHOW(recvmsg(client, &message, MSG_ERRQUEUE));
    SHOW(message.msg_flags);
    SHOW(to.sin_port == closed.sin_port);
    struct cmsghdr *header = CMSG_FIRSTHDR(&message);
    struct sock_extended_err *error = (void *)CMSG_DATA(header);
    dprintf(1, "control: %d %d %zu\n", header->cmsg_level, header->cmsg_type, header->cmsg_len);
    dprintf(1, "error: %u %d %d %d\n", error->ee_errno, error->ee_origin, error->ee_type, error->ee_code);
    SHOW_TEXT(inet_ntoa(((struct sockaddr_in *)SO_EE_OFFENDER(error))->sin_addr));
    SHOW(ready(client));
    SHOW(recvmsg(client, &message, MSG_ERRQUEUE));
}

int main(void) {
    connect_tcp();
    splice_streams();
    connect_pair(SOCK_STREAM);
    splice_streams();
    splice_files();
    processes();
    returned_datagrams();
}
