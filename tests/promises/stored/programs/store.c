// A store of one node, with the API that the clients of `init` expect. It is also its own client.
//
//   store format DIRECTORY         creates the log
//   store serve DIRECTORY SYNC     serves; SYNC is `on`, `off`, or `abort` for the bugs below
//   store client                   speaks the client protocol
//   store beat IP                  exchanges datagrams with a peer, and counts them
//   store ipv6                     asks for IPv6, and never serves
//   store tick                     wakes up every millisecond
//
// With `abort`, it fails an assertion at the key `bug`, and when it recovers the key `poison`. It makes a refused call
// for the key `gap`, which it needs to recover that key. It does without another at each start, and crashes if a sync
// fails. It hangs after the key `hang`.

#define _GNU_SOURCE
#include <arpa/inet.h>
#include <assert.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PORT = 8000, TEXT_MAX = 120, RECORDS_MAX = 4096, MESSAGE_MAX = 2048 };

struct record {
    char key[TEXT_MAX];
    char value[TEXT_MAX];
    unsigned long checksum;
};

static struct record records[RECORDS_MAX];
static int count;

static void fail(const char *what) {
    perror(what);
    exit(1);
}

static unsigned long checksum(const struct record *record) {
    unsigned long sum = 1;
    for (int i = 0; i < TEXT_MAX; i++) {
        sum = (sum * 31 + record->key[i]) * 31 + record->value[i];
    }
    return sum;
}

static int open_log(const char *directory, int flags) {
    int log = chdir(directory) == 0 ? open("log", O_RDWR | flags, 0600) : -1;
    if (log < 0) {
        fail("cannot open the log");
    }
    return log;
}

// Reads one message of HTTP, and returns its body. Returns NULL if the connection ends first.
static char *receive(int connection, char *message) {
    for (int size = 0, more; (more = read(connection, message + size, MESSAGE_MAX - 1 - size)) > 0;) {
        size += more;
        message[size] = 0;
        char *end = strstr(message, "\r\n\r\n");
        char *length = strcasestr(message, "Content-Length:");
        if (end && (int)strlen(end + 4) >= (length ? atoi(length + 15) : 0)) {
            return end + 4;
        }
    }
    return NULL;
}

static void send_message(int connection, const char *first_line, const char *body) {
    char message[MESSAGE_MAX];
    const char *format = "%s\r\nConnection: close\r\nContent-Length: %zu\r\n\r\n%s";
    send(connection, message, sprintf(message, format, first_line, strlen(body), body), MSG_NOSIGNAL);
}

static void put(int log, const char *key, const char *value, const char *sync) {
    struct record *record = &records[count];
    strcpy(record->key, key);
    strcpy(record->value, value);
    record->checksum = checksum(record);

    if (pwrite(log, record, sizeof *record, count++ * sizeof *record) != sizeof *record) {
        fail("cannot write");
    }
    if (strcmp(sync, "off") != 0 && fdatasync(log) != 0) {
        if (strcmp(sync, "abort") == 0) {
            raise(SIGSEGV);
        }
        fail("cannot sync");
    }
}

static void answer(int connection, int log, const char *sync) {
    char request[MESSAGE_MAX], method[8], key[TEXT_MAX];
    const char *body = receive(connection, request);
    if (!body || sscanf(request, "%7s /keys/%119s", method, key) != 2) {
        return;
    }
    assert(strcmp(sync, "abort") || strcmp(key, "bug"));
    if (strcmp(sync, "abort") == 0 && strcmp(key, "gap") == 0) {
        inotify_init1(0);
    }
    if (strcmp(sync, "abort") == 0 && strcmp(key, "hang") == 0) {
        pause();
    }

    if (strcmp(method, "PUT") == 0) {
        put(log, key, body, sync);
        return send_message(connection, "HTTP/1.1 200 OK", "");
    }
    for (int i = count - 1; i >= 0; i--) {
        if (strcmp(records[i].key, key) == 0) {
            return send_message(connection, "HTTP/1.1 200 OK", records[i].value);
        }
    }
    send_message(connection, "HTTP/1.1 404 Not Found", "");
}

static void serve(const char *directory, const char *sync) {
    if (strcmp(sync, "on") && strcmp(sync, "off") && strcmp(sync, "abort")) {
        fprintf(stderr, "unknown mode %s\n", sync);
        exit(2);
    }

    int log = open_log(directory, 0);
    struct record next;
    ssize_t size;
    while ((size = read(log, &next, sizeof next)) == sizeof next && next.checksum == checksum(&next)) {
        records[count++] = next;
    }
    if (size < 0) {
        fail("cannot read");
    }
    if (strcmp(sync, "abort") == 0) {
        const char *last = count == 0 ? "" : records[count - 1].key;
        close(socket(AF_INET6, SOCK_DGRAM, 0));
        assert(strcmp(last, "poison"));
        if (strcmp(last, "gap") == 0 && inotify_init1(0) < 0) {
            fail("cannot watch");
        }
    }
    // After a kill, the log may have a record that is not durable.
    fdatasync(log);

    int listener = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    if (bind(listener, (struct sockaddr *)&address, sizeof address) != 0 || listen(listener, 64) != 0) {
        fail("cannot listen");
    }
    fprintf(stderr, "serving %d records\n", count);

    for (;;) {
        int connection = accept(listener, NULL, NULL);
        struct timeval patience = {.tv_sec = 1};
        setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
        answer(connection, log, sync);
        close(connection);
    }
}

// Copies the value of a field of a task, which has no escapes.
static void field(const char *task, const char *name, char *value) {
    char label[32];
    const char *start = strstr(task, (sprintf(label, "\"%s\":", name), label));
    *value = 0;
    if (start) {
        start += strlen(label);
        sscanf(start + (*start == '"'), "%119[^\",}]", value);
    }
}

static void call(const char *task) {
    char number[TEXT_MAX], operation[TEXT_MAX], ip[TEXT_MAX], key[TEXT_MAX], value[TEXT_MAX];
    field(task, "task", number);
    field(task, "operation", operation);
    field(task, "ip", ip);
    field(task, "key", key);
    field(task, "value", value);
    printf("{\"task\":%s,", number);

    int connection = socket(AF_INET, SOCK_STREAM, 0);
    struct timeval patience = {.tv_sec = 1};
    setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    setsockopt(connection, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT), .sin_addr = {inet_addr(ip)}};

    if (connect(connection, (struct sockaddr *)&address, sizeof address) != 0) {
        puts("\"result\":\"unconnected\",\"error\":\"cannot connect\"}");
    } else {
        char message[MESSAGE_MAX];
        int is_put = strcmp(operation, "put") == 0;
        sprintf(message, "%s /keys/%s HTTP/1.1", is_put ? "PUT" : "GET", key);
        send_message(connection, message, value);

        const char *body = receive(connection, message);
        if (!body) {
            puts("\"result\":\"unknown\",\"error\":\"no answer\"}");
        } else if (is_put) {
            puts("\"result\":\"ok\"}");
        } else {
            printf("\"result\":\"ok\",\"value\":\"%s\"}\n", body);
        }
    }
    close(connection);
}

static void client(void) {
    char task[MESSAGE_MAX];
    setlinebuf(stdout);
    if (fgets(task, sizeof task, stdin)) {
        puts("{\"protocol\":1,\"operations\":[\"put\",\"get\"]}");
    }
    while (fgets(task, sizeof task, stdin)) {
        call(task);
    }
}

// In the middle of every 2 s, sends 50 datagrams to a peer, and prints how many have come from it.
static void beat(const char *ip) {
    int udp = socket(AF_INET, SOCK_DGRAM, 0);
    struct sockaddr_in own = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    struct sockaddr_in peer = {.sin_family = AF_INET, .sin_port = htons(PORT), .sin_addr = {inet_addr(ip)}};
    if (bind(udp, (struct sockaddr *)&own, sizeof own) != 0 || connect(udp, (struct sockaddr *)&peer, sizeof peer) != 0) {
        fail("cannot connect");
    }

    for (;;) {
        usleep(500000);
        for (int i = 0; i < 50; i++) {
            send(udp, "beat", 4, 0);
        }
        sleep(1);

        int received = 0;
        for (char text[8]; recv(udp, text, sizeof text, MSG_DONTWAIT) == 4 && memcmp(text, "beat", 4) == 0;) {
            received++;
        }
        fprintf(stderr, "from %s: %d datagrams\n", ip, received);
        usleep(500000);
    }
}

int main(int argc, char **argv) {
    if (argc == 3 && strcmp(argv[1], "format") == 0) {
        open_log(argv[2], O_CREAT | O_EXCL);
        puts("formatted");
    } else if (argc == 4 && strcmp(argv[1], "serve") == 0) {
        serve(argv[2], argv[3]);
    } else if (argc == 2 && strcmp(argv[1], "client") == 0) {
        client();
    } else if (argc == 3 && strcmp(argv[1], "beat") == 0) {
        beat(argv[2]);
    } else if (argc == 2 && strcmp(argv[1], "ipv6") == 0) {
        socket(AF_INET6, SOCK_STREAM, 0);
        pause();
    } else if (argc == 2 && strcmp(argv[1], "tick") == 0) {
        while (usleep(1000) == 0) {
        }
    } else {
        fputs("usage: store format|serve|client|beat|ipv6|tick\n", stderr);
        return 2;
    }
    return 0;
}
