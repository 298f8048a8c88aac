//! TLS where plain HTTP is expected, or the reverse.

use super::{Arrives, Cluster, reads_requests};
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-tls-mismatch",
    severity: Severity::Error,
    summary: "A listener sends TLS to a plain HTTP port, or plain HTTP to a TLS port.",
    reason: "Ports 80 and 81 expect plain HTTP, and ports 443 and 444 expect TLS. On 444, the PROXY header must \
        precede the TLS handshake. Every connection fails if the load balancer sends decrypted traffic to 444, passes \
        TLS through to 81, or encrypts the header (`ssl` to 444). The documentation of v1.1 recommends SSL 443 to TCP \
        444, which worked only with v1.0.1.",
    source: "rancher/cattle, `haproxy.cfg.ftl` (`bind … accept-proxy ssl`); rancher/rancher#4697; the PROXY \
             protocol's specification, section 2: the header comes first.",
    bad: example!(
        "load-balancers:\n",
        "  front:\n",
        "    targets: node\n",
        "    groups: balancer\n",
        "    health-check: HTTP:80/ping\n",
        "    listeners:\n",
        "      - {listen: 80/tcp, forward: 81/tcp, proxy-protocol: client-address}\n",
        "      - {listen: 443/ssl, forward: 444/tcp, proxy-protocol: client-address, certificate: rancher}\n",
    ),
    good: example!(
        "load-balancers:\n",
        "  front:\n",
        "    targets: node\n",
        "    groups: balancer\n",
        "    health-check: HTTP:80/ping\n",
        "    listeners:\n",
        "      - {listen: 80/tcp, forward: 81/tcp, proxy-protocol: client-address}\n",
        "      - {listen: 443/tcp, forward: 444/tcp, proxy-protocol: client-address}\n",
    ),
    instead_of: &["aws-proxy-inside-tls"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    let ports = cluster.ports();
    let tls_on_444 = cluster.release().is_none_or(crate::rancher::Release::speaks_tls_behind_proxy_header);
    for (written, listener) in cluster.listeners() {
        let port = listener.forward.port;
        if reads_requests(listener.listen.protocol) || !ports.is_entry(port) {
            continue;
        }
        // `rancher-1-no-tls-on-444` covers v1.0.1, which needs a different fix.
        if port == ports.proxy_https && !tls_on_444 {
            continue;
        }
        let expects_tls = [ports.https, ports.proxy_https].contains(&port);
        let what = match cluster.arrives(listener) {
            Arrives::Plain if expects_tls => {
                format!("port {port} expects TLS, but receives unencrypted traffic")
            }
            Arrives::Tls if !expects_tls => format!("port {port} expects plain HTTP, but receives TLS"),
            Arrives::TlsInTls => format!("port {port} receives TLS inside TLS"),
            Arrives::Tls if port == ports.proxy_https && listener.forward.protocol.needs_certificate() => {
                format!("port {port} expects the PROXY header before TLS, but receives it encrypted")
            }
            _ => continue,
        };
        findings.push(
            LINT.finding(what, written.forward.span)
                .also(written.listen.span, "clients connect here")
                .why("the connection is refused before a request is read")
                .help(format!(
                    "pass TLS through: `443/tcp` to `{}/tcp` with `proxy-protocol`; or terminate and re-encrypt: \
                     `443/ssl` to `{}/ssl`",
                    ports.proxy_https, ports.https
                )),
        );
    }
}

#[cfg(test)]
mod tests {
    use super::LINT;

    fn found(listener: &str) -> Vec<&'static str> {
        let bad = "{listen: 443/ssl, forward: 444/tcp, proxy-protocol: client-address, certificate: rancher}";
        assert!(LINT.bad.contains(bad));
        let text = crate::validate::complete(&LINT.bad.replace(bad, listener));
        let report = crate::validate(&text);
        // Ignore findings about security groups.
        report.findings.iter().map(|finding| finding.id).filter(|id| id.starts_with("rancher-1")).collect()
    }

    #[test]
    fn each_listener_configuration_gets_the_expected_finding() {
        let pass_through = "{listen: 443/tcp, forward: 444/tcp, proxy-protocol: client-address}";
        let encrypt_anew = "{listen: 443/ssl, forward: 443/ssl, certificate: rancher}";
        for good in [pass_through, encrypt_anew, "{listen: 443/tcp, forward: 443/tcp}"] {
            assert_eq!(found(good), [""; 0], "{good}");
        }
        // The protocol on a non-standard port is unknown.
        let own_port = "{listen: 8443/tcp, forward: 443/tcp}";
        assert_eq!(found(own_port), ["rancher-1-registration-url-listener"]);
        let end_here =
            "{listen: 443/ssl, forward: 81/tcp, proxy-protocol: client-address, certificate: rancher}";
        assert_eq!(found(end_here), ["rancher-1-http-links"]);
        let bad = [
            "{listen: 443/ssl, forward: 444/ssl, proxy-protocol: client-address, certificate: rancher}",
            "{listen: 443/ssl, forward: 443/tcp, certificate: rancher}",
            "{listen: 443/tcp, forward: 81/tcp, proxy-protocol: client-address}",
            "{listen: 443/tcp, forward: 80/tcp}",
            "{listen: 443/tcp, forward: 443/ssl}",
        ];
        for bad in bad {
            assert_eq!(found(bad), [LINT.id], "{bad}");
        }
        assert_eq!(
            found("{listen: 443/https, forward: 443/https, certificate: rancher}"),
            ["rancher-1-http-listener"]
        );
    }
}
