//! Machines for `pair.yaml`.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use crate::shop::{MACHINES, PEOPLE};
use crate::support::cluster::{Cluster, System};
use crate::support::examples::{onto, rendered_with_firewall_off};
use crate::support::tools::{released_program, run};

pub(crate) const PAIR: &str = include_str!("../data/cluster/pair.yaml");

pub(crate) struct Pair {
    pub(crate) cluster: Cluster,
    folder: tempfile::TempDir,
}

impl Pair {
    /// Boots the first machines. The image `lab/volume:1` has an anonymous volume at `/data`.
    pub(crate) fn new(count: usize) -> Self {
        Self::with_system(System::Debian12, count)
    }

    pub(crate) fn with_system(system: System, count: usize) -> Self {
        let cluster = Cluster::with_system(system, &PEOPLE, &MACHINES[..count]);
        Self { cluster, folder: tempfile::tempdir().unwrap() }
    }

    pub(crate) fn render(&self, topology: &str) -> PathBuf {
        let out = self.folder.path().join("rendered");
        onto(&rendered_with_firewall_off(topology).tree, &out);
        out
    }

    /// Installs n-1 with the released version.
    pub(crate) fn install_released(&self, topology: &str) {
        let (file, out) = (self.folder.path().join("released.yaml"), self.folder.path().join("released"));
        fs::write(&file, topology).unwrap();
        run(Command::new(released_program("0.1.0")).arg("render").arg(file).arg("--out").arg(&out));
        let install = self.cluster.copy("n-1", &out);
        self.cluster.run("n-1", &format!("{install} && {install} --confirm"));
        self.cluster.wait_for("n-1", "systemctl is-active rancher-gen-person");
        self.cluster.run(
            "n-1",
            "for name in db notes; do docker exec $name sh -c 'echo kept >/data/file' || exit; done",
        );
    }
}
