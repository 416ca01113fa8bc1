// Shared memory and semaphores of System V. With an argument, it is a part of a test with faults instead.
//
// It uses only objects that it has created, and removes them.

#include "cases.h"
#include <signal.h>
#include <sys/mman.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/wait.h>

#define NEW (IPC_CREAT | IPC_EXCL | 0600)

static long attachments(int id) {
    struct shmid_ds status;
    return shmctl(id, IPC_STAT, &status) ?: (long)status.shm_nattch;
}

static int end_of_child(void) {
    int status;
    MUST(wait(&status));
    return WEXITSTATUS(status);
}

static void segments(void) {
    int key = 0x5e000000 + getpid(), id;
    while ((id = shmget(key, 5000, NEW)) == -1 && errno == EEXIST) key++;
    MUST(id);
    SHOW(shmget(key, 5000, NEW));
    SHOW(shmget(key, 5001, 0));
    SHOW(shmget(key, 0, 0) == id);
    SHOW(shmget(IPC_PRIVATE, 0, NEW));
    SHOW(attachments(id));

    char *writer = shmat(id, NULL, 0);
    char *reader = shmat(id, NULL, SHM_RDONLY);
    SHOW((*(volatile char *)(writer + 8000) = 42, *(volatile char *)(reader + 8000)));
    SHOW(mprotect(reader, 4096, PROT_WRITE));
    SHOW(shmat(id, writer, 0));
    SHOW(shmat(id, writer + 1, 0));
    SHOW(shmat(id, writer + 1, SHM_RND | SHM_REMAP) == writer);
    SHOW(attachments(id));
    if (!fork()) _exit(writer[0] = attachments(id));
    SHOW(end_of_child());
    SHOW(attachments(id));

    SHOW(mprotect(writer, 4096, PROT_READ) ?: attachments(id));
    SHOW(shmdt(writer + 4096));
    SHOW(shmdt(writer) ?: attachments(id));
    SHOW(munmap(reader, 8192) ?: attachments(id));
    reader = shmat(id, NULL, 0);
    SHOW(reader[0] + reader[8000]);

    struct shmid_ds status;
    SHOW(shmctl(id, IPC_STAT, &status) ?: status.shm_segsz);
    SHOW(status.shm_cpid == getpid() && status.shm_perm.uid == geteuid() && status.shm_atime && status.shm_dtime);
    status.shm_perm.mode = 0640;
    SHOW(shmctl(id, IPC_SET, &status));
    SHOW(shmctl(id, IPC_RMID, NULL));
    SHOW(shmctl(id, IPC_STAT, &status) ?: status.shm_perm.mode);
    SHOW(shmget(key, 0, 0));
    SHOW(shmdt(shmat(id, NULL, 0)) ?: attachments(id));
    SHOW(shmdt(reader) ?: attachments(id));
}

static int change(int id, int index, int by, int flags) { return semop(id, &(struct sembuf){index, by, flags}, 1); }

// Starts a child that waits for the first semaphore, and ends with the error of its call.
static int block(int id, int by) {
    int child = MUST(fork());
    if (!child) _exit(change(id, 0, by, 0) ? errno : 0);
    while (!semctl(id, 0, by ? GETNCNT : GETZCNT)) usleep(1000);
    return child;
}

static void on_signal(int number) {}

static void semaphores(void) {
    int id = MUST(semget(IPC_PRIVATE, 2, NEW));
    unsigned short values[] = {1, 32767};
    struct semid_ds status;
    SHOW(semctl(id, 0, SETALL, values));
    SHOW(semctl(id, 0, IPC_STAT, &status) ?: status.sem_nsems + status.sem_otime);
    SHOW(semctl(id, 2, GETVAL));
    SHOW(semctl(id, 0, SETVAL, -1));
    SHOW(change(id, 2, 1, 0));
    SHOW(change(id, 1, 1, 0));
    SHOW(semop(id, (struct sembuf[]){{0, -1, 0}, {1, 0, IPC_NOWAIT}}, 2));
    SHOW(semtimedop(id, &(struct sembuf){0, -2, 0}, 1, &(struct timespec){0, 1000000}));
    SHOW(semctl(id, 0, GETALL, values) ?: values[0] + values[1]);

    block(id, 0);
    SHOW(change(id, 0, -1, 0) ?: change(id, 0, 1, 0) ?: end_of_child());
    int child = block(id, -2);
    SHOW(change(id, 0, 1, 0) ?: semctl(id, 0, GETVAL));
    SHOW(end_of_child() ?: semctl(id, 0, GETPID) == child);
    SHOW(semctl(id, 0, IPC_STAT, &status) ?: status.sem_otime > 0);

    signal(SIGUSR1, on_signal);
    SHOW(kill(block(id, -1), SIGUSR1) ?: end_of_child());
    if (!fork()) _exit(change(id, 0, 3, 0) ?: change(id, 0, -2, SEM_UNDO) ?: semctl(id, 0, GETVAL));
    SHOW(end_of_child());
    SHOW(semctl(id, 0, GETVAL));

    block(id, -9);
    SHOW(semctl(id, 0, IPC_RMID) ?: end_of_child());
    SHOW(semctl(id, 0, GETVAL));
}

// Prints what an earlier start has left, and changes it. This part runs only on a simulated machine.
static int leave_objects(void) {
    int segment = MUST(shmget(1, 100, IPC_CREAT | 0600));
    int set = MUST(semget(1, 1, IPC_CREAT | 0600));
    char *memory = shmat(segment, NULL, 0);
    dprintf(1, "byte %d, attachments %ld, value %d\n", *memory, attachments(segment), semctl(set, 0, GETVAL));
    *memory = 7;
    MUST(change(set, 0, 3, 0) ?: change(set, 0, -1, SEM_UNDO));
    return pause();
}

int main(int count, char **arguments) {
    if (count > 1) return leave_objects();
    segments();
    semaphores();
}
