// Syncs a file twice, and then writes to it directly, once with a length that is not aligned.

#include "cases.h"
#include <fcntl.h>

static _Alignas(512) char block[512];

int main(void) {
    int file = MUST(open("file", O_CREAT | O_WRONLY, 0600));
    for (int round = 0; round < 2; round++) {
        MUST(write(file, block, sizeof block));
        SHOW(fsync(file));
    }

    int direct = MUST(open("file", O_WRONLY | O_DIRECT));
    SHOW(write(direct, block, 100));
    SHOW(write(direct, block, 512));
}
