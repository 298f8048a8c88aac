//! Known products and operating systems.

mod facts;
mod images;
mod members;
mod model;
mod needs;
mod swarm;
mod systems;
