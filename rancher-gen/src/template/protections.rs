//! The protections that the result of a user's template has to keep.
//!
//! A user's template can ignore keys of the topology file. For most keys that costs a feature. For these, it would
//! open a site or endanger data, and nobody would notice.

pub(super) struct Protection {
    /// The template that is rendered, and then the ones that it includes, or their folder.
    pub(super) templates: &'static [&'static str],
    /// The result needs this text as often as the built-in result has it.
    pub(super) text: &'static str,
    /// The consequence of its absence.
    pub(super) loss: &'static str,
}

const HAPROXY: &[&str] = &["haproxy/haproxy.cfg.j2", "haproxy/requests.cfg.j2", "haproxy/backend.cfg.j2"];
const BALANCER: &[&str] = &["terraform/load-balancer-v2.tf.j2"];
const COMPOSE: &[&str] = &["compose/compose.yaml.j2"];

const PROTECTIONS: &[Protection] = &[
    Protection {
        templates: HAPROXY,
        text: "http-request deny",
        loss: "a site with `clients` or `deny-paths` is open to all",
    },
    Protection {
        templates: HAPROXY,
        text: "http-request auth",
        loss: "a site with `basic-auth` asks for no password",
    },
    Protection {
        templates: HAPROXY,
        text: "http-request return status 503",
        loss: "a site in maintenance stays open",
    },
    Protection {
        templates: HAPROXY,
        text: "set-header X-Forwarded-For",
        loss: "a visitor can forge an address through the proxy in `behind`",
    },
    Protection {
        templates: HAPROXY,
        text: "http-request replace-path",
        loss: "a site with `strip-path` gets the wrong paths",
    },
    Protection {
        templates: HAPROXY,
        text: ":second ",
        loss: "a site is down after a release at its second port",
    },
    Protection { templates: HAPROXY, text: ":busy if", loss: "a busy site refuses all requests" },
    Protection {
        templates: &["haproxy/initial.state.j2"],
        text: ":second ",
        loss: "requests fail after a start of the proxy",
    },
    Protection {
        templates: &["systemd/job.sh.j2"],
        text: "/stand-ins",
        loss: "two containers of a site can run after an interrupted release",
    },
    Protection {
        templates: &["setup/node.sh.j2"],
        text: "nodes/release",
        loss: "a new node starts an earlier version than the others",
    },
    Protection {
        templates: &["setup/setup.tf.j2"],
        text: "digests.json",
        loss: "`deploy` cannot tell what Terraform has applied",
    },
    Protection {
        templates: &["compose/prepare.sh.j2", "compose/folders.sh.j2"],
        text: "\nunpack ",
        loss: "a folder of `files` is empty in its container",
    },
    Protection { templates: BALANCER, text: "source_ip", loss: "a site with `clients` is open to all" },
    Protection { templates: BALANCER, text: "response = {", loss: "a closed site stays open" },
    Protection {
        templates: &["iptables/rules.v4.j2", "iptables/table.v4.j2"],
        text: "-j RANCHER-GEN-OUT",
        loss: "containers ignore `container-firewall`",
    },
    Protection {
        templates: &["iptables/rules.v6.j2", "iptables/table.v4.j2"],
        text: "-i br-rg+",
        loss: "containers get past `container-firewall` with IPv6",
    },
    Protection {
        templates: &["iptables/rules.v4.j2", "iptables/table.v4.j2"],
        text: "-A PREROUTING",
        loss: "the complete file filters nothing",
    },
    Protection {
        templates: &["iptables/rules.v6.j2", "iptables/table.v4.j2"],
        text: "-A PREROUTING",
        loss: "the complete file filters nothing",
    },
    Protection {
        templates: &["iptables/firewall.conf.j2"],
        text: "SERVICE_NETWORK=",
        loss: "containers cannot reach each other",
    },
    Protection { templates: COMPOSE, text: " user:", loss: "a container runs as another user" },
    Protection { templates: COMPOSE, text: " read_only:", loss: "a container can write to its image" },
    Protection { templates: COMPOSE, text: " cap_drop:", loss: "a container keeps its capabilities" },
    Protection { templates: COMPOSE, text: " security_opt:", loss: "a container loses its `security-opt`" },
    Protection {
        templates: &["backup/backup.conf.j2"],
        text: "OTHER_WRITERS=",
        loss: "other services write to the data during its backup",
    },
    Protection {
        templates: &["systemd/job.sh.j2"],
        text: "guard.sh waiting",
        loss: "a container can start without its data",
    },
    Protection {
        templates: &["systemd/job.service.j2"],
        text: "guard.sh may-start",
        loss: "a job can start without its data",
    },
    Protection {
        templates: &["systemd/started.service.j2"],
        text: "job.sh guard",
        loss: "a container can start before its job, or without its data",
    },
    Protection {
        templates: &["systemd/supervised.service.j2"],
        text: "job.sh guard",
        loss: "a container can start before its job, or without its data",
    },
    Protection {
        templates: &["install/install.sh.j2", "node/"],
        text: "/installer/",
        loss: "install.sh does not find the scripts and lists in its folder `installer`",
    },
    Protection {
        templates: &["guard/guard.sh.j2", "node/system/mtu.sh"],
        text: "%/installer",
        loss: "a new network can get packets that are too large for the private network",
    },
    Protection {
        templates: &["backup/backup.sh.j2", "backup/"],
        text: "/installer/",
        loss: "restored files get the wrong owners",
    },
    Protection {
        templates: &["iptables/firewall.sh.j2"],
        text: "repair)",
        loss: "a lost firewall does not come back",
    },
];

/// Returns the protections in the result of a template.
pub(super) fn of(template: &str) -> impl Iterator<Item = &'static Protection> {
    PROTECTIONS.iter().filter(move |protection| protection.templates[0] == template)
}

impl Protection {
    pub(super) fn is_lost(&self, built_in_result: &str, result: &str) -> bool {
        result.matches(self.text).count() < built_in_result.matches(self.text).count()
    }
}
