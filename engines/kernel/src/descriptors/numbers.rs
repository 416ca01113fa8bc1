//! Finds the lowest free descriptor without looking at those that are open.

use std::collections::BTreeMap;

/// The numbers in use, as the start and the end of each run. The end of a run is always free.
#[derive(Clone, Debug, Default)]
pub(super) struct TakenNumbers(BTreeMap<i32, i32>);

impl TakenNumbers {
    /// Returns the start and the end of the run that contains a number.
    fn run_with(&self, number: i32) -> Option<(i32, i32)> {
        let (&start, &end) = self.0.range(..=number).next_back()?;
        (number < end).then_some((start, end))
    }

    pub(super) fn lowest_free(&self, least: i32) -> i32 {
        self.run_with(least).map_or(least, |(_, end)| end)
    }

    /// Adds a number that is free.
    pub(super) fn insert(&mut self, number: i32) {
        let start = self.run_with(number - 1).map_or(number, |(start, _)| start);
        let end = self.0.remove(&(number + 1)).unwrap_or(number + 1);
        self.0.insert(start, end);
    }

    pub(super) fn remove(&mut self, number: i32) {
        let Some((start, end)) = self.run_with(number) else { return };
        if start < number {
            self.0.insert(start, number);
        } else {
            self.0.remove(&start);
        }
        if number + 1 < end {
            self.0.insert(number + 1, end);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::RandomStream;
    use std::collections::BTreeSet;

    #[test]
    fn the_runs_agree_with_a_set_of_all_numbers() {
        let mut random = RandomStream::new(1, "numbers", 0);
        let mut taken = TakenNumbers::default();
        let mut model = BTreeSet::new();

        for _ in 0..2_000 {
            let number = random.below(12).try_into().unwrap();
            if model.remove(&number) {
                taken.remove(number);
            } else {
                model.insert(number);
                taken.insert(number);
            }
            for least in 0..13 {
                assert_eq!(Some(taken.lowest_free(least)), (least..13).find(|it| !model.contains(it)));
            }
        }
    }
}
