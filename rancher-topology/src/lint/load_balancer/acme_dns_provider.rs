//! A DNS provider that the system's package of lego cannot use.

use crate::diagnostic::{Diagnostic, Severity, nearest};
use crate::lint::{Context, Findings, Found, Input, Lint};
use crate::topology::AcmeDns;

/// The providers in the programs of Debian 12 and 13, which both have lego 4.9.1. `lego dnshelp` lists more.
/// `tests/machines/rented/dns.rs` compares this list with the package.
const PACKAGED: &str = "\
    allinkl arvancloud autodns bluecat checkdomain clouddns cloudns cloudxns conoha constellix desec \
    digitalocean dnsmadeeasy dode domeneshop dreamhost duckdns dyn dynu easydns epik exec gandi gandiv5 gcloud \
    gcore glesys godaddy hetzner hostingde hosttech httpreq hurricane hyperone infomaniak internetbs inwx ionos \
    iwantmyname joker lightsail loopia luadns mydnsjp mythicbeasts namecheap nearlyfreespeech netcup netlify \
    nicmanager nifcloud njalla otc ovh pdns rackspace regru rfc2136 rimuhosting route53 safedns selectel \
    servercow simply sonic stackpath variomedia vercel versio vscale vultr wedos yandex zoneee zonomi";

/// The packaged providers whose API no longer exists. Sources: the provider pages of lego 4.35.2, and its issue 2743.
const SHUT_DOWN: [&str; 3] = ["cloudxns", "hetzner", "iwantmyname"];

/// The packaged providers that have closed. Source: the provider pages of lego 5.3.1.
const CLOSED: [&str; 1] = ["stackpath"];

/// The packaged providers whose API has a new address, with the old one. That may still answer. Source: lego 4.35.2, providers/dns.
const MOVED: [(&str, &str); 3] =
    [("arvancloud", "napi.arvancloud.com"), ("gcore", "api.gcorelabs.com"), ("simply", "api.simply.com/1")];

/// A way to log in that came after the packaged lego.
struct NewerLogin {
    provider: &'static str,
    /// The starts of the names of its variables.
    variables: &'static [&'static str],
    /// The variable of the login that the package knows.
    packaged: &'static str,
}

/// Source: the difference between providers/dns of lego 4.9.1 and 4.35.2.
const NEWER_LOGINS: [NewerLogin; 3] = [
    NewerLogin {
        provider: "gandiv5",
        variables: &["GANDIV5_PERSONAL_ACCESS_TOKEN"],
        packaged: "GANDIV5_API_KEY",
    },
    NewerLogin {
        provider: "ovh",
        variables: &["OVH_CLIENT_", "OVH_ACCESS_TOKEN"],
        packaged: "OVH_APPLICATION_KEY",
    },
    NewerLogin {
        provider: "rfc2136",
        variables: &["RFC2136_TSIG_FILE", "RFC2136_TSIG_GSS_", "DNSUPDATE_"],
        packaged: "RFC2136_TSIG_KEY",
    },
];

macro_rules! with_provider {
    ($provider:literal, $variable:literal) => {
        concat!(
            "acme:\n  dns: {provider: ",
            $provider,
            ", environment: {",
            $variable,
            ": {secret: DNS_TOKEN}}}
nodes:
  node: {os: debian-13, engine: docker-29, first-address: {a: 10.0.1.10}, groups: nodes}
services:
  web: {image: nginx:1.29.1, placement: node, domain: \"*.example.com\", listen: 80, publish: [8080:80], health: /}
security-groups:
  nodes:
    inbound:
      - {port: 22/tcp, from: 203.0.113.0/24, purpose: administrators}
      - {port: [80/tcp, 443/tcp], from: internet, purpose: visitors}
"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "acme-dns-provider",
    severity: Severity::Error,
    summary: "A proxy's lego package lacks the DNS provider, or supports only the provider's old API or login.",
    reason: "Debian builds lego without many providers, among them Cloudflare, although `lego dnshelp` lists them. Ubuntu \
             takes its package from Debian. A CNAME record can delegate the challenges to a provider that the package \
             includes. If the proxies have another build of lego, accept the finding with `allow`: the installer checks \
             the program on each proxy. If the old API has only moved, and may still answer, the finding is a warning.",
    source: "The programs in the packages lego 4.9.1-1 and 4.9.1-2 of Debian; go-acme/lego, issues 1922 and 2743.",
    bad: with_provider!("cloudflare", "CLOUDFLARE_DNS_API_TOKEN"),
    good: with_provider!("desec", "DESEC_TOKEN"),
    found: Found::Whole(check),
    inputs: &[Input::Cluster, Input::Connections],
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(acme) = &cx.topology.acme else { return };
    let Some(dns) = &acme.dns else { return };
    let mut pools = acme.proxies.iter().map(|node| cx.topology.pool_of(*node));
    let Some(pool) = pools.find(|pool| pool.has_apt()) else { return };
    if let Some(finding) = finding(dns, pool.os.title()) {
        findings.push(finding);
    }
}

fn finding(dns: &AcmeDns, system: &str) -> Option<Diagnostic> {
    let provider = dns.provider.as_str();
    if CLOSED.contains(&provider) {
        let finding = LINT.finding(format!("the DNS provider `{provider}` has closed"), dns.span);
        return Some(
            finding.why("no version of lego can use it").help("name the provider that has the zone now"),
        );
    }
    let unusable = |message: String, reason: &str, first_choice: &str| {
        LINT.finding(message, dns.span).why(reason.to_owned()).help(format!(
            "{first_choice}delegate `_acme-challenge` with a CNAME record to a zone at a provider that the package has, such as \
             `desec`. Or put lego 4 from github.com/go-acme/lego/releases into /usr/local/bin on each proxy, and write \
             `allow: {{{}: REASON}}` at the top of the file",
            LINT.id
        ))
    };
    if SHUT_DOWN.contains(&provider) {
        let message = format!("the lego of {system} knows only a former API of `{provider}`");
        return Some(unusable(message, "the provider has shut that API down", ""));
    }
    if PACKAGED.split(' ').all(|packaged| packaged != provider) {
        let message = format!("the lego of {system} lacks the DNS provider `{provider}`");
        let reason = "the package has only some of the providers that `lego dnshelp` lists";
        return Some(unusable(message, reason, &other_spelling(provider).unwrap_or_default()));
    }
    if let Some((variable, login)) = ignored_login(dns) {
        let message = format!("the lego of {system} ignores `{variable}`");
        let first_choice =
            format!("log in with `{}`, if the provider still offers that. Otherwise ", login.packaged);
        return Some(unusable(
            message,
            "this way to log in is newer than the package, so each order fails",
            &first_choice,
        ));
    }
    let (_, address) = MOVED.iter().find(|(moved, _)| *moved == provider)?;
    let message = format!("the lego of {system} uses a former address of `{provider}`");
    let why = format!("the provider has replaced {address}, and orders fail without it");
    Some(unusable(message, &why, "").into_warning())
}

/// Returns the start of a remedy, if the package has a provider that the user may mean.
fn other_spelling(provider: &str) -> Option<String> {
    if provider == "dnsupdate" {
        return Some(
            "write its earlier name `rfc2136`, and begin its variables with `RFC2136_`. Or ".to_owned(),
        );
    }
    let usable =
        PACKAGED.split(' ').filter(|packaged| !SHUT_DOWN.contains(packaged) && !CLOSED.contains(packaged));
    nearest(provider, usable).map(|name| format!("if you mean `{name}`, write that. Otherwise "))
}

/// Returns a variable of a newer login, unless the packaged login is there too.
fn ignored_login(dns: &AcmeDns) -> Option<(&str, &'static NewerLogin)> {
    let login = NEWER_LOGINS.iter().find(|login| login.provider == dns.provider.as_str())?;
    let mut variables = dns.settings.keys().chain(dns.secrets.keys());
    // lego also reads each value from the file in VARIABLE_FILE.
    if variables.clone().any(|variable| variable.starts_with(login.packaged)) {
        return None;
    }
    let variable =
        variables.find(|variable| login.variables.iter().any(|start| variable.starts_with(start)))?;
    Some((variable, login))
}
