// Fails an assertion as the SDKs do: through their library if it exists, and otherwise through a buffer that it never flushes.

#include <dlfcn.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int main(void) {
    const char *line = "{\"antithesis_assert\":{\"assert_type\":\"always\",\"message\":\"one vote\","
                       "\"hit\":true,\"must_hit\":true,\"condition\":false}}";
    void *library = dlopen("/usr/lib/libvoidstar.so", RTLD_NOW);
    if (library) {
        uint64_t (*draw)(void) = dlsym(library, "fuzz_get_random");
        void (*report)(const char *, size_t) = dlsym(library, "fuzz_json_data");
        for (int i = 0; i < 100; i++) {
            report(line, i == 99 && draw() != draw() ? strlen(line) : 0);
        }
    } else {
        fprintf(fopen(getenv("ANTITHESIS_SDK_LOCAL_OUTPUT"), "w"), "%s\n", line);
    }
    _exit(0);
}
