// Signals, timers and clocks.

#include "cases.h"
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <ucontext.h>

static volatile int count, code, value, was_blocked, was_on_stack;
static void *volatile address;
static char other_stack[1 << 16];
static sigjmp_buf escape;

static sigset_t *only(int number) {
    static sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, number);
    return &set;
}

static int is_blocked(int number) {
    sigset_t set;
    sigprocmask(SIG_BLOCK, NULL, &set);
    return sigismember(&set, number);
}

static int is_pending(int number) {
    sigset_t set;
    sigpending(&set);
    return sigismember(&set, number);
}

static void note(int number, siginfo_t *info, void *context) {
    char here;
    count++;
    code = info->si_code;
    value = info->si_value.sival_int;
    was_blocked = is_blocked(number);
    was_on_stack = &here >= other_stack && &here < other_stack + sizeof other_stack;
}

static int catch(int number, void (*handler)(int, siginfo_t *, void *), int flags) {
    struct sigaction action = {.sa_sigaction = handler, .sa_flags = SA_SIGINFO | flags};
    count = 0;
    return sigaction(number, &action, NULL);
}

static void handlers(void) {
    SHOW(catch(SIGUSR1, note, 0));
    SHOW(raise(SIGUSR1) + count);
    SHOW(code == SI_TKILL && was_blocked && !is_blocked(SIGUSR1));
    SHOW(kill(getpid(), SIGUSR1) + count);
    SHOW(code == SI_USER);
    SHOW(sigqueue(getpid(), SIGUSR1, (union sigval){.sival_int = 7}) + value);

    catch(SIGUSR1, note, SA_NODEFER | SA_RESETHAND);
    SHOW(raise(SIGUSR1) + was_blocked);
    SHOW(signal(SIGUSR1, SIG_IGN) == SIG_DFL);
    SHOW(raise(SIGUSR1) + raise(SIGURG) + raise(SIGCHLD) + count);

    SHOW(catch(SIGKILL, note, 0));
    SHOW(catch(65, note, 0));
    SHOW(kill(getpid(), 0));
    SHOW(kill(getpid(), 99));
    SHOW(syscall(SYS_tgkill, getpid(), 0x3ffffff0, 0));

    stack_t stack = {.ss_sp = other_stack, .ss_size = 100};
    SHOW(sigaltstack(&stack, NULL));
    stack.ss_size = sizeof other_stack;
    SHOW(sigaltstack(&stack, NULL));
    SHOW(catch(SIGUSR1, note, 0) + raise(SIGUSR1) + was_on_stack);
    SHOW(catch(SIGUSR1, note, SA_ONSTACK) + raise(SIGUSR1) + was_on_stack);
}

static void masks(void) {
    catch(SIGUSR2, note, 0);
    SHOW(sigprocmask(SIG_BLOCK, only(SIGUSR2), NULL));
    SHOW(raise(SIGUSR2) + raise(SIGUSR2) + count);
    SHOW(is_pending(SIGUSR2));
    SHOW(sigprocmask(SIG_UNBLOCK, only(SIGUSR2), NULL) + count);
    SHOW(sigprocmask(SIG_BLOCK, only(SIGKILL), NULL) + is_blocked(SIGKILL));
    SHOW(sigprocmask(9, only(SIGUSR2), NULL));

    struct timespec moment = {0, 1000000};
    sigprocmask(SIG_BLOCK, only(SIGUSR2), NULL);
    SHOW(sigtimedwait(only(SIGUSR2), NULL, &moment));
    raise(SIGUSR2);
    SHOW(sigwaitinfo(only(SIGUSR2), NULL));

    raise(SIGUSR2);
    SHOW(sigsuspend(only(SIGHUP)));
    SHOW(count * 100 + is_blocked(SIGUSR2) * 10 + is_blocked(SIGHUP));
    raise(SIGUSR2);
    signal(SIGUSR2, SIG_IGN);
    SHOW(is_pending(SIGUSR2));
}

static void jump_out(int number, siginfo_t *info, void *context) {
    code = info->si_code;
    address = info->si_addr;
    siglongjmp(escape, number);
}

static void allow_write(int number, siginfo_t *info, void *context) {
    count++;
    mprotect(address, 4096, PROT_READ | PROT_WRITE);
}

static void skip_instruction(int number, siginfo_t *info, void *context) {
    greg_t *registers = ((ucontext_t *)context)->uc_mcontext.gregs;
    registers[REG_RIP] += 2;
    registers[REG_RAX] = 42;
    __asm__ volatile("pxor %%xmm5, %%xmm5" ::: "xmm5");
}

static int write_to(volatile char *target) {
    int number = sigsetjmp(escape, 1);
    if (!number) *target = 1;
    return number;
}

static void faults(void) {
    char *page = mmap(NULL, 4096, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    catch(SIGSEGV, jump_out, 0);
    SHOW(write_to((char *)8));
    SHOW(code == SEGV_MAPERR && address == (void *)8);
    SHOW(write_to(page));
    SHOW(code == SEGV_ACCERR && address == page);
    catch(SIGSEGV, allow_write, 0);
    SHOW(write_to(page) + count + page[0]);

    long changed, kept;
    catch(SIGILL, skip_instruction, 0);
    __asm__ volatile("mov $5, %%eax; movq %%rax, %%xmm5; ud2; movq %%xmm5, %1" : "=&a"(changed), "=r"(kept)::"xmm5");
    SHOW(changed);
    SHOW(kept);
}

static long milliseconds(clockid_t clock) {
    struct timespec now;
    MUST(clock_gettime(clock, &now));
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void clocks(void) {
    long start = milliseconds(CLOCK_MONOTONIC);
    SHOW(usleep(3000));
    SHOW(milliseconds(CLOCK_MONOTONIC) - start >= 3);
    SHOW(labs(time(NULL) - milliseconds(CLOCK_REALTIME) / 1000) < 100);
    SHOW(time(NULL) > 1700000000);

    struct timespec time = {0, 1000000000};
    SHOW(nanosleep(&time, NULL));
    SHOW(clock_gettime(999, &time));
    SHOW(clock_getres(CLOCK_MONOTONIC, &time) + time.tv_nsec);
    SHOW(clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &time, NULL));
    SHOW(syscall(SYS_clock_gettime, CLOCK_MONOTONIC, 8));
}

// Sends SIGALRM again and again, so that one comes while the next call waits.
static void keep_ringing(int flags) {
    struct itimerval often = {{0, 2000}, {0, 2000}};
    catch(SIGALRM, note, flags);
    MUST(setitimer(ITIMER_REAL, &often, NULL));
}

static void *write_later(void *descriptor) {
    while (count < 3) usleep(1000);
    return (void *)write(*(int *)descriptor, "x", 1);
}

static void interruptions(void) {
    struct timespec long_time = {100, 0}, left;
    int ends[2];
    char byte;
    MUST(pipe(ends));

    keep_ringing(0);
    SHOW(pause());
    SHOW(read(ends[0], &byte, 1));
    keep_ringing(SA_RESTART);
    SHOW(nanosleep(&long_time, &left));
    SHOW(left.tv_sec > 0 && left.tv_sec <= 100);

    pthread_t thread;
    pthread_sigmask(SIG_BLOCK, only(SIGALRM), NULL);
    pthread_create(&thread, NULL, write_later, &ends[1]);
    pthread_sigmask(SIG_UNBLOCK, only(SIGALRM), NULL);
    SHOW(read(ends[0], &byte, 1));
    pthread_join(thread, NULL);

    alarm(1000);
    SHOW(alarm(0) > 900);
    SHOW(alarm(0));
}

static void timers(void) {
    timer_t timer;
    siginfo_t info;
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGHUP, .sigev_value.sival_int = 9};
    struct itimerspec once = {{0, 0}, {0, 1000000}}, left;

    sigprocmask(SIG_BLOCK, only(SIGHUP), NULL);
    SHOW(timer_create(CLOCK_MONOTONIC, &event, &timer));
    SHOW(timer_settime(timer, 0, &once, NULL));
    SHOW(sigwaitinfo(only(SIGHUP), &info));
    SHOW(info.si_code == SI_TIMER && info.si_value.sival_int == 9);
    SHOW(timer_gettime(timer, &left) + left.it_value.tv_nsec);
    SHOW(timer_delete(timer));
    SHOW(timer_gettime(timer, &left));
}

static void queues(void) {
    struct timespec no_time = {0, 0};
    siginfo_t info;
    sigprocmask(SIG_BLOCK, only(SIGRTMIN), NULL);
    for (int index = 1; index <= 2; index++) sigqueue(getpid(), SIGRTMIN, (union sigval){.sival_int = index});
    for (int index = 0; index < 3; index++) SHOW(sigtimedwait(only(SIGRTMIN), &info, &no_time) < 0 ? -1 : info.si_int);

    // Two timers have the same signal. The old setting of each overwrites its new one.
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGHUP};
    for (int index = 0; index < 2; index++) {
        timer_t timer;
        struct itimerspec once = {{0, 0}, {0, 1000}};
        MUST(timer_create(CLOCK_MONOTONIC, &event, &timer));
        MUST(syscall(SYS_timer_settime, timer, 0, &once, &once));
    }
    usleep(1000);
    for (int index = 0; index < 2; index++) SHOW(sigtimedwait(only(SIGHUP), NULL, &(struct timespec){10, 0}));

    // An ignored signal that was blocked interrupts nothing.
    sigprocmask(SIG_BLOCK, only(SIGWINCH), NULL);
    raise(SIGWINCH);
    SHOW(ppoll(NULL, 0, &(struct timespec){0, 1000000}, only(SIGHUP)));
}

static volatile int handler_thread, bystanders_woken;
static _Atomic int bystanders_started;

static void note_thread(int number, siginfo_t *info, void *context) { handler_thread = gettid(); }

static void *stand_by(void *unused) {
    bystanders_started++;
    for (;;) bystanders_woken += pause() == -1;
    return NULL;
}

static void receivers(void) {
    pthread_t thread;
    for (int index = 0; index < 3; index++) pthread_create(&thread, NULL, stand_by, NULL);
    // A thread that starts unblocks its signals, and would take one that is pending.
    while (bystanders_started < 3) usleep(1000);
    catch(SIGALRM, note_thread, 0);

    int in_first_thread = 0;
    for (int round = 0; round < 8; round++) {
        handler_thread = 0;
        ualarm(500, 0);
        while (!handler_thread) usleep(1000);
        in_first_thread += handler_thread == getpid();
    }
    SHOW(in_first_thread);
    SHOW(bystanders_woken);
}

int main(void) {
    handlers();
    masks();
    faults();
    clocks();
    interruptions();
    timers();
    queues();
    receivers();
    return 0;
}
