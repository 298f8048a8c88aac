//! The kernel judge: loads a rule set into a real kernel, sends packets, and reports where they arrive.
//!
//! The node is a network namespace with a TUN device per interface. `kernel_judge.py` runs the cases inside it. Rules,
//! sets, connections and `recent` lists are reset between cases. Within a case, packets are sent in order and share the
//! conntrack table, so a later packet can be `ESTABLISHED`. Each ICMP message is a separate connection.
//!
//! A dropped packet has the verdict null. To let only the rules decide, the node disables the reverse path filter, and
//! accepts local source addresses and 127.0.0.0/8 on any interface. The kernel still drops:
//!
//! - sources that are multicast, broadcast, in 0.0.0.0/8, `::` or `::1`; destinations that are those but not broadcast
//! - forwarded packets with `ttl` 1, and forwarded ones from or to fe80::/10
//!
//! A TUN device has no link layer: `mac` never matches, `pkttype` is always unicast, there is no `physdev`.
//!
//! For speed, group cases by back end and family, and run several judges in parallel. With nft, a case mostly waits for
//! RCU grace periods, while other namespaces can proceed.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::IpAddr;
use std::process::{Child, ChildStdin, ChildStdout, Stdio};

use ipnet::{Ipv4Net, Ipv6Net};
use serde::{Deserialize, Serialize};

use super::examples::top;
use super::netns::{BackEnd, Namespace};
use super::packets::{Family, Packet};

/// An interface of the node and the node's addresses on it; the rest of the two networks is behind it.
#[derive(Debug, Clone)]
pub struct Interface {
    pub name: String,
    pub v4: Ipv4Net,
    pub v6: Ipv6Net,
}

impl Interface {
    /// Interfaces with 10.I.0.1/16 and fd00:I::1/64, numbered from 0.
    pub fn numbered(names: &[&str]) -> Vec<Self> {
        (0_u8..)
            .zip(names)
            .map(|(number, name)| Self {
                name: (*name).to_owned(),
                v4: Ipv4Net::new([10, number, 0, 1].into(), 16).unwrap(),
                v6: Ipv6Net::new([0xfd00, number.into(), 0, 0, 0, 0, 0, 1].into(), 64).unwrap(),
            })
            .collect()
    }
}

/// A rule set and the packets to send through it.
#[derive(Debug, Clone, Serialize)]
pub struct Case {
    pub family: Family,
    #[serde(rename = "backend")]
    pub back_end: BackEnd,
    /// The input for `iptables-restore` or `ip6tables-restore`. Omitted tables are empty; omitted policies are ACCEPT.
    pub rules: String,
    /// The input for `ipset restore`, which runs first. May be empty.
    pub sets: String,
    pub packets: Vec<Packet>,
    /// Loads the rules with a new process. Reusing one process is much faster and gives the same rules.
    pub fresh: bool,
}

/// The result of a case.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Answer {
    pub loaded: bool,
    /// The error output, if the sets or rules failed to load.
    pub error: Option<String>,
    /// The arrival of each packet, in order; `None` if it was dropped or rejected. Empty if loading failed.
    pub verdicts: Vec<Option<Arrival>>,
}

/// The place where a packet arrived, with its addresses and ports after translation.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Arrival {
    /// `local`, or the outgoing interface.
    pub to: String,
    pub src: IpAddr,
    pub dst: IpAddr,
    /// TCP and UDP only.
    pub sport: Option<u16>,
    pub dport: Option<u16>,
}

/// A node that runs cases in sequence.
#[derive(Debug)]
pub struct Judge {
    process: Child,
    cases: Option<ChildStdin>,
    answers: BufReader<ChildStdout>,
    /// The node's namespace, which keeps the rules of the last case.
    pub node: Namespace,
}

impl Judge {
    /// Creates a node with these interfaces. The first one has the default route.
    pub fn new(interfaces: &[Interface]) -> Self {
        let node = Namespace::new("judge");
        let mut process = node
            .command("/usr/bin/python3")
            .arg(top().join("tests/support/kernel_judge.py"))
            .args(interfaces.iter().map(|one| format!("{}={},{}", one.name, one.v4, one.v6)))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let cases = process.stdin.take();
        let answers = BufReader::new(process.stdout.take().unwrap());
        Self { process, cases, answers, node }
    }

    /// Runs a case. Panics if the case is invalid.
    #[track_caller]
    pub fn ask(&mut self, case: &Case) -> Answer {
        let mut line = serde_json::to_string(case).unwrap();
        line.push('\n');
        self.cases.as_mut().unwrap().write_all(line.as_bytes()).unwrap();
        let mut answer = String::new();
        self.answers.read_line(&mut answer).unwrap();
        assert!(!answer.is_empty(), "the judge gave up on {line}");
        serde_json::from_str(&answer).unwrap()
    }
}

impl Drop for Judge {
    fn drop(&mut self) {
        // Closing its input stops the process.
        self.cases = None;
        let _ = self.process.wait();
    }
}
