//! The networks of a project, and the names and addresses of its containers in them.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use ipnet::{IpNet, Ipv4Net};

use super::super::compose::{Map, Value};
use super::super::frame::valid_name;
use super::{Converter, Service, is_external, real_name};

/// The service network of a node, in the key `network`.
const DEFAULT: &str = "default";

/// The options of the bridge driver that the import interprets.
pub(super) const BINDING: &str = "com.docker.network.bridge.host_binding_ipv4";
const INTERFACE: &str = "com.docker.network.bridge.name";
const MTU: &str = "com.docker.network.driver.mtu";

impl Converter<'_> {
    /// Adds the networks that services use to `bridges`.
    pub(super) fn bridges(&mut self) {
        let project = self.site.project;
        let mut words = BTreeSet::new();
        for (_, service) in project.file["services"].entries() {
            for key in ["labels", "environment", "command"] {
                service[key].each_text(&mut |text| {
                    words.extend(
                        text.split([' ', '=', ',', ':']).filter(|word| word.starts_with(&project.name)),
                    );
                });
            }
            for link in service["links"].items() {
                self.linked.entry(link.word().split(':').next().unwrap_or_default()).or_default().push(link);
            }
        }
        for (_, service) in project.file["services"].entries() {
            for (key, entry) in joined_by(service) {
                if !self.networks.contains_key(key) {
                    let name = self.bridge(key, entry, &words);
                    self.networks.insert(key.to_owned(), name);
                }
            }
        }
    }

    /// Returns the name of a network in the topology. `words` are in the texts of the services.
    fn bridge(&mut self, key: &str, entry: &Value, words: &BTreeSet<&str>) -> String {
        let (site, project) = (self.site, &self.site.project.name);
        let declared = &site.project.file["networks"][key];
        if declared.place.is_none() && key != DEFAULT {
            self.files
                .error(entry.place, format!("the network `{key}` is not declared. Add it to `networks`"));
        }
        let real = real_name(project, key, declared);
        if matches!(real.as_str(), "host" | "bridge" | "none") {
            return real;
        }
        let strangers = site.survey.map(|survey| survey.strangers_in(&real, project));
        let is_own = declared["internal"].is_true() || !declared["ipam"].is_null();
        // The firewall knows Docker's bridges by the prefix of their interfaces.
        let interface = &declared["driver_opts"][INTERFACE];
        let is_unknown = interface.text().is_some_and(|own| !own.starts_with("br-"));
        let needs_network = |key: &str| !(key == BINDING || key == MTU || key == INTERFACE && is_unknown);
        let kept = match &strangers {
            _ if is_external(declared) || site.external.contains(&real) => Some("it is external"),
            _ if !matches!(declared["driver"].word(), "" | "bridge") => Some("it has another driver"),
            Some(all) if !all.is_empty() => Some("other containers use it"),
            _ if words.contains(real.as_str()) => Some("a label or variable has its name"),
            None if !declared["name"].is_null() && !is_own => Some("other projects can use it by its name"),
            _ if declared["driver_opts"].entries().any(|(key, _)| needs_network(key)) => {
                Some("it has driver options")
            }
            _ => None,
        };
        if is_unknown {
            let text = format!(
                "the interface name of the network {real}: without `br-`, the firewall takes it for an external one"
            );
            if kept.is_some() {
                self.files.doubt(interface.place, text + ". Set `interfaces` of the pool");
            } else {
                self.files.leave_out(interface.place, text);
            }
        }
        let mut bridge = self.settings(declared, &real, kept.is_some());
        if kept.is_none() && key == DEFAULT && !site.shares_node && bridge.entries().next().is_none() {
            return DEFAULT.to_owned();
        }
        let name = if let Some(reason) = kept {
            bridge.set("existing", declared.with("true"));
            if !is_external(declared)
                && matches!(declared["driver"].word(), "" | "bridge" | "macvlan" | "ipvlan")
            {
                bridge.set("create", declared.with("true"));
                let options = create_options(declared).into_iter().map(|own| declared.with(own));
                bridge.set("create-options", declared.with(options.collect::<Vec<_>>()));
                // An earlier project can have it as an external network.
                if let Some(earlier) = self.draft.bridges.get_mut(&real) {
                    bridge.entries().for_each(|(key, value)| earlier.set(key, value.clone()));
                }
            }
            if !self.draft.bridges.contains_key(&real) {
                let advice = if bridge["create"].is_null() { "; create it on a new node" } else { "" };
                self.draft
                    .layout
                    .comment(&["bridges", &real], &format!("stays as it is, because {reason}{advice}"));
            }
            real
        } else {
            let is_taken = |name: &str| {
                ["host", "bridge", "none", DEFAULT].contains(&name)
                    || self.draft.bridges.contains_key(name)
                    || site.external.contains(name)
            };
            let wanted = match key {
                DEFAULT => project.clone(),
                _ if site.is_one_of_several || is_taken(key) => format!("{project}-{key}"),
                _ => key.to_owned(),
            };
            valid_name(&wanted, is_taken)
        };
        self.draft.bridges.entry(name.clone()).or_insert(bridge);
        name
    }

    fn settings(&mut self, declared: &Value, real: &str, is_kept: bool) -> Value {
        let mut bridge = declared.with(Map::new());
        for (key, own) in [("internal", "internal"), ("enable_ipv6", "ipv6")] {
            if declared[key].is_true() {
                bridge.set(own, declared[key].clone());
            }
        }
        for range in declared["ipam"]["config"].items() {
            let Ok(subnet) = range["subnet"].word().parse::<IpNet>().map(|subnet| subnet.trunc()) else {
                continue;
            };
            if subnet.addr().is_ipv4() {
                bridge.set("cidr", range.with(subnet.to_string()));
            } else if declared["enable_ipv6"].is_true() {
                bridge.set("ipv6-cidr", range.with(subnet.to_string()));
            }
            let first = subnet
                .hosts()
                .find(|address| *address != subnet.network())
                .map(|address| address.to_string());
            for (key, value) in range
                .entries()
                .filter(|(key, value)| *key != "subnet" && value.text() != first.as_deref() && !is_kept)
            {
                self.files.leave_out(value.place, format!("`{key}` of the network {real}"));
            }
        }
        if !declared["driver_opts"][MTU].is_null() {
            bridge.set("mtu", declared["driver_opts"][MTU].clone());
        }
        bridge
    }

    pub(super) fn networks(&mut self, service: &mut Service<'_>) {
        let mode = &service.old["network_mode"];
        match mode.word().split_once(':') {
            Some(_) => {
                if let Some(owner) = self.owner(mode) {
                    service.new.set("network-of", mode.with(owner));
                } else {
                    // The other container can be a VPN, which the traffic must not bypass.
                    service.new.set("network", mode.with("none"));
                    let reason = "that container is not in this project, so the service has no network. Write `network-of`";
                    self.leave_out(service, mode, "`network_mode`", reason);
                }
                return;
            }
            None if matches!(mode.word(), "host" | "bridge" | "none") => {
                return service.new.set("network", mode.clone());
            }
            None if matches!(mode.word(), "" | DEFAULT) => {}
            None => {
                self.draft
                    .bridges
                    .entry(mode.word().to_owned())
                    .or_insert_with(|| mode.with_fields(&[("existing", "true")]));
                return service.new.set("network", mode.clone());
            }
        }
        let linked = self.linked.get(service.key).into_iter().flatten();
        let mut aliases: Vec<Value> =
            linked.filter_map(|link| Some(link.with(link.word().split_once(':')?.1))).collect();
        aliases.insert(0, service.old.with(service.key));
        let of_network =
            |entry: &Value| entry["aliases"].items().iter().map(|own| own.word().to_owned()).collect();
        let different: BTreeSet<BTreeSet<String>> =
            joined_by(service.old).into_iter().map(|(_, entry)| of_network(entry)).collect();
        if different.len() > 1 {
            let text = format!(
                "each alias of `{}` now holds in all its networks: check that no other service has it there",
                service.key
            );
            self.files.doubt(service.old["networks"].place, text);
        }
        for (key, entry) in joined_by(service.old) {
            let name = self.networks[key].clone();
            aliases.extend_from_slice(entry["aliases"].items());
            for (setting, value) in entry.entries().filter(|(setting, _)| *setting != "aliases") {
                if matches!(setting, "ipv4_address" | "ipv6_address") {
                    self.add_range(&name, value);
                    service.new.push("address", value.clone());
                } else {
                    self.leave_out(service, value, &format!("`{setting}`"), "a topology has no such key");
                }
            }
            service.new.push("network", entry.with(name));
        }
        if matches!(service.new["network"].items(), [only] if only.word() == DEFAULT) {
            service.new.take("network");
        }
        let mut seen = BTreeSet::from([service.name, service.old["container_name"].word()]);
        for alias in aliases.iter().filter(|alias| seen.insert(alias.word())) {
            service.new.push("aliases", alias.clone());
        }
    }

    /// Describes the range of an external network, because a fixed address needs one.
    fn add_range(&mut self, name: &str, address: &Value) {
        let Some(bridge) =
            self.draft.bridges.get_mut(name).filter(|own| own["cidr"].is_null() && own["existing"].is_true())
        else {
            return;
        };
        let Ok(own) = address.word().parse::<Ipv4Addr>() else { return };
        let ranges = self.site.survey.and_then(|survey| survey.network(name)?["IPAM"]["Config"].as_array());
        let known =
            ranges.into_iter().flatten().find_map(|range| range["Subnet"].as_str()?.parse::<Ipv4Net>().ok());
        if known.is_none() {
            self.draft
                .layout
                .comment(&["bridges", name, "cidr"], "a guess; `docker network inspect` shows it");
        }
        bridge.set(
            "cidr",
            address.with(known.unwrap_or_else(|| Ipv4Net::new_assert(own, 24)).trunc().to_string()),
        );
    }

    /// Returns the service that owns the namespace of `service:NAME` or `container:NAME`.
    fn owner(&self, mode: &Value) -> Option<&str> {
        let services = &self.site.project.file["services"];
        let named = |mode: &str| match mode.split_once(':')? {
            ("service", name) => self.site.names.get_key_value(name).map(|(key, _)| *key),
            (_, name) => {
                services.entries().find(|(_, own)| own["container_name"].word() == name).map(|(key, _)| key)
            }
        };
        let chain =
            std::iter::successors(named(mode.word()), |key| named(services[*key]["network_mode"].word()));
        self.site.names.get(chain.take(8).last()?).map(String::as_str)
    }
}

/// Returns the options of `docker network create` for the settings that have no key in a bridge.
fn create_options(declared: &Value) -> Vec<String> {
    let pair = |option: &str, (key, value): (&str, &Value)| format!("--{option}={key}={}", value.word());
    let driver = declared["driver"].text().filter(|own| *own != "bridge");
    let mut all = Vec::from_iter(driver.map(|own| format!("--driver={own}")));
    all.extend(declared["driver_opts"].entries().filter(|(key, _)| *key != MTU).map(|own| pair("opt", own)));
    let is_used = |range: &&Value| declared["enable_ipv6"].is_true() || !range["subnet"].word().contains(':');
    let ranges: Vec<&Value> = declared["ipam"]["config"].items().iter().filter(is_used).collect();
    for (position, range) in ranges.iter().enumerate() {
        // The keys of the bridge hold the last range of each family.
        let is_followed = |own: &&str| {
            ranges[position + 1..]
                .iter()
                .any(|later| later["subnet"].word().contains(':') == own.contains(':'))
        };
        all.extend(range["subnet"].text().filter(is_followed).map(|own| format!("--subnet={own}")));
        all.extend(range["gateway"].text().map(|own| format!("--gateway={own}")));
        all.extend(range["ip_range"].text().map(|own| format!("--ip-range={own}")));
        all.extend(range["aux_addresses"].entries().map(|own| pair("aux-address", own)));
    }
    all
}

/// Returns the networks of a service, each with its entry.
pub(super) fn joined_by(service: &Value) -> Vec<(&str, &Value)> {
    let listed: Vec<_> = service["networks"].entries().collect();
    match service["network_mode"].word() {
        "" | DEFAULT if listed.is_empty() => vec![(DEFAULT, &service["networks"])],
        "" | DEFAULT => listed,
        _ => Vec::new(),
    }
}
