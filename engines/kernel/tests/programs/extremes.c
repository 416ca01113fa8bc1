// Makes a drawn sequence of system calls with extreme arguments, for `extremes.rs`.
//
// Never run it on Linux, where it would remove files and kill processes. It ends at once unless it finds the name of a
// simulated machine, and the table of calls that the test puts there.

#include "waits.h"
#include <limits.h>
#include <linux/aio_abi.h>
#include <netinet/in.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <sys/utsname.h>

enum { LENGTH = 100, SIGNALS_MAX = 200, PAGE = 4096, BLOCK = 512, BLOCKS = 128, AREA = 4 * PAGE, AREAS = 5 };

// The memory for structures, and the mappings that calls may change. Both are far above the program.
#define STRUCTURES 0x200000000000L
#define MAPPINGS 0x300000000000L

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define ONE_OF(...) ({ long options[] = {__VA_ARGS__}; options[below(COUNT(options))]; })

static struct call {
    int number, count;
    char name[32], parameters[6][32], kinds[6][32];
} calls[1024];
static int call_count, descriptor_count, own_id, segment, semaphores;
static aio_context_t queue;
static unsigned long state;

// One in this many values is extreme. A call with several extreme values rarely gets past its first check.
static int calm;

// Calls often use these, so that one works on what another has left.
static long favourite, results[4];

static unsigned long below(unsigned long bound) {
    state = state * 6364136223846793005UL + 1442695040888963407UL;
    return (state >> 33) % bound;
}

static int one_in(int count) { return below(count) == 0; }

static long extreme(void) {
    unsigned long edge = ONE_OF(0, 0, LONG_MIN, LONG_MIN, INT_MIN, 1L << 16, 1L << 31, 1L << 32, 1L << 40, 1L << 44,
                                1L << 47, 1L << 62, LONG_MAX / 1000000000, ULONG_MAX / 1000000000);
    return edge + ONE_OF(0, 0, -1, -1, 1, -8, -PAGE);
}

static long or_extreme(long usual) { return one_in(calm) ? extreme() : usual; }
static long number(void) { return or_extreme(ONE_OF(0, 0, 0, 1, 1, 2, below(8), below(20), below(70), results[below(4)])); }
static long length(void) { return or_extreme(ONE_OF(0, 1, 4, 8, 16, 28, 64, 128, BLOCK, PAGE, PAGE, AREA, 2 * AREA)); }
static long flags(void) { return or_extreme(ONE_OF(0, 0, below(4), below(16)) | ONE_OF(0, 0, 1L << below(13), 1L << below(32))); }
static long descriptor(void) { return one_in(30) ? extreme() : one_in(2) ? favourite : below(descriptor_count + 4); }
static long mapping(void) { return MAPPINGS + PAGE * below((AREAS + 1) * AREA / PAGE + 2); }

static long *block(void) {
    static int used;
    return memset((char *)STRUCTURES + BLOCK * (used++ % BLOCKS), 0, BLOCK);
}

static long copy(const void *bytes, size_t size) { return (long)memcpy(block(), bytes, size); }
#define PLACE(type, ...) ({ type placed = {__VA_ARGS__}; copy(&placed, sizeof placed); })

// Sometimes replaces a pointer with a bad one, or with one just before the end of the memory.
static long or_bad(long pointer) {
    return one_in(3 * calm) ? ONE_OF(0, 0, extreme(), mapping(), STRUCTURES + BLOCK * BLOCKS - below(16)) : pointer;
}

static long path(void) {
    static const char *paths[] = {
        "file", "file", "mapped", "new", "new", "new/", "folder", "folder/new", "folder/..", "link", "loop", "socket", "fifo",
        "", ".", "..", "/", "/tmp", "\xff\n", "/dev/shm", "/dev/shm/file", "/dev/shm/new", "/dev/null", "/dev/stdin",
        "/proc/self", "/proc/self/maps", "/proc/self/stat", "/proc/self/limits", "/proc/self/cwd", "/etc/hosts", "/sys/new",
    };
    static char longest[2 * PAGE];
    if (one_in(30)) {
        memset(longest, ONE_OF('x', '/'), sizeof longest - 1);
        longest[ONE_OF(255, 256, PAGE - 1, PAGE)] = 0;
        return (long)longest;
    }
    char *text = (char *)block();
    if (one_in(8)) {
        sprintf(text, "/proc/self/fd/%ld", descriptor());
        return (long)text;
    }
    return (long)strcpy(text, paths[below(COUNT(paths))]);
}

// Returns a structure of any type: its fields have 2, 4 or 8 bytes.
static long structure(void) {
    long *words = block();
    int width = ONE_OF(2, 4, 8, 8);
    for (int offset = 0; offset < 128; offset += width) {
        long value = one_in(8) ? ONE_OF(descriptor(), length(), (long)words, mapping()) : number();
        memcpy((char *)words + offset, &value, width);
    }
    return (long)words;
}

static long times(void) {
    long *words = block();
    for (int index = 0; index < 4; index += 2) {
        words[index] = or_extreme(ONE_OF(0, 0, 1, LONG_MAX, extreme() & LONG_MAX));
        words[index + 1] = or_extreme(ONE_OF(0, 0, 1, 999999, 999999999));
    }
    return (long)words;
}

static long vectors(void) {
    long *words = block();
    for (int index = 0; index < 6; index += 2) {
        words[index] = or_bad(structure());
        words[index + 1] = length();
    }
    return (long)words;
}

static long socket_address(void) {
    int port = htons(ONE_OF(0, 7000, 7000, 7001, 65535));
    return ONE_OF(PLACE(struct sockaddr_in, AF_INET, port, {htonl(ONE_OF(0, INADDR_LOOPBACK, 0x0a000001))}),
                  PLACE(struct sockaddr_in6, AF_INET6, port, 0, one_in(2) ? in6addr_any : in6addr_loopback),
                  PLACE(struct sockaddr_un, AF_UNIX, "socket"), PLACE(struct sockaddr_un, AF_UNIX, "\0abstract"),
                  PLACE(struct sockaddr, ONE_OF(AF_UNSPEC, AF_NETLINK, -1)));
}

static long message(void) {
    long *control = (long *)PLACE(struct cmsghdr, or_extreme(20), SOL_SOCKET, ONE_OF(SCM_RIGHTS, SCM_RIGHTS, number()));
    control[2] = descriptor();
    return PLACE(struct msghdr, (void *)or_bad(one_in(2) ? 0 : socket_address()), or_extreme(28), (void *)or_bad(vectors()),
                 or_extreme(below(4)), (void *)or_bad((long)control), or_extreme(ONE_OF(0, 17, 24)));
}

static long aio_request(void) {
    return PLACE(struct iocb, .aio_lio_opcode = below(9), .aio_fildes = descriptor(), .aio_buf = or_bad(vectors()),
                 .aio_nbytes = length(), .aio_offset = length(), .aio_flags = below(2), .aio_resfd = descriptor());
}

static long semaphore_operations(void) {
    struct sembuf *operations = (void *)block();
    for (int index = 0; index < 4; index++) {
        operations[index].sem_num = or_extreme(below(2));
        operations[index].sem_op = ONE_OF(0, 1, -1, SHRT_MAX, -SHRT_MAX, SHRT_MIN);
        operations[index].sem_flg = ONE_OF(0, SEM_UNDO, IPC_NOWAIT, flags());
    }
    return (long)operations;
}

// Returns whether a list of words, each between two spaces, has a word.
static int among(const char *word, const char *list) {
    char spaced[40];
    sprintf(spaced, " %.32s ", word);
    return strstr(list, spaced) != NULL;
}

static long pointer(const char *call, const char *name, const char *kind) {
    if (among(kind, " Text ")) return path();
    if (among(kind, " Texts ")) return PLACE(long, or_bad(path()));
    if (among(kind, " SocketAddress ")) return socket_address();
    if (among(kind, " InSignalEvent ")) return PLACE(struct sigevent, .sigev_signo = number(), .sigev_notify = below(5));
    if (strstr(kind, "Vectors")) return vectors();
    if (strstr(kind, "Message") || among(name, " messages ")) return message();
    if (strstr(kind, "Time") || among(name, " times timeout ")) return times();
    if (among(name, " queue ")) return queue;
    if (among(name, " operations ")) return semaphore_operations();
    if (among(call, " io_submit ")) return PLACE(long, aio_request());
    if (among(call, " fcntl ")) return PLACE(struct flock, below(3), below(3), length(), length());
    if (among(name, " address target ") && !one_in(10)) return mapping();
    return one_in(5) ? times() : structure();
}

// Draws an argument by its type. Its name only makes valid values more likely.
static long argument(const char *call, const char *name, const char *kind) {
    if (among(kind, " Descriptor ")) return strstr(name, "directory") && !one_in(4) ? AT_FDCWD : descriptor();
    if (among(kind, " Word ") && one_in(2)) return ONE_OF(number(), flags());
    if (!among(kind, " Int Unsigned Long Size Flags Mode ")) return or_bad(pointer(call, name, kind));

    if (among(name, " process thread ")) return ONE_OF(own_id, number());
    if (among(name, " id ")) return ONE_OF(segment, semaphores, number());
    if (among(name, " which timer clock ") && one_in(2)) return 0;
    if (among(name, " level ")) return or_extreme(ONE_OF(SOL_SOCKET, SOL_SOCKET, IPPROTO_IP, IPPROTO_TCP, IPPROTO_IPV6));
    if (among(name, " option command ")) return ONE_OF(number(), below(20), below(40), below(70), 1024 + below(16));
    if (among(name, " request ")) return or_extreme(ONE_OF(FIONREAD, FIONBIO, TIOCOUTQ, FIOASYNC, 0x8900 + below(80)));
    if (among(name, " mask_size ")) return or_extreme(8);
    if (among(call, " mmap ") && among(name, " flags ")) return flags() | ONE_OF(MAP_SHARED, MAP_PRIVATE) | below(4) << 4;
    if (among(kind, " Flags Mode ")) return flags();
    if (among(name, " offset ")) return ONE_OF(0, length(), extreme());
    return strstr(name, "length") || among(name, " size capacity ") ? length() : number();
}

static void on_signal(int number, siginfo_t *info, void *context) {
    int is_fault = info->si_code > 0 && (number == SIGSEGV || number == SIGBUS || number == SIGILL);
    if (is_fault || ++signals > SIGNALS_MAX) _exit(2);
}

static void read_table(void) {
    struct utsname names;
    MUST(uname(&names));
    FILE *table = fopen("/simulated-calls", "r");
    if (!table || strcmp(names.nodename, "node0")) exit(1);

    for (struct call *call = calls; fscanf(table, "%d %31s %d", &call->number, call->name, &call->count) == 3; call++) {
        for (int index = 0; index < call->count; index++) {
            MUST(fscanf(table, "%31s %31s", call->parameters[index], call->kinds[index]));
        }
        call_count++;
    }
}

static int open_filled(const char *path, int flags) {
    int file = MUST(open(path, O_RDWR | O_CREAT | flags, 0700));
    MUST(pwrite(file, memset(buffer, 'x', AREA), AREA - PAGE - 1, 0));
    return file;
}

static void open_files(void) {
    MUST(chdir("/tmp") ?: mkdir("folder", 0700) ?: symlink("file", "link") ?: symlink("loop", "loop"));
    open_filled("file", 0);
    open_filled("file", O_APPEND | O_DSYNC);
    open_filled("/dev/shm/file", 0);
    open_filled("removed", 0);
    MUST(unlink("removed"));
    MUST(open("file", O_RDWR | O_DIRECT));
    MUST(open("file", O_PATH));
    MUST(mkfifo("fifo", 0600) ?: open("fifo", O_RDWR));
    MUST(write(memfd_create("memory", MFD_ALLOW_SEALING), buffer, PAGE + 1));
    MUST(open("/dev/zero", O_RDWR));

    const char *readable[] = {"folder", "/", "/proc/self/fd", "/proc/self/status", "/dev/urandom", "/opt/program"};
    for (int index = 0; index < COUNT(readable); index++) {
        MUST(open(readable[index], O_RDONLY));
    }
}

// Opens a listener, both ends of a connection, a connection that is not accepted, and an unused socket.
static void open_streams(const void *address, int size) {
    int family = ((struct sockaddr *)address)->sa_family;
    int listener = MUST(socket(family, SOCK_STREAM, 0));
    MUST(bind(listener, address, size) ?: listen(listener, 4));
    for (int client = 0; client < 2; client++) {
        MUST(connect(socket(family, SOCK_STREAM, 0), address, size));
    }
    MUST(write(accept(listener, NULL, NULL), buffer, 100));
    MUST(socket(family, SOCK_STREAM, 0));
}

static void open_others(void) {
    struct sockaddr_in local = {AF_INET, htons(7000), {htonl(INADDR_LOOPBACK)}};
    open_streams(&local, sizeof local);
    open_streams(&(struct sockaddr_un){AF_UNIX, "socket"}, sizeof(struct sockaddr_un));
    int udp = MUST(socket(AF_INET, SOCK_DGRAM, 0));
    MUST(bind(udp, (void *)&local, sizeof local) ?: connect(udp, (void *)&local, sizeof local) ?: write(udp, buffer, 100));
    MUST(socket(AF_INET6, SOCK_STREAM, 0));
    MUST(socket(AF_INET6, SOCK_DGRAM, 0));
    MUST(socket(AF_NETLINK, SOCK_RAW, 0));

    int ends[2];
    MUST(socketpair(AF_UNIX, SOCK_DGRAM, 0, ends) ?: write(ends[1], buffer, 100));
    MUST(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) ?: write(ends[1], buffer, 100));
    MUST(pipe(ends) ?: write(ends[1], buffer, 100));

    sigset_t all;
    sigfillset(&all);
    int epoll = MUST(epoll_create1(0));
    MUST(watch(epoll, EPOLL_CTL_ADD, signalfd(-1, &all, 0), EPOLLIN));
    MUST(watch(epoll, EPOLL_CTL_ADD, eventfd(1, 0), EPOLLIN | EPOLLET));
    MUST(watch(epoll, EPOLL_CTL_ADD, timerfd_create(CLOCK_REALTIME, 0), EPOLLIN));
    MUST(watch(epoll_create1(0), EPOLL_CTL_ADD, epoll, EPOLLIN));
    MUST(syscall(SYS_timer_create, CLOCK_MONOTONIC, NULL, &(int){0}));
    MUST(syscall(SYS_io_setup, 8, &queue));
    segment = MUST(shmget(1, AREA, IPC_CREAT | 0600));
    semaphores = MUST(semget(1, 2, IPC_CREAT | 0600));
}

static void map_areas(int file) {
    int kinds[AREAS] = {MAP_SHARED, MAP_PRIVATE, MAP_PRIVATE | MAP_ANONYMOUS, MAP_SHARED | MAP_ANONYMOUS, MAP_SHARED};
    for (int index = 0; index < AREAS; index++) {
        MUST(mmap((char *)MAPPINGS + index * AREA, AREA, PROT_READ | PROT_WRITE, kinds[index] | MAP_FIXED, file, 0));
    }
    MUST(shmat(segment, (char *)MAPPINGS + AREAS * AREA, 0));
    *(char *)MAPPINGS = 1;
}

// Returns the result of a call with drawn arguments. A new process or thread ends before it uses its stack, unless
// `fork` has made it.
static long make(const struct call *call) {
    long values[6];
    calm = ONE_OF(2, 4, 10);
    for (int index = 0; index < 6; index++) {
        values[index] = index < call->count ? argument(call->name, call->parameters[index], call->kinds[index]) : extreme();
    }

    long result = call->number;
    long ends_child = among(call->name, " clone clone3 vfork ");
    register long fourth asm("r10") = values[3], fifth asm("r8") = values[4], sixth asm("r9") = values[5];
    asm volatile("syscall\n test %%rax, %%rax\n jnz 1f\n test %%rbx, %%rbx\n jz 1f\n mov %[exit], %%eax\n syscall\n 1:"
                 : "+a"(result)
                 : "D"(values[0]), "S"(values[1]), "d"(values[2]), "r"(fourth), "r"(fifth), "r"(sixth), "b"(ends_child),
                   [exit] "i"(SYS_exit)
                 : "rcx", "r11", "memory");
    return result;
}

// Begins with one call, and prefers its neighbours in the table, which share their state with it.
static void make_sequence(int first) {
    int forks = 0;
    for (int step = 0; step < LENGTH; step++) {
        int index = step == 0 ? first : ONE_OF(first, first + below(13) - 6, first + below(13) - 6, below(call_count));
        const struct call *call = &calls[(index + call_count) % call_count];
        if (step > 0 && among(call->name, " exit exit_group rt_sigreturn ") && !one_in(10)) continue;
        if (among(call->name, " fork vfork clone clone3 ") && forks++ >= 2) continue;

        if (step % 25 == 0) favourite = below(descriptor_count);
        long result = make(call);
        if (result > 0) results[below(4)] = result;
    }
}

int main(void) {
    read_table();
    own_id = getpid();
    for (int number = 1; number < NSIG; number++) {
        sigaction(number, &(struct sigaction){.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO}, NULL);
    }
    MUST(mmap((void *)STRUCTURES, BLOCK * BLOCKS, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0));
    open_files();
    open_others();
    int mapped = open_filled("mapped", 0);
    descriptor_count = mapped + 1;

    int sequence;
    dprintf(1, "ready\n");
    MUST(scanf("%d", &sequence));
    state = sequence * 0x9e3779b97f4a7c15UL;
    map_areas(mapped);
    make_sequence(sequence % call_count);
    _exit(0);
}
