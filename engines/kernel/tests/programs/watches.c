// The events of inotify.

#include "waits.h"
#include <sys/inotify.h>
#include <sys/stat.h>

static int watcher;

// Returns the watch, the mask and the name of each unread event. A star marks the second event of a rename.
static const char *events(void) {
    static char text[1024];
    char *end = text;
    *end = 0;
    long length = read(watcher, buffer, sizeof buffer);
    unsigned cookie = 0;
    for (char *next = buffer; next < buffer + length;) {
        struct inotify_event *event = (void *)next;
        const char *mark = event->cookie && event->cookie == cookie ? "*" : "";
        end += sprintf(end, "%d:%x:%s%s ", event->wd, event->mask, event->len ? event->name : "", mark);
        cookie = event->cookie;
        next += sizeof *event + event->len;
    }
    return text;
}

// Prints the events that a call causes.
#define SHOW_EVENTS(code) (MUST(code), dprintf(1, "%s: %s\n", #code, events()))

static void names(void) {
    SHOW_EVENTS(mkdir("watched/inner", 0700));
    SHOW_EVENTS(mkfifo("watched/pipe", 0600));
    SHOW_EVENTS(symlink("pipe", "watched/a link with a long name"));
    SHOW_EVENTS(mknod("watched/inner/deep", 0600, 0));
    SHOW_EVENTS(rename("watched/inner/deep", "watched/file"));
    SHOW_EVENTS(rename("watched/inner", "watched/moved"));
    SHOW_EVENTS(rmdir("watched/moved/"));
    SHOW_EVENTS(unlink("watched/pipe"));
    SHOW_EVENTS(chmod("watched", 0750));
}

static void contents(void) {
    int file;
    SHOW(inotify_add_watch(watcher, "watched/file", IN_ALL_EVENTS));
    SHOW_EVENTS(file = open("watched/file", O_RDWR));
    SHOW_EVENTS(write(file, "text", 4));
    SHOW_EVENTS(pread(file, buffer, 4, 0));
    SHOW_EVENTS(read(file, buffer, 4));
    SHOW_EVENTS(ftruncate(file, 1));
    SHOW_EVENTS(fchmod(file, 0640));
    SHOW_EVENTS(futimens(file, NULL));
    SHOW_EVENTS(fsync(file));
    SHOW_EVENTS(rename("watched/file", "watched/other"));
    SHOW_EVENTS(write(file, "text", 4));
    SHOW_EVENTS(close(dup(file)));
    SHOW_EVENTS(close(file));
    SHOW_EVENTS(close(open("watched/other", O_RDONLY)));
    SHOW_EVENTS(truncate("watched/other", 0));
    SHOW_EVENTS(link("watched/other", "watched/second"));
    SHOW_EVENTS(unlink("watched/second"));
    SHOW_EVENTS(unlink("watched/other"));

    SHOW_EVENTS(close(creat("watched/old", 0600)));
    SHOW_EVENTS(close(creat("new", 0600)));
    SHOW(inotify_add_watch(watcher, "watched/old", IN_ALL_EVENTS));
    SHOW_EVENTS(rename("new", "watched/old"));

    SHOW(inotify_add_watch(watcher, "watched", IN_DELETE | IN_DELETE_SELF));
    SHOW(inotify_add_watch(watcher, "watched/old", IN_DELETE_SELF));
    file = MUST(open("watched/old", O_RDONLY));
    SHOW_EVENTS(unlink("watched/old"));
    SHOW_EVENTS(close(file));
    SHOW_EVENTS(unlink("watched/a link with a long name"));
    SHOW_EVENTS(rmdir("watched"));
}

static void options(void) {
    int file = MUST(creat("file", 0600));
    SHOW(inotify_add_watch(watcher, "file", 0));
    SHOW(inotify_add_watch(watcher, "missing", IN_MODIFY));
    SHOW(inotify_add_watch(watcher, "file", IN_MODIFY | IN_ONLYDIR));
    SHOW(inotify_add_watch(file, "file", IN_MODIFY));
    SHOW(inotify_add_watch(watcher, "file", IN_MODIFY | IN_ONESHOT));
    SHOW(inotify_add_watch(watcher, "file", IN_MODIFY | IN_MASK_CREATE));
    SHOW_EVENTS(write(file, "text", 4));

    int watch = SHOW(inotify_add_watch(watcher, "file", IN_MODIFY));
    SHOW(inotify_add_watch(watcher, "file", IN_ATTRIB | IN_MASK_ADD));
    SHOW(ready(watcher));
    SHOW(read(watcher, buffer, 100));
    SHOW_EVENTS(write(file, "a", 1) + write(file, "b", 1) + fchmod(file, 0600) + write(file, "c", 1));

    int epoll = MUST(epoll_create1(0));
    MUST(epoll_ctl(epoll, EPOLL_CTL_ADD, watcher, &(struct epoll_event){EPOLLIN | EPOLLET}));
    pthread_t writer = start(write_later, file);
    SHOW(next_events(epoll, 10000));
    join(writer);
    SHOW(unread(watcher));
    SHOW(read(watcher, buffer, 15));
    SHOW_EVENTS(inotify_rm_watch(watcher, watch));
    SHOW(inotify_rm_watch(watcher, watch));
    SHOW(write(watcher, "x", 1));
    SHOW(inotify_init1(1));
}

int main(void) {
    watcher = MUST(inotify_init1(IN_NONBLOCK));
    MUST(mkdir("watched", 0700));
    SHOW(inotify_add_watch(watcher, "watched", IN_ALL_EVENTS));
    names();
    contents();
    options();
}
