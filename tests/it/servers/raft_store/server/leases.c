// Leases. Each node times a lease from when it applies the grant or the renewal, also after a restart.
// The leader proposes the expiry, so that all nodes remove the key at the same revision.
#include "server.h"

typedef struct {
    const char *key;  // NULL once a later lease has taken the key.
    long lifetime;
    long deadline;
    long version;  // It rises with each renewal, which cancels an expiry that was already proposed.
    bool is_alive;
} Lease;

static Lease *leases;
static long lease_count;

static void extend(Lease *lease) {
    long lifetime = lease->lifetime;
    if (bug.lease_early) lifetime /= 3;
    if (variant.lease_lasts_twice) lifetime *= 2;
    if (bug.lease_ten_times_too_long) lifetime *= 10;

    // After a slow sync or a pause, `now` can be from before the client's call.
    lease->deadline = clock_ms() + lifetime;
    lease->version++;
}

static void grant(const Json *task, Buffer *result) {
    Lease lease = {
        .key = json_text(task, "key"),
        .lifetime = json_number(task, "lifetime_ms"),
        .is_alive = true,
    };
    for (long index = 0; index < lease_count && !bug.old_lease_keeps_key; index++) {
        if (equal(leases[index].key, lease.key)) leases[index].key = NULL;
    }
    extend(&lease);
    history_write(lease.key, json_text(task, "value"));
    buffer_print(result, OK ",\"lease\":\"%ld\"", lease_count);

    leases = resized(leases, lease_count + 1, sizeof lease);
    leases[lease_count++] = lease;
}

// Returns the lease that the task names, or NULL if it is not alive.
static Lease *live_lease(const Json *task) {
    long index = json_number(task, "lease");
    return index >= 0 && index < lease_count && leases[index].is_alive ? &leases[index] : NULL;
}

static void renew(const Json *task, Buffer *result) {
    Lease *lease = bug.renew_denies_live_lease ? NULL : live_lease(task);
    if (lease && !bug.renew_does_nothing) extend(lease);
    buffer_print(result, OK ",\"alive\":%s", boolean(lease != NULL));
}

static void end(const Json *task, Buffer *result) {
    Lease *lease = live_lease(task);
    if (lease && (is_operation(task, "revoke") || lease->version == json_number(task, "version"))) {
        lease->is_alive = false;
        if (lease->key) history_write(lease->key, NULL);
    }
    buffer_print(result, OK);
}

// Executes `lease`, `renew`, `revoke` or `expire`.
void lease_execute(const Json *task, Buffer *result) {
    if (is_operation(task, "lease")) grant(task, result);
    else if (is_operation(task, "renew")) renew(task, result);
    else end(task, result);
}

void leases_after_election(void) {
    for (long index = 0; index < lease_count; index++) {
        Lease *lease = &leases[index];
        if (variant.leader_extends_leases && lease->is_alive) {
            // etcd adds an election timeout, in which the owner can find the new leader.
            extend(lease);
            lease->deadline += ELECTION_TIMEOUT;
        }
        if (bug.lease_lost_at_election) lease->deadline = 0;
        if (bug.lease_never_after_election) lease->deadline = NEVER;
    }
}

void leases_propose_expiry(void) {
    for (long index = 0; index < lease_count; index++) {
        Lease *lease = &leases[index];
        if (!lease->is_alive || now <= lease->deadline) continue;

        Buffer text = { 0 };
        buffer_print(&text, "{\"operation\":\"expire\",\"lease\":%ld", index);
        buffer_print(&text, ",\"version\":%ld}", lease->version);
        raft_propose(0, 0, text.data);
        free(text.data);

        // The proposal can be lost, so it is repeated.
        lease->deadline = now + ELECTION_TIMEOUT;
    }
}
