//! A value that all processes of a run share, outside the simulated world.

use core::any::Any;
use core::fmt::Debug;
use std::sync::Arc;

/// Holds at most one value. Clones share it until one of them changes it.
#[derive(Clone, Debug, Default)]
pub(crate) struct RunState(Option<Arc<dyn Any + Send + Sync>>);

impl RunState {
    const ONE_TYPE: &str = "a run has one type of run state";

    pub(crate) fn get<T: Any>(&self) -> Option<&T> {
        self.0.as_ref()?.downcast_ref()
    }

    pub(crate) fn get_mut<T: Any + Clone + Default + Send + Sync>(&mut self) -> &mut T {
        let value = self.0.get_or_insert_with(|| Arc::new(T::default()));
        if Arc::get_mut(value).is_none() {
            *value = Arc::new(T::clone(value.downcast_ref().expect(Self::ONE_TYPE)));
        }
        Arc::get_mut(value).and_then(|value| value.downcast_mut()).expect(Self::ONE_TYPE)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clone_keeps_its_own_value() {
        let mut original = RunState::default();
        assert_eq!(original.get::<u8>(), None);
        *original.get_mut::<u8>() = 1;
        let mut clone = original.clone();
        *clone.get_mut::<u8>() += 1;
        assert_eq!(original.get::<u8>(), Some(&1));
        assert_eq!(clone.get::<u8>(), Some(&2));
    }
}
