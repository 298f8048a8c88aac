//! Known products and operating systems.

mod facts;
mod model;
mod needs;
mod swarm;
mod systems;
