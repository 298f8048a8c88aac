//! Application and network load balancers: the answers about them, their Terraform, and draining.

mod answers;
mod mistakes;
