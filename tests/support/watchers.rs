//! Alerts on complete machines.

use std::net::TcpListener;

use super::cluster::Cluster;
use super::tools::installed;
use super::webhook::Webhook;

impl Cluster {
    /// Starts a receiver at `ADDRESS:PORT` of the operator, and offers curl to all machines.
    pub fn webhook(&self, socket: &'static str) -> Webhook {
        self.machines.keys().for_each(|name| self.offer_curl(name));
        Webhook::new(self.operator.inside(move || TcpListener::bind(socket).unwrap()))
    }

    /// Adds curl to the package sources of a machine. A new disk needs that again.
    pub fn offer_curl(&self, machine: &str) {
        let folder = installed("curl").canonicalize().unwrap();
        let source = format!("deb [trusted=yes] file:/tools/{} ./", folder.file_name().unwrap().display());
        self.run(machine, &format!("echo '{source}' >>/etc/apt/sources.list"));
    }

    /// Runs rounds of the watchers, in place of waiting a minute for each. The timers pause, so no two rounds overlap.
    #[track_caller]
    pub fn watch(&self, machines: &[&str], rounds: usize) {
        let on_all = |command: &str| machines.iter().for_each(|name| _ = self.run(name, command));
        on_all("systemctl stop rancher-gen-alerts.timer");
        (0..rounds).for_each(|_| on_all("systemctl start rancher-gen-alerts.service"));
        on_all("systemctl start rancher-gen-alerts.timer");
    }
}
