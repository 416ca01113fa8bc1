// Runs next to a store. After a second, one thread makes file operations of many kinds, and prints a line after each
// call. The main thread spins until that one has ended, and then prints what the file contains.

#define _GNU_SOURCE
#include <assert.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static volatile int has_ended;

static void did(const char *what, int has_worked) {
    assert(has_worked);
    fprintf(stderr, "did %s.\n", what);
}

// Appends two letters with one `io_submit`.
static int submit(int file) {
    aio_context_t queue = 0;
    struct iocb first = {.aio_lio_opcode = IOCB_CMD_PWRITE, .aio_fildes = file, .aio_buf = (long)"c", .aio_nbytes = 1};
    struct iocb second = first;
    second.aio_buf = (long)"d";
    struct iocb *both[] = {&first, &second};
    return syscall(SYS_io_setup, 2, &queue) == 0 && syscall(SYS_io_submit, queue, 2, both) == 2;
}

static void *work(void *unused) {
    int file = open("/data/work", O_CREAT | O_EXCL | O_RDWR | O_APPEND, 0600);
    did("open", file >= 0);
    did("write", write(file, "a", 1) == 1);
    did("fsync", fsync(file) == 0);
    did("dsync", write(open("/data/work", O_WRONLY | O_APPEND | O_DSYNC), "b", 1) == 1);
    did("submit", submit(file));

    char *mapped = mmap(NULL, 4, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    *mapped = 'A';
    did("store", mapped != MAP_FAILED);
    did("msync", msync(mapped, 4, MS_SYNC) == 0);
    did("rename", rename("/data/work", "/data/worked") == 0);
    has_ended = 1;
    return unused;
}

int main(void) {
    sleep(1);
    pthread_t thread;
    pthread_create(&thread, NULL, work, NULL);
    while (!has_ended) {
    }

    char text[16] = "";
    assert(read(open("/data/worked", O_RDONLY), text, sizeof text - 1) > 0);
    fprintf(stderr, "the file has %s.\n", text);
    return 0;
}
