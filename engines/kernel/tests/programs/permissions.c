// What a user without privileges may do: the permissions of files, the limit for descriptors, and priorities.

#include "sockets.h"
#include <linux/capability.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>

// Returns 0 if a path can be opened.
static int opens(const char *path, int flags) {
    int fd = open(path, flags, 0600);
    return fd == -1 ? -1 : close(fd);
}

static void files(void) {
    int file = MUST(open("file", O_RDWR | O_CREAT, 0400));
    SHOW(write(file, "text", 4));
    SHOW(opens("file", O_RDONLY));
    SHOW(opens("file", O_WRONLY));
    SHOW(opens("file", O_RDWR | O_CREAT));
    SHOW(opens("file", O_RDONLY | O_TRUNC));
    SHOW(opens("file", O_WRONLY | O_DIRECTORY));
    SHOW(truncate("file", 0));
    SHOW(ftruncate(file, 1));
    SHOW(access("file", R_OK));
    SHOW(access("file", W_OK));

    MUST(chmod("file", 0277));
    SHOW(opens("file", O_RDONLY));
    SHOW(opens("file", O_WRONLY));
    SHOW(opens("file", O_PATH));
    SHOW(access("file", X_OK));
    SHOW(access("file", F_OK));
    MUST(mkfifo("pipe", 0200));
    SHOW(opens("pipe", O_RDONLY | O_NONBLOCK));

    struct sockaddr_un address = {AF_UNIX, "socket"};
    listener = MUST(socket(AF_UNIX, SOCK_DGRAM, 0));
    MUST(bind(listener, (void *)&address, sizeof address));
    MUST(chmod("socket", 0500));
    SHOW(CONNECT(socket(AF_UNIX, SOCK_DGRAM, 0), listener));
}

static void directories(void) {
    MUST(mkdir("closed", 0700));
    MUST(mkdir("closed/inner", 0700));
    MUST(opens("closed/old", O_CREAT));
    MUST(chmod("closed", 0500));
    SHOW(opens("closed/old", O_RDWR | O_CREAT));
    SHOW(opens("closed/old", O_CREAT | O_EXCL));
    SHOW(opens("closed/new", O_CREAT));
    SHOW(opens("closed/inner/new", O_CREAT));
    SHOW(opens("closed", O_WRONLY));
    SHOW(mkdir("closed/new/", 0700));
    SHOW(mkfifo("closed/new", 0600));
    SHOW(symlink("old", "closed/new"));
    SHOW(link("closed/old", "closed/new"));
    SHOW(unlink("closed/old"));
    SHOW(unlink("closed/missing"));
    SHOW(rmdir("closed/inner"));
    SHOW(rename("closed/old", "new"));
    SHOW(rename("file", "closed/old"));
    SHOW(rename("closed", "renamed") ?: rename("renamed", "closed"));
    MUST(mkdir("open", 0700));
    SHOW(rename("closed", "open/moved"));

    int directory = MUST(open("closed", O_RDONLY));
    MUST(chmod("closed", 0600));
    SHOW(access("closed/old", F_OK));
    SHOW(faccessat(directory, "old", F_OK, 0));
    SHOW(chdir("closed"));
    SHOW(opens("closed", O_RDONLY));
    MUST(chmod("closed", 0300));
    SHOW(opens("closed", O_RDONLY));
    SHOW(unlink("closed/old"));
    MUST(chmod("closed", 0700));
}

static void times_of_links(void) {
    struct stat status;
    MUST(symlink("file", "link"));
    SHOW(utimensat(AT_FDCWD, "link", (struct timespec[]){{100}, {200}}, AT_SYMLINK_NOFOLLOW));
    SHOW(lstat("link", &status) ?: status.st_mtime);
    SHOW(stat("link", &status) ?: status.st_mtime == 200);
}

static void descriptors(void) {
    close_all();
    MUST(dup2(1, 20));
    MUST(setrlimit(RLIMIT_NOFILE, &(struct rlimit){5, 100}));
    SHOW(dup(20));
    SHOW(pipe((int[2]){0}));
    SHOW(dup(1));
    SHOW(dup(1));
    SHOW(open("missing", O_RDONLY));
    SHOW(socket(AF_INET, SOCK_STREAM, 0));
    SHOW(dup2(1, 4));
    SHOW(dup2(1, 5));
    SHOW(fcntl(1, F_DUPFD, 5));
    MUST(setrlimit(RLIMIT_NOFILE, &(struct rlimit){100, 100}));
    SHOW(dup(1));
}

static int has_text(const char *path, const char *text) {
    buffer[MUST(read(MUST(open(path, O_RDONLY)), buffer, 10000))] = 0;
    return strstr(buffer, text) != NULL;
}

static void *niceness(void *change) { return (void *)(long)nice((long)change); }

static void priorities(void) {
    // The program may have been started with any niceness below this one.
    SHOW(setpriority(PRIO_PROCESS, 0, 18));
    SHOW(getpriority(PRIO_PROCESS, getpid()));
    SHOW(setpriority(PRIO_PROCESS, 0, 17));
    SHOW(join(start(niceness, 0)));
    SHOW(join(start(niceness, 5)));
    SHOW(getpriority(PRIO_PROCESS, 0));
    SHOW(setpriority(PRIO_PROCESS, 1 << 23, 19));
    SHOW(setpriority(3, 0, 19));

    SHOW(sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0}));
    SHOW(sched_getscheduler(0));
    SHOW(sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){1}));

    cpu_set_t cores;
    MUST(sched_getaffinity(0, sizeof cores, &cores));
    int last = CPU_SETSIZE - 1;
    while (!CPU_ISSET(last, &cores)) {
        last--;
    }
    CPU_ZERO(&cores);
    SHOW(sched_setaffinity(0, sizeof cores, &cores));
    CPU_SET(last, &cores);
    SHOW(sched_setaffinity(0, sizeof cores, &cores));
    SHOW(sched_getaffinity(0, sizeof cores, &cores) ?: CPU_COUNT(&cores));
    SHOW(sched_getcpu() == last);
    // This one asks the vDSO.
    unsigned core, node;
    SHOW(getcpu(&core, &node) ?: core == last);
    SHOW(sched_getaffinity(1 << 23, sizeof cores, &cores));

    char line[64];
    sprintf(line, "Cpus_allowed_list:\t%d\n", last);
    SHOW(has_text("/proc/self/status", line));
    SHOW(has_text("/proc/self/stat", " 38 18 "));
}

static void capabilities(void) {
    struct __user_cap_header_struct header = {0};
    struct __user_cap_data_struct sets[2] = {{1}, {1}};
    SHOW(syscall(SYS_capget, NULL, NULL));
    SHOW(syscall(SYS_capget, &header, NULL) ?: header.version);
    SHOW(syscall(SYS_capget, &header, sets) ?: sets[0].effective | sets[1].effective);
}

int main(void) {
    // Linux checks no permissions for root.
    if (geteuid() == 0) {
        MUST(chown(".", 65534, 65534));
        MUST(setuid(65534));
    }
    files();
    directories();
    times_of_links();
    descriptors();
    priorities();
    capabilities();

    struct sysinfo machine;
    SHOW(sysinfo(&machine) ?: machine.freeram < machine.totalram);
}
