//! Reports a published port without a listener.

use super::socket::{Namespaces, SocketSource, in_words, listing};
use super::unreachable_listener::unreachable;
use crate::diagnostic::{Diagnostic, Edit, MOST_PLACES, Severity};
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::{PortRange, Ports, Publish};
use crate::topology::{ServiceId, ServiceNetwork};

pub(super) const LINT: Lint = Lint {
    id: "publish-unheard",
    severity: Severity::Warning,
    summary: "A published port maps to a container port that has no listener.",
    reason: "Docker's proxy accepts the connection on the node, but cannot forward it. The client sees a connection \
        that opens and closes at once, so a plain TCP health check still passes. The lint reads `listen` of the \
        service and of all services that share its network. It reports nothing if any of these services has no \
        `listen`.",
    source: "docker-run(1), `--publish HOST:CONTAINER`; the engine's userland proxy (moby, cmd/docker-proxy).",
    bad: "\
security-groups:
  nodes: {inbound: [{port: 8080/tcp, from: 203.0.113.0/24}]}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [\"8080:8080\"], listen: [80]}
  peer: {image: busybox:1.36.1, placement: node, network-of: web, listen: [], traffic-to: \"web:80\"}
",
    good: "\
security-groups:
  nodes: {inbound: [{port: 8080/tcp, from: 203.0.113.0/24}]}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [\"8080:80\"], listen: [80]}
  peer: {image: busybox:1.36.1, placement: node, network-of: web, listen: [], traffic-to: \"web:80\"}
",
    instead_of: &["unreachable-listener"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context, findings: &mut Findings) {
    let namespaces = Namespaces::of(cx);
    for id in cx.topology.service_ids() {
        findings.found.extend(finding(cx, &namespaces, id));
    }
}

/// Returns the index of each `publish` entry that lacks a listener, with the affected container ports.
pub(super) fn without_listener(
    cx: &Context,
    namespaces: &Namespaces,
    id: ServiceId,
) -> Vec<(usize, Vec<PortRange>)> {
    let service = &cx.topology[id];
    let namespace = namespaces.of_service(cx.topology, id);
    if service.network == ServiceNetwork::Host || !namespace.known {
        return Vec::new();
    }
    let silent = |publish: &Publish| {
        silent(Ports { protocol: publish.protocol, range: publish.container }, &namespace.listening)
    };
    let all = service.publish.iter().map(silent).enumerate();
    all.filter(|(_, silent)| !silent.is_empty()).collect()
}

fn finding(cx: &Context, namespaces: &Namespaces, id: ServiceId) -> Option<Diagnostic> {
    let service = &cx.topology[id];
    let dead = without_listener(cx, namespaces, id);
    let ((first, silent), more) = dead.split_first()?;
    let publish = service.publish[*first];
    let span = |at: &usize| SocketSource::Publish(id, *at).span(cx);
    let words = |silent: &[PortRange]| {
        let words: Vec<String> = silent.iter().map(ToString::to_string).collect();
        in_words(&words).unwrap_or_default()
    };
    let finding = LINT
        .finding(
            format!(
                "`{}` publishes container port {}, but nothing listens on {}",
                service.name,
                Ports { protocol: publish.protocol, range: publish.container },
                if *silent == [publish.container] { "it".to_owned() } else { words(silent) },
            ),
            span(first),
        )
        .why(format!(
            "the processes in this network namespace listen on {}",
            listing(&namespaces.of_service(cx.topology, id).listening)
        ));
    let places =
        more.iter().map(|(at, silent)| (span(at), format!("nothing listens on {} either", words(silent))));
    let finding = finding.also_up_to(MOST_PLACES, places);
    // If a listener is unreachable too, one of the two port numbers is probably a typo.
    let lost = unreachable(cx, namespaces, id);
    let labels = finding.labels.len() + MOST_PLACES;
    let places =
        lost.iter().map(|socket| (socket.source.span(cx), format!("and {} is unreachable", socket.ports)));
    let finding = finding.also_up_to(labels, places);
    let meant = match (more, lost.as_slice()) {
        ([], [one]) if one.ports.protocol == publish.protocol => {
            Some(Publish { container: one.ports.range, ..publish })
        }
        _ => None,
    };
    Some(match meant.filter(|meant| meant.container.len() == meant.host.len()) {
        Some(meant) => finding
            .help(format!("did you mean `{meant}`?"))
            .suggest(vec![Edit::replace(span(first), meant.to_string())]),
        None => finding.help(
            "publish a port that has a listener, or add this port to `listen` of the service that uses it",
        ),
    })
}

/// The parts of a range of ports that nothing listens on, in order.
pub(super) fn silent(asked: Ports, listening: &[Ports]) -> Vec<PortRange> {
    let mut ranges: Vec<PortRange> = listening
        .iter()
        .filter(|ports| ports.protocol == asked.protocol && ports.range.overlaps(asked.range))
        .map(|ports| ports.range)
        .collect();
    ranges.sort_unstable();
    let mut silent = Vec::new();
    let mut next = u32::from(asked.range.first());
    let end = u32::from(asked.range.last()) + 1;
    let mut add = |from: u32, to: u32| {
        if from < to
            && let (Ok(first), Ok(last)) = (u16::try_from(from), u16::try_from(to - 1))
        {
            silent.extend(PortRange::new(first, last));
        }
    };
    for range in ranges {
        add(next, u32::from(range.first()).min(end));
        next = next.max(u32::from(range.last()) + 1);
    }
    add(next, end);
    silent
}

#[cfg(test)]
mod tests {
    use super::silent;
    use crate::validate;
    use crate::validate::complete;

    #[test]
    fn silent_returns_the_ports_without_a_listener() {
        let left = |asked: &str, listening: &[&str]| {
            let listening: Vec<_> = listening.iter().map(|word| word.parse().unwrap()).collect();
            silent(asked.parse().unwrap(), &listening).iter().map(ToString::to_string).collect::<Vec<_>>()
        };
        assert_eq!(left("80-89", &["82", "85-86", "80"]), ["81", "83-84", "87-89"]);
        assert_eq!(left("80", &["80/udp"]), ["80"]);
        assert_eq!(left("65535", &["65535"]), Vec::<String>::new());
        assert_eq!(left("65530-65535", &["1-65533"]), ["65534-65535"]);
    }

    fn found(services: &str) -> usize {
        let report = validate(&complete(services));
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        report.findings.iter().filter(|finding| finding.id == "publish-unheard").count()
    }

    #[test]
    fn other_containers_and_tunnels_in_the_namespace_count_as_listeners() {
        let text = "services:
  pause: {image: 'a:1', placement: node, publish: ['80:8080', '6379:16379', '99:MORE'], listen: []}
  app: {image: 'a:1', placement: node, network-of: pause, listen: [8080, 99]}
  cache: {image: 'a:1', placement: node, network-of: pause}
tunnels:
  mesh: {carries: cache, port: 6379, entry: 16379}
";
        assert_eq!(found(&text.replace("MORE", "99")), 0);
        assert_eq!(found(&text.replace("MORE", "98")), 1);
    }

    #[test]
    fn nothing_is_reported_if_a_service_has_no_listen_key() {
        let text = "services:
  pause: {image: 'a:1', placement: node, publish: ['80:8080'], listen: []}
  app: {image: 'a:1', placement: node, network-of: pause}
";
        assert_eq!(found(text), 0);
        assert_eq!(found("services: {web: {image: 'a:1', placement: node, publish: ['80:8080']}}\n"), 0);
    }

    #[test]
    fn several_ports_of_one_service_are_one_finding() {
        let text = "services:
  web: {image: 'a:1', placement: node, publish: ['80:81', '82:83'], listen: [80]}
";
        assert_eq!(found(text), 1);
    }
}
