// Reads what the machine says about itself, and controls its process. An argument names a case that is not compared.

#include "cases.h"
#include <arpa/inet.h>
#include <asm/prctl.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <signal.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>

#define FORMAT(...) ({ char *made; MUST(asprintf(&made, __VA_ARGS__)); made; })

// Returns the first line of a file that has a text, from that text on.
static char *line(const char *path, const char *text) {
    FILE *file = fdopen(must(path, open(path, O_RDONLY)), "r");
    char *next = NULL, *found = NULL;
    for (size_t size = 0; !found && getline(&next, &size, file) > 0;) found = strstr(next, text);
    fclose(file);
    return found ? strsep(&found, "\n") : "none";
}

static long number(const char *path, const char *name) {
    return atol(line(path, name) + strlen(name));
}

static int words(const char *text) {
    int count = 0;
    for (char *word = strtok(strdup(text), " \t"); word; word = strtok(NULL, " \t")) count++;
    return count;
}

static long nanos(int clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return time.tv_sec * 1000000000 + time.tv_nsec;
}

static void machine(void) {
    char paths[] = "/proc/self/io /proc/self/cgroup /proc/self/oom_score_adj /proc/sys/kernel/pid_max /proc/diskstats "
                   "/proc/1 /sys/class/net /sys/block /etc/os-release /var/tmp /run /var/run /proc/self/net/dev";
    for (char *path = strtok(paths, " "); path; path = strtok(NULL, " ")) show(path, access(path, F_OK));

    const char *boot = "/proc/sys/kernel/random/boot_id", *uuid = "/proc/sys/kernel/random/uuid";
    SHOW(strlen(line(boot, "")));
    SHOW(!strcmp(line(boot, ""), line(boot, "")));
    SHOW(!strcmp(line(uuid, ""), line(uuid, "")));
    SHOW(line(uuid, "")[14]);
    SHOW(words(line("/proc/sys/net/ipv4/ip_local_port_range", "")));
    SHOW(words(line("/proc/stat", "cpu ")));
    SHOW(words(line("/proc/loadavg", "")));
    SHOW(words(line("/proc/vmstat", "pgmajfault")));
    SHOW(words(line("/proc/meminfo", "Committed_AS")));
    SHOW(words(line("/proc/net/dev", " lo:")));
    SHOW(words(line("/proc/net/route", "")));
    SHOW_TEXT(line("/proc/net/dev", "Inter"));
    SHOW_TEXT(line("/proc/net/dev", " face"));
    SHOW_TEXT(line("/proc/net/snmp", "Tcp:"));
    SHOW_TEXT(line("/sys/class/net/lo/type", ""));
}

static void sockets(const char *table, int kind) {
    struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    int own = MUST(socket(AF_INET, kind, 0));
    MUST(bind(own, &address, sizeof address));
    MUST(getsockname(own, &address, &(socklen_t){sizeof address}));
    if (kind == SOCK_STREAM) MUST(listen(own, 1));

    struct stat status;
    MUST(fstat(own, &status));
    char *row = line(table, FORMAT("0100007F:%04X 00000000", ntohs(address.sin_port)));
    SHOW(words(row));
    SHOW_TEXT(strndup(row + 14, 34));
    SHOW(!!strstr(row, FORMAT(" %lu ", status.st_ino)));
}

static void process(void) {
    MUST(setrlimit(RLIMIT_NOFILE, &(struct rlimit){100, 200}));
    SHOW_TEXT(line("/proc/self/limits", ""));
    SHOW_TEXT(line("/proc/self/limits", "Max open files"));
    SHOW_TEXT(line("/proc/self/smaps", "KernelPageSize"));
    SHOW(number("/proc/self/smaps_rollup", "Rss:") > 0);
    SHOW(words(line("/proc/self/stat", "")));
    signal(SIGUSR1, exit);
    SHOW(strtoul(line("/proc/self/status", "SigCgt:") + 8, NULL, 16) & 0xffff);

    MUST(dup3(MUST(open("file", O_RDWR | O_CREAT, 0600)), 50, O_CLOEXEC));
    MUST(write(50, "abc", 3));
    SHOW_TEXT(line("/proc/self/fdinfo/50", "pos"));
    SHOW_TEXT(line("/proc/self/fdinfo/50", "flags"));
    SHOW(access("/proc/self/fdinfo/51", F_OK));

    unsigned long pair[2];
    for (int vector = MUST(open("/proc/self/auxv", O_RDONLY)); read(vector, pair, sizeof pair) > 0;) {
        if (pair[0] == AT_ENTRY || pair[0] == AT_SYSINFO_EHDR) SHOW(pair[1] == getauxval(pair[0]));
    }
    SHOW(pair[0]);

    // A file that stays open has a new text at each read from its start.
    int name = MUST(open("/proc/self/comm", O_RDONLY));
    for (int round = 0; round < 2; round++) {
        MUST(prctl(PR_SET_NAME, "names" + round));
        SHOW(pread(name, pair, sizeof pair, 0));
    }
}

static void *name_other_thread(void *other) {
    SHOW(pthread_setname_np(*(pthread_t *)other, "worker"));
    return NULL;
}

static void names_and_memory(void) {
    pthread_t own = pthread_self(), other;
    pthread_create(&other, NULL, name_other_thread, &own);
    pthread_join(other, NULL);
    SHOW_TEXT(line("/proc/self/comm", ""));
    SHOW(write(MUST(creat("/proc/self/comm", 0600)), "a name that is too long", 23));
    SHOW_TEXT(line("/proc/self/comm", ""));

    char text[8] = "";
    int memory = MUST(open("/proc/self/mem", O_RDONLY));
    SHOW(pread(memory, text, 4, 0));
    SHOW(pread(memory, text, 4, (long)"abcd"));
    MUST(lseek(memory, (long)"xy", SEEK_SET));
    SHOW(read(memory, text, 1));
    SHOW(read(memory, text + 1, 1));
    SHOW_TEXT(text);
}

static void clocks(void) {
    struct sysinfo info;
    struct timespec time;
    long before = nanos(CLOCK_BOOTTIME) / 1000000000, uptime = number("/proc/uptime", "");
    MUST(sysinfo(&info));
    MUST(syscall(SYS_clock_gettime, CLOCK_BOOTTIME, &time));
    SHOW(labs(uptime - before) + labs(info.uptime - before) + labs(time.tv_sec - before) < 20);
    SHOW(labs(number("/proc/stat", "btime") + before - nanos(CLOCK_REALTIME) / 1000000000) < 20);

    int timer = MUST(timerfd_create(CLOCK_MONOTONIC, 0));
    for (int way = 0; way < 3; way++) {
        long end = nanos(CLOCK_MONOTONIC) + 2000000, word = 0;
        time = (struct timespec){end / 1000000000, end % 1000000000};
        MUST(timerfd_settime(timer, TFD_TIMER_ABSTIME, &(struct itimerspec){.it_value = time}, NULL));
        if (way == 0) SHOW(clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL));
        if (way == 1) SHOW(syscall(SYS_futex, &word, FUTEX_WAIT_BITSET, 0, &time, NULL, ~0));
        if (way == 2) SHOW(read(timer, &word, sizeof word));
        SHOW(nanos(CLOCK_MONOTONIC) >= end);
    }
}

static int next_status(void) {
    int status;
    return wait(&status) < 0 ? -1 : WEXITSTATUS(status);
}

static void orphans(void) {
    int own = getpid(), adopts;
    SHOW(prctl(PR_SET_CHILD_SUBREAPER, 1));
    int child = MUST(fork());
    if (child == 0) {
        MUST(prctl(PR_GET_CHILD_SUBREAPER, &adopts));
        SHOW(adopts);
        // One orphan has ended already, and one still runs.
        if (fork() == 0) exit(1);
        MUST(waitid(P_ALL, 0, &(siginfo_t){}, WEXITED | WNOWAIT));
        if (fork() != 0) exit(2);
        while (getppid() != own) usleep(1000);
        exit(4);
    }
    SHOW(next_status() + next_status() + next_status());
    SHOW(next_status());
    SHOW(access(FORMAT("/proc/%d/stat", child), F_OK));
}

static void *execute(void *unused) {
    SHOW(number(FORMAT("/proc/%d/status", gettid()), "Tgid:") == getpid());
    execl("/bin/sh", "sh", "-c", FORMAT("cd /proc/self/task; test * = %d && exit 7", getpid()), NULL);
    return NULL;
}

static void execute_in_thread(void) {
    if (fork() == 0) {
        pthread_create(&(pthread_t){0}, NULL, execute, NULL);
        for (;;) fsync(50);
    }
    SHOW(next_status());
}

static void controls(void) {
    int pairs[][3] = {{PR_SET_KEEPCAPS, PR_GET_KEEPCAPS, 1}, {PR_SET_NO_NEW_PRIVS, PR_GET_NO_NEW_PRIVS, 1},
                      {PR_SET_TIMERSLACK, PR_GET_TIMERSLACK, 7}, {PR_SET_DUMPABLE, PR_GET_DUMPABLE, 0}};
    for (int index = 0; index < 4; index++) {
        SHOW(prctl(pairs[index][0], (long)pairs[index][2], 0L, 0L, 0L));
        SHOW(prctl(pairs[index][1], 0L, 0L, 0L, 0L));
    }
    SHOW(prctl(PR_GET_SECUREBITS) & 16);
    SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0L, 0L, 0L));
    SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, 0L, 0L, 0L));
    SHOW(prctl(PR_SET_DUMPABLE, 5L));
    SHOW(prctl(9999));
}

static int refused(void) {
    int legacy = 20;
    __asm__ volatile("int $0x80" : "+a"(legacy));
    long sum = syscall(9999) + syscall(SYS_arch_prctl, ARCH_SET_GS, &legacy) + prctl(PR_SET_SECCOMP, 99L);
    sum += syscall(SYS_clone, CLONE_NEWPID, 0) + syscall(SYS_clone, CLONE_FILES, 0);
    return sum != -5 || legacy != -ENOSYS;
}

static int ipv6(void) {
    struct sockaddr_in6 address = {AF_INET6, htons(7000), 0, IN6ADDR_LOOPBACK_INIT};
    int own = MUST(socket(AF_INET6, SOCK_STREAM, 0));
    MUST(bind(own, &address, sizeof address));
    MUST(listen(own, 1));
    printf("%.78s\n%s\n", line("/proc/net/tcp6", "0000"), line("/proc/net/tcp", "0000"));
    return 0;
}

int main(int count, char **arguments) {
    if (count > 1) return strcmp(arguments[1], "ipv6") ? refused() : ipv6();
    machine();
    sockets("/proc/net/tcp", SOCK_STREAM);
    sockets("/proc/net/udp", SOCK_DGRAM);
    process();
    names_and_memory();
    clocks();
    orphans();
    execute_in_thread();
    controls();
}
