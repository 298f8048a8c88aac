//! Published ports. A firewall rule needs a fixed port, so each one gets one.

use rancher_topology::scalar::{PortRange, Publish};

use super::super::host::{Binding, Container};
use super::{Converter, Service};

impl Converter<'_> {
    pub(super) fn ports(&mut self, service: &mut Service<'_>) {
        if service.old["network_mode"].word() == "host" {
            return self.host_ports(service);
        }
        let running: Vec<Binding<'_>> = service.container.into_iter().flat_map(Container::bindings).collect();
        let mut all: Vec<Publish> = Vec::new();
        for written in service.old["ports"].items() {
            let [address, published, container, protocol] =
                ["host_ip", "published", "container", "protocol"].map(|key| written[key].word());
            let length = |ports: &str| ports.parse::<PortRange>().ok().map(PortRange::len);
            let mut port = written.with(text(&Binding { address, published, container, protocol }));
            if length(published) != length(container) {
                let chosen =
                    running.iter().find(|own| own.container == container && own.protocol == protocol);
                let first = published.split('-').next().filter(|first| !matches!(*first, "" | "0"));
                let published = chosen.map(|own| own.published).or(first).unwrap_or(container);
                if !service.new["scale"].is_null() {
                    self.leave_out(
                        service,
                        written,
                        &format!("the port {container}"),
                        "each replica would need a port of its own",
                    );
                    continue;
                }
                self.comment(
                    service,
                    "publish",
                    &format!("Docker chose the node's port for {container}; now it is {published}"),
                );
                port = written.with(text(&Binding { address, published, container, protocol }));
            }
            all.extend(port.word().parse::<Publish>());
            service.new.push("publish", port);
        }
        for binding in running.iter().filter(|_| service.new["scale"].is_null()).collect::<Vec<_>>() {
            let Ok(own) = text(binding).parse::<Publish>() else { continue };
            if !all
                .iter()
                .any(|other| other.protocol == own.protocol && other.host.contains(own.host.first()))
            {
                self.files.doubt(
                    service.old.place,
                    format!("the container of `{}` also publishes {own}, which is kept", service.key),
                );
                service.new.push("publish", service.old.with(own.to_string()));
                all.push(own);
            }
        }
    }

    /// Docker ignores `ports` in the host's network, but they tell where the service listens.
    fn host_ports(&mut self, service: &mut Service<'_>) {
        for written in service.old["ports"].items() {
            let port = format!("{}/{}", written["container"].word(), written["protocol"].word());
            service.new.push("listen", written.with(port));
        }
        for written in service.new.take("expose").items() {
            service.new.push("listen", written.clone());
        }
        if self.site.survey.is_none() {
            let text = format!(
                "`{}` uses the host's network, and the firewall closes each of its ports that `visitors` does not list. \
                 `ss -tulnp` on the host shows them",
                service.key
            );
            self.files.doubt(service.old["network_mode"].place, text);
        }
    }
}

fn text(Binding { address, published, container, protocol }: &Binding<'_>) -> String {
    match *address {
        "" => format!("{published}:{container}/{protocol}"),
        _ => format!("[{address}]:{published}:{container}/{protocol}"),
    }
}
