// A small program with an inlined call. Tests know its lines by their numbers.

volatile int total;

__attribute__((always_inline)) static inline void add(int amount) {
    total += amount;
}

int main(int count, char **arguments) {
    add(count);
    add(2);
    return 0;
}
