// The files of `snapshot_rename_lost`: an empty snapshot, a marker that says that it exists, and a cache.
//
// A power loss undoes the snapshot's rename and the end of the cache. Only the rename does harm.
#include "server.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

// The log index at which a node takes its only snapshot.
#define SNAPSHOT_INDEX 3

static int cache;
static int marker;

static bool is_listed(const char *name) {
    DIR *folder = opendir("/snapshots");
    if (!folder) die("cannot list the snapshots");

    struct dirent *entry = readdir(folder);
    while (entry && !equal(entry->d_name, name)) entry = readdir(folder);
    closedir(folder);
    return entry != NULL;
}

// Reads the cache, and exits if the marker promises a snapshot that is missing.
void snapshot_recover(void) {
    mkdir("/snapshots", 0700);
    cache = open("/cache", O_RDWR | O_CREAT | O_APPEND, 0600);
    marker = open("/marker", O_RDWR | O_CREAT, 0600);

    char byte;
    if (read(cache, &byte, 1) < 1) dprintf(cache, "cache\n");
    sync();
    if (read(marker, &byte, 1) == 1 && !is_listed("done")) die("cannot start");
}

// Appends to the cache, and takes the snapshot when it is due.
void snapshot_update(void) {
    dprintf(cache, "entry %ld\n", storage.last_index);
    if (storage.last_index != SNAPSHOT_INDEX || storage.has_restarted) return;

    mkdir("/snapshots/temp", 0700);
    fsync(open("/snapshots", O_RDONLY));
    rename("/snapshots/temp", "/snapshots/done");
    dprintf(marker, "1");
    fsync(marker);
}
