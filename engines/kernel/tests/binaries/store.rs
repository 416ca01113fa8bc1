//! A small program with a generic method. Tests know its lines by their numbers.

struct Store<T>(Vec<T>);

impl<T> Extend<T> for Store<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, items: I) {
        self.0.extend(items);
    }
}

fn main() {
    Store(Vec::new()).extend([1]);
}
