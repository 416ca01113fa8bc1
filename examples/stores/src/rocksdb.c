// RocksDB, with a write batch for each transaction.

#include "store.h"

#include <err.h>
#include <rocksdb/c.h>
#include <string.h>

// With these sizes, every few transactions cause a flush, and every few flushes a compaction. Each change
// gets a new manifest, because RocksDB does not open after a torn append to one. One thread opens the tables,
// because the default of 16 only slows down a start.
static const char OPTIONS[] = "create_if_missing=true;"
                              "write_buffer_size=65536;"
                              "level0_file_num_compaction_trigger=2;"
                              "target_file_size_base=32768;"
                              "max_bytes_for_level_base=65536;"
                              "max_manifest_file_size=1;"
                              "max_file_opening_threads=1";

static rocksdb_t *database;
static rocksdb_readoptions_t *read_options;
static rocksdb_writeoptions_t *write_options;
static rocksdb_writebatch_t *batch;

// The error of the last call.
static char *error;

static void check(void) {
    if (error) errx(1, "%s", error);
}

void store_open(bool syncs) {
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_get_options_from_string(options, OPTIONS, options, &error);
    check();
    database = rocksdb_open(options, "data.rocksdb", &error);
    check();
    rocksdb_options_destroy(options);

    read_options = rocksdb_readoptions_create();
    write_options = rocksdb_writeoptions_create();
    rocksdb_writeoptions_set_sync(write_options, syncs);
    batch = rocksdb_writebatch_create();
}

bool store_print(const char *key, FILE *output) {
    size_t size;
    char *value = rocksdb_get(database, read_options, key, strlen(key), &size, &error);
    check();
    if (!value) return false;

    fwrite(value, 1, size, output);
    rocksdb_free(value);
    return true;
}

void store_begin(void) {
    rocksdb_writebatch_clear(batch);
}

void store_put(const char *key, const char *value) {
    rocksdb_writebatch_put(batch, key, strlen(key), value, strlen(value));
}

void store_delete(const char *key) {
    rocksdb_writebatch_delete(batch, key, strlen(key));
}

void store_commit(void) {
    rocksdb_write(database, write_options, batch, &error);
    check();
}
