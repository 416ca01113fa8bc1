// Starts the store, after it has made files, lines and traffic that are hard to export.

#include <arpa/inet.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LINES = 5000, LARGE = 100000 };

static void create(const char *name, const char *text, off_t offset) {
    pwrite(open(name, O_WRONLY | O_CREAT, 0), text, strlen(text), offset);
}

// Sends a request to this machine that is larger than a packet of IP.
static void post_to_itself(void) {
    static char request[LARGE + 100];
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(80), .sin_addr = {inet_addr("127.0.0.1")}};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    bind(listener, (struct sockaddr *)&address, sizeof address);
    listen(listener, 1);

    int client = socket(AF_INET, SOCK_STREAM, 0);
    connect(client, (struct sockaddr *)&address, sizeof address);
    write(client, request, sprintf(request, "POST /large HTTP/1.1\r\nContent-Length: %d\r\n\r\n", LARGE) + LARGE);
}

int main(void) {
    char long_name[256] = {0};
    chdir("/data");
    create("\033[2J\n", "\033]0;title\a", 0);
    create("..\\up", "text", 0);
    create(memset(long_name, 0xff, 255), "long", 0);
    create("sparse", "end", 1 << 26);
    symlink("../../../\033[2J", "way out");

    printf("\033[2J%03000d.\n", 0);
    for (int line = 1; line <= LINES; line++) {
        printf("line %d\n", line);
    }
    fflush(stdout);

    post_to_itself();
    return execl("/opt/store", "store", "serve", "/data", "on", (char *)0);
}
