// The Raft events that a node prints for Seaworthy. Each is printed before another node can learn of it.
#include "server.h"

#include <stdarg.h>

void report(const char *format, ...) {
    bool is_usual = strstr(format, ":\"role\"") || strstr(format, "append") || strstr(format, "commit");
    if (!variant.prints_events && !(variant.prints_three_events && is_usual)) return;

    char json[4096];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(json, sizeof json, format, arguments);
    va_end(arguments);
    fprintf(stderr, "EVENT %s\n", json);
}

// Writes the members with this status as the items of a list in JSON.
static void list_members(Status status, char *items) {
    const char *separator = "";
    for (int node = 0; node < node_count; node++) {
        if (latest_configuration()->members[node].status != status) continue;
        items += sprintf(items, "%s\"%d\"", separator, node);
        separator = ",";
    }
}

static void report_configuration(void) {
    char voters[6 * NODES_MAX] = "";
    char learners[6 * NODES_MAX] = "";
    list_members(VOTER, voters);
    list_members(LEARNER, learners);

    // A node that joins knows no members until it gets the first entry.
    if (!*voters) return;
    EVENT("config", NUMBER("index") ",\"voters\":[%s],\"learners\":[%s]", latest_configuration()->index, voters,
          learners);
}

void report_boot(void) {
    char vote[16] = "null";
    if (storage.vote != NO_NODE) sprintf(vote, "\"%d\"", storage.vote);
    EVENT("boot", NUMBER("term") ",\"vote\":%s" NUMBER("last_index") NUMBER("last_term"), storage.term, vote,
          storage.last_index, storage.entries[storage.last_index].header.term);
    report_configuration();
}

// Reports the last entry, and the configuration if the entry has changed it.
void report_entry(const Configuration *before) {
    const Entry *entry = &storage.entries[storage.last_index];
    unsigned hash = hash_bytes(entry->header.call_id, entry->text, entry->header.size);
    EVENT("append", NUMBER("index") NUMBER("term") ",\"command\":\"%x\"", storage.last_index, entry->header.term,
          hash);
    if (entry->configuration != before) report_configuration();
}
