// Shared mappings, files in memory and named pipes. With an argument, it is a part of another test instead.

#include "cases.h"
#include <dirent.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <sys/wait.h>

#define PAGE 4096
#define BOTH (PROT_READ | PROT_WRITE)

static int create(const char *path) { return MUST(open(path, O_RDWR | O_CREAT | O_EXCL, 0600)); }

static volatile char *map(int file, int protection, int flags) {
    return (char *)MUST(mmap(NULL, 2 * PAGE, protection, flags, file, 0));
}

static int stored(int file, long offset) {
    char byte = -2;
    MUST(pread(file, &byte, 1, offset));
    return byte;
}

static int end_of_child(void) {
    int status;
    MUST(wait(&status));
    return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

// No system call lies between a store and the load that must see it.
static void mappings(int file) {
    MUST(ftruncate(file, 2 * PAGE));
    volatile char *writer = map(file, BOTH, MAP_SHARED);
    volatile char *reader = map(file, PROT_READ, MAP_SHARED);
    volatile char *private = map(file, BOTH, MAP_PRIVATE);
    SHOW((writer[0] = 42, reader[0]));
    SHOW((writer[0] = 43, private[0]));
    SHOW((private[0] = 1, writer[0] = 44, private[0] + reader[0]));
    SHOW(stored(file, 0));
    SHOW((pwrite(file, "ab", 2, PAGE - 1), reader[PAGE - 1] + private[PAGE - 1] + private[PAGE]));

    // A ring buffer has one page twice in a row.
    volatile char *ring = map(file, BOTH, MAP_SHARED);
    MUST(mmap((char *)ring + PAGE, PAGE, BOTH, MAP_SHARED | MAP_FIXED, file, 0));
    SHOW((memcpy((char *)ring + PAGE - 2, "wxyz", 4), ring[1] + ring[2 * PAGE - 1]));
    SHOW((ring[9] = 1, ring[PAGE + 9] = 0, stored(file, 9)));

    // The code is `mov eax, 7; ret`.
    int (*shared_code)(void) = (int (*)(void))map(file, PROT_READ | PROT_EXEC, MAP_SHARED);
    int (*private_code)(void) = (int (*)(void))map(file, PROT_READ | PROT_EXEC, MAP_PRIVATE);
    SHOW((memcpy((char *)writer, "\xb8\x07\0\0\0\xc3", 6), shared_code()));
    SHOW((writer[1] = 8, shared_code() + private_code()));

    if (!MUST(fork())) _exit((map(file, BOTH, MAP_SHARED)[20] = 5, reader[20]));
    SHOW(end_of_child());
    SHOW(reader[20] + stored(file, 20));

    MUST(ftruncate(file, 2) ?: ftruncate(file, 2 * PAGE));
    SHOW(reader[1] + reader[20] + reader[PAGE] + stored(file, 20) + stored(file, PAGE));
    SHOW(mmap(NULL, 2 * PAGE, BOTH, MAP_SHARED, file, (1L << 44) - PAGE) != MAP_FAILED);
}

// Returns how many waits of a child the parent has ended.
static int wakes(int wait, int wake) {
    volatile char *word = map(-1, BOTH, MAP_SHARED | MAP_ANONYMOUS);
    struct timespec limit = {wait == FUTEX_WAIT && wake == FUTEX_WAKE ? 60 : 0, 20000000};
    if (!MUST(fork())) _exit(syscall(SYS_futex, word, wait, 0, &limit));

    int count = 0;
    for (; !MUST(waitpid(-1, NULL, WNOHANG)); usleep(2000)) count += syscall(SYS_futex, word, wake, 1);
    return count;
}

static int store_in_child(volatile char *address) {
    if (!MUST(fork())) _exit(*address = 0);
    return end_of_child();
}

static void children(void) {
    SHOW(wakes(FUTEX_WAIT, FUTEX_WAKE));
    SHOW(wakes(FUTEX_WAIT_PRIVATE, FUTEX_WAKE_PRIVATE));
    SHOW(wakes(FUTEX_WAIT, FUTEX_WAKE_PRIVATE));

    MUST(setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}));
    char *memory = (char *)map(-1, BOTH, MAP_PRIVATE | MAP_ANONYMOUS);
    SHOW(madvise(memory, PAGE, MADV_DONTFORK));
    SHOW(store_in_child(memory));
    SHOW(store_in_child(memory + PAGE));
    SHOW(madvise(memory, PAGE, MADV_DOFORK));
    SHOW(store_in_child(memory));
}

static void names(void) {
    MUST(symlink("absent/", "link"));
    SHOW(creat("link", 0600));
    SHOW(access("absent", F_OK));
    SHOW(renameat2(AT_FDCWD, "link", AT_FDCWD, "absent", RENAME_EXCHANGE));
    SHOW(renameat2(AT_FDCWD, "link", AT_FDCWD, "absent", RENAME_EXCHANGE | RENAME_NOREPLACE));
}

static struct stat status_of(int file) {
    struct stat status;
    MUST(fstat(file, &status));
    return status;
}

static void unnamed_files(void) {
    int file = MUST(memfd_create("code", MFD_CLOEXEC));
    mappings(file);
    SHOW(fcntl(file, F_GETFD));
    SHOW(fcntl(file, F_GETFL));
    SHOW(status_of(file).st_nlink);
    SHOW(fsync(file));

    char path[40], text[300] = "";
    sprintf(path, "/proc/self/fd/%d", file);
    MUST(readlink(path, text, 99));
    SHOW_TEXT(text);
    SHOW(stored(MUST(open(path, O_RDONLY)), 1));
    SHOW(memfd_create("flags", 1 << 10));
    SHOW(memfd_create(memset(text, 'a', 250), 0));
}

static void files_in_memory(void) {
    // The working directory may itself be in /dev/shm.
    char path[] = "/dev/shm/seaworthy-XXXXXX", outside[] = "/tmp/seaworthy-XXXXXX";
    if (!mkdtemp(path) || !mkdtemp(outside)) exit(1);
    int before = MUST(open(".", O_RDONLY));
    int disk = MUST(open(outside, O_RDONLY));
    MUST(chdir(path));
    SHOW(strcmp(getcwd(NULL, 0), path));

    int file = create("a");
    struct statfs space;
    SHOW(statfs("/dev/shm", &space) ?: space.f_type);
    SHOW(status_of(file).st_dev == status_of(disk).st_dev);
    SHOW(status_of(file).st_dev == status_of(MUST(open("..", O_RDONLY))).st_dev);
    SHOW(access("../../null", F_OK));
    SHOW(renameat(AT_FDCWD, "a", disk, "a"));
    SHOW(linkat(AT_FDCWD, "a", disk, "a", 0));
    SHOW(rename(outside, "inside"));

    SHOW(fallocate(file, 0, 0, 5000) ?: write(MUST(open("a", O_WRONLY | O_APPEND | O_SYNC)), "x", 1));
    SHOW(stored(file, 5000));
    SHOW(link("a", "b") ?: status_of(file).st_nlink);
    SHOW(symlink("a", "c") ?: rename("c", "b") ?: status_of(file).st_nlink);
    SHOW(status_of(MUST(open("b", O_RDWR | O_TRUNC))).st_size);
    SHOW(rmdir(path));
    SHOW(unlink("a") ?: unlink("b") ?: rmdir(path) ?: rmdir(outside));
    SHOW((MUST(write(file, "y", 1)), stored(file, 0)));
    MUST(fchdir(before));
}

static int events(int file) {
    struct pollfd request = {file, POLLIN | POLLOUT};
    MUST(poll(&request, 1, 0));
    return request.revents;
}

static void on_alarm(int signal) {}

static void named_pipes(void) {
    char bytes[8];
    SHOW(mkfifo("pipe", 0600));
    SHOW(mkfifo("pipe", 0600));
    SHOW(truncate("pipe", 0));
    SHOW(mknod("plain", 0600, 0) ?: status_of(MUST(open("plain", O_RDONLY))).st_mode);
    SHOW(mknod("directory", S_IFDIR | 0600, 0));
    SHOW(status_of(MUST(open("pipe", O_PATH))).st_mode);
    SHOW(open("pipe", O_WRONLY | O_NONBLOCK));
    DIR *directory = opendir(".");
    for (struct dirent *entry; (entry = readdir(directory));) {
        if (!strcmp(entry->d_name, "pipe")) SHOW(entry->d_type == DT_FIFO || entry->d_type == DT_UNKNOWN);
    }

    int reader = MUST(open("pipe", O_RDONLY | O_NONBLOCK));
    SHOW(events(reader));
    SHOW(read(reader, bytes, 8));
    int writer = MUST(open("pipe", O_WRONLY | O_CREAT | O_TRUNC, 0600));
    SHOW(read(reader, bytes, 8));
    SHOW(fchmod(writer, 0640) ?: status_of(reader).st_mode);
    SHOW(write(writer, "lost", 4));
    SHOW(lseek(reader, 0, SEEK_SET));
    SHOW(close(writer) ?: events(reader));
    MUST(close(reader));

    // Each side waits for the other, even for one that is gone again at once.
    for (int length = 0; length < 3; length++) {
        if (!MUST(fork())) _exit(usleep(length == 2 ? 0 : 5000) ?: write(open("pipe", O_WRONLY), "ab", length));
        usleep(length == 2 ? 5000 : 0);
        reader = MUST(open("pipe", O_RDONLY));
        SHOW(read(reader, bytes, 8));
        SHOW(end_of_child());
        MUST(close(reader));
    }

    MUST(sigaction(SIGALRM, &(struct sigaction){.sa_handler = on_alarm}, NULL));
    ualarm(5000, 5000);
    SHOW(open("pipe", O_RDONLY));
    ualarm(0, 0);
    SHOW(open("pipe", O_WRONLY | O_NONBLOCK));

    int both = MUST(open("pipe", O_RDWR));
    SHOW(unlink("pipe") ?: write(both, "abc", 3));
    SHOW(read(both, bytes, 8));
}

// Prints what an earlier start has left. Then writes to the disk without a sync, and stores many times to memory.
static int busy(void) {
    int vote = MUST(open("vote", O_RDWR | O_CREAT, 0600));
    int file = MUST(open("/dev/shm/counter", O_RDWR | O_CREAT, 0600));
    MUST(ftruncate(file, PAGE));
    volatile int *counter = (volatile int *)map(file, BOTH, MAP_SHARED);
    dprintf(1, "vote %ld, counter %d\n", status_of(vote).st_size, *counter);

    MUST(write(vote, "x", 1));
    for (; *counter < 1100; getppid()) ++*counter;
    MUST(fsync(file) ?: syncfs(file));
    return pause();
}

// Counts in two processes, before and after the test copies the machine.
static int count(int file) {
    MUST(ftruncate(file, 2 * PAGE));
    volatile char *shared = map(file, BOTH, MAP_SHARED);
    volatile char *private = map(file, BOTH, MAP_PRIVATE);
    shared[0] = 1;
    private[PAGE] = 7;

    // This memory has no file, and two regions.
    volatile char *unnamed = mmap(NULL, 2 * PAGE, BOTH, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    unnamed[0] = 1;
    unnamed[PAGE] = 4;
    MUST(mprotect((void *)unnamed, PAGE, PROT_READ));

    int child = MUST(fork());
    sleep(2);
    shared[0]++;
    private[PAGE]++;
    unnamed[PAGE]++;
    if (!child) return 0;
    end_of_child();
    printf("shared %d, file %d, followed %d, private %d", shared[0], stored(file, 0), private[0], private[PAGE]);
    printf(", unnamed %d and %d\n", unnamed[0], unnamed[PAGE]);
    return 0;
}

static int exchange(void) {
    create("a");
    create("b");
    show("exchange", renameat2(AT_FDCWD, "a", AT_FDCWD, "b", RENAME_EXCHANGE));
    return 0;
}

int main(int length, char **arguments) {
    const char *part = length > 1 ? arguments[1] : "";
    if (!strcmp(part, "count")) return count(create(arguments[2]));
    if (!strcmp(part, "busy")) return busy();
    if (!strcmp(part, "exchange")) return exchange();

    mappings(create("mapped"));
    children();
    names();
    unnamed_files();
    files_in_memory();
    named_pipes();
}
