// Makes a cheap system call as often as its argument says.

#include <stdlib.h>
#include <unistd.h>

int main(int count, char **arguments) {
    for (long left = atol(arguments[1]); left > 0; left--) {
        getppid();
    }
}
