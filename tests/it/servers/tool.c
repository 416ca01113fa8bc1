// Works on files in an image that has no shell. Its arguments are pairs of a verb and a path, and it prints a line for each.
// `exec` takes all further arguments.

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int act(const char *verb, char **paths) {
    const char *path = paths[0];
    if (strcmp(verb, "read") == 0) {
        char text[64] = "";
        int file = open(path, O_RDONLY);
        return file < 0 || read(file, text, sizeof text - 1) < 0 ? -1 : printf(" %s", text);
    }
    if (strcmp(verb, "append") == 0) {
        int file = open(path, O_WRONLY | O_CREAT | O_APPEND, 0644);
        return file < 0 || write(file, "+", 1) < 0 ? -1 : fsync(file);
    }
    if (strcmp(verb, "mode") == 0) {
        struct stat status;
        return stat(path, &status) < 0 ? -1 : printf(" %o", status.st_mode & 0777);
    }
    if (strcmp(verb, "list") == 0) {
        struct dirent **entries;
        int count = scandir(path, &entries, NULL, alphasort);
        for (int i = 2; i < count; i++) {
            printf(" %s", entries[i]->d_name);
        }
        return count;
    }
    return strcmp(verb, "remove") == 0 ? remove(path) : execv(path, paths);
}

int main(int count, char **words) {
    for (int i = 1; i + 1 < count; i += 2) {
        printf("%s:", words[i + 1]);
        if (act(words[i], &words[i + 1]) < 0) {
            printf(" %s", strerror(errno));
        }
        puts(";");
        fflush(stdout);
    }
}
