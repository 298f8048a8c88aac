//! Files as people write them with the habits of Compose and Kamal: the first run has the corrected line.

use rancher_topology::fix::Editor;
use rancher_topology::validate::{mend, validate_in};
use rancher_topology::{Diagnostic, Topology, validate};

use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::examples::topology;

const POOL: &str = "os: debian-13, engine: docker-29";
const ADMINS: &str = "endpoints: {admins: {addresses: 198.51.100.0/24, traffic-to: 'app:22'}}";

fn with_pool(keys: &str) -> String {
    format!("name: shop\nnodes:\n  app: {{{POOL}, {keys}}}\n{ADMINS}\n")
}

fn with_services(services: &str) -> String {
    format!("{}services:\n  {services}\n", with_pool("hosts: {app-1: 10.0.0.2}"))
}

fn only_finding(text: &str) -> Diagnostic {
    let mut findings = validate(text).findings;
    assert_eq!(findings.len(), 1, "{text}{findings:#?}");
    findings.remove(0)
}

#[test]
fn a_clear_form_is_accepted() {
    for text in [
        with_services("web: {image: 'ghcr.io/a/web:1.0.0'}")
            + "registries: {ghcr.io: {user: {secret: ROBOT}, password: {secret: TOKEN}}}",
        with_pool(
            "hosts: {a: 10.0.0.2/24, b: {address: 10.0.0.3/24, public: [203.0.113.17/32, '2001:db8::1/64']}}",
        ),
        with_services(
            "web: {image: 'web:1.0.0', files: {/database.yml: 'password: <%= ENV[\"DB_PASSWORD\"] %>'}}",
        ),
        with_services("report: {image: 'report:1.0.0', schedule: Daily}"),
        with_services("worker: {image: 'worker:1.0.0', scale: 2}"),
        with_services(
            "forum: {image: 'forum:1.0.0', domain: forum.example.com, listen: 4567, health: /ping}",
        ),
        with_services("web: {image: 'web:1.0.0', traffic-to: cache}\n  cache: {image: 'memcached:1.6.39'}"),
    ] {
        assert_eq!(validate(&text).findings, [], "{text}");
    }
    let six =
        topology(&with_pool("ssh-port: 2222, hosts: {a: {address: 10.0.0.2, ssh: 'deploy@[2001:db8::1]'}}"));
    assert_eq!(six.ssh_destination(six.node_ids().next().unwrap()), "ssh://deploy@[2001:db8::1]:2222");
}

#[test]
fn the_address_for_outside_clients_hides_no_closed_port() {
    for address in ["SERVERURL: 10.0.0.2", "SERVER_URL: 'http://10.0.0.2:81'"] {
        let text = with_services(&format!(
            "game: {{image: 'game:1.0.0', publish: '81:81', environment: {{{address}}}}}"
        ));
        assert_eq!(only_finding(&text).id, "publish-closed");
    }
}

#[test]
fn a_site_without_a_port_blames_no_key_of_its_proxy() {
    for (port, message) in [("", "has a domain, but no port"), (", listen: http", "is not a port")] {
        let text = with_services(&format!("web: {{image: 'web:1.0.0', domain: shop.example.com{port}}}"))
            + "load-balancers: {sites: {behind: admins}}";
        assert_says(&only_finding(&text).message, message);
    }
}

#[test]
fn a_wrong_volume_hides_no_bypass_of_a_site() {
    let text = with_services(
        "web: {image: 'web:1.0.0', domain: shop.example.com, listen: 80, health: /up, clients: admins, volumes: './a:/a'}",
    );
    let findings = validate(&text.edited("'app:22'", "['app:22', web]")).findings;
    assert_eq!(findings.iter().map(|finding| finding.id).collect::<Vec<_>>(), ["site-bypassed", "volume"]);
}

#[test]
fn one_cause_has_one_finding_whose_edit_ends_it() {
    let subnets = "network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}, b: {cidr: 10.0.2.0/24}}}\n";
    let site = "image: 'web:1.0.0', domain: shop.example.com";
    for (text, help) in [
        (with_pool("address: 203.0.113.17"), "`hosts: {app-1: 203.0.113.17}`"),
        (with_pool("hosts: [10.0.0.2, 10.0.0.3]"), "`hosts: {app-1: 10.0.0.2, app-2: 10.0.0.3}`"),
        (
            with_pool("hosts: {box: root@203.0.113.50}"),
            "`box: {address: 203.0.113.50, ssh: root@203.0.113.50}`",
        ),
        (format!("name: shop\nnodes:\n  - 10.0.0.2\n{ADMINS}\n"), "`nodes: {app: {os: debian-13"),
        (
            with_pool("count: 2, first-address: 10.0.1.10") + subnets,
            "`first-address: {a: 10.0.1.10, b: 10.0.2.10}`",
        ),
        (with_pool("hosts: {a: 10.0.0.2}").edited("'app:22'", "ssh"), "`app:22`"),
        (with_services(&format!("web: {{{site}, port: 2368, health: /up}}")), "`listen`"),
        (with_services("db: {image: 'db:1.0.0', port: '127.0.0.1:81:80'}"), "`publish: \"127.0.0.1:81:80\"`"),
        (
            with_services(
                "web: {image: 'web:1.0.0', aliases: {console: 'app exec -i --reuse \"bin/rails c\"', logs: app logs}}",
            ),
            "`commands: {console: bin/rails c}`. `commands` takes only",
        ),
        (
            with_services(
                "web: {image: 'web:1.0.0', aliases: {up: deploy -d test, sh: 'app exec \"sh\" -r job'}}",
            ),
            "remove the key. `commands` takes only",
        ),
        (with_services(&format!("web: {{{site}, listen: 80, health: /up, scale: 2}}")), "`scale: 1`"),
        (
            with_services(&format!("web: {{{site}, publish: ['127.0.0.1:2222:22', '127.0.0.1:81:81']}}")),
            "`listen: [81, 22]`",
        ),
        (
            with_services("web: {image: 'web:1.0.0', env: {clear: {A: b}, secret: [KEY, 'PASS:DB']}}"),
            "`environment: {A: b, KEY: {secret: KEY}, PASS: {secret: DB}}`",
        ),
        (with_pool("hosts: {a: 203.0.113.1, b: 203.0.113.2}") + "network: wireguard", "`mesh: wireguard`"),
        (
            with_pool("hosts: {a: 203.0.113.1, b: 203.0.113.2}") + "network: {mesh: wireguard}",
            "`mesh: wireguard`",
        ),
        (
            with_pool("hosts: {a: 10.0.0.2}") + "network: {name: lan, cidr: 10.0.0.0/24}",
            "{main: {cidr: 10.0.0.0/24}}",
        ),
        (with_pool("hosts: {a: {private: 10.0.0.2, public: 203.0.113.1}}"), "`address`"),
        (with_pool("hosts: {a: 10.0.0.2}").edited("docker-29", "docker"), "`engine: docker-29`"),
        (with_services(&format!("web: {{{site}, listen: 80, health: {{path: /ping}}}}")), "/ping"),
        (
            with_services(&format!("web: {{{site}, listen: 80, health: /up, allow: admins}}")),
            "`clients: [admins]`",
        ),
        (
            with_services("web: {image: 'web:1.0.0', resources: {memory: 2G, cpus: 1}}"),
            "`mem-limit: 2G` and `cpus: 1`",
        ),
        (with_services("web: {image: 'web:1.0.0', resources: {limits: {memory: 2G}}}"), "`mem-limit: 2G`"),
        (with_services("web: {image: 'web:1.0.0', nodes: all}"), "`placement: [app]`"),
        (with_services("tidy: {image: 'web:1.0.0', every: 5m}"), "*/5 * * * *"),
        (
            with_services(
                "web: {image: 'web:1.0.0', proxy: {host: a.example.com, ssl: true, app_port: 3000}}",
            ),
            "`domain: [a.example.com]` and `listen: 3000`",
        ),
        (with_services("web: {image: 'web:1.0.0', host: app-1}"), "`placement`"),
        (with_services("web: {image: 'web:1.0.0', on: [app]}"), "`placement`"),
        (
            with_services("web: {image: 'web:1.0.0', files: ['web.ini:/etc/web.ini:ro']}"),
            "source: web.ini}]`",
        ),
        (with_services("web: {image: 'web:1.0.0', files: {./web.ini: /etc/web.ini}}"), "source: web.ini}]`"),
        (with_services("web: {image: 'web:1.0.0', volumes: './data:/data'}"), "`web-data:/data`"),
        (
            with_services("web: {image: 'web:1.0.0', domain: 'https://shop.example.com/', listen: 80}"),
            "`shop.example.com`",
        ),
        (
            with_services(
                "a: {image: 'a:1.0.0', environment: {CACHE_HOST: b}}\n  b: {image: 'memcached:1.6.39'}",
            ),
            "b:11211",
        ),
    ] {
        assert_one_edit_ends(&text, help);
    }
}

#[track_caller]
fn assert_one_edit_ends(text: &str, help: &str) {
    let finding = only_finding(text);
    assert_says(finding.help.as_ref().unwrap(), help);
    let fixed = Editor::new(text).unwrap().apply(&[&finding.fix.unwrap()]).unwrap();
    assert_eq!(validate(&fixed).findings, [], "{fixed}");
}

#[test]
fn a_guessed_key_keeps_its_value() {
    let site = "image: 'web:1.0.0', domain: shop.example.com, listen: 80";
    for (keys, help) in [
        ("health: {path: /ready, port: 80}", "{port: 80, path: \"/ready\"}"),
        ("health: /up, traffic-from: admins", "`clients: [admins]`"),
        ("health: /up, tls: false", "`https: false`"),
        ("health: /up, host: 10.0.0.2", "`placement: [app-1]`"),
        ("health: /up, deploy: {mode: global}", "`placement: [app]`"),
        ("health: /up, mode: global", "`placement: [app]`"),
        ("health: /up, deploy: {placement: {constraints: [node.hostname == app-1]}}", "`placement: app-1`"),
        ("health: /up, count: 1", "`scale`"),
        ("health: /up, resources: {cpu: 2}", "`cpus: 2`"),
        ("health: /up, volumes: {data: /data}", "data:/data"),
    ] {
        assert_one_edit_ends(&with_services(&format!("web: {{{site}, {keys}}}")), help);
    }
    assert_one_edit_ends(&with_services("web: {image: 'web:${TAG:-1.2.3}'}"), "web:1.2.3");
    let registry = "registry: {server: ghcr.io, username: ann, password: [TOKEN]}";
    assert_one_edit_ends(
        &(with_services("web: {image: 'ghcr.io/a/web:1.0.0'}") + registry),
        "{user: ann, password: {secret: TOKEN}}",
    );
    let apart = "services:
  web: {image: 'web:1.0.0', placement: a, depends_on: [cache]}
  cache: {image: 'memcached:1.6.39', placement: b, listen: 11211}";
    let fixed = mend(&(with_pool("hosts: {a: 10.0.0.2, b: 10.0.0.3}") + apart)).text;
    assert_says(&fixed, "requires: [cache], traffic-to: [cache:11211]");
    let shared =
        apart.edited("web: {", "web: &web {") + "\n  near: {<<: *web, placement: b}\n  far: {<<: *web}";
    assert_says(&mend(&(with_pool("hosts: {a: 10.0.0.2, b: 10.0.0.3}") + &shared)).text, "after: [cache]");
}

#[test]
fn a_help_says_how_to_keep_a_template() {
    for (text, help) in [
        (with_pool("hosts: {a: '<%= ENV[\"HOST\"] %>'}"), "`erb "),
        (with_pool("hosts: {a: <%= ENV[\"HOST\"] %>}"), "`erb "),
        (with_pool("hosts: {a: '${HOST}'}"), "`envsubst '$HOST' <TEMPLATE >NEW_FILE`"),
        (with_services("web: {image: 'web:1.0.0', environment: {MODE: '${MODE}'}}"), "`envsubst '$MODE'"),
    ] {
        assert_says(&only_finding(&text).help.unwrap(), help);
    }
    let secret = with_services("web: {image: 'web:1.0.0', environment: {PASSWORD: '${PASSWORD}'}}");
    assert!(!only_finding(&secret).help.unwrap().contains("envsubst"));
    let findings = validate(&(with_pool("hosts: {a: 10.0.0.2}") + "alerts: {webhook: '${HOOK}'}")).findings;
    assert!(!findings.is_empty() && !format!("{findings:?}").contains("envsubst"), "{findings:?}");
}

#[test]
fn public_addresses_are_reported_beside_other_mistakes() {
    let text = with_pool("hosts: {a: 203.0.113.1, b: 203.0.113.2}")
        + "services:\n  web: {image: 'web:1.0.0', placement: a, traffic-to: api}\n  api: {image: 'api:1.0.0', placement: b, listen: 80}";
    for (right, wrong) in [
        ("'app:22'", "'*:22'"),
        ("engine: docker-29, ", ""),
        ("  api: ", "accessories:\n  api: "),
        ("placement: b", "nodeSelector: b"),
        ("listen: 80", "listen: 80, secrets: {PASSWORD: db-password}"),
    ] {
        let findings = validate(&text.replace(right, wrong)).findings;
        assert!(findings.iter().any(|finding| finding.id == "public-node-traffic"), "{wrong}: {findings:#?}");
    }
}

#[test]
fn a_choice_is_asked_with_the_values_of_the_file() {
    let two_pools = format!(
        "name: shop\nnodes: {{a: {{{POOL}, hosts: {{a-1: 10.0.0.2}}}}, b: {{{POOL}, hosts: {{b-1: 10.0.0.3}}}}}}\n"
    );
    for (text, help) in [
        (with_pool("hosts: {box: shop.example.com}"), "`box: {address: ADDRESS, ssh: shop.example.com}`"),
        (with_pool("hosts: {a: {address: 10.0.0.2, public: shop.example.com}}"), "`ssh: shop.example.com`"),
        (with_pool("hosts: {a: {address: 10.0.0.2, public: '2001:db8::/64'}}"), "`2001:db8::1`"),
        (with_pool("hosts: {a: 10.0.0.2}").edited("'app:22'", "app"), "`app:22`"),
        (
            with_services("game: {image: 'game:1.0.0', publish: '2456:2456/udp'}"),
            "traffic-to: \"game:2456/udp\"",
        ),
        (
            with_services("web: {image: 'web:1.0.0', volumes: './public:/html:ro'}"),
            "`files: [{path: \"/html\", source: public}]`",
        ),
        (
            with_services(
                "web: {image: 'web:1.0.0', domain: a.example.com, listen: 80, health: /up, basic-auth: {bob: {secret: BOB}, ann: $PW}}",
            ),
            "`ann: {secret: ",
        ),
        (with_pool("hosts: {a: {address: shop.example.com}}"), "the IPv4 address of the server"),
        (
            with_services("web: {image: 'ghcr.io/a/web:1.0.0'}")
                + "registries: {ghcr.io: {username: [U], password: {secret: P}}}",
            "`user: {secret: U}`",
        ),
        (with_services("web: {build: ., image: '127.0.0.1:5555/shop/web'}"), "`image: web`"),
        (
            with_services("web: {build: {args: {RUBY: '<%= File.read(\".ruby-version\") %>'}}}"),
            "the value itself",
        ),
        (
            with_services(
                "web: {image: 'web:1.0.0', environment: {UPSTREAM: '<%= ENV.fetch(\"TOKEN\", \"x\") %>'}}",
            ),
            "{secret: TOKEN}",
        ),
        (
            with_services(
                "web: {image: 'web:1.0.0', domain: a.example.com, listen: 80, health: /up, basic-auth: {user: ann, pass: x}}",
            ),
            "{USER: {secret: ",
        ),
        (with_services("web: {image: 'web:1.0.0', health: image, every: 5m}"), "`interval`"),
        (
            with_services(
                "web: &web {image: 'web:1.0.0', domain: a.example.com, listen: 80, health: /up}\n  api: {<<: *web, path_prefix: /api}",
            ),
            "`domain: a.example.com/api`",
        ),
        (with_services("job: {image: 'job:1.0.0', schedule: every night}"), "`daily`"),
        (
            with_services("web: {image: 'web:1.0.0', domain: 'a.example.com, b.example.com', listen: 80}"),
            "`[a.example.com, b.example.com]`",
        ),
        (
            two_pools + "endpoints: {admins: {addresses: internet, traffic-to: ['a:22', 'b:22']}}",
            "`allow: {world-open: REASON}`",
        ),
    ] {
        assert_says(&only_finding(&text).help.unwrap(), help);
    }
}

#[test]
fn the_first_run_has_all_that_a_service_needs_and_each_thing_once() {
    for (keys, expected) in [
        (
            "volumes: 'data:/data', backup: true",
            &["the section `backups`", "needs `copy`", "not a schedule"][..],
        ),
        ("node: app-1, environment: {A: {secret: a-b}}", &["unknown key `node`", "the name of a secret"]),
        ("volumes: 'data:/data', backup: daily, restart: sometimes", &["the section `backups`"]),
        ("publish: 81:81, public: true, health: {command: alive}", &["no rule allows"]),
        ("env: {PASSWORD: $PASSWORD}", &["stays literal"]),
    ] {
        let findings = validate(&with_services(&format!("web: {{image: 'web:1.0.0', {keys}}}"))).findings;
        for part in expected {
            let count = findings.iter().filter(|finding| finding.message.contains(part)).count();
            assert_eq!(count, 1, "{part}: {findings:#?}");
        }
    }
}

#[test]
fn an_error_in_one_service_hides_nothing_of_another() {
    let servers = with_pool("hosts: [10.0.0.2, 10.0.0.3]");
    for wrong in ["restart: sometimes", "memory: lots", "backups: {every: 7h}", "volumes: './data:/data'"] {
        for (keys, expected) in [
            ("volumes: 'data:/data', backup: {at: '03:00'}", "`copy: running` avoids the stop"),
            ("environment: {URL: 'http://search:7700'}", "`listen: PORT` in `search`"),
        ] {
            let text = format!(
                "{servers}services:
  web: {{image: 'web:1.0.0', placement: app-1, {keys}}}
  search: {{image: 'search:1.0.0', placement: app-2, {wrong}}}"
            );
            let helps: String =
                validate(&text).findings.into_iter().filter_map(|finding| finding.help).collect();
            assert_eq!(helps.matches(expected).count(), 1, "{text}\n{helps}");
        }
    }
}

#[test]
fn the_missing_rule_for_ssh_comes_with_the_first_errors() {
    let text = with_services("web: {image: 'web:1.0.0', restart: sometimes}").replace(ADMINS, "");
    let findings = validate(&text).findings;
    assert_eq!(
        findings.iter().map(|finding| finding.id).collect::<Vec<_>>(),
        ["administrators-blocked", "unknown-word"]
    );
    assert_eq!(findings[0].help, only_finding(&text.edited("sometimes", "always")).help);
}

#[test]
fn an_environment_overrides_shared_blocks() {
    let shared = with_pool("hosts: {app-1: 10.0.0.2}")
        + "x-image: &image 'shop:1.0.0'
x-base: &base {image: *image, environment: &variables {HOST: live, LEVEL: info}}
x-app: &app {<<: *base, command: serve}
services:
  web: {<<: *app}
  worker: {<<: *base}
  other: {image: 'other:1.0.0', environment: *variables}
";
    let summary = |overrides: &str| {
        let report =
            validate_in(&format!("{shared}environments: {{staging: {overrides}}}"), Some("staging"), None);
        let ids = report
            .findings
            .iter()
            .map(|finding| finding.id.to_owned())
            .filter(|id| id != "mixed-image-versions");
        let services = report.topology.iter().flat_map(|topology| &topology.services);
        let texts = services
            .map(|service| format!("{} {:?}", service.image().unwrap_or_default(), service.environment));
        let has = |text: String| {
            format!(
                "{}{}",
                u8::from(text.contains("2.0.0")),
                u8::from(text.contains("test") && text.contains("info"))
            )
        };
        texts.map(has).chain(ids).collect::<Vec<_>>().join(" ")
    };
    // For each service: whether it has the new image, and the new host beside the shared level.
    for (overrides, expected) in [
        ("{x-image: 'shop:2.0.0'}", "10 10 00"),
        ("{x-base: {environment: {HOST: test}}}", "01 01 01"),
        ("{x-app: {environment: {HOST: test}}}", "01 00 00"),
        ("{x-app: {<<: *app, image: 'shop:2.0.0'}}", "10 00 00"),
        (
            "{x-base: {environment: {HOST: test}}, x-app: {image: 'shop:2.0.0', environment: *variables}}",
            "11 01 01",
        ),
        ("{x-base: {environment: ~}, x-image: 'shop:2.0.0'}", "10 10 00"),
        ("{services: {web: {x-app: {image: 'shop:2.0.0'}}}}", "00 00 00 no-effect"),
        ("{x-ap: {image: 'shop:2.0.0'}}", "00 00 00 no-effect"),
        ("{x-own: &own 'shop:2.0.0', services: {web: {image: *own}}}", "10 00 00"),
    ] {
        assert_eq!(summary(overrides), expected, "{overrides}");
    }
}

const COMPOSE: &str = "\
version: '3.8'
services:
  web:
    image: shop:1.4.2
    restart: always
    pull_policy: always
    ports:
      - 127.0.0.1:8080:8000
    environment:
      SEARCH_URL: http://search:7700
    depends_on:
      cache:
        condition: service_started
      migrate:
        condition: service_completed_successfully
      search:
        condition: service_healthy
    healthcheck:
      test:
        - CMD
        - /app/check
      retries: 5
      start_period: 1m
    deploy:
      resources:
        limits: {memory: 512m, cpus: '0.5'}
  worker: {image: 'shop:1.4.2', restart: always, depends_on: [cache], healthcheck: {test: /app/alive.sh}}
  migrate:
    image: shop:1.4.2
    command: [migrate]
  cache:
    image: memcached:1.6.39
    restart: always
  search:
    image: search:1.9.0
    restart: always
    volumes: [index:/index]
volumes:
  index:
";

#[test]
fn pasted_services_mean_the_same_after_one_fix_as_after_an_import() {
    let mended = mend(&format!("{}{COMPOSE}", with_pool("hosts: {app-1: 10.0.0.2}")));
    assert_eq!(mended.report.findings, [], "{}", mended.text);

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("compose.yaml");
    std::fs::write(&file, COMPOSE).unwrap();
    let mut options = rancher_gen::import::Options::default();
    options.paths.push(file.display().to_string());
    let imported = rancher_gen::import::import(&options).unwrap();

    let meaning = |topology: Topology| -> Vec<String> {
        let describe = |service: &rancher_topology::topology::Service| {
            let servers: Vec<_> =
                service.traffic_to.iter().map(|traffic| (&traffic.word, traffic.ports)).collect();
            let shown =
                (&service.after, service.is_job(), &service.publish, &*service.listen, &service.health);
            format!(
                "{} {servers:?} {shown:?} {:?}",
                service.name,
                (service.options.mem_limit, service.options.cpus)
            )
        };
        topology.services.iter().map(describe).collect()
    };
    assert_eq!(meaning(mended.report.topology.unwrap()), meaning(imported.report.topology.unwrap()));
    assert_says(&mended.text, "traffic-to: [search:7700, cache:11211]");
}

#[test]
fn the_fix_of_a_dependency_guesses_only_what_is_harmless() {
    let client =
        |port| format!("{{image: 'a:1.0.0', depends_on: [api], environment: {{URL: 'http://api:{port}'}}}}");
    let fixed = |services: String| mend(&with_services(&services)).text;
    let both = fixed(format!("a: {}\n  b: {}\n  api: {{image: 'api:1.0.0'}}", client(9000), client(9001)));
    assert_says(&both, "listen: [9000, 9001]");
    for public in ["domain: api.example.com", "network: host"] {
        assert!(
            !fixed(format!("a: {}\n  api: {{image: 'api:1.0.0', {public}}}", client(9000)))
                .contains("listen")
        );
    }
    let shared = fixed(format!(
        "a: &a {}\n  b: {{<<: *a}}\n  api: {{image: 'api:1.0.0', command: &test [CMD, check]}}\n  c: {{image: 'c:1.0.0', healthcheck: {{test: *test}}}}",
        client(9000)
    ));
    assert_says(&shared, "{test: *test}");
}

#[test]
fn import_takes_any_generated_value_of_the_env_file_for_a_secret() {
    let folder = tempfile::tempdir().unwrap();
    let values = [
        ("FIRST", "p4Wn8sLq2ZxT6vBk", true),
        ("SECOND_USER", "9f86d081884c7d659a2feaa0c55ad015", true),
        ("THIRD", "3f2b8c1e-7a4d-4e9b-b6c2-d81f5a0e3c47", true),
        ("FOURTH", "qTzXmKbRvNcWjHsLpDgF", true),
        ("REGION", "shop-v2-production-eu1-db3", false),
        ("TITLE", "TheLittleCornerShop", false),
        ("TAG", "4e1243bd22c66e76c2ba9eddc1f91394e57f9f83", false),
    ];
    let lines: Vec<String> = values.iter().map(|(name, value, _)| format!("{name}={value}")).collect();
    std::fs::write(folder.path().join(".env"), lines.join("\n")).unwrap();
    let service = "{image: 'shop:${TAG}', command: [serve, '--with=${THIRD}'], environment: {A: 'admin:${FIRST}', B_USER: '${SECOND_USER}', C: '${FOURTH}', D: '${REGION}', E: '${TITLE}'}}";
    std::fs::write(folder.path().join("compose.yaml"), format!("services: {{web: {service}}}")).unwrap();
    let mut options = rancher_gen::import::Options::default();
    options.paths.push(folder.path().join("compose.yaml").display().to_string());
    let imported = rancher_gen::import::import(&options).unwrap();
    for (name, value, is_secret) in values {
        assert_eq!(imported.text.contains(value), !is_secret, "{name}\n{}", imported.text);
        assert_eq!(imported.secrets_file.as_ref().unwrap().contains(value), is_secret, "{name}");
    }
}

#[test]
fn a_help_repeats_what_the_user_meant() {
    for (keys, expected) in [
        ("volumes: 'data:/data', backup: {schedule: daily, to: 's3://own', keep: 30}", "s3://own"),
        ("volumes: 'data:/data', backup: {schedule: daily, to: 's3://own', keep: 30}", "{keep: 30d}"),
        ("environment: {KEY: {secret: django-key}}", "`DJANGO_KEY`"),
        ("websockets: true", "by default"),
        ("health: check --quick", "{probe: {command: "),
        ("secrets: {DB_PASSWORD: hunter2}", "DB_PASSWORD: {secret: DB_PASSWORD}"),
        ("publish: '53:53/udp'", "your own machines"),
        ("environment: {NAME: '{{ node.name }}'}", "${{ node }}"),
        ("domain: a.example.com, listen: 80, traffic-to: 'web:7800'", "add 7800 to `listen`"),
        ("domain: a.example.com, listen: 80, basic-auth: {ann: x}", "PASSWORD_A_EXAMPLE_COM"),
    ] {
        let findings = validate(&with_services(&format!("web: {{image: 'web:1.0.0', {keys}}}"))).findings;
        assert_says(&findings.into_iter().filter_map(|finding| finding.help).collect::<String>(), expected);
    }
}

#[test]
fn neither_a_shared_block_nor_a_role_hides_a_conflict() {
    let site = "image: 'web:1.0.0', domain: a.example.com, listen: 80, scale: 2";
    let second_pool = format!("  data: {{{POOL}, hosts: {{b: 10.0.0.3}}}}\nendpoints");
    for text in [
        format!("x-app: &app {{env-file: .env}}\n{}", with_services(&format!("web: {{<<: *app, {site}}}"))),
        with_services(&format!("web: {{role: app, {site}}}")).edited("endpoints", &second_pool),
    ] {
        assert!(validate(&text).findings.iter().any(|finding| finding.id == "port-conflict"), "{text}");
    }
}
