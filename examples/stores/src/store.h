// The interface between the server's loop and a store. Each function ends the process after an error.

#pragma once

#include <stdbool.h>
#include <stdio.h>

// Opens the store, and creates or recovers it if needed.
void store_open(bool syncs);

// Prints the value of a key, and returns whether it has one.
bool store_print(const char *key, FILE *output);

// A transaction is a begin, any number of puts and deletes, and a commit.
void store_begin(void);
void store_put(const char *key, const char *value);
void store_delete(const char *key);
void store_commit(void);
