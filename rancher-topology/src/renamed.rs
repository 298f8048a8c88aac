//! Deprecated aliases for the released names of renamed types.

/// Keeps the old names of enums: `renamed_enums!(Old => New)`.
///
/// `use Old::Variant` does not compile through a type alias, and `#[deprecated]` has no effect on a re-export
/// (rust-lang/rust#30827). So the compiler gets a re-export, and rustdoc gets a deprecated type alias.
macro_rules! renamed_enums {
    ($($old:ident => $new:ident),+) => {$(
        #[cfg(not(doc))]
        pub use self::$new as $old;
        #[cfg(doc)]
        $crate::renamed::renamed_type!($old => $new);
    )+};
}

/// Keeps the old name of a type as a deprecated alias. Enums need `renamed_enums!`.
macro_rules! renamed_type {
    ($old:ident => $new:ident) => {
        #[doc = concat!("The former name of [`", stringify!($new), "`].")]
        #[deprecated = concat!("renamed to `", stringify!($new), "`")]
        pub type $old = $new;
    };
}

pub(crate) use {renamed_enums, renamed_type};
