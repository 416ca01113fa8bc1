// Serves a store on port 8000. The README has the protocol.

#include "store.h"

#include <err.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

// Stands for no value.
static const char NONE[] = "-";

static char *next_word(void) {
    return strtok(NULL, " \n");
}

static void get(FILE *output) {
    for (char *key = next_word(); key; key = next_word()) {
        if (!store_print(key, output)) fputs(NONE, output);
        fputc(' ', output);
    }
}

static void commit(void) {
    store_begin();
    for (char *key = next_word(); key; key = next_word()) {
        char *value = next_word();
        if (!value) errx(1, "the key %s has no value", key);

        if (strcmp(value, NONE) == 0) store_delete(key);
        else store_put(key, value);
    }
    store_commit();
}

// Answers requests until the connection ends. A partial line is no request.
static void serve(int connection) {
    FILE *input = fdopen(connection, "r");
    if (!input) err(1, "fdopen");

    char *line = NULL;
    size_t capacity = 0;
    ssize_t length;
    while ((length = getline(&line, &capacity, input)) > 0 && line[length - 1] == '\n') {
        char *answer;
        size_t size;
        FILE *output = open_memstream(&answer, &size);
        if (!output) err(1, "open_memstream");

        char *command = strtok(line, " \n");
        if (command && strcmp(command, "get") == 0) get(output);
        else if (command && strcmp(command, "commit") == 0) commit();
        else errx(1, "expected `get` or `commit`");

        fputc('\n', output);
        fclose(output);
        // If the client has left, the next read ends the loop.
        send(connection, answer, size, MSG_NOSIGNAL);
        free(answer);
    }

    free(line);
    fclose(input);
}

int main(int count, char **arguments) {
    bool syncs = count == 1;
    if (!syncs && strcmp(arguments[1], "--no-sync") != 0) errx(1, "the only option is --no-sync");

    // Clients that connect during recovery wait for its end.
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(8000)};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) != 0) err(1, "bind");
    if (listen(listener, SOMAXCONN) != 0) err(1, "listen");
    store_open(syncs);

    for (;;) {
        int connection = accept(listener, NULL, NULL);
        if (connection < 0) err(1, "accept");
        serve(connection);
    }
}
