//! Known products and operating systems.

mod model;
mod systems;
