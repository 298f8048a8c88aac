//! Tests `install.sh` on an isolated test machine.

mod dry_run;
mod firewall;
mod health;
mod install;
mod refusals;
mod uninstall;
mod update;

const WEB: &str = "web: {image: 'shop/web:1', placement: mgmt-host-1}";

/// A node with these services.
fn shop(services: &str) -> String {
    format!(
        "
name: x
network: {{name: lab, cidr: 172.22.0.0/16, subnets: {{a: {{cidr: 172.22.1.0/24}}}}}}
nodes: {{mgmt-host-1: {{first-address: {{a: 172.22.1.210}}, os: debian-12, engine: docker-1.12.6}}}}
services: {{{services}}}
"
    )
}
