// Paths, files, locks and asynchronous requests.

#include "cases.h"
#include <dirent.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <netdb.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>

static char buffer[8192];
static struct stat status;

// Returns the first bytes of the buffer as a string, or the error.
static const char *text(long count) {
    if (count < 0) return strerror(errno);
    buffer[count] = 0;
    return buffer;
}

static const char *contents(const char *path) {
    int file = open(path, O_RDONLY);
    const char *found = text(file < 0 ? -1 : read(file, buffer, 100));
    close(file);
    return found;
}

static int create(const char *path, const char *data) {
    int file = MUST(open(path, O_RDWR | O_CREAT | O_TRUNC, 0666));
    MUST(write(file, data, strlen(data)));
    return file;
}

static struct stat of(const char *path) {
    MUST(lstat(path, &status));
    return status;
}

static const char *names(const char *path) {
    struct dirent **entries;
    int count = MUST(scandir(path, &entries, NULL, alphasort));
    int length = 0;
    for (int index = 0; index < count; index++) {
        length += sprintf(buffer + length, "%s ", entries[index]->d_name);
    }
    return buffer;
}

static int has_entry(const char *path, const char *name) {
    DIR *directory = opendir(path);
    int count = 0;
    for (struct dirent *entry; (entry = readdir(directory));) count += !strcmp(entry->d_name, name);
    closedir(directory);
    return count;
}

static void opening(void) {
    umask(022);
    close(create("a", "hello"));
    SHOW(of("a").st_mode);
    SHOW(open("missing", O_RDONLY));
    SHOW(open("", O_RDONLY));
    SHOW(open("missing/a", O_CREAT | O_WRONLY, 0600));
    SHOW(open("a/b", O_RDONLY));
    SHOW(open("a/", O_RDONLY));
    SHOW(open("new/", O_CREAT | O_WRONLY, 0600));
    SHOW(open("a", O_CREAT | O_EXCL | O_WRONLY, 0600));
    SHOW(open("a", O_DIRECTORY));
    SHOW(open(".", O_WRONLY));
    SHOW(openat(99, "a", O_RDONLY));
    SHOW(syscall(SYS_open, NULL, O_RDONLY));
    memset(buffer, 'x', 300);
    SHOW(open(buffer, O_RDONLY));

    int place = MUST(open("a", O_PATH));
    SHOW(read(place, buffer, 1));
    SHOW(fsync(place));
    SHOW(fstat(place, &status) ?: status.st_size);
    SHOW(openat(place, "b", O_RDONLY));

    SHOW(umask(077));
    close(creat("private", 0666));
    SHOW(of("private").st_mode);
    umask(022);
}

static void transfers(void) {
    int file = create("data", "0123456789");
    SHOW(lseek(file, -4, SEEK_CUR));
    SHOW(ioctl(file, FIONREAD, buffer) ?: buffer[0]);
    SHOW_TEXT(text(read(file, buffer, 100)));
    SHOW(lseek(file, -1, SEEK_SET));
    SHOW(lseek(file, 0, 9));
    SHOW(lseek(file, 10, SEEK_DATA));
    SHOW(pwrite(file, "ab", 2, 1));
    SHOW_TEXT(text(pread(file, buffer, 4, 0)));
    SHOW(pread(file, buffer, 1, -1));
    SHOW(isatty(file));

    struct iovec parts[] = {{"X", 1}, {"YZ", 2}};
    SHOW(pwritev(file, parts, 2, 4));
    SHOW(pwritev2(file, parts, 2, 0, RWF_APPEND | RWF_DSYNC));
    SHOW(pwritev2(file, parts, 1, -1, RWF_SYNC));
    SHOW(pwritev2(file, parts, 1, 0, 1 << 20));
    SHOW(lseek(file, 0, SEEK_CUR));
    SHOW_TEXT(contents("data"));

    int appending = MUST(open("data", O_WRONLY | O_APPEND | O_SYNC));
    SHOW(write(appending, "!", 1));
    SHOW(pread(appending, buffer, 1, 0));
    SHOW(of("data").st_size);
    SHOW(fsync(file));
    SHOW(fdatasync(file));
    SHOW(fsync(MUST(open(".", O_RDONLY))));
    SHOW(sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE));
    SHOW(posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED));

    SHOW(ftruncate(file, 3));
    SHOW(ftruncate(file, -1));
    SHOW(truncate("data", 5) ?: of("data").st_size);
    SHOW(truncate(".", 0));
    SHOW(posix_fallocate(file, 0, 5000) ?: of("data").st_size);
    SHOW(fallocate(file, 0, 0, 0));

    int ends[2];
    MUST(pipe(ends));
    SHOW(lseek(ends[0], 0, SEEK_SET));
    SHOW(pread(ends[0], buffer, 1, 0));
    SHOW(fsync(ends[1]));
    SHOW(fstat(ends[0], &status) ?: S_ISFIFO(status.st_mode));

    int source = create("source", "abcdefgh");
    off_t offset = 2;
    SHOW(sendfile(ends[1], source, &offset, 3));
    SHOW(offset);
    SHOW_TEXT(text(read(ends[0], buffer, 100)));
    int copy = create("copy", "");
    SHOW(copy_file_range(source, &offset, copy, NULL, 100, 0));
    SHOW(copy_file_range(source, &offset, copy, NULL, 100, 0));
    MUST(lseek(source, 0, SEEK_SET));
    SHOW(sendfile(copy, source, NULL, 2));
    SHOW(lseek(source, 0, SEEK_CUR));
    SHOW_TEXT(contents("copy"));
}

static void changing_names(void) {
    SHOW(mkdir("tree", 0777));
    SHOW(mkdir("tree", 0777));
    SHOW(mkdir("tree/inner/", 0700));
    SHOW(of("tree/inner").st_mode);
    int tree = MUST(open("tree", O_DIRECTORY));
    SHOW(renameat(AT_FDCWD, "copy", tree, "moved"));
    SHOW(rename("copy", "other"));
    SHOW(rename("tree", "tree/inner/loop"));
    SHOW(rename("a", "tree"));
    SHOW(linkat(tree, "moved", tree, "second", 0) ?: of("tree/moved").st_nlink);
    SHOW(link("a", "data"));
    SHOW_TEXT(names("tree"));
    SHOW(rmdir("tree"));
    SHOW(rmdir("a"));
    SHOW(unlink("tree"));
    SHOW(unlink("a/"));
    SHOW(unlinkat(tree, "second", 0));

    SHOW(symlink("tree/inner", "link"));
    SHOW(symlink("circle", "circle"));
    SHOW(symlink("made", "dangling"));
    SHOW(symlink("/dev/zero", "zero"));
    SHOW_TEXT(text(readlink("link", buffer, 6)));
    SHOW(readlink("a", buffer, 6));
    SHOW(S_ISLNK(of("link").st_mode));
    SHOW(S_ISDIR(of("link/").st_mode));
    SHOW_TEXT(contents("link/../moved"));
    SHOW_TEXT(contents("circle"));
    SHOW(open("link", O_RDONLY | O_NOFOLLOW));
    SHOW(open("dangling", O_CREAT | O_EXCL | O_WRONLY, 0600));
    close(create("dangling", "through a link"));
    SHOW_TEXT(contents("made"));
    SHOW(read(MUST(open("zero", O_RDONLY)), buffer, 9));

    int home = MUST(open(".", O_PATH));
    SHOW(chdir("a"));
    SHOW(chdir("link"));
    SHOW(rename("../../tree", "../../renamed"));
    SHOW_TEXT(strstr(getcwd(buffer, sizeof buffer), "/renamed"));
    SHOW(syscall(SYS_getcwd, buffer, 2));
    SHOW(rmdir("../inner"));
    SHOW(syscall(SYS_getcwd, buffer, sizeof buffer));
    SHOW(creat("late", 0600));
    SHOW(chdir("/usr/bin") ?: access("../../usr/./bin", X_OK));
    SHOW(fchdir(home));

    int removed = create("removed", "still here");
    SHOW(unlink("removed") ?: fstat(removed, &status) ?: status.st_nlink);
    SHOW_TEXT(text(pread(removed, buffer, 100, 0)));
}

static void attributes(void) {
    SHOW(access("a", R_OK | W_OK));
    SHOW(access("a", X_OK));
    SHOW(access("a", 8));
    SHOW(chmod("a", 0751) ?: of("a").st_mode);
    SHOW(chown("a", getuid(), -1));
    SHOW(chown("missing", -1, -1));

    struct timespec times[] = {{5, UTIME_OMIT}, {1000, 7}};
    SHOW(utimensat(AT_FDCWD, "a", times, 0) ?: of("a").st_mtim.tv_sec);
    times[1].tv_nsec = 1000000000;
    SHOW(utimensat(AT_FDCWD, "a", times, 0));

    struct statx more;
    SHOW(statx(AT_FDCWD, "a", 0, STATX_BASIC_STATS, &more));
    SHOW(more.stx_size == 5 && more.stx_mode == 0100751 && more.stx_mtime.tv_sec == 1000);
    SHOW(more.stx_ino == of("a").st_ino && more.stx_uid == getuid() && more.stx_nlink == 1);
    SHOW(fstatat(AT_FDCWD, "", &status, AT_EMPTY_PATH) ?: S_ISDIR(status.st_mode));
    SHOW(fstatat(AT_FDCWD, "a", &status, 1));
    struct statfs space;
    SHOW(statfs(".", &space) ?: space.f_bavail > 0);
}

static void system_files(void) {
    SHOW(write(MUST(open("/dev/null", O_WRONLY | O_CREAT | O_TRUNC, 0600)), "abc", 3));
    SHOW_TEXT(contents("/dev/null"));
    SHOW(of("/dev/null").st_rdev);
    SHOW(read(MUST(open("/dev/urandom", O_RDONLY)), buffer, 99));
    SHOW_TEXT(text(pread(MUST(open("/bin/sh", O_RDONLY)), buffer, 3, 1)));
    SHOW_TEXT(contents("/usr"));
    SHOW_TEXT(contents("/bin/sh/x"));
    SHOW(has_entry("/", "usr") + has_entry("/", "tmp") + has_entry("/bin", "sh") + has_entry("/usr", ".."));
    SHOW(gethostbyname("localhost") != NULL);

    SHOW_TEXT(strrchr(text(readlink("/proc/self/exe", buffer, 999)), '/'));
    SHOW_TEXT(contents("/proc/self/comm"));
    SHOW(atoi(contents("/proc/self/stat")) == getpid());
    MUST(dup2(create("gone", "by number"), 50));
    SHOW_TEXT(strrchr(text(readlink("/proc/self/fd/50", buffer, 999)), '/'));
    SHOW(has_entry("/proc/self/fd", "50"));
    MUST(unlink("gone"));
    SHOW_TEXT(contents("/dev/fd/50"));
    SHOW(dprintf(MUST(open("/dev/stdout", O_WRONLY)), "through /dev/stdout\n"));

    MUST(write(create("script", "#!/bin/sh\n"), "exit 7\n", 7));
    SHOW(execl("script", "script", NULL));
}

static struct flock range;

static int lock(int file, int command, int type, long start, long length) {
    range = (struct flock){.l_type = type, .l_start = start, .l_len = length};
    return fcntl(file, command, &range);
}

#define IN_CHILD(code)      \
    if (!MUST(fork())) {    \
        code;               \
        _exit(0);           \
    }                       \
    MUST(wait(NULL))

static void interrupt(int signal) {}

static void locks(void) {
    int first = create("locked", "0123456789");
    int second = MUST(open("locked", O_RDWR));
    SHOW(flock(first, LOCK_SH) ?: flock(second, LOCK_SH));
    SHOW(flock(second, LOCK_EX | LOCK_NB));
    SHOW(flock(first, LOCK_UN) ?: flock(second, LOCK_EX));
    SHOW(flock(first, 0));

    SHOW(lock(first, F_SETLK, F_WRLCK, 0, 4) ?: lock(second, F_SETLK, F_WRLCK, 10, -6));
    SHOW(lock(first, F_SETLK, F_WRLCK, -1, 1));
    SHOW(lock(first, F_OFD_SETLK, F_RDLCK, 9, 0));
    IN_CHILD(SHOW(lock(first, F_GETLK, F_RDLCK, 5, 1) ?: range.l_len); SHOW(range.l_pid == getppid()));
    SHOW(lock(first, F_SETLK, F_UNLCK, 2, 2));
    IN_CHILD(SHOW(lock(first, F_SETLK, F_WRLCK, 2, 2)); SHOW(lock(first, F_SETLK, F_RDLCK, 3, 2)));
    SHOW(lock(second, F_OFD_GETLK, F_WRLCK, 2, 0) ?: range.l_start);

    struct sigaction action = {.sa_handler = interrupt};
    MUST(sigaction(SIGALRM, &action, NULL));
    IN_CHILD(ualarm(5000, 5000); SHOW(lock(first, F_SETLKW, F_WRLCK, 0, 1)));

    close(MUST(open("locked", O_PATH)));
    SHOW(lock(first, F_OFD_GETLK, F_WRLCK, 0, 0) ?: range.l_type == F_UNLCK);
    int reading = MUST(open("locked", O_RDONLY));
    SHOW(lock(reading, F_SETLK, F_WRLCK, 0, 0));
    close(reading);
    SHOW(lock(first, F_OFD_GETLK, F_WRLCK, 0, 0) ?: range.l_type == F_UNLCK);

    // Each process has the byte for which the other one waits. The second to ask is refused.
    int ends[2];
    MUST(pipe(ends));
    MUST(lock(first, F_SETLK, F_WRLCK, 0, 1));
    if (!MUST(fork())) {
        MUST(lock(first, F_SETLK, F_WRLCK, 1, 1));
        MUST(write(ends[1], "", 1));
        _exit(lock(first, F_SETLKW, F_WRLCK, 0, 1) ? errno : 0);
    }
    MUST(read(ends[0], buffer, 1));
    int error = lock(first, F_SETLKW, F_WRLCK, 1, 1) ? errno : 0;
    MUST(lock(first, F_SETLK, F_UNLCK, 0, 0));
    int end;
    MUST(wait(&end));
    SHOW_TEXT(strerror(error + WEXITSTATUS(end)));
}

static void requests(void) {
    aio_context_t queue = 0;
    SHOW(syscall(SYS_io_setup, 0, &queue));
    SHOW(syscall(SYS_io_setup, 4, &queue));
    int file = create("requests", "");
    int notice = MUST(eventfd(0, 0));

    struct iocb request = {.aio_data = 42, .aio_lio_opcode = IOCB_CMD_PWRITE, .aio_fildes = file};
    request.aio_buf = (long)"written";
    request.aio_nbytes = 7;
    request.aio_rw_flags = RWF_DSYNC;
    request.aio_flags = IOCB_FLAG_RESFD;
    request.aio_resfd = notice;
    struct iocb *list[] = {&request, NULL};
    struct io_event event;
    eventfd_t count;
    SHOW(syscall(SYS_io_submit, queue, 2, list));
    SHOW(eventfd_read(notice, &count) ?: count);
    SHOW(syscall(SYS_io_getevents, queue, 1, 1, &event, NULL));
    SHOW(event.data == 42 && event.obj == (long)&request && event.res == 7);

    request = (struct iocb){.aio_fildes = file, .aio_buf = (long)buffer, .aio_nbytes = 99, .aio_offset = 2};
    SHOW(syscall(SYS_io_submit, queue, 1, list) + syscall(SYS_io_getevents, queue, 1, 1, &event, NULL));
    SHOW_TEXT(text(event.res));
    request = (struct iocb){.aio_lio_opcode = IOCB_CMD_FDSYNC, .aio_fildes = file};
    SHOW(syscall(SYS_io_submit, queue, 1, list) + syscall(SYS_io_getevents, queue, 1, 1, &event, NULL));
    SHOW(syscall(SYS_io_getevents, queue, 1, 1, &event, &(struct timespec){0, 1000000}));
    request.aio_fildes = 99;
    SHOW(syscall(SYS_io_submit, queue, 1, list));
    SHOW(syscall(SYS_io_destroy, queue));
    SHOW(syscall(SYS_io_submit, queue, 1, list));
}

int main(void) {
    opening();
    transfers();
    changing_names();
    attributes();
    system_files();
    locks();
    requests();
}
