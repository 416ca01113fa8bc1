// Makes calls with each type of argument, for the test of the log.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

int main(int count, char **arguments) {
    // Linux only reserves the number of this call.
    if (count > 1) return syscall(SYS_tuxcall);

    char bytes[100];
    memset(bytes, 'x', sizeof bytes);
    syscall(SYS_openat, AT_FDCWD, "/tmp/a\n", O_RDWR | O_CREAT, 0644);
    syscall(SYS_write, 3, "a\"\xff\n", 4L);
    syscall(SYS_write, 3, bytes, sizeof bytes);
    syscall(SYS_pread64, 3, bytes, sizeof bytes, 102L);
    syscall(SYS_fsync, 3);
    syscall(SYS_read, 99, 8L, -1L);
    syscall(SYS_unlink, -1L);

    int ends[2];
    struct iovec parts[] = {{bytes, 2}, {bytes + 2, 9}};
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    sendmsg(ends[0], &(struct msghdr){.msg_iov = &(struct iovec){"hello", 5}, .msg_iovlen = 1}, 0);
    syscall(SYS_readv, ends[1], parts, 2L);

    struct sockaddr_in address = {AF_INET, htons(7000), {htonl(INADDR_LOOPBACK)}};
    bind(socket(AF_INET, SOCK_STREAM, 0), (struct sockaddr *)&address, sizeof address);
    syscall(SYS_nanosleep, &(struct timespec){1, 5}, NULL);
    syscall(SYS_io_uring_setup, 1, NULL);
    syscall(SYS_execve, arguments[0], (char *[]){"program", "again", NULL}, NULL);
}
