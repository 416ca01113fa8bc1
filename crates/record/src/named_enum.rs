//! The macro behind the tables of differences, features and conventions, and the parser of their names.

/// Defines an enum with one row per variant: documentation, name in Rust, name in files, and a phrase for
/// messages.
#[macro_export]
macro_rules! named_enum {
    (
        $(#[$doc:meta])+
        $type:ident $noun:literal { $($(#[$row:meta])+ $variant:ident $name:literal $phrase:literal;)+ }
    ) => {
        $(#[$doc])+
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[non_exhaustive]
        pub enum $type {
            $($(#[$row])+ $variant,)+
        }

        impl $type {
            #[doc = concat!("Every ", $noun, ".")]
            pub const ALL: &[Self] = &[$(Self::$variant),+];

            /// Returns the name in files and in the protocol of `--node-command`.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)+
                }
            }
        }

        impl core::fmt::Display for $type {
            fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
                f.write_str(match self {
                    $(Self::$variant => $phrase,)+
                })
            }
        }

        impl core::str::FromStr for $type {
            type Err = String;

            fn from_str(name: &str) -> Result<Self, String> {
                Self::ALL.iter().copied().find(|one| one.name() == name).ok_or_else(|| {
                    let names = [$($name),+];
                    let hint = $crate::text::diagnostics::did_you_mean(name, names);
                    let all = names.join(", ");
                    let name = $crate::text::escaped(name);
                    format!("there is no {} `{name}`: expected one of {all}{hint}", $noun)
                })
            }
        }
    };
}
