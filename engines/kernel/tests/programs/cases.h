// What the programs share that are compared with Linux. Each case prints one line, which must be the same there.
//
// A program starts in an empty directory. It prints nothing that Linux leaves open, such as an address or a time.

#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static inline long show(const char *code, long result) {
    if (result == -1) {
        dprintf(1, "%s: %s\n", code, strerror(errno));
    } else {
        dprintf(1, "%s = %ld\n", code, result);
    }
    return result;
}

// Prints the value of an expression, or the error if that is -1.
#define SHOW(code) show(#code, (long)(code))

// Prints a string.
#define SHOW_TEXT(code) dprintf(1, "%s = \"%s\"\n", #code, code)

// Returns the value of a call that must succeed, and prints nothing.
#define MUST(code) must(#code, (long)(code))

static inline long must(const char *code, long result) {
    if (result == -1) {
        show(code, result);
        exit(1);
    }
    return result;
}
