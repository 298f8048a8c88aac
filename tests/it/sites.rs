//! The rules for a site: their mistakes, their order, and the answers that know them.

use rancher_topology::change::resources::ResourceChanges;
use rancher_topology::document::read;
use rancher_topology::{load, validate};

use crate::support::edit::Edit as _;
use crate::support::fixtures::haproxy::{Project, SITES_ON_AWS, has, private_sites_on_aws};

const START: &str = "name: shop
nodes: {app: {os: debian-13, engine: docker-29, hosts: {shop-1: {address: 10.0.0.2, public: 203.0.113.17}}}}
endpoints:
  admins: {addresses: 192.0.2.0/24, traffic-to: 'app:22'}
  office: {addresses: 198.51.100.0/24}
services:
  web: {image: 'web:1.0.0', domain: example.com, listen: 3000, health: /up}
";

fn with_admin(keys: &str) -> String {
    format!("{START}  admin: {{image: 'admin:1.0.0', listen: 4000, {keys}}}\n")
}

fn findings(text: &str) -> String {
    let report = validate(text);
    let lines =
        report.findings.iter().map(|found| format!("{}: {} {:?}\n", found.id, found.message, found.help));
    lines.collect::<Vec<_>>().concat()
}

fn config(text: &str) -> String {
    Project::new(text).render().of_node("shop-1/processes/haproxy/files/etc/haproxy/haproxy.cfg")
}

#[test]
fn a_container_can_be_a_client_only_beside_the_single_proxy() {
    let text = with_admin("domain: admin.example.com, clients: vpn") + "  vpn: {image: 'vpn:1.0.0'}\n";
    assert_eq!(findings(&text), "");
    let topology = load(&text).unwrap();
    let network = topology.own_network(topology.service_named("vpn").unwrap()).unwrap().subnet;
    has(&config(&text), &network.to_string());
    for (client, verdict) in [("vpn", "yes"), ("web", "no"), ("office", "no")] {
        let printed = Project::new(&text).run(&format!("reach t.yaml {client} admin.example.com --port 443"));
        assert!(printed.starts_with(verdict), "{printed}");
    }

    has(&findings(&format!("container-firewall: off\n{text}")), "`vpn` has no address of its own");
    let two_proxies = text.edited("hosts: {", "hosts: {shop-2: {address: 10.0.0.3, public: 203.0.113.18}, ");
    for unrecognised in [
        two_proxies,
        format!("{text}  side: {{image: 'side:1.0.0', network-of: vpn}}\n"),
        format!("{text}load-balancers: {{sites: {{behind: office}}}}\n"),
        format!("{text}load-balancers: {{sites: {{trusted-proxies: 10.0.0.0/8}}}}\n"),
    ] {
        has(&findings(&unrecognised), "`sites` cannot recognise `vpn`");
    }
}

#[test]
fn all_keys_together_have_no_finding_and_are_written_back() {
    let text = with_admin(
        "domain: [admin.example.com, Example.com/Admin/], redirect-from: old.example.com, https: true, clients: office, \
         basic-auth: {team: {secret: PASSWORD}}, maintenance: yes, response-headers: {X-Frame-Options: DENY}, \
         compress: true, sticky: true, access-log: all",
    );
    assert_eq!(findings(&text), "");
    let shown = Project::new(&text).run("show t.yaml");
    assert_eq!(Project::new(&read(&text).document.unwrap().to_yaml()).run("show t.yaml"), shown);
    for part in
        ["old.example.com: admin.example.com", "/Admin/*", "clients: [office]", "PASSWORD", "sticky: true"]
    {
        has(&shown, part);
    }
    let settings = Project::new(&text).render().of_node("shop-1/processes/haproxy/settings");
    has(&settings, "reloads-with\tPASSWORD");
    has(&settings, "file\t0600");
}

#[test]
fn mistakes_name_their_cause() {
    for (keys, message) in [
        ("clients: office", "`clients` has no effect without `domain`"),
        ("domain: a.example.com, clients: []", "`clients` is empty"),
        ("domain: a.example.com, clients: ", "`clients` is empty"),
        ("domain: a.example.com, basic-auth: {}", "`basic-auth` is empty"),
        ("domain: '*.com', https: false", "would also get the requests for example.com"),
        ("https: false", "`https` has no effect without `domain`"),
        ("domain: example.com", "example.com is listed twice"),
        ("domain: [example.com/a, example.com/a/]", "example.com is listed twice"),
        ("domain: example.com/a/../b", "is not a path prefix"),
        ("domain: 'example.com/a?b'", "is not a path prefix"),
        ("domain: 'http://wiki.lan'", "`https: false`"),
        ("domain: a.example.com, idle-timeout: 5m", "{sites: {idle-timeout: 5m}}"),
        ("domain: a.example.com, ssl: false", "`https`"),
        ("domain: a.example.com, redirect-from: example.com", "its service would get no request"),
        ("domain: a.example.com, redirect-from: a.example.com", "its service would get no request"),
        ("domain: '*.lan', https: false, redirect-from: b.example.com", "cannot redirect to a wildcard"),
        ("domain: a.example.com, clients: ofice", "did you mean `office`?"),
        ("domain: a.example.com, clients: 10.1.0.0/16", "addresses: 10.1.0.0/16"),
        ("domain: a.example.com, basic-auth: {secret: A}", "{USER: {secret: PASSWORD_A_EXAMPLE_COM}}"),
        ("domain: a.example.com, basic-auth: {'a:b': {secret: A}}", "cannot be a user"),
        ("domain: a.example.com, response-headers: {'X Y': a}", "not the name of a header"),
        ("domain: a.example.com, response-headers: {Content-Length: 1}", "remove this header"),
        ("domain: a.example.com, response-headers: {A: \"a\\nb\"}", "line break"),
        ("domain: a.example.com, response-headers: {A: a, a: b}", "listed twice"),
        (
            &format!("domain: a.example.com, response-headers: {{A: {}}}", "x".repeat(5_000)),
            "the limit is 4096",
        ),
        ("domain: a.example.com, error-page: '<h1>Sorry</h1>'", "put the page into a file"),
    ] {
        has(&findings(&with_admin(keys)), message);
    }
    let rule = "load-balancers: {sites: {listeners: {listen: 443/https, rules: {path: /a, forward: 80/http, clients: []}}}}";
    has(&findings(&format!("{START}{rule}")), "`clients` is empty");
    let private = |keys| with_admin(keys).edited("health: /up", "health: /up, clients: office");
    has(&findings(&private("domain: example.com/api")), "everyone reaches example.com/api");
    assert_eq!(findings(&private("domain: example.com/api, clients: office")), "");
    let anywhere = with_admin("domain: a.example.com, clients: office").edited("198.51.100.0/24", "internet");
    has(&findings(&anywhere), "everyone would be a client");

    let project = Project::new(&with_admin("domain: a.example.com, maintenance: soon.html"));
    has(&project.run("validate t.yaml"), "there is no file `soon.html`");
    project.write("soon.html", &"x".repeat(14_001));
    has(&project.run("validate t.yaml"), "has 14001 bytes");
    project.write("soon.html", &"x".repeat(14_000));
    has(&project.run("validate t.yaml"), "no findings");
}

#[test]
fn the_narrowest_rule_comes_first_and_a_path_still_starts_first() {
    let more =
        "  api: {image: 'api:1.0.0', listen: 80, health: /up, domain: [example.com/api, '*.example.com']}
load-balancers: {sites: {listeners: {listen: 443/https, certificate-secret: WILD}}}\n";
    let topology =
        load(&(with_admin("domain: [example.com/api/admin, '*.example.com/admin']") + more)).unwrap();
    let listener = &topology.load_balancers[0].listeners[0];
    assert_eq!(
        listener.rules.iter().map(rancher_topology::topology::ListenerRule::condition).collect::<Vec<_>>(),
        [
            "example.com /api/admin /api/admin/*",
            "example.com /api /api/*",
            "example.com",
            "*.example.com /admin /admin/*",
            "*.example.com"
        ]
    );
    assert_eq!(
        listener.issued().iter().map(|domain| domain.name.to_string()).collect::<Vec<_>>(),
        ["example.com"]
    );
    let api = &topology.services[2];
    assert!(api.starts_first());
    assert_eq!(api.health.as_ref().unwrap().probe.host().unwrap().to_string(), "example.com");
}

#[test]
fn plain_sites_need_no_certificate() {
    let text = START.edited("example.com,", "wiki.lan, https: false,");
    assert_eq!(findings(&text), "");
    let topology = load(&text).unwrap();
    assert!(topology.acme.is_none());
    assert_eq!(topology.load_balancers[0].listeners.len(), 1);
}

#[test]
fn answers_know_the_clients_of_a_site() {
    let text = with_admin("domain: admin.example.com, clients: office");
    let project = Project::new(&text);
    for (question, answer) in [
        ("reach t.yaml internet admin", "forwards these requests only for"),
        ("reach t.yaml internet admin --port 4000", "no: "),
        ("reach t.yaml admins admin --port 4000", "no: "),
        ("reach t.yaml office admin --port 4000", "yes: "),
        ("reach t.yaml 198.51.100.7 admin --port 4000", "yes: "),
        ("reach t.yaml 198.51.0.0/16 admin --port 4000", "no: "),
        ("reach t.yaml internet web --port 3000", "yes: "),
        ("matrix t.yaml", "sites:443 admin.example.com: only office"),
        ("matrix t.yaml --format json", "\"restricted\""),
    ] {
        has(&project.run(question), answer);
    }
    project.write("old.yaml", &with_admin("domain: admin.example.com"));
    has(&project.run("diff old.yaml t.yaml"), "for office, was");
    has(&project.render().of_node("../docs/map.svg"), "only for office");

    let claims = "assert: [internet cannot reach admin, office can reach admin]\n";
    assert_eq!(findings(&format!("{text}{claims}")), "");
    has(&findings(&(with_admin("domain: admin.example.com") + claims)), "assertion-fails");
    // A second rule leads everyone to the same port.
    let open = text.edited("listen: 4000", "listen: 4000, publish: '4000:4000'")
        + "load-balancers: {sites: {listeners: {listen: 443/https, rules: {host: b.example.com, forward: 4000/http}}}}\n";
    has(&Project::new(&open).run("reach t.yaml internet admin --port 4000"), "yes: ");
}

#[test]
fn a_plan_warns_of_a_name_that_is_no_longer_served() {
    for (after, is_removed) in [
        ("domain: office.example.com", true),
        ("domain: admin.example.com/new", true),
        ("domain: [office.example.com, admin.example.com]", false),
        ("domain: office.example.com, redirect-from: admin.example.com", false),
        ("domain: admin.example.com, https: false", false),
    ] {
        let project = Project::new(&with_admin(after));
        project.write("old.yaml", &with_admin("domain: admin.example.com"));
        let plan = project.run("plan old.yaml t.yaml");
        assert_eq!(
            plan.contains("warning: admin.example.com is no longer served"),
            is_removed,
            "{after}: {plan}"
        );
    }
}

#[test]
fn a_plan_names_the_sites_that_close_or_become_public() {
    let password = ", basic-auth: {team: {secret: A}}";
    for (before, after, expected) in [
        ("", ", maintenance: true", "It will be in maintenance"),
        ("", ", clients: office", "It will be only for office"),
        (", clients: [office, admins]", ", clients: office", "It will be only for office"),
        ("", password, "It will be behind a password"),
        (password, ", basic-auth: {guests: {secret: A}}", "It will be behind a password"),
        (", clients: office", ", clients: [office, admins]", "all services stay available"),
        (", maintenance: true", "", "all services stay available"),
        (", clients: office", "", "admin.example.com becomes public"),
        (&format!("{password}, clients: office"), password, "loses one of `clients` and `basic-auth`"),
        (password, "", "admin.example.com becomes public"),
    ] {
        let [old, new] = [before, after].map(|keys| with_admin(&format!("domain: admin.example.com{keys}")));
        let project = Project::new(&new);
        project.write("old.yaml", &old);
        let plan = project.run("plan old.yaml t.yaml").split_whitespace().collect::<Vec<_>>().join(" ");
        has(&plan, expected);
        assert!(!expected.contains("will be") || !plan.contains("stay available"), "{plan}");
    }
    let with_api = with_admin("domain: example.com/api");
    let project = Project::new(&with_api.edited("health: /up", "health: /up, maintenance: true"));
    project.write("old.yaml", &with_api);
    let plan = project.run("plan old.yaml t.yaml").split_whitespace().collect::<Vec<_>>().join(" ");
    has(&plan, "Other services stay open: example.com /api");
}

#[test]
fn traffic_to_does_not_make_a_site_private() {
    for (server, keys, is_reported) in [
        ("admin", "", true),
        ("sites", "", true),
        ("admin", ", clients: office", false),
        ("sites", ", clients: office", false),
        ("'admin:9100'", ", publish: '9100:9100'", false),
    ] {
        let text = with_admin(&format!("domain: admin.example.com{keys}"))
            .edited("listen: 4000", "listen: [4000, 9100]")
            .edited("198.51.100.0/24", &format!("198.51.100.0/24, traffic-to: {server}"));
        assert_eq!(
            findings(&text).matches("site-is-public").count(),
            usize::from(is_reported),
            "{server}{keys}"
        );
    }
}

#[test]
fn the_proxy_uses_the_written_times_and_checks() {
    let patient = START.edited("/up", "{probe: {http: {port: 3000, path: /up}}, timeout: 25s, interval: 4s}");
    has(&config(&patient), "timeout check 25000ms");
    has(&config(&patient), " inter 4000ms ");
    for (place, check, expected) in [
        ("health-check: CHECK", "TCP:3000", None),
        ("health-check: CHECK", "HTTP:21521/cheap", Some("/cheap")),
        ("listeners: {listen: 443/https, health-check: CHECK}", "HTTP:3000/cheap", Some("/cheap")),
    ] {
        let text = format!(
            "{START}load-balancers: {{sites: {{{}}}}}\n",
            place.replace("CHECK", &format!("'{check}'"))
        );
        assert!(!findings(&text).contains("health-check-unused"), "{}", findings(&text));
        let config = config(&text);
        assert_eq!(config.split_once(" uri '").and_then(|(_, rest)| rest.split('\'').next()), expected);
        assert!(!config.contains("observe"), "{config}");
    }
    has(
        &findings(&format!("{START}load-balancers: {{sites: {{health-check: 'TCP:9'}}}}\n")),
        "`health-check: TCP:9` has no effect",
    );
}

#[test]
fn on_aws_a_rule_is_translated_or_refused() {
    assert_eq!(findings(SITES_ON_AWS), "");
    let topology = load(SITES_ON_AWS).unwrap();
    let listener = &topology.load_balancers[0].listeners[1];
    let rules = listener.aws_rules().into_iter().map(|rule| {
        format!("{} {:?}: {}", [rule.hosts, rule.paths].concat().join(" "), rule.sources, rule.action)
    });
    let (admin, web) = ("`443 to 4000/http on app`", "`443 to 3000/http on app with stickiness`");
    assert_eq!(
        rules.collect::<Vec<_>>(),
        [
            format!("example.com /admin /admin/* [2001:db8::/32]: {admin}"),
            format!("example.com /admin /admin/* [192.0.2.0/24, 198.51.100.0/24]: {admin}"),
            "example.com /admin /admin/* []: the status 403".to_owned(),
            "www.example.com []: a redirect to example.com".to_owned(),
            format!("example.com []: {web}"),
            "blog.example.com []: the status 503".to_owned(),
            "blog.example.com []: `443 to 28241/http on app`".to_owned(),
        ]
    );
    // Other names must not lead to the private site, although it is the first.
    assert_eq!(listener.default_group().unwrap().forward.port, 3000);
    let private = load(&private_sites_on_aws());
    assert!(private.unwrap().load_balancers[0].listeners[1].default_group().is_none());

    let closed = load(&SITES_ON_AWS.edited("sticky: true", "maintenance: true")).unwrap();
    assert!(closed.load_balancers[0].listeners[1].default_group().is_none());
    let checked = format!(
        "{SITES_ON_AWS}load-balancers: {{sites: {{listeners: {{listen: 443/https, health-check: 'HTTP:9/up'}}}}}}"
    );
    has(&findings(&checked), "health-check-unanswered");

    let serving = load(&SITES_ON_AWS.edited("maintenance: true", "maintenance: false")).unwrap();
    has(&format!("{:?}", ResourceChanges::between(&serving, &topology).changes), "the status 503");
    for key in [
        "basic-auth: {team: {secret: A}}",
        "maintenance: soon.html",
        "error-page: down.html",
        "response-headers: {A: b}",
        "compress: true",
        "access-log: all",
    ] {
        let found = findings(&SITES_ON_AWS.edited("sticky: true", key));
        has(&found, &format!("`{}` does not work on AWS", key.split(':').next().unwrap()));
    }
}

#[test]
fn a_denied_path_has_to_reach_its_site() {
    for (keys, expected) in [
        ("domain: admin.example.com, deny-paths: [/metrics/, /a/*]", ""),
        ("domain: example.com/admin, deny-paths: /admin/debug", ""),
        ("domain: example.com/admin, strip-path: true, deny-paths: /debug", ""),
        ("domain: [admin.example.com, example.com/admin], deny-paths: /debug", ""),
        ("domain: example.com/admin, deny-paths: /debug", "/debug would stay open"),
        ("domain: admin.example.com, deny-paths: /", "plain paths below `/`"),
        ("domain: admin.example.com, deny-paths: metrics", "plain paths below `/`"),
        ("domain: admin.example.com, deny-paths: '/*.php'", "plain paths below `/`"),
        ("domain: admin.example.com, deny-paths: /a/../b", "plain paths below `/`"),
        ("deny-paths: /metrics", "`deny-paths` has no effect without `domain`"),
    ] {
        let found = findings(&with_admin(keys));
        assert!(found.contains(expected) && found.is_empty() == expected.is_empty(), "{keys}: {found}");
    }
    for (denied, keys, expected) in [
        ("/admin/a", "domain: example.com/admin", "example.com/admin/a would stay open"),
        ("/a", "domain: example.com/a/admin", "example.com/a/admin would stay open"),
        ("/admin/a", "domain: example.com/admin, deny-paths: /admin/a", ""),
        ("/a", "domain: example.com/admin", ""),
    ] {
        let web = format!("domain: [example.org, example.com], deny-paths: {denied},");
        let found = findings(&with_admin(keys).replacen("domain: example.com,", &web, 1));
        assert!(found.contains(expected) && found.is_empty() == expected.is_empty(), "{keys}: {found}");
    }
    let same_application =
        with_admin("domain: example.com/admin, deny-paths: /admin/a").edited("admin:1.0.0", "web:1.0.0");
    has(&findings(&same_application), "write `deny-paths: [/admin/a]` for `web` too");
}

#[test]
fn the_exporter_is_a_port_of_the_process() {
    let file = |port: u16, target: &str| {
        format!(
            "{START}  watch: {{image: 'watch:1.0.0', traffic-to: '{target}'}}\nload-balancers: {{sites: {{metrics: {port}}}}}\n"
        )
    };
    assert_eq!(findings(&file(8405, "haproxy:8405")), "");
    for (client, verdict) in [("watch", "yes"), ("web", "no"), ("internet", "no")] {
        let printed = Project::new(&file(8405, "haproxy:8405"))
            .run(&format!("reach t.yaml {client} haproxy --port 8405"));
        assert!(printed.starts_with(verdict), "{printed}");
    }
    for guess in ["sites:8405", "haproxy", "haproxy:443", "haproxy_2:8405"] {
        has(&findings(&file(8405, guess)), "write `haproxy:8405`");
    }
    has(&findings(&file(443, "haproxy:443")), "two listeners on port 443");
    has(&findings(&file(22, "haproxy:22")), "`sshd` already uses port 22");
    let exporter =
        file(9100, "haproxy:9100").edited("  watch:", "  node: {run: exporter, listen: 9100}\n  watch:");
    has(&findings(&exporter), "`node` already uses port 9100");
}
