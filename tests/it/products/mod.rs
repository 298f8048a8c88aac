//! Known products and operating systems.

mod facts;
mod model;
mod swarm;
mod systems;
