// Threads, futexes, child processes and memory.

#include "cases.h"
#include <limits.h>
#include <linux/futex.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#define THREADS 4
#define PAGE 4096
#define READ_WRITE (PROT_READ | PROT_WRITE)

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_barrier_t barrier;
static __thread long own;
static long total;
static int words[2];

static void *add(void *amount) {
    own = (long)amount;
    pthread_barrier_wait(&barrier);
    for (int round = 0; round < 20; round++) {
        pthread_mutex_lock(&mutex);
        long before = total;
        sched_yield();
        total = before + own;
        pthread_mutex_unlock(&mutex);
    }
    return (void *)(long)(gettid() != getpid());
}

static void *sleep_for_ever(void *unused) {
    for (;;) pause();
    return NULL;
}

static void threads(void) {
    pthread_t all[THREADS];
    void *result;
    pthread_barrier_init(&barrier, NULL, THREADS);
    for (long index = 0; index < THREADS; index++) pthread_create(&all[index], NULL, add, (void *)(index + 1));
    for (int index = 0; index < THREADS; index++) pthread_join(all[index], &result);
    SHOW(total);
    SHOW(own);
    SHOW(result);

    struct timespec past = {1, 0};
    pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
    sem_t semaphore;
    sem_init(&semaphore, 0, 0);
    pthread_mutex_lock(&mutex);
    SHOW(pthread_cond_timedwait(&condition, &mutex, &past));
    SHOW(sem_timedwait(&semaphore, &past));

    char name[16];
    SHOW(prctl(PR_SET_NAME, "a name that is too long"));
    MUST(prctl(PR_GET_NAME, name));
    SHOW_TEXT(name);
    SHOW(prctl(PR_CAPBSET_READ, 999));
}

static long futex(int *word, int operation, int value, const void *timeout, int *other, int last) {
    return syscall(SYS_futex, word, operation | FUTEX_PRIVATE_FLAG, value, timeout, other, last);
}

static void *wait_on_first_word(void *unused) { return (void *)futex(&words[0], FUTEX_WAIT_BITSET, 0, NULL, NULL, 2); }

static void futexes(void) {
    struct timespec moment = {0, 1000000};
    SHOW(futex(&words[0], FUTEX_WAIT, 1, NULL, NULL, 0));
    SHOW(futex(&words[0], FUTEX_WAIT, 0, &moment, NULL, 0));
    SHOW(futex(&words[0], FUTEX_WAKE, 1, NULL, NULL, 0));
    SHOW(futex((int *)((char *)words + 1), FUTEX_WAKE, 1, NULL, NULL, 0));
    SHOW(futex((int *)8, FUTEX_WAIT, 0, NULL, NULL, 0));
    SHOW(futex(&words[0], FUTEX_CMP_REQUEUE, 1, NULL, &words[1], 5));

    pthread_t thread;
    void *result;
    pthread_create(&thread, NULL, wait_on_first_word, NULL);
    while (futex(&words[0], FUTEX_CMP_REQUEUE, 0, (void *)1, &words[1], 0) == 0) usleep(100);
    SHOW(futex(&words[0], FUTEX_WAKE, INT_MAX, NULL, NULL, 0));
    SHOW(futex(&words[1], FUTEX_WAKE_BITSET, INT_MAX, NULL, NULL, 1));
    SHOW(futex(&words[0], FUTEX_WAKE_OP, 1, (void *)1, &words[1], FUTEX_OP(FUTEX_OP_ADD, 3, FUTEX_OP_CMP_EQ, 0)));
    pthread_join(thread, &result);
    SHOW((long)result + words[1]);
}

static int status_of(pid_t child) {
    int status;
    MUST(waitpid(child, &status, 0));
    return status;
}

static void children(void) {
    pid_t parent = getpid();
    pid_t child = fork();
    if (!child) _exit(++total > 0 && getppid() == parent ? 3 : 4);
    SHOW(WEXITSTATUS(status_of(child)));
    SHOW(total);
    SHOW(wait(NULL));

    if (!(child = fork())) sleep_for_ever(NULL);
    SHOW(waitpid(child, NULL, WNOHANG));
    struct rlimit limit = {77, 77};
    SHOW(prlimit(child, RLIMIT_NOFILE, &limit, NULL) + getrlimit(RLIMIT_NOFILE, &limit) + (limit.rlim_max == 77));
    SHOW(setpgid(child, child));
    SHOW(getpgid(child) == child);
    SHOW(kill(-child, SIGKILL));
    siginfo_t info;
    SHOW(waitid(P_PID, child, &info, WEXITED | WNOWAIT));
    SHOW(info.si_pid == child && info.si_code == CLD_KILLED && info.si_status == SIGKILL);
    SHOW(WTERMSIG(status_of(child)));

    if (!(child = fork())) *(volatile int *)8 = 0;
    SHOW(WTERMSIG(status_of(child)));

    if (!(child = fork())) {
        pthread_t thread;
        pthread_create(&thread, NULL, sleep_for_ever, NULL);
        exit(setsid() == getpid() ? 5 : 6);
    }
    SHOW(WEXITSTATUS(status_of(child)));

    sem_t *shared = mmap(NULL, PAGE, READ_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    sem_init(shared, 1, 0);
    if (!(child = fork())) _exit(usleep(1000) + sem_post(shared));
    SHOW(sem_wait(shared) + status_of(child));

    signal(SIGCHLD, SIG_IGN);
    if (!fork()) _exit(0);
    SHOW(wait(NULL));
    signal(SIGCHLD, SIG_DFL);
}

static void *lock_and_end(void *robust) { return (void *)(long)pthread_mutex_lock(robust); }

static void robust_mutexes(void) {
    pthread_mutex_t *robust = mmap(NULL, PAGE, READ_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    pthread_mutexattr_t attributes;
    pthread_mutexattr_init(&attributes);
    pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST);
    pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
    pthread_mutex_init(robust, &attributes);

    pthread_t thread;
    pthread_create(&thread, NULL, lock_and_end, robust);
    pthread_join(thread, NULL);
    SHOW(pthread_mutex_trylock(robust));
    SHOW(pthread_mutex_consistent(robust) + pthread_mutex_unlock(robust));

    // The owner is a process, which ends while this one waits.
    volatile int *is_held = (int *)(robust + 1);
    pid_t child = fork();
    if (!child) {
        *is_held = pthread_mutex_lock(robust) == 0;
        _exit(usleep(5000));
    }
    while (!*is_held) usleep(100);
    SHOW(pthread_mutex_lock(robust));
    SHOW(status_of(child));
}

static void programs(void) {
    pid_t child;
    char *arguments[] = {"sh", "-c", "echo $0 $1 $WORD; exit 7", "zero", "one", NULL};
    char *environment[] = {"WORD=two", NULL};
    MUST(posix_spawn(&child, "/bin/sh", NULL, NULL, arguments, environment));
    int status = status_of(child);
    SHOW(WEXITSTATUS(status));
    SHOW(posix_spawn(&child, "/no/such/program", NULL, NULL, arguments, environment));
    SHOW(execve("/", arguments, environment));
    SHOW(WTERMSIG(system("kill -TERM $$")));

    struct rlimit limit = {200, 100};
    SHOW(setrlimit(RLIMIT_NOFILE, &limit));
    limit.rlim_cur = 50;
    SHOW(setrlimit(RLIMIT_NOFILE, &limit));
    SHOW(getrlimit(RLIMIT_NOFILE, &limit) + limit.rlim_cur + limit.rlim_max);
}

static char *map(void *wish, size_t size, int flags) {
    return mmap(wish, size, READ_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | flags, -1, 0);
}

static void memory(void) {
    char *pages = map(NULL, 4 * PAGE, 0);
    memset(pages, 7, 4 * PAGE);
    SHOW(map(NULL, 0, 0));
    SHOW(map(NULL, 1UL << 60, 0));
    SHOW(map(pages, PAGE, MAP_FIXED_NOREPLACE));
    SHOW(map(pages, PAGE, 0) != pages);
    SHOW(map(pages + PAGE, PAGE, MAP_FIXED)[0] + pages[0]);

    SHOW(madvise(pages, PAGE, MADV_DONTNEED) + pages[0]);
    SHOW(madvise(pages, PAGE, -1));
    SHOW(munmap(pages + 1, PAGE));
    SHOW(munmap(pages + PAGE, PAGE));
    SHOW(mprotect(pages, 2 * PAGE, READ_WRITE));
    SHOW(msync(pages + PAGE, PAGE, MS_ASYNC));

    SHOW(mremap(pages, PAGE, 3 * PAGE, 0));
    SHOW(mremap(pages, PAGE, 2 * PAGE, 0) == pages);
    char *moved = mremap(pages + 2 * PAGE, PAGE, 100 * PAGE, MREMAP_MAYMOVE);
    SHOW(moved[0] * 10 + moved[99 * PAGE]);
    SHOW(mremap(pages + 2 * PAGE, PAGE, PAGE, 0));
    SHOW(mremap(moved, 100 * PAGE, PAGE, 0) == moved);

    // musl finds the end of the stack in this way.
    char *stack = (char *)((unsigned long)&moved / PAGE * PAGE);
    SHOW(mremap(stack - PAGE, PAGE, 2 * PAGE, 0));
    SHOW(mremap(stack - 256 * PAGE, PAGE, 2 * PAGE, 0));

    char *end = sbrk(3 * PAGE);
    end[3 * PAGE - 1] = 1;
    SHOW((char *)sbrk(-3 * PAGE) - end);

    SHOW(mprotect(pages, PAGE, PROT_READ));
    SHOW(syscall(SYS_uname, pages));
}

int main(void) {
    threads();
    futexes();
    children();
    robust_mutexes();
    programs();
    memory();
    return 0;
}
