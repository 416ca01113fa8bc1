// SQLite in WAL mode.

#include "store.h"

#include <err.h>
#include <sqlite3.h>

static sqlite3 *database;

static void expect(int status, int expected) {
    if (status != expected) errx(1, "%s", sqlite3_errmsg(database));
}

static void execute(const char *sql) {
    expect(sqlite3_exec(database, sql, NULL, NULL, NULL), SQLITE_OK);
}

// Prepares a statement whose first parameter is a key.
static sqlite3_stmt *prepare(const char *sql, const char *key) {
    sqlite3_stmt *statement;
    expect(sqlite3_prepare_v2(database, sql, -1, &statement, NULL), SQLITE_OK);
    expect(sqlite3_bind_text(statement, 1, key, -1, SQLITE_STATIC), SQLITE_OK);
    return statement;
}

static void finish(sqlite3_stmt *statement) {
    expect(sqlite3_step(statement), SQLITE_DONE);
    sqlite3_finalize(statement);
}

void store_open(bool syncs) {
    expect(sqlite3_open("data.sqlite", &database), SQLITE_OK);
    execute(syncs ? "PRAGMA synchronous = FULL" : "PRAGMA synchronous = OFF");
    execute("PRAGMA journal_mode = WAL");

    // Every few transactions, a checkpoint copies the WAL. The next transaction overwrites it from its start,
    // and truncates it if it is long.
    execute("PRAGMA wal_autocheckpoint = 32");
    execute("PRAGMA journal_size_limit = 150000");
    execute("CREATE TABLE IF NOT EXISTS data (key TEXT PRIMARY KEY, value TEXT NOT NULL)");
}

bool store_print(const char *key, FILE *output) {
    sqlite3_stmt *statement = prepare("SELECT value FROM data WHERE key = ?", key);
    int status = sqlite3_step(statement);
    if (status == SQLITE_ROW) {
        const void *value = sqlite3_column_blob(statement, 0);
        fwrite(value, 1, sqlite3_column_bytes(statement, 0), output);
    } else {
        expect(status, SQLITE_DONE);
    }

    sqlite3_finalize(statement);
    return status == SQLITE_ROW;
}

void store_begin(void) {
    execute("BEGIN");
}

void store_put(const char *key, const char *value) {
    sqlite3_stmt *statement = prepare("REPLACE INTO data VALUES (?, ?)", key);
    expect(sqlite3_bind_text(statement, 2, value, -1, SQLITE_STATIC), SQLITE_OK);
    finish(statement);
}

void store_delete(const char *key) {
    finish(prepare("DELETE FROM data WHERE key = ?", key));
}

void store_commit(void) {
    execute("COMMIT");
}
