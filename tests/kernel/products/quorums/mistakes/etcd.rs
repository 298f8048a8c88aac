//! The mistakes of `etcd.txt`, with Debian's etcd.

use super::Probe::{Log, Shell};
use super::Step::{Crash, Recreate, Until};
use super::{Check, Confirmed, Probe, Servers, Step, confirm};

const SERVERS: Servers = Servers { services: &["etcd"], tool: Some("etcd"), entrypoint: None };

/// Returns a probe that runs a script as the application. `etcdctl` gets the application's rendered settings.
macro_rules! client {
    ($script:literal) => {
        Shell(
            "app-1",
            "discovery",
            concat!(
                "export ETCDCTL_ENDPOINTS=$ETCD_ENDPOINTS ETCDCTL_CACERT=$ETCD_CACERT\n",
                "export ETCDCTL_CERT=$ETCD_CERT ETCDCTL_KEY=$ETCD_KEY\n",
                $script
            ),
        )
    };
}

const WRITE: Probe = client!("etcdctl put order 42");

/// A member logs this line when it has joined a cluster with a leader.
const READY: &str = "ready to serve client requests";
const FIRST_READY: Step = Until(Log("store-1", "etcd"), READY);
const SECOND_READY: Step = Until(Log("store-2", "etcd"), READY);
const THIRD_READY: Step = Until(Log("store-3", "etcd"), READY);

const CHECKS: &[Check] = &[
    // A member starts.
    Check {
        steps: &[],
        probes: &[Log("store-1", "etcd")],
        correct: &[READY],
        mistakes: &[
            Confirmed {
                title: "The members' names are not those of the list",
                evidence: &["couldn't find local name \"etcd-1\" in the initial cluster", "exit status: 1"],
            },
            Confirmed {
                title: "The list has http, and the members advertise https",
                evidence: &[
                    "--initial-cluster has store-1=http://10.30.1.11:2380 but missing from",
                    "exit status: 1",
                ],
            },
            Confirmed {
                title: "The pool was renumbered, but not the lists",
                evidence: &["--initial-advertise-peer-urls=https://10.30.1.21:2380", "exit status: 1"],
            },
            Confirmed {
                title: "A new cluster starts in the state existing",
                evidence: &["cannot fetch cluster info from peer urls", "exit status: 1"],
            },
            Confirmed {
                title: "Members advertise 0.0.0.0 to their peers",
                evidence: &["--initial-advertise-peer-urls=https://0.0.0.0:2380", "exit status: 1"],
            },
            Confirmed {
                title: "A listen URL has a host name",
                evidence: &["expected IP in URL for binding", "exit status: 1"],
            },
            Confirmed {
                title: "Metrics use the clients' port",
                evidence: &["2379: bind: address already in use", "exit status: 1"],
            },
            Confirmed {
                title: "The heartbeat was raised without the election timeout",
                evidence: &["should be at least as 5 times as --heartbeat-interval", "exit status: 1"],
            },
            Confirmed {
                title: "The flags name another folder than the certificate is in",
                evidence: &["/etc/etcd/tls/tls.crt: no such file or directory", "exit status: 1"],
            },
        ],
    },
    // The application writes. `etcdctl` does not say why a connection fails, so Bash opens one too.
    Check {
        steps: &[FIRST_READY, SECOND_READY, THIRD_READY],
        probes: &[WRITE, client!(": </dev/tcp/10.30.1.11/2379"), Log("store-1", "etcd")],
        correct: &["OK\n"],
        mistakes: &[
            Confirmed {
                title: "etcd serves clients only on the loopback address",
                evidence: &["10.30.1.11/2379: Connection refused", "Error: context deadline exceeded"],
            },
            Confirmed {
                title: "The quota is written in megabytes",
                evidence: &["Error: etcdserver: mvcc: database space exceeded"],
            },
            Confirmed {
                title: "The client speaks plain HTTP to the TLS port",
                evidence: &[
                    "first record does not look like a TLS handshake",
                    "Error: context deadline exceeded",
                ],
            },
            Confirmed {
                title: "The client has no certificate of its own",
                evidence: &["client didn't provide a certificate", "Error: context deadline exceeded"],
            },
        ],
    },
    // A client without a certificate writes.
    Check {
        steps: &[FIRST_READY, SECOND_READY, THIRD_READY],
        probes: &[client!("ETCDCTL_CERT= ETCDCTL_KEY= etcdctl put order 42"), Log("store-1", "etcd")],
        correct: &["client didn't provide a certificate", "Error: context deadline exceeded"],
        mistakes: &[Confirmed { title: "Clients need no certificate", evidence: &["OK\n"] }],
    },
    // The application writes to one member, and reads from another.
    Check {
        steps: &[Until(client!("ETCDCTL_ENDPOINTS=https://10.30.1.11:2379 etcdctl put order 42"), "OK\n")],
        probes: &[client!("ETCDCTL_ENDPOINTS=https://10.30.1.12:2379 etcdctl get order --write-out fields")],
        correct: &["\"Count\" : 1"],
        mistakes: &[Confirmed { title: "Each member lists only itself", evidence: &["\"Count\" : 0"] }],
    },
    // A member gets a new container.
    Check {
        steps: &[FIRST_READY, SECOND_READY, THIRD_READY, Until(WRITE, "OK\n"), Recreate("store-1", "etcd")],
        probes: &[
            client!("echo members: $(ETCDCTL_ENDPOINTS=https://10.30.1.11:2379 etcdctl member list | wc -l)"),
            Log("store-1", "etcd"),
        ],
        correct: &["members: 3", READY],
        mistakes: &[
            Confirmed {
                title: "The flag of a recovery is left in the command",
                evidence: &["forcing restart of member", "members: 1"],
            },
            Confirmed {
                title: "The data folder is the host's path, and not the mount point",
                evidence: &["has already been bootstrapped", "exit status: 1"],
            },
        ],
    },
    // One node fails. A try lasts five seconds, which is enough for several elections.
    Check {
        steps: &[FIRST_READY, SECOND_READY, Until(WRITE, "OK\n"), Crash("store-2")],
        probes: &[
            client!("etcdctl put order 43 || etcdctl put order 43 || echo no write succeeded"),
            Log("store-1", "etcd"),
        ],
        correct: &["OK\n"],
        mistakes: &[Confirmed {
            title: "The list still has a third member that does not exist",
            evidence: &["no write succeeded", "is starting a new election"],
        }],
    },
];

#[test]
fn each_mistake_does_harm() {
    confirm("etcd", &SERVERS, CHECKS);
}
