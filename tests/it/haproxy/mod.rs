//! Configuration that is rendered from a cluster's members: references in text, and load balancers on nodes.

mod model;
mod references;
