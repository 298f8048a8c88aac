//! The rendered watchers of a whole cluster, without machines.

mod decisions;
mod messages;

use std::fs;

use rancher_gen::output::Selection;
use rancher_gen::tree::Tree;

use crate::support::examples::{rendered_part, top};
use crate::support::tools::{program, run};

/// The reporters are the first three nodes, and `db` is on the last one.
fn tree(count: usize, more_services: &str) -> Tree {
    let text = format!(
        "name: shop
network: {{name: lan, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}
nodes: {{n: {{count: {count}, first-address: 10.0.1.10, os: debian-12, engine: docker-29}}}}
alerts: {{webhook: {{secret: HOOK}}, heartbeat: {{secret: BEAT}}}}
services:
  web: {{image: 'web:1', placement: n, requires: db}}
  db: {{image: 'db:1', placement: n-{count}}}
{more_services}"
    );
    rendered_part(&text, &Selection { only: vec!["install"], node: None }).tree
}

struct Watchers {
    folder: tempfile::TempDir,
    count: usize,
}

impl Watchers {
    fn new(count: usize, secrets: &str) -> Self {
        Self::with_services(count, secrets, "")
    }

    fn with_services(count: usize, secrets: &str, more_services: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        for (path, file) in
            tree(count, more_services).iter().filter(|(path, _)| path.as_str().contains("alerts"))
        {
            let path = folder.path().join(path.as_str());
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, &*file.contents).unwrap();
        }
        fs::write(folder.path().join("secrets.env"), secrets).unwrap();
        Self { folder, count }
    }

    /// Runs commands with the functions of `cluster.sh`, and returns all their output in one line.
    #[track_caller]
    fn run(&self, commands: &str) -> String {
        let mut bash = program("bash");
        bash.args(["-c", &format!("exec 2>&1; . \"$1\"; {commands}\ntrue"), "-"])
            .arg(top().join("tests/tools/alerts/cluster.sh"));
        bash.env("COUNT", self.count.to_string()).env("no_proxy", "*").current_dir(&self.folder);
        run(&mut bash).split_whitespace().collect::<Vec<_>>().join(" ")
    }
}

#[test]
fn shellcheck_and_systemd_accept_the_files() {
    let watchers = Watchers::new(2, "");
    let node = watchers.folder.path().join("nodes/n-1");
    run(program("shellcheck").arg(node.join("alerts/watch.sh")));
    assert_eq!(
        watchers.run("systemd-analyze verify nodes/n-1/systemd/* 2>&1 | grep -e rancher-gen -e 'not found'"),
        ""
    );
}
