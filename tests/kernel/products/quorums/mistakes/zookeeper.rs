//! The mistakes of `zookeeper.txt`, with Debian's ZooKeeper. `entrypoints/zookeeper` turns the variables into its settings.

use super::Probe::{Health, Log};
use super::Step::Until;
use super::{Check, Confirmed, Servers, confirm};

const SERVERS: Servers =
    Servers { services: &["zookeeper"], tool: Some("quorum-servers"), entrypoint: Some("zookeeper") };

/// A member logs this state when it has synchronised with a majority.
const READY: &str = " - broadcast";

const CHECKS: &[Check] = &[
    // The third member starts.
    Check {
        steps: &[],
        probes: &[Log("zk-3", "zookeeper")],
        correct: &[READY],
        mistakes: &[
            Confirmed {
                title: "A copied entry keeps its number",
                evidence: &["My id 3 not in the peer list", "exit status: 1"],
            },
            Confirmed {
                title: "Commas separate the servers",
                evidence: &["does not have the form server_config", "exit status: 2"],
            },
        ],
    },
    // The ensemble has formed, and the rendered health check runs.
    Check {
        steps: &[Until(Log("zk-1", "zookeeper"), READY)],
        probes: &[Health("zk-1", "zookeeper"), Log("zk-1", "zookeeper")],
        correct: &["health check: exit status: 0"],
        mistakes: &[
            Confirmed {
                title: "The entries have no client port",
                evidence: &["/dev/tcp/127.0.0.1/2181: Connection refused", "health check: exit status: 1"],
            },
            Confirmed {
                title: "The health check sends a command that is not on the whitelist",
                evidence: &["four letter word commands is : [[mntr, srvr]]", "health check: exit status: 1"],
            },
        ],
    },
];

#[test]
fn each_mistake_does_harm() {
    confirm("zookeeper", &SERVERS, CHECKS);
}
