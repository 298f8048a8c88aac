//! The shop of `shop.yaml` on three machines, with its operator and a customer.

use std::fs;
use std::time::Duration;

use crate::support::cluster::{Cluster, People};
use crate::support::edit::Edit as _;
use crate::support::examples::top;
use crate::support::visitor::{Visitor, get};
use crate::support::wait::eventually;

pub(crate) const PEOPLE: People = People { operator: "10.50.1.70/24", stranger: "10.50.1.99/24" };

pub(crate) const MACHINES: [(&str, &str); 3] =
    [("n-1", "10.50.1.11/24"), ("n-2", "10.50.1.12/24"), ("n-3", "10.50.1.13/24")];

pub(crate) const PROXY: &str = "10.50.1.11:80";

pub(crate) const PASSWORD: &str = r#" 'a' "b" $HOME #! `c` \n ü\"#;

pub(crate) struct Shop {
    pub(crate) cluster: Cluster,
    pub(crate) topology: String,
}

impl Shop {
    /// Boots the machines, and installs nothing.
    pub(crate) fn new() -> Self {
        let topology = fs::read_to_string(top().join("tests/data/cluster/shop.yaml")).unwrap();
        Self { cluster: Cluster::new(&PEOPLE, &MACHINES), topology }
    }

    pub(crate) fn running() -> Self {
        let shop = Self::new();
        shop.deploy(shop.secrets(PASSWORD));
        shop
    }

    #[track_caller]
    pub(crate) fn edit(&mut self, from: &str, to: &str) {
        self.topology = self.topology.edited(from, to);
    }

    #[track_caller]
    pub(crate) fn deploy(&self, options: &str) -> String {
        self.cluster.deploy(&self.topology, options)
    }

    #[track_caller]
    pub(crate) fn fails(&self, options: &str, message: &str) -> String {
        self.cluster.deploy_fails(&self.topology, options, message)
    }

    /// Returns the option with the secrets.
    pub(crate) fn secrets(&self, cache: &str) -> &'static str {
        let all = serde_json::json!({"secrets": {"DB_PASSWORD": "a-long-password", "CACHE_PASSWORD": cache}});
        fs::write(self.cluster.desk().join("secrets.json"), all.to_string()).unwrap();
        "--secrets secrets.json"
    }

    /// Waits until the shop answers, and returns how many things were sold. Asking sells one more.
    #[track_caller]
    pub(crate) fn sold(&self) -> u32 {
        let mut answer = String::new();
        eventually("an answer of the shop", || {
            answer = self.cluster.operator.inside(|| get(PROXY.parse().unwrap())).unwrap_or_default();
            answer.ends_with(" PONG")
        });
        answer.split(' ').nth(1).unwrap().parse().unwrap()
    }

    pub(crate) fn started(&self, node: &str, containers: &str) -> String {
        self.cluster.run(node, &format!("docker inspect -f '{{{{.State.StartedAt}}}}' {containers}"))
    }

    /// Runs an event that must keep the data. Prints and returns the longest time in which the shop did not answer.
    #[track_caller]
    #[allow(clippy::print_stdout, reason = "the seconds go into docs/reference/performance.md")]
    pub(crate) fn event(&mut self, name: &str, event: impl FnOnce(&mut Self)) -> Duration {
        let sold = self.sold();
        let mark = format!("create table \"{name}\" ()");
        self.sql(&mark);
        let visitor = Visitor::new(&self.cluster.operator, PROXY);
        event(self);
        assert!(self.sold() > sold, "{name}");
        let away = visitor.away();
        self.sql(&format!("drop table \"{name}\""));
        println!("| {name} | {:.1} s |", away.as_secs_f32());
        away
    }

    /// Runs an event during which the shop must answer every question.
    #[track_caller]
    pub(crate) fn unnoticed(&mut self, name: &str, event: impl FnOnce(&mut Self)) {
        assert_eq!(self.event(name, event), Duration::ZERO, "{name}");
    }

    #[track_caller]
    fn sql(&self, statement: &str) {
        self.cluster.run(
            "n-2",
            &format!("docker exec app /usr/lib/postgresql/15/bin/psql -U postgres -c '{statement}'"),
        );
    }
}
