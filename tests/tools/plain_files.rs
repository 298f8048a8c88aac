//! Compose and systemd read the plain files of the examples.

use std::fs;

use rancher_gen::output::Selection;

use crate::support::examples::{HARDENED, onto, rendered_part, top};
use crate::support::fixtures::systemd::two_owners;
use crate::support::tools::{program, run};

/// It has the kinds of networks, and a job that shares one.
const NETWORKS: &str = "
name: Shop.Live
container-firewall: off
nodes: {app: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2}}}
bridges: {back: {internal: true, mtu: 1400}, fixed: {cidr: 172.30.0.0/24}, theirs: {existing: true}}
services:
  web: {image: 'nginx:1.29-alpine', listen: 80, health: /, network: [default, back, theirs], after: db}
  db: {image: 'postgres:17.6', health: {probe: {tcp: 5432}}, network: [back, fixed], volumes: 'db:/var/lib/postgresql/data'}
  report: {image: 'example/report:1.0', schedule: daily, volumes: '/srv/100% in:/in', volume-owner: '7:7'}
";

#[test]
fn compose_and_systemd_accept_them() {
    let example = |name: &str| fs::read_to_string(top().join("examples").join(name)).unwrap();
    let topologies = [
        (NETWORKS.to_owned(), "docker-compose-2"),
        (example("web-aws/topology.yaml"), "docker-compose-2"),
        (example("three-servers/topology.yaml"), "docker-compose-2"),
        (HARDENED.to_owned(), "docker-compose"),
        (two_owners(), "docker-compose"),
    ];
    for (text, compose) in topologies {
        let node = crate::support::examples::topology(&text).node_ids().next();
        let tree = rendered_part(&text, &Selection { only: vec!["systemd"], node }).tree;
        let folder = tempfile::tempdir().unwrap();
        onto(&tree, folder.path());

        let mut units = Vec::new();
        for (path, _) in tree.iter() {
            let name = path.as_str().splitn(3, '/').nth(2).unwrap_or_default();
            let path = folder.path().join(path.as_str());
            if name.starts_with("compose.") {
                run(program(compose).arg("-f").arg(path).args(["config", "--quiet", "--no-interpolate"]));
            } else if name.starts_with("systemd/") && !name.contains(".d/") {
                units.push(path);
            }
        }
        // Docker and the programs of host processes are missing here.
        let printed =
            program("systemd-analyze").args(["verify", "--man=no"]).args(&units).output().unwrap().stderr;
        let printed = String::from_utf8(printed).unwrap();
        let is_about_machine =
            |line: &&str| line.contains("is not executable") || line.ends_with("docker.service not found.");
        assert!(units.len() > 1 && printed.lines().all(|line| is_about_machine(&line)), "{printed}");
    }
}
