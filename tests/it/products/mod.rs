//! Known products and operating systems.

mod facts;
mod findings;
mod images;
mod members;
mod model;
mod needs;
mod swarm;
mod systems;
mod volumes;
