// Has frames of several shapes. Tests know its lines by their numbers.

#include <stdio.h>

volatile int total;

int with_registers(int first, int second, int third) {
    if (first == 0) return 0;
    for (int round = 0; round < first; round++) {
        putchar(second);
        total = third;
    }
    return first + second;
}

void with_an_array(void) {
    char buffer[300];
    puts(fgets(buffer, sizeof buffer, stdin));
}

void with_a_changing_size(int size) {
    char buffer[size];
    puts(fgets(buffer, size, stdin));
    total = 1;
}

int main(void) {
    return 0;
}
