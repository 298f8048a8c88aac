//! Alerts on complete machines.

use std::net::TcpListener;

use super::cluster::Cluster;
use super::webhook::Webhook;

impl Cluster {
    /// Starts a receiver at `ADDRESS:PORT` of the operator, and offers curl to all machines.
    pub fn webhook(&self, socket: &'static str) -> Webhook {
        self.machines.keys().for_each(|name| self.offer(name, "curl"));
        Webhook::new(self.operator.inside(move || TcpListener::bind(socket).unwrap()))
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
