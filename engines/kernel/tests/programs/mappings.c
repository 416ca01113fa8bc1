// Mappings of files. With an argument, it is a part of a test with faults instead.

#include "cases.h"
#include <fcntl.h>
#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>

#define PAGE 4096
#define BOTH (PROT_READ | PROT_WRITE)

static sigjmp_buf after_fault;

static void on_fault(int signal) { siglongjmp(after_fault, signal); }

// Reads or writes a byte. Returns the signal that this causes, or 0.
static int touch(volatile char *address, int writes) {
    int signal = sigsetjmp(after_fault, 1);
    if (signal) return signal;
    if (writes) *address = 1;
    return *address & 0;
}

static int create(const char *path, long size) {
    int file = MUST(open(path, O_RDWR | O_CREAT, 0600));
    MUST(ftruncate(file, size));
    return file;
}

static char *map(int file, long length, int protection, int flags, long offset) {
    return (char *)MUST(mmap(NULL, length, protection, flags, file, offset));
}

static const char *stored(int file, long offset) {
    static char text[32];
    text[MUST(pread(file, text, sizeof text - 1, offset))] = 0;
    return text;
}

static void refusals(void) {
    int file = create("refused", PAGE);
    int reading = MUST(open("refused", O_RDONLY));
    SHOW(mmap(NULL, PAGE, BOTH, MAP_SHARED, reading, 0));
    SHOW(mmap(NULL, PAGE, PROT_READ, MAP_PRIVATE, MUST(open("refused", O_WRONLY)), 0));
    SHOW(mmap(NULL, PAGE, PROT_READ, MAP_SHARED, MUST(open(".", O_RDONLY)), 0));
    SHOW(mmap(NULL, PAGE, PROT_READ, MAP_SHARED, 99, 0));
    SHOW(mmap(NULL, PAGE, PROT_READ, MAP_SHARED, file, 1));

    char *memory = map(reading, PAGE, PROT_READ, MAP_SHARED, 0);
    SHOW(mprotect(memory, PAGE, BOTH));
    SHOW(touch(memory, 1));
    SHOW(msync(memory, PAGE, MS_SYNC));
    SHOW(msync(memory, PAGE, MS_SYNC | MS_ASYNC));
    SHOW(munmap(memory, PAGE) ?: msync(memory, PAGE, MS_SYNC));

    SHOW(touch(map(MUST(open("/dev/zero", O_RDWR)), PAGE, BOTH, MAP_PRIVATE, 0), 1));
    SHOW(map(MUST(open("/bin/sh", O_RDONLY)), PAGE, PROT_READ, MAP_SHARED, 0)[1]);
}

static void following(void) {
    int file = create("followed", 0);
    MUST(write(file, "first", 5));
    char *memory = map(file, 10L << 30, PROT_READ, MAP_SHARED, 0);
    SHOW_TEXT(memory);
    SHOW(touch(memory + PAGE, 0));
    MUST(write(file, ", second", 8));
    SHOW_TEXT(memory);
    MUST(pwrite(file, "far away", 8, 5 << 20));
    SHOW_TEXT(memory + (5 << 20));
    SHOW(touch(memory + PAGE, 0));
    SHOW_TEXT(map(file, PAGE, PROT_READ, MAP_SHARED, 5 << 20));
    MUST(write(MUST(open("followed", O_WRONLY | O_APPEND | O_DSYNC)), "!", 1));
    SHOW_TEXT(memory + (5 << 20));

    MUST(ftruncate(file, 3));
    SHOW_TEXT(memory);
    SHOW(touch(memory + (5 << 20), 0));
    MUST(ftruncate(file, 6 << 20));
    SHOW_TEXT(memory + (5 << 20));
    MUST(open("followed", O_WRONLY | O_TRUNC));
    SHOW(touch(memory, 0));
}

static void private_pages(void) {
    int file = create("private", 2 * PAGE);
    MUST(pwrite(file, "file", 4, 0));
    char *memory = map(file, 2 * PAGE, BOTH, MAP_PRIVATE, 0);
    memory[0] = 'm';
    SHOW_TEXT(stored(file, 0));
    MUST(pwrite(file, "abcd", 4, PAGE - 2));
    SHOW_TEXT(memory + PAGE - 2);
    SHOW_TEXT(memory + PAGE);
    SHOW_TEXT(memory);
    SHOW(madvise(memory, 2 * PAGE, MADV_DONTNEED));
    SHOW_TEXT(memory);
}

static void shared_pages(void) {
    int file = create("shared", 3 * PAGE);
    char *memory = map(file, 4 * PAGE, BOTH, MAP_SHARED, 0);
    char *other = map(file, PAGE, BOTH, MAP_SHARED, PAGE);
    strcpy(memory + PAGE - 3, "across pages");
    strcpy(other + 100, "second mapping");
    SHOW_TEXT(stored(file, PAGE - 3));
    SHOW_TEXT(other);
    SHOW_TEXT(memory + PAGE + 100);
    SHOW(touch(memory + 3 * PAGE, 1));

    // By now the page is protected again.
    for (int round = 0; round < 20; round++) getppid();
    memory[PAGE] = 'O';
    MUST(pwrite(file, "S", 1, PAGE + 1));
    SHOW_TEXT(other);
    SHOW(pread(file, memory + 2 * PAGE, 3, PAGE));
    SHOW_TEXT(stored(file, 2 * PAGE));
    SHOW(msync(memory, 4 * PAGE, MS_SYNC));
    SHOW(madvise(memory, 3 * PAGE, MADV_DONTNEED));
    SHOW_TEXT(memory + 2 * PAGE);

    SHOW(mprotect(memory, PAGE, PROT_READ) ?: touch(memory, 1));
    SHOW(mprotect(memory, PAGE, BOTH) ?: touch(memory, 1) ?: *stored(file, 0));
    MUST(ftruncate(file, 100 * PAGE));
    memory = (char *)MUST(mremap(memory, 4 * PAGE, 100 * PAGE, MREMAP_MAYMOVE));
    strcpy(memory + 99 * PAGE, "grown");
    SHOW_TEXT(memory + PAGE);
    SHOW(munmap(memory, 100 * PAGE));
    SHOW_TEXT(stored(file, 99 * PAGE));

    MUST(close(file));
    MUST(unlink("shared"));
    other[0] = 'o';
    SHOW(msync(other, PAGE, MS_SYNC));
    SHOW_TEXT(other);
}

static void processes(void) {
    struct shared { sem_t turns[2]; long count; };
    int file = create("between", PAGE);
    struct shared *shared = (struct shared *)map(file, PAGE, BOTH, MAP_SHARED, 0);
    sem_init(&shared->turns[0], 1, 1);
    sem_init(&shared->turns[1], 1, 0);

    int is_child = !MUST(fork());
    if (is_child) shared = (struct shared *)map(file, PAGE, BOTH, MAP_SHARED, 0);
    for (int round = 0; round < 5; round++) {
        MUST(sem_wait(&shared->turns[is_child]));
        shared->count = 2 * shared->count + is_child;
        MUST(sem_post(&shared->turns[!is_child]));
    }
    if (is_child) {
        MUST(setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}));
        strcpy((char *)shared + 1000, "last words");
        __builtin_trap();
    }

    MUST(wait(NULL));
    SHOW(shared->count);
    SHOW_TEXT(stored(file, 1000));
}

static void locks(void) {
    int file = create("locked", PAGE);
    int other = MUST(open("locked", O_RDWR));
    struct flock whole = {F_WRLCK};
    MUST(flock(file, LOCK_EX) ?: fcntl(file, F_OFD_SETLK, &whole));
    char *memory = map(file, PAGE, PROT_READ, MAP_PRIVATE, 0);
    map(other, PAGE, PROT_READ, MAP_SHARED, 0);

    MUST(close(file));
    SHOW(flock(other, LOCK_EX | LOCK_NB));
    SHOW(fcntl(other, F_OFD_SETLK, &whole));
    MUST(munmap(memory, PAGE));
    SHOW(flock(other, LOCK_EX | LOCK_NB));
    SHOW(fcntl(other, F_OFD_SETLK, &whole));
}

// Prints what an earlier start has left in three pages. Then stores to each, and syncs in some way.
static void store_and_wait(const char *way) {
    int file = MUST(open("kept", O_RDWR | O_CREAT, 0600));
    if (!lseek(file, 0, SEEK_END)) MUST(ftruncate(file, 5 * PAGE) ?: fsync(file));
    char *memory = map(file, 5 * PAGE, BOTH, MAP_SHARED, 0);
    dprintf(1, "%d %d %d\n", memory[0], memory[2 * PAGE], memory[4 * PAGE]);

    for (int page = 0; page < 5; page += 2) memory[page * PAGE] = strcmp(way, "same") ? memory[page * PAGE] + 1 : 1;
    if (!strcmp(way, "same")) msync(memory, PAGE, MS_SYNC);
    if (!strcmp(way, "store")) MUST(msync(memory, PAGE, MS_SYNC));
    if (!strcmp(way, "fsync")) MUST(fsync(file));
    if (!strcmp(way, "fdatasync")) MUST(munmap(memory, 5 * PAGE) ?: fdatasync(file));
    if (!strcmp(way, "retry") && msync(memory, 5 * PAGE, MS_SYNC)) {
        *(volatile char *)memory = 1;
        MUST(msync(memory, 5 * PAGE, MS_SYNC));
    }
    pause();
}

// Stores an entry in a hole at this offset, and then counts it in a header.
static void count_entry(int offset) {
    int file = open("entries", O_RDWR | O_CREAT, 0644);
    char count = 0;
    if (read(file, &count, 1) == 1) {
        printf("%d\n", count);
        fflush(stdout);
        pause();
    }

    MUST(write(file, &count, 1));
    MUST(ftruncate(file, 5 * PAGE));
    volatile char *memory = map(file, 5 * PAGE, BOTH, MAP_SHARED, 0);
    memory[offset] = 1;
    memory[0] = 1;
    exit(0);
}

// What depends on the file system on Linux.
static void simulated_disk(void) {
    // The simulator holds only one file of this size.
    static char contents[33 << 20];
    int file = create("replaced", 0);
    MUST(write(file, contents, sizeof contents));
    show("MAP_SYNC", (long)mmap(NULL, PAGE, BOTH, MAP_SHARED_VALIDATE | MAP_SYNC, file, 0));
    char *memory = map(file, PAGE, BOTH, MAP_SHARED, 0);
    show("MADV_REMOVE", madvise(memory, PAGE, MADV_REMOVE));

    MUST(close(file) ?: unlink("replaced"));
    MUST(mmap(memory, PAGE, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0));
    show("written", write(create("next", 0), contents, sizeof contents) >> 20);
    exit(0);
}

int main(int count, char **arguments) {
    if (count > 1 && !strcmp(arguments[1], "disk")) simulated_disk();
    if (count > 2) count_entry(atoi(arguments[2]));
    if (count > 1) store_and_wait(arguments[1]);

    signal(SIGSEGV, on_fault);
    signal(SIGBUS, on_fault);
    refusals();
    following();
    private_pages();
    shared_pages();
    processes();
    locks();
}
