//! The key `acme`, and the files for certificates.

use rancher_gen::deploy::{Options, Version, plan};

use crate::support::cli::{assert_says, rancher_gen_fed};
use crate::support::edit::Edit as _;
use crate::support::examples::{file, top, without_docs};

const SITE: &str = "
name: shop
nodes: {app: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2, b: 10.0.0.7}}}
endpoints: {admins: {addresses: 10.0.9.0/24, traffic-to: 'app:22'}}
services: {web: {image: 'shop:1.0.0', listen: 3000, domain: shop.example.com}}
";

#[test]
fn mistakes_have_a_remedy_and_defaults_are_shown() {
    for (domain, more, expected) in [
        ("shop.example.com", "", "hostmaster@shop.example.com"),
        ("shop.example.com", "acme: {email: a@b.test}", "https://acme-v02.api.letsencrypt.org/directory"),
        ("shop.lan", "acme: https://ca.lan/dir", "hostmaster@shop.lan"),
        ("shop.lan", "", "no certificate for the internal name"),
        ("shop.lan", "acme: http://ca.lan/dir", "not the HTTPS URL"),
        ("shop.example.com", "acme: {email: ../a@b.test}", "not an email address"),
        ("[]", "acme: https://ca.lan/dir", "has no effect"),
        ("shop.example.com", "load-balancers: {sites: {acme: x}}", "at the top of the file"),
    ] {
        let ran = rancher_gen_fed(&top(), &["show", "-"], &(SITE.edited("shop.example.com", domain) + more));
        assert_says(&(ran.out + &ran.err), expected);
    }
}

#[test]
fn a_wildcard_from_a_secret_is_not_ordered_and_the_proxies_take_turns() {
    let text = SITE.edited("shop.example.com", "['*.example.com', example.com]")
        + "load-balancers: {sites: {listeners: {listen: 443/https, certificate-secret: WILD}}}";
    let tree = without_docs(&text).tree;
    for (path, expected) in [
        (
            "a/processes/haproxy/files/etc/haproxy/haproxy.cfg",
            "WILD.pem' crt-list '/etc/haproxy/sites-443.list'",
        ),
        ("a/processes/haproxy/files/etc/haproxy/acme.conf", "\nDOMAINS=example.com\n"),
        ("a/systemd/rancher-gen-acme.timer", "=*:0/5:0\n"),
        ("b/systemd/rancher-gen-acme.timer", "=*:2/5:30\n"),
    ] {
        assert!(file(&tree, &format!("nodes/{path}")).contains(expected), "{path}");
    }
    assert!(tree.get("ansible/site.yaml").is_none());
}

#[test]
fn the_plan_names_the_terms_only_for_new_certificates() {
    let notes = |from, to| {
        let [old, new] = [SITE, &SITE.replace(from, to)].map(|text| Version::load(text, None, None).unwrap());
        plan(&old, &new, &Options::default()).notes.concat()
    };
    assert_says(&notes("shop.example", "www.example"), "https://letsencrypt.org/repository/");
    assert_says(&notes("name:", "acme: https://ca.test/dir\nname:"), "termsOfService");
    assert!(!notes("1.0.0", "1.0.1").contains("certificates"));
}

const BY_DNS: &str =
    "acme: {dns: {provider: desec, environment: {DESEC_TOKEN: {secret: DNS_TOKEN}, DESEC_TTL: 3600}}}\n";

fn with_wildcard() -> String {
    SITE.edited("shop.example.com", "['*.example.com', example.com]") + BY_DNS
}

#[test]
fn mistakes_in_a_dns_provider_have_a_remedy() {
    for (from, to, expected) in [
        ("desec", "desec", "no findings"),
        (BY_DNS, "", "needs a DNS provider or your own certificate"),
        ("desec", "cloudflare", "the lego of Debian 13 lacks the DNS provider `cloudflare`"),
        ("desec", "hetzner", "knows only a former API of `hetzner`"),
        ("desec", "stackpath", "error[acme-dns-provider]: the DNS provider `stackpath` has closed"),
        ("desec", "gcore", "warning[acme-dns-provider]: the lego of Debian 13 uses a former address"),
        ("desec", "dnsupdate", "write its earlier name `rfc2136`"),
        (
            "desec, environment: {DESEC_TOKEN",
            "ovh, environment: {OVH_CLIENT_SECRET",
            "ignores `OVH_CLIENT_SECRET`",
        ),
        (
            "desec, environment: {DESEC_TOKEN",
            "gandiv5, environment: {GANDIV5_API_KEY: {secret: KEY}, GANDIV5_PERSONAL_ACCESS_TOKEN",
            "no findings",
        ),
        ("desec", "digitalocen", "if you mean `digitalocean`"),
        ("desec", "deSEC", "in lower case"),
        ("desec", "manual", "cannot renew a certificate"),
        (
            "acme: {dns: {provider: desec",
            "allow: {acme-dns-provider: Ours}\nacme: {dns: {provider: cloudflare",
            "1 allowed",
        ),
        ("{secret: DNS_TOKEN}", "hunter2", "`DESEC_TOKEN` contains a plaintext secret"),
        ("DESEC_TTL: 3600", "OVH_CONSUMER_KEY: k7Vq2xR9mTz4h8Wn3bC6", "contains a plaintext secret"),
        ("{secret: DNS_TOKEN}", "'a:${{ secret DNS_TOKEN }}'", "put all of it into a secret"),
        ("{secret: DNS_TOKEN}", "{pool-size: app}", "only a plain text or a secret"),
        ("DNS_TOKEN", "dns-token", "cannot be the name of a secret"),
        ("DESEC_TTL", "desec ttl", "is not a variable of lego"),
    ] {
        let ran = rancher_gen_fed(&top(), &["validate", "-"], &with_wildcard().replace(from, to));
        assert_says(&(ran.out + &ran.err), expected);
    }
}

#[test]
fn a_dns_provider_orders_wildcards_and_its_login_stays_a_reference() {
    let tree = without_docs(&with_wildcard()).tree;
    let of_proxy = |name: &str| file(&tree, &format!("nodes/b/processes/haproxy/files/etc/haproxy/{name}"));
    assert_says(of_proxy("sites-443.list"), "/etc/haproxy/acme/_.example.com.pem *.example.com");
    assert_says(of_proxy("acme.secrets"), "DNS_SECRETS+=(DESEC_TOKEN=${{ secret DNS_TOKEN shell }})");
    for line in ["hostmaster@example.com", "DESEC_TTL=3600", "PROVABLE_BY_HTTP=example.com #", "POSITION=1"] {
        assert_says(of_proxy("acme.conf"), line);
    }
    assert_says(file(&tree, "nodes/b/secrets.env.example"), "DNS_TOKEN");
    assert_says(&rancher_gen_fed(&top(), &["show", "-"], &with_wildcard()).out, "secret: DNS_TOKEN");
    let [old, new] = [SITE, &with_wildcard()].map(|text| Version::load(text, None, None).unwrap());
    assert_says(&plan(&old, &new, &Options::default()).notes.concat(), "through the DNS provider desec");
}

#[test]
fn a_private_load_balancer_needs_no_port_80_with_a_dns_provider() {
    let text = SITE
        .edited("domain: shop.example.com", "publish: '3000:3000'")
        .edited("'app:22'", "['app:22', front]")
        + "load-balancers: {front: {kind: haproxy, placement: app, targets: app, scheme: internal, \
           listeners: {listen: 8443/https, forward: 3000/http, domain: wiki.example.com}}}\n";
    let ran = rancher_gen_fed(&top(), &["validate", "-"], &text);
    assert_says(&(ran.out + &ran.err), "cannot get a certificate");
    let tree = without_docs(&(text + BY_DNS)).tree;
    assert_says(file(&tree, "nodes/a/processes/haproxy/files/etc/haproxy/acme.conf"), "PROVABLE_BY_HTTP=''");
}
