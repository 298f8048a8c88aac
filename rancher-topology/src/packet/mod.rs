//! Packet fields, their bits, and decision diagrams over these bits. A [`Space`] holds sets of packets, whose leaves
//! are 0 and 1. Other functions of packets use further leaf numbers.
//!
//! This module is independent of rules, chains and security groups.

mod cover;
pub(crate) mod diagram;
mod field;

mod layout;
mod space;

pub use field::{Family, Field, State, number};

pub(crate) use layout::{Layout, Order, Values};
pub use space::{Known, Set, Space};
pub(crate) use space::{NO, YES};
