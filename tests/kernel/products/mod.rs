//! Known products and operating systems.

mod swarm;
mod systems;
