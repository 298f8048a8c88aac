//! Known products and operating systems.

mod sentinel;
mod swarm;
mod systems;
