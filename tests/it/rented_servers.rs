//! Listed hosts, names across nodes, and the `domain` of services.

use std::os::unix::fs::PermissionsExt as _;

use rancher_topology::document::read;
use rancher_topology::{Topology, load, validate};

use crate::support::edit::Edit as _;
use crate::support::fixtures::haproxy::{Project, RENTED, has};

const BLOG: &str =
    "  blog: {image: 'blog:1.0.0', placement: shop-1, domain: blog.example.com, listen: 3000}\n";

/// A file that 0.1.2 reads.
const COUNTED: &str = "name: shop
network: {name: lan, cidr: 10.0.0.0/24, subnets: {a: {cidr: 10.0.0.0/24}}}
nodes: {box: {count: 2, first-address: 10.0.0.2, os: debian-13, engine: docker-29}}
services:
  db: {image: 'db:1.0.0', placement: box-2, listen: 5432}
  web: {image: 'web:1.0.0', placement: box, traffic-to: db}
";

#[track_caller]
fn edited(text: &str, edits: &[(&str, &str)]) -> String {
    edits.iter().fold(text.to_owned(), |text, (old, new)| text.edited_once(old, new))
}

fn findings(text: &str) -> String {
    validate(text)
        .findings
        .iter()
        .map(|one| format!("{}: {} {:?}", one.id, one.message, one.help))
        .collect::<Vec<_>>()
        .join("\n")
}

fn ports(topology: &Topology, service: &str) -> String {
    let own = topology.services.iter().find(|own| own.name.as_str() == service).unwrap();
    own.publish.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}

#[test]
fn the_example_has_no_finding_and_is_written_back() {
    for text in [RENTED.to_owned(), format!("{RENTED}{BLOG}network: {{service-network: 172.30.0.0/22}}\n")] {
        let written = read(&text).document.unwrap().to_yaml();
        assert!(!written.contains("cidr") && !written.contains("first-address"), "{written}");
        assert_eq!(Project::new(&written).run("show t.yaml"), Project::new(&text).run("show t.yaml"));
    }
    assert_eq!(findings(RENTED), "");
    let one = "name: a
nodes: {box: {os: debian-13, engine: docker-29, ssh-port: 2222, hosts: {box: 203.0.113.17}}}
endpoints: {office: {addresses: 198.51.100.7, traffic-to: 'box:2222'}}
services:
  web: {image: 'web:1.0.0', domain: [example.com, www.example.com], listen: 80, health: /}
  blog: {image: 'blog:1.0.0', domain: blog.example.com, listen: 80}";
    assert_eq!(findings(one), "");
    let grown = edited(
        one,
        &[("box: 203.0.113.17", "a: 10.0.0.2, b: 10.0.0.3"), ("health: /", "volumes: 'data:/data'")],
    );
    has(&findings(&grown), "`web` stores data, so it needs a `placement`");
    has(&findings(&one.edited("198.51.100.7", "internet")), "may reach 2222/tcp (SSH)");
    has(&findings(&one.edited("ssh-port: 2222, ", "")), "write `ssh-port: 2222`");
}

#[test]
fn mistakes_name_their_cause() {
    for (old, new, message) in [
        ("10.0.0.7", "10.0.0.2", "both have 10.0.0.2"),
        ("198.51.100.42", "203.0.113.17", "both have 203.0.113.17"),
        ("198.51.100.42", "192.168.0.1", "not a public address"),
        ("ssh: shop-2", "ssh: root@shop-1", "the same destination"),
        ("10.0.0.7", "127.0.0.1", "no other host reaches"),
        ("ssh: shop-1", "ssh: -oProxyCommand=x", "not a destination"),
        ("ssh: shop-1", "ssh: 'shop-1:2222'", "ssh://USER@HOST:PORT"),
        ("shop-2: {", "data: {", "two nodes or pools are called `data`"),
        ("    hosts:", "    count: 2\n    hosts:", "`count` contradicts `hosts`"),
        ("placement: data, ", "", "`placement` is missing"),
        ("listen: 3000, ", "", "has no port"),
        ("listen: 3000, health: /up, ", "", "has a domain, but no port"),
        ("listen: 3000", "publish: '80:3000'", "needs only `listen`"),
        ("shop.example.com", "'*.example.com'", "certificate-secret"),
        ("shop.example.com", "'https://shop.example.com'", "write `shop.example.com`"),
        ("product: postgresql", "listen: 80, domain: shop.example.com", "listed twice"),
        (
            "endpoints:",
            "network: {name: lan, cidr: 10.0.0.0/30, subnets: {a: {cidr: 10.0.0.0/30}}}\nendpoints:",
            "10.0.0.7 is in no subnet",
        ),
        ("endpoints:", "network: {service-network: 10.0.0.0/24}\nendpoints:", "container-network-collision"),
        (
            "endpoints:",
            "databases: {store: {engine: postgres-17}}\nendpoints:",
            "no addresses without `network`",
        ),
        ("\"data:22\"", "\"data:22\", web", "may reach `web` directly"),
        ("traffic-to: db, ", "", "write `traffic-to: db` in `web`"),
        (
            "  web: {image: \"example/shop:1.0.0\", placement: app",
            "  own: {image: 'a:1', placement: shop-2, listen: 80}\n  cron: {image: 'a:1', placement: data, traffic-to: own}\n  web: {image: 'a:1', placement: shop-1",
            "may reach `own` directly, on 80/tcp",
        ),
        (
            "endpoints:",
            "environments: {a: {}, b: {nodes: {app: {hosts: {shop-1: {public: 192.0.2.1}, shop-2: {public: 192.0.2.2}}}}}}\nendpoints:",
            "both use the address shop-1",
        ),
        ("address: 10.0.0.4, public:", "address:", "`web` connects to `db` over the internet"),
    ] {
        has(&findings(&edited(RENTED, &[(old, new)])), message);
    }
}

#[test]
fn ssh_goes_to_the_destination_or_the_public_address() {
    for (pool, host, expected) in [
        ("", "", "10.0.0.2"),
        ("", "public: ['2001:db8::1', 203.0.113.17]", "203.0.113.17"),
        ("ssh-port: 2222", "public: '2001:db8::1'", "ssh://[2001:db8::1]:2222"),
        ("ssh-port: 2222", "ssh: me@a.example.com", "ssh://me@a.example.com:2222"),
        ("ssh-port: 2222", "ssh: alias", "alias"),
        ("ssh-port: 2222", "ssh: 'ssh://router.example.com:8022'", "ssh://router.example.com:8022"),
    ] {
        let text = format!(
            "name: a\nnodes: {{n: {{os: debian-13, engine: none, hosts: {{n: {{address: 10.0.0.2, {host}}}}}, {pool}}}}}"
        );
        let topology = load(&text).unwrap();
        assert_eq!(topology.ssh_destination(topology.node_named("n").unwrap()), expected);
    }
}

#[test]
fn a_server_on_another_node_gets_its_name_and_its_port() {
    let listed = ("count: 2, first-address: 10.0.0.2", "hosts: {box-1: 10.0.0.2, box-2: 10.0.0.3}");
    let (named, published) =
        (("to: db", "to: db, environment: {PGHOST: db}"), ("listen: 5432", "publish: '5432:5432'"));
    let public = [("network: ", "# "), ("first-address: 10.0.0.2", "first-address: 203.0.113.2")];
    let allowed = ("to: db", "to: db, allow: {public-node-traffic: TLS}");
    // The published ports of the server, and the entries of the client on each node.
    for (edits, expected) in [
        (&[listed][..], "5432:5432 [db:10.0.0.3] []"),
        (&[listed, ("placement: box-2", "placement: box-1")], "5432:5432 [] [db:10.0.0.2]"),
        (&[listed, ("placement: box,", "placement: box-2,")], " []"),
        (&[listed, ("listen: 5432", "publish: '15432:5432'")], "15432:5432 [] []"),
        (&[listed, ("listen: 5432", "publish: '127.0.0.1:5432:5432'")], "127.0.0.1:5432:5432 [] []"),
        (&[listed, ("image: 'db:1.0.0'", "unit: db")], " [db:10.0.0.3] [db:10.0.0.3]"),
        (
            &[listed, ("to: db", "to: db, extra-hosts: 'db:10.0.0.9'")],
            "5432:5432 [db:10.0.0.9] [db:10.0.0.9]",
        ),
        (&[listed, ("placement: box-2", "placement: box")], " [] []"),
        (&public, " [] []"),
        (&[public[0], public[1], allowed], "5432:5432 [db:203.0.113.3] []"),
        (&[named], " [] []"),
        (&[published], "5432:5432 [] []"),
        (&[published, named], "5432:5432 [db:10.0.0.3] []"),
    ] {
        let topology = load(&edited(COUNTED, edits)).unwrap();
        let (web, mut found) = (&topology.services[1], vec![ports(&topology, "db")]);
        for node in &web.placement {
            let hosts =
                web.options.stated_on(&topology, *node).into_iter().flat_map(|(_, own)| own.into_words());
            found.push(format!("[{}]", hosts.collect::<String>()));
        }
        assert_eq!(found.join(" "), expected, "{edits:?}");
    }
}

#[test]
fn a_new_site_changes_no_port_and_a_wildcard_leaves_other_names_to_acme() {
    let sites = "load-balancers: {sites: {listeners: {listen: 443/https, certificate-secret: WILD}}}\n";
    let blog = BLOG.edited("blog.example.com", "['*.example.com', blog.example.org]");
    let text = edited(RENTED, &[("services:\n", &format!("{sites}services:\n{blog}"))]);
    let [before, after] = [RENTED, &text].map(|text| load(text).unwrap());
    assert_eq!([ports(&before, "web"), ports(&after, "web")], ["21521:3000"; 2]);
    let listener = &after.load_balancers[0].listeners[0];
    assert_eq!(
        listener.issued().iter().map(|own| own.name.to_string()).collect::<Vec<_>>(),
        ["blog.example.org"]
    );
    assert_eq!(listener.rules.last().unwrap().hosts, ["*.example.com"]);
    let settings = Project::new(&text).render().of_node("shop-2/processes/haproxy/settings");
    has(&settings, "reloads-with\tWILD");
    has(&settings, "template\t/etc/haproxy/certs/WILD.pem");
}

#[test]
fn on_aws_a_domain_derives_an_application_load_balancer() {
    let text = "name: shop
network: {name: vpc, provider: aws, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24, zone: eu-west-1a}, b: {cidr: 10.0.2.0/24, zone: eu-west-1b}}}
nodes: {app: {count: 2, first-address: {a: 10.0.1.10, b: 10.0.2.10}, os: debian-13, engine: docker-29}}
services:
  web: {image: 'web:1.0.0', domain: shop.example.com, listen: 3000, health: /up}
  blog: {image: 'blog:1.0.0', domain: [a.example.com, b.example.com, c.example.com, d.example.com], listen: 3000}
";
    assert_eq!(findings(text), "");
    let project = Project::new(text).render();
    has(&project.run("show t.yaml"), "kind: application");
    has(&project.run("reach t.yaml internet blog --port 3000"), "through sites:443");
    has(&project.of_node("../terraform/domains.tf"), "d.example.com");
}

#[test]
fn answers_know_the_public_addresses() {
    let project = Project::new(&edited(RENTED, &[("203.0.113.17", "[203.0.113.17, '2001:db8::1']")]));
    for (question, answer) in [
        ("reach t.yaml internet 203.0.113.201 --port 5432", "no: "),
        ("reach t.yaml web 203.0.113.201 --port 5432", "no: "),
        ("reach t.yaml web 10.0.0.4 --port 5432", "yes: "),
        ("reach t.yaml 10.0.0.3 db --port 5432", "no: "),
        ("reach t.yaml internet 203.0.113.17 --port 443", "yes: "),
        ("reach t.yaml internet 2001:db8::1 --port 443", "yes: "),
        ("reach t.yaml internet 2001:db8::1 --port 3000", "no: "),
        ("reach t.yaml internet 2001:db8::1 --port 21521", "through sites:443"),
        ("reach t.yaml internet web --port 3000", "203.0.113.17 or 198.51.100.42"),
        ("matrix t.yaml --format json", "203.0.113.201/32"),
        ("probe t.yaml --node shop-1", "try blocked shop-3 203.0.113.201 5432"),
        ("simulate t.yaml --fail shop-2", "some clients get no answer"),
        ("simulate t.yaml", "round robin"),
    ] {
        has(&project.run(question), answer);
    }
    assert!(!project.run("matrix t.yaml").contains("no listener"));
    project.write("t.yaml", &edited(RENTED, &[(" public: 198.51.100.42,", "")]));
    has(&project.run("reach t.yaml internet shop-2 --port 443"), "no public address");
    has(&project.run("simulate t.yaml --fail shop-1"), "lost 1 of its 1");
}

#[test]
fn init_describes_the_servers_as_they_are() {
    let project = Project::new("");
    project.write(
        "ssh",
        r#"#!/bin/sh
number=$(echo "$*" | sed -n 's/.* shop-\([0-9]\).*/\1/p')
case " $* " in *" -G "*) exec printf 'hostname 203.0.113.%s\nport 2222\n' "$number" ;; esac
printf '\036rancher-gen\036system debian 13\nname debian-4gb\naddress 3: eth1 inet 10.0.0.%s/32\n' "$number"
[ "$number" = 2 ] || printf 'address 2: eth0 inet 203.0.113.1/32\naddress 2: eth0 inet6 2001:db8::1/64\n'
echo 'listener tcp LISTEN 0 1 *:2222 *:* users:(("systemd",pid=1))'
echo 'listener tcp LISTEN 0 1 *:111 *:* users:(("rpcbind",pid=2))'
"#,
    );
    std::fs::set_permissions(project.0.path().join("ssh"), std::fs::Permissions::from_mode(0o755)).unwrap();
    let mut init = std::process::Command::new(env!("CARGO_BIN_EXE_rancher-gen"));
    init.args(["init", "-", "--from", "shop-1", "--from", "shop-2"]);
    let text =
        init.env("PATH", format!("{}:/usr/bin:/bin", project.0.path().display())).output().unwrap().stdout;
    let text = String::from_utf8(text).unwrap();
    let topology = load(&text).unwrap();
    let nodes = topology
        .nodes
        .iter()
        .map(|own| format!("{} {} {:?} {:?}", own.name, own.address, own.public, own.ssh));
    assert_eq!(
        nodes.collect::<Vec<_>>(),
        [
            r#"shop-1 10.0.0.1 [203.0.113.1, 2001:db8::1] Some("shop-1")"#,
            r#"shop-2 10.0.0.2 [203.0.113.2] Some("shop-2")"#
        ]
    );
    assert_eq!(
        (topology.name.as_str(), topology.pools.len(), *topology.pools[0].ssh_port),
        ("shop", 1, 2222)
    );
    has(&text, "On shop-1, it will close 111/tcp (rpcbind)");
    assert_eq!(findings(&text), "");
    let with_services = text.edited("# services", "services").replace("\n#   ", "\n  ");
    assert_eq!(load(&with_services).unwrap().domains().len(), 1);
    assert!(
        validate(&with_services).findings.iter().all(|own| own.id == "single-instance"),
        "{}",
        findings(&with_services)
    );
}

#[test]
fn init_warns_of_passwords_the_clock_and_updates() {
    let project = Project::new("");
    let answers = [
        (
            "ssh",
            "case \" $* \" in *\" -G \"*) exec echo 'hostname 203.0.113.1' ;; esac\nfor last; do :; done\nexec sh -c \"$last\"",
        ),
        ("id", "echo 0"),
        ("docker", "[ $1 != version ] || echo 29.0.0"),
        ("ip", "[ $1 != -o ] || echo '2: eth0 inet 203.0.113.1/32'"),
        ("systemd-detect-virt", "false"),
        ("sshd", "echo PasswordAuthentication $NEGLECTED; echo KbdInteractiveAuthentication no"),
        ("timedatectl", "[ $NEGLECTED = no ] || echo NTPSynchronized=no"),
        (
            "apt-get",
            "[ $NEGLECTED = no ] || echo 'Inst libssl3 [1] (2 Debian-Security:13/stable-security [amd64])'",
        ),
        (
            "apt-cache",
            r"printf '%s\n' ' 500 mirror Packages' '     release a=stable-security' libssl3: '  Candidate: 2' '     2 500' '        500 mirror Packages'",
        ),
    ];
    for (program, script) in answers {
        project.write(program, &format!("#!/bin/sh\n{script}\n"));
        std::fs::set_permissions(project.0.path().join(program), std::fs::Permissions::from_mode(0o755))
            .unwrap();
    }
    let warnings = |neglected: &str| {
        let mut init = std::process::Command::new(env!("CARGO_BIN_EXE_rancher-gen"));
        init.args(["init", "-", "--from", "shop-1"]).env("NEGLECTED", neglected);
        let output =
            init.env("PATH", format!("{}:/usr/bin:/bin", project.0.path().display())).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stderr).unwrap()
    };
    assert_eq!(warnings("no"), "");
    let printed = warnings("yes");
    has(&printed, "warning: shop-1: sshd accepts passwords");
    has(&printed, "warning: shop-1: the clock is not synchronised");
    has(&printed, "security update: 1, such as libssl3");
}
