//! What any node can offer beyond the features: settings and operations of its own, and single drills.

use crate::Declaration;
#[cfg(doc)]
use crate::{Event, Feature, Start};
use std::collections::BTreeMap;

/// A choice of a node's own, which scenarios make and the search varies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// The name.
    pub name: String,
    /// The values that it can have. The first is the default.
    pub values: Vec<String>,
}

impl Declaration {
    /// Adds a setting with its values, the default first. The node finds its value in [`Start::settings`].
    #[must_use]
    pub fn with_setting(mut self, name: &str, values: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.settings
            .push(Setting { name: name.into(), values: values.into_iter().map(Into::into).collect() });
        self
    }

    /// Adds operations that an application may call at any time. The node gets each call as an
    /// [`Event::Administer`]. A name has lower-case letters, digits and `_`. State what must hold afterwards
    /// with [`ensure`](crate::ensure) or [`Deadlines`](crate::Deadlines).
    #[must_use]
    pub fn with_operations(mut self, names: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.operations.extend(names.into_iter().map(Into::into));
        self
    }

    /// Adds drills that the node passes, such as `requests`. [`Feature::Drills`] stands for all of them.
    #[must_use]
    pub fn with_drills(mut self, names: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.drills.extend(names.into_iter().map(Into::into));
        self
    }

    /// Returns its own settings.
    #[must_use]
    pub fn settings(&self) -> &[Setting] {
        &self.settings
    }

    /// Returns the names of its own operations.
    #[must_use]
    pub fn operations(&self) -> &[String] {
        &self.operations
    }

    /// Returns the drills that it has named.
    #[must_use]
    pub fn drills(&self) -> &[String] {
        &self.drills
    }

    /// Returns the value of each setting: the chosen one if the node has it, or else the default.
    #[doc(hidden)]
    #[must_use]
    pub fn setting_values(&self, chosen: &BTreeMap<String, String>) -> BTreeMap<String, String> {
        let with_value = |Setting { name, values }: &Setting| {
            let value = chosen.get(name).filter(|value| values.contains(value)).or_else(|| values.first())?;
            Some((name.clone(), value.clone()))
        };
        self.settings.iter().filter_map(with_value).collect()
    }
}
