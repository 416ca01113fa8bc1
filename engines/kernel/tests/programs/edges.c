// Large reads, fast timers, change times and invalid flags. With an argument, it makes calls that only the simulator refuses.

#include "waits.h"
#include <linux/aio_abi.h>
#include <linux/fs.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>

enum { LARGE = 65 << 20 };

static void reads(void) {
    int file = MUST(open("large", O_RDWR | O_CREAT, 0600));
    char *bytes = malloc(LARGE + 10);
    MUST(pwrite(file, "end", 4, LARGE - 4));
    SHOW(pread(file, bytes, LARGE + 10, 1));
    SHOW_TEXT(bytes + LARGE - 5);

    SHOW(syscall(SYS_read, file, 8L, 100L));
    SHOW(lseek(file, 0, SEEK_CUR));
    struct iovec parts[] = {{bytes, LARGE - 3}, {buffer, 2}};
    SHOW(readv(file, parts, 2));
    SHOW_TEXT(buffer);
    SHOW(lseek(file, 0, SEEK_CUR));
    SHOW(read(open("/dev/urandom", O_RDONLY), buffer, 10000));
    SHOW(syscall(SYS_getrandom, buffer, 10000L, 0));
}

static void timers(void) {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGALRM);
    MUST(sigprocmask(SIG_BLOCK, &set, NULL));

    timer_t timer;
    siginfo_t info;
    MUST(timer_create(CLOCK_MONOTONIC, NULL, &timer));
    MUST(timer_settime(timer, 0, &(struct itimerspec){{0, 1000000}, {0, 1000000}}, NULL));
    usleep(10500);
    SHOW(timer_getoverrun(timer));
    SHOW(sigwaitinfo(&set, &info));
    SHOW(info.si_overrun >= 9);
    SHOW(timer_getoverrun(timer) == info.si_overrun);

    // A kernel that woke at each expiry would need minutes for this sleep.
    struct signalfd_siginfo record;
    MUST(timer_settime(timer, 0, &(struct itimerspec){{0, 1}, {0, 1}}, NULL));
    SHOW(timer_getoverrun(timer));
    usleep(200000);
    MUST(read(signalfd(-1, &set, 0), &record, sizeof record));
    SHOW(record.ssi_overrun >= 10);
    MUST(timer_delete(timer));

    SHOW(setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_sec = 1L << 40}, NULL));
    SHOW(alarm(0) > 0);
}

// Returns whether the change time of a file differs from that at the last call.
static int has_changed(int file) {
    static struct stat before;
    struct stat now;
    MUST(fstat(file, &now));
    int differs = memcmp(&now.st_ctim, &before.st_ctim, sizeof now.st_ctim) != 0;
    before = now;
    // Linux takes these times from a coarse clock.
    usleep(25000);
    return differs;
}

static void change_times(void) {
    int file = MUST(creat("first", 0600));
    MUST(creat("other", 0600));
    has_changed(file);
    SHOW(link("first", "second") ?: has_changed(file));
    SHOW(link("first", "second") && has_changed(file));
    SHOW(rename("second", "third") ?: has_changed(file));
    SHOW(rename("other", "third") ?: has_changed(file));
    SHOW(unlink("first") ?: has_changed(file));
}

static void invalid_flags(void) {
    int file = MUST(creat("file", 0600));
    SHOW(syscall(SYS_faccessat2, AT_FDCWD, "file", R_OK, AT_EACCESS | AT_SYMLINK_NOFOLLOW));
    SHOW(syscall(SYS_faccessat2, AT_FDCWD, "file", R_OK, 2));
    SHOW(syscall(SYS_faccessat2, AT_FDCWD, "missing", R_OK, AT_SYMLINK_FOLLOW));
    SHOW(fchownat(AT_FDCWD, "file", -1, -1, AT_EACCESS));
    SHOW(utimensat(AT_FDCWD, "file", NULL, AT_EACCESS));
    SHOW(statx(AT_FDCWD, "file", AT_STATX_SYNC_TYPE, 0, (void *)buffer));
    SHOW(statx(AT_FDCWD, "file", 0, 1U << 31, (void *)buffer));
    SHOW(sync_file_range(file, 0, 0, 7));
    SHOW(sync_file_range(file, 0, 0, 8));
    SHOW(sync_file_range(file, -1, 0, 0));
    SHOW(posix_fadvise(file, 0, 0, 6));

    SHOW(fcntl(1, 9999));
    SHOW(ioctl(1, 0x7777));
    SHOW(syscall(SYS_close_range, 1U << 31, ~0U, 0));
}

static void refused(void) {
    int file = MUST(creat("file", 0600));
    aio_context_t queue = 0;
    MUST(syscall(SYS_io_setup, 1, &queue));
    struct iocb *poll = &(struct iocb){.aio_lio_opcode = IOCB_CMD_POLL};

    SHOW(isatty(1) + isatty(file));
    SHOW(fcntl(1, F_SETOWN, 0));
    SHOW(fcntl(file, 9999));
    SHOW(fcntl(1, F_SETFL, O_ASYNC));
    SHOW(ioctl(file, FS_IOC_GETFLAGS, buffer));
    SHOW(ioctl(1, 0x7777));
    SHOW(syscall(SYS_io_submit, queue, 1L, &poll));
    SHOW(write(open("/dev/null", O_WRONLY), calloc(LARGE, 1), LARGE) >> 20);
}

int main(int count, char **arguments) {
    if (count > 1) {
        refused();
        return 0;
    }
    reads();
    timers();
    change_times();
    invalid_flags();
}
