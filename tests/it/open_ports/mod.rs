//! `rules open`, and the answers that it shares with `reach`, `matrix` and `diff`.

mod hosts;
mod inputs;
mod other_commands;

const ADDRESSES: &str = "\
1: lo: <LOOPBACK,UP> mtu 65536
    inet 127.0.0.1/8 scope host lo
2: eth0: <BROADCAST,UP> mtu 1500
    inet 192.0.2.10/24 scope global eth0
3: docker0: <BROADCAST,UP> mtu 1500
    inet 172.17.0.1/16 scope global docker0
";

const SSH: &str = "-p tcp --dport 22 -j ACCEPT";

/// Returns a filter table whose chain INPUT has these rules and drops the rest.
fn input(rules: &[&str]) -> String {
    let rules: Vec<String> = rules.iter().map(|rule| format!("-A INPUT {rule}\n")).collect();
    format!("*filter\n:INPUT DROP [0:0]\n{}COMMIT\n", rules.concat())
}

fn prerouting(table: &str, rule: &str) -> String {
    format!("*{table}\n:PREROUTING ACCEPT [0:0]\n-A PREROUTING {rule}\nCOMMIT\n")
}
