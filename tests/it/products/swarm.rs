//! The installer of a Docker Swarm.

use crate::support::examples;
use crate::support::examples::rendered;
use crate::support::fixtures::products::swarm;

#[test]
fn the_installer_gets_docker_but_does_not_manage_it_as_a_process() {
    let tree = rendered(&swarm("")).tree;
    let conf = examples::file(&tree, "nodes/m-1/node.conf");
    assert!(conf.contains("docker compose") && !conf.contains("PROCESSES"), "{conf}");
}
