//! The mistakes of `sentinel.txt`, with Debian's Redis.

use super::Probe::{Log, Shell};
use super::Step::{Crash, Recreate, Until};
use super::{Check, Confirmed, Probe, Servers, Step, confirm};

const SERVERS: Servers = Servers { services: &["sentinel", "redis"], tool: None, entrypoint: None };

/// The command with which `sentinel.yaml` tells the operator to choose the first master.
const CHOOSE_MASTER: Step =
    Until(Shell("cache-1", "redis", "cp /etc/redis.conf /data/ && echo copied"), "copied");
const MASTER_READY: Step = Until(Log("cache-1", "redis"), "Ready to accept connections");
const REPLICAS_READY: Step = Until(
    Shell("cache-1", "redis", "echo online: $(redis-cli info replication | grep -c state=online)"),
    "online: 2",
);
const SENTINEL_READY: Step = Until(Log("cache-2", "sentinel"), "+monitor master");

/// The view of the second node's Sentinel.
const STATUS: Probe = Shell("cache-2", "sentinel", "redis-cli -p 26379 info sentinel");
const COMPLETE: &str = "status=ok,address=10.50.1.11:6379,slaves=2,sentinels=3";

/// The application asks the second Sentinel of its rendered list for the master, and writes there.
const WRITE: Probe = Shell(
    "app-1",
    "worker",
    r#"IFS=, read -r _ sentinel _ <<<"$REDIS_SENTINELS"
    answer=$(redis-cli -u "redis://$sentinel" sentinel get-master-addr-by-name "$REDIS_MASTER_NAME") || exit
    echo "master: [$answer]"
    { read -r host; read -r port; } <<<"$answer"
    [ -z "$port" ] || REDISCLI_AUTH=$REDIS_PASSWORD redis-cli -h "$host" -p "$port" set order 42"#,
);

const CHECKS: &[Check] = &[
    // The servers start, and find each other.
    Check {
        steps: &[CHOOSE_MASTER],
        probes: &[STATUS, Log("cache-2", "sentinel"), Log("cache-1", "redis"), Log("cache-2", "redis")],
        correct: &[COMPLETE, "MASTER <-> REPLICA sync: Finished with success"],
        mistakes: &[
            Confirmed {
                title: "The master is a host name, without resolve-hostnames",
                evidence: &["Can't resolve instance hostname", "exit status: 1"],
            },
            Confirmed {
                title: "A copied line still names the manual's master",
                evidence: &["No such master with specified name", "exit status: 1"],
            },
            Confirmed {
                title: "Sentinel runs on the read-only file",
                evidence: &["/etc/sentinel.conf is not writable", "exit status: 1"],
            },
            Confirmed {
                title: "Sentinel has the port of Redis, in the host's network",
                evidence: &["6379: bind: Address already in use", "exit status: 1"],
            },
            Confirmed {
                title: "Sentinel goes into the background",
                evidence: &["127.0.0.1:26379: Connection refused", "exit status: 0"],
            },
            Confirmed {
                title: "The Sentinels lack the password of Redis",
                evidence: &[
                    "status=sdown,address=10.50.1.11:6379,slaves=0,sentinels=1",
                    "sync: Finished with success",
                ],
            },
            Confirmed {
                title: "The replicas lack the password of the master",
                evidence: &["Unexpected reply to PSYNC from master: -NOAUTH"],
            },
        ],
    },
    // The application writes.
    Check {
        steps: &[CHOOSE_MASTER, MASTER_READY, SENTINEL_READY],
        probes: &[WRITE],
        correct: &["OK\n"],
        mistakes: &[
            Confirmed {
                title: "The Sentinels monitor 127.0.0.1",
                evidence: &["Could not connect to Redis at 127.0.0.1:6379: Connection refused"],
            },
            Confirmed {
                title: "Redis binds the loopback address, as in the sample file",
                evidence: &["Could not connect to Redis at 10.50.1.11:6379: Connection refused"],
            },
            Confirmed {
                title: "The shared file makes every server a replica of the first",
                evidence: &["READONLY You can't write against a read only replica"],
            },
            Confirmed {
                title: "The client's Sentinels have the port of Redis",
                evidence: &["ERR unknown command 'sentinel'"],
            },
            Confirmed { title: "The client asks for another master name", evidence: &["master: []"] },
        ],
    },
    // A replica's node fails.
    Check {
        steps: &[
            CHOOSE_MASTER,
            REPLICAS_READY,
            Until(WRITE, "OK\n"),
            Crash("cache-3"),
            Until(Shell("cache-1", "redis", "redis-cli info replication"), "connected_slaves:1"),
        ],
        probes: &[WRITE],
        correct: &["OK\n"],
        mistakes: &[Confirmed { title: "Writes need both replicas", evidence: &["NOREPLICAS"] }],
    },
    // The master's node fails. Either of the other Sentinels can lead the failover.
    Check {
        steps: &[
            CHOOSE_MASTER,
            REPLICAS_READY,
            Until(STATUS, COMPLETE),
            Until(Shell("cache-3", "sentinel", "redis-cli -p 26379 info sentinel"), COMPLETE),
            Crash("cache-1"),
        ],
        probes: &[
            Log("cache-2", "sentinel"),
            Log("cache-3", "sentinel"),
            Shell("cache-2", "sentinel", "redis-cli -p 26379 sentinel ckquorum jobs"),
            Shell("cache-2", "redis", "for n in 2 3; do redis-cli -h cache-$n info errorstats; done"),
            WRITE,
        ],
        correct: &["+switch-master jobs 10.50.1.11", "OK\n"],
        mistakes: &[
            Confirmed {
                title: "The quorum is all three Sentinels",
                evidence: &[
                    "+sdown master",
                    "NOQUORUM 2 usable Sentinels",
                    "10.50.1.11:6379: Connection refused",
                ],
            },
            Confirmed { title: "No replica may be promoted", evidence: &["-failover-abort-no-good-slave"] },
            Confirmed {
                title: "CONFIG is disabled for hardening",
                evidence: &[
                    "+failover-state-wait-promotion",
                    "errorstat_EXECABORT",
                    "10.50.1.11:6379: Connection refused",
                ],
            },
        ],
    },
    // The same failure, for mistakes with which the Sentinels never become three voters.
    Check {
        steps: &[
            CHOOSE_MASTER,
            REPLICAS_READY,
            Until(STATUS, "slaves=2"),
            Until(Log("cache-2", "sentinel"), "10.50.1.11 26379 @ jobs"),
            Crash("cache-1"),
        ],
        probes: &[
            Log("cache-2", "sentinel"),
            Shell("cache-2", "sentinel", "redis-cli -p 26379 sentinel ckquorum jobs"),
            WRITE,
        ],
        correct: &["+switch-master jobs 10.50.1.11", "OK\n"],
        mistakes: &[
            Confirmed {
                title: "Two Sentinels",
                evidence: &[
                    "+sdown master",
                    "NOQUORUM 1 usable Sentinels",
                    "10.50.1.11:6379: Connection refused",
                ],
            },
            Confirmed {
                title: "Every Sentinel announces the first node's address",
                evidence: &[
                    "+sentinel-invalid-addr",
                    "+sdown master",
                    "NOQUORUM 1 usable Sentinels",
                    "10.50.1.11:6379: Connection refused",
                ],
            },
        ],
    },
    // The master gets a new container before the Sentinels miss it. Then a replica is asked for the data.
    Check {
        steps: &[
            CHOOSE_MASTER,
            REPLICAS_READY,
            Until(WRITE, "OK\n"),
            Until(Shell("cache-2", "redis", "redis-cli get order"), "42\n"),
            Recreate("cache-1", "redis"),
            REPLICAS_READY,
        ],
        probes: &[Shell("cache-2", "redis", "echo order: [$(redis-cli get order)]")],
        correct: &["order: [42]"],
        mistakes: &[
            Confirmed { title: "Persistence is off", evidence: &["order: []"] },
            Confirmed { title: "Redis saves outside its volume", evidence: &["order: []"] },
        ],
    },
    // The master answers late, as during a slow command. `ping` returns when the pause is over.
    // A new epoch is the election that starts a failover.
    Check {
        steps: &[CHOOSE_MASTER, Until(STATUS, "slaves=2,sentinels=3")],
        probes: &[
            Shell("cache-1", "redis", "redis-cli client pause 2000; redis-cli ping"),
            STATUS,
            Log("cache-2", "sentinel"),
        ],
        correct: &["PONG", COMPLETE],
        mistakes: &[Confirmed {
            title: "The time until a master counts as down is written in seconds",
            evidence: &["+sdown master", "+new-epoch"],
        }],
    },
];

#[test]
fn each_mistake_does_harm() {
    confirm("sentinel", &SERVERS, CHECKS);
}
