//! `import` of Kamal's `deploy.yml`. tests/machines/trial/kamal.rs switches a server.

use std::fs;

use proptest::prelude::*;
use rancher_gen::import::{Imported, Options, import};
use rancher_topology::prelude::{Severity, validate};

use crate::support::arbitrary::broken::broken;
use crate::support::cli::{assert_says, rancher_gen, rancher_gen_fed};
use crate::support::edit::Edit as _;

const BASE: &str = "service: shop
image: ann/shop
servers: {web: {hosts: [203.0.113.17]}}
proxy: {ssl: true, host: shop.example.com}
registry: {username: ann, password: [TOKEN]}
builder: {arch: amd64}
accessories:
  db: {image: 'postgres:17.6', role: web, directories: ['data:/var/lib/postgresql/data'], env: {secret: [POSTGRES_PASSWORD]}}
";

fn import_files(texts: &[&str]) -> Result<Imported, String> {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir(folder.path().join("config")).unwrap();
    let mut options = Options::default();
    folder.path().clone_into(&mut options.folder);
    for (name, text) in ["config/deploy.yml", "config/deploy.live.yml"].iter().zip(texts) {
        fs::write(folder.path().join(name), text).unwrap();
        options.paths.push(folder.path().join(name).display().to_string());
    }
    import(&options).map_err(|error| error.to_string())
}

/// Imports the base with the keys of a destination.
#[track_caller]
fn with(keys: &str) -> Imported {
    import_files(&[BASE, keys]).expect(keys)
}

fn remarks(imported: &Imported, heading: &str) -> String {
    let found = imported.remarks.iter().find(|(title, _)| title.starts_with(heading));
    found.map_or_default(|(_, lines)| lines.join("\n"))
}

#[test]
fn each_key_keeps_its_meaning() {
    for (keys, expected) in [
        ("{}", "volumes: /root/shop-db/data:/var/lib/postgresql/data"),
        ("{}", "aliases: shop-db"),
        ("{servers: {web: [ann@203.0.113.17]}}", "/home/ann/shop-db/data:"),
        ("{servers: {web: {options: {network: shared}}}}", "network: [default, shared]"),
        ("{servers: {web: {options: {network: shared}}}}", "with Docker's defaults"),
        ("{servers: {job: {hosts: [203.0.113.17], options: {network: host}}}}", "network: host"),
        ("{accessories: {db: {options: {network: host}}}}", "network: host"),
        ("{image: ghcr.io/ann/shop}", "image: ghcr.io/ann/shop"),
        ("{volumes: ['$PWD:/a', '../b:/b']}", "[/root:/a, /b:/b]"),
        ("{builder: {context: 'https://example.com/a.git'}}", "https://example.com/a.git"),
        ("env:\n  A: :info\n  B: 12:30", r#"{A: info, B: "45000"}"#),
        ("{proxy: null, servers: {api: {hosts: [203.0.113.18], proxy: true}}}", "api-proxy:"),
        ("{}", "image: docker.io/ann/shop"),
        ("{}", "health: {probe: {http: {port: 80, path: /up}}, timeout: 5s}"),
        ("{}", "traffic-to: db:5432/tcp"),
        ("{ssh: {user: app, port: 2222}}", "ssh://app@203.0.113.17:2222"),
        ("{ssh: {port: 2222}}", "traffic-to: servers:2222/tcp"),
        ("{ssh: {user: app}, accessories: {db: {service: pg}}}", "/home/app/pg/data:"),
        ("{volumes: ['./up:/up', 'store:/store']}", "[/root/up:/up, store:/store]"),
        ("{env: {A: yes, B: 3.10, C: '3.10'}}", r#"{A: "true", B: "3.1", C: "3.10"}"#),
        ("{env: {A: '${{ node }}'}}", "$${{ node }}"),
        ("{env: {clear: {A: a, B: b}}, servers: {web: {env: {clear: {B: c}, secret: [A]}}}}", "{A: a, B: c}"),
        ("{env: {secret: ['PASSWORD:MAIN']}}", "PASSWORD: {secret: MAIN}"),
        ("{servers: {job: {hosts: [203.0.113.17], cmd: 'work -q \"a b\"'}}}", "stop-grace-period: 30s"),
        ("{servers: {web: {options: {memory: 1g}}}}", "mem-limit: 1g"),
        ("{servers: {web: {options: {ulimit: 'nofile=1024:2048'}}}}", "1024:2048"),
        ("{servers: {web: {options: {publish: '4001:4001/udp'}}}}", "traffic-to: web:4001/udp"),
        ("{accessories: {db: {options: {health-cmd: pg_isready, health-retries: 7}}}}", "unhealthy: 7"),
        (
            "{deploy_timeout: 301, servers: {job: {hosts: [203.0.113.17], options: {health-cmd: up}}}}",
            "timeout: 30s, start-period: 301s",
        ),
        ("{proxy: {ssl: false}}", "https: false"),
        (
            "{proxy: {ssl: false, run: {http_port: 8080}}, servers: {job: [203.0.113.18]}}",
            "{listen: 8080/http}",
        ),
        ("{proxy: {ssl: false, run: {http_port: 8080, https_port: 8443}}}", "{listen: 8080/http}"),
        ("{proxy: {ssl: false, host: null, run: {http_port: 8080}}}", "{listen: 8080/http, forward:"),
        (
            "{proxy: {host: 'a.example.com,b.example.com', path_prefix: /api}}",
            "[a.example.com/api, b.example.com/api] strip-path: true",
        ),
        ("{proxy: {response_timeout: 120, buffering: {requests: false}}}", "idle-timeout: 120s"),
        ("{proxy: null}", "{listen: 80/http, forward: 18080/http}"),
        (
            "{registry: {server: registry.example.com/team, username: [ROBOT]}}",
            r#"registry.example.com: {user: "${{ secret ROBOT }}""#,
        ),
        ("{registry: {server: 'localhost:5555'}}", "web: build:"),
        ("{builder: {context: app, dockerfile: app/Web.docker}}", "{context: app, dockerfile: Web.docker}"),
        ("{builder: {context: app}}", "../Dockerfile"),
        (
            "{builder: {cache: {type: registry, options: mode=max}}}",
            "ref=docker.io/ann/shop-build-cache,mode=max",
        ),
        ("{aliases: {sql: \"accessory exec db -i 'psql shop'\"}}", "commands: {sql: [psql, shop]}"),
    ] {
        let imported = with(keys);
        assert_says(&imported.text, expected);
        assert_eq!(remarks(&imported, "Not"), "", "{keys}");
    }
}

#[test]
fn no_key_vanishes() {
    for section in [
        "",
        "ssh",
        "proxy",
        "proxy healthcheck",
        "proxy run",
        "registry",
        "builder",
        "boot",
        "logging",
        "servers web",
        "servers web options",
        "servers web proxy",
        "accessories db",
        "accessories db env",
        "accessories db options",
    ] {
        let keys = section
            .split_whitespace()
            .rfold("{novelty: 1}".to_owned(), |inner, key| format!("{{{key}: {inner}}}"));
        let left_out = remarks(&with(&keys), "Not");
        assert!(
            left_out.contains("deploy.live.yml:1:") && left_out.contains("novelty"),
            "{keys}: {left_out}"
        );
    }
}

#[test]
fn a_difference_is_named() {
    for (keys, heading, expected) in [
        ("{}", "To", "uncommitted"),
        ("{servers: {job: [203.0.113.17]}}", "To", "no longer wait for the primary"),
        (
            "{deploy_timeout: 301, servers: {job: [203.0.113.17]}}",
            "To",
            "`job` needs `health: {probe: image, start-period: 301s}`",
        ),
        (
            "{deploy_timeout: 301, servers: {job: {hosts: [203.0.113.17], options: {health-start-period: 9s}}}}",
            "To",
            "of `job`, in place of `deploy_timeout`",
        ),
        ("{accessories: {db: {options: {pull: always}}}}", "To", "is now `deploy --pull db`"),
        ("{accessories: {db: {options: {pull: never}}}}", "Not", "`options.pull`"),
        ("{servers: {web: {options: {env-file: /srv/app.env}}}}", "To", "into single quotes"),
        ("{registry: {server: 123456789012.dkr.ecr.eu-west-1.amazonaws.com}}", "To", "pass a new TOKEN"),
        ("{}", "To", "--skip-push"),
        (
            "{proxy: {ssl: false, run: {https_port: 8443}}, accessories: {db: {proxy: {ssl: true, host: a.example.com}}}}",
            "Not",
            "use the ports 80 and 443",
        ),
        ("{servers: {web: {proxy: false}}}", "To", "`servers:443`"),
        ("{proxy: {run: {https_port: 8443}}}", "Not", "use the ports 80 and 443"),
        ("{proxy: {run: {bind_ips: [127.0.0.1, 203.0.113.17]}}}", "Not", "It is public"),
        ("{}", "Different", "the server gets WireGuard"),
        ("{}", "Different", "`builder.arch`"),
        ("{}", "Different", "X-Request-ID"),
        (
            "{accessories: {db: {role: null, host: 203.0.113.18, port: 5432}}}",
            "To",
            "`web` has no `traffic-to`",
        ),
        ("{asset_path: /assets}", "Different", "the `assets` of `web` are read-only"),
        ("{accessories: {db: {network: host}}}", "Different", "the host's ports of `db`"),
        ("{proxy: {ssl: false}}", "To", "closes the ports to everyone else"),
        ("{servers: {job: [203.0.113.17]}}", "Different", "in an update of `job`, the old version stops"),
        ("{servers: {web: {proxy: false}}}", "Not", "`proxy`: no role"),
        ("{minimum_version: 2.0.0}", "Not", "`minimum_version`"),
        ("{builder: {cache: {type: gha, options: ghtoken=k3Jx9qLm2v}}}", "Not", "without a token"),
        ("{accessories: {db: {image: 'localhost:5555/shop'}}}", "To", "no local registry"),
        ("{labels: {home: '${HOME}'}}", "To", "in `labels` of `web`"),
        ("{logging: {driver: splunk, options: {splunk-token: k3Jx9qLm2v}}}", "Not", "has a secret"),
        ("{aliases: {sql: 'app exec \"psql postgres://a:k3Jx9qLm2v@db\"'}}", "Not", "has a secret"),
        ("{proxy: {ssl: false}}", "To", "`behind`"),
        ("{servers: {web: [shop.example.com]}}", "To", "--node shop.example.com=ADDRESS"),
        ("{proxy: {buffering: {max_request_body: 1000}}}", "Not", "at any size"),
        ("{aliases: {test: 'app exec -d staging reset'}}", "Not", "the alias `test`"),
    ] {
        assert_says(&remarks(&with(keys), heading), expected);
    }
}

#[test]
fn a_file_that_cannot_be_converted_is_refused() {
    for (keys, expected) in [
        ("env: {A: <%= ENV['A'] %>}", "<(erb -T - "),
        ("{servers: {web: {cmd: 'migrate && serve'}}}", "sh -c"),
        ("{servers: {job: {cmd: work}}}", "`job` has no server"),
        ("{servers: {web: ['-oProxyCommand=x y']}}", "an IPv4 address or a name"),
        ("# <% if false %>\nenv: {DEBUG: 1}\n# <% end %>", "runs no ERB"),
        ("{volumes: ['/srv/$USER:/data']}", "the absolute path"),
        ("{primary_role: app}", "`app` has no server"),
        ("{proxy: null, accessories: {db: {proxy: {host: db.example.com}}}}", "cannot share its proxy"),
        (
            "{servers: {api: {hosts: [203.0.113.18], proxy: {host: a.example.com, run: {publish: false}}}}}",
            "the same ports and addresses",
        ),
        (
            "{proxy: {run: {http_port: 81}}, servers: {api: {hosts: [203.0.113.18], proxy: {host: a.example.com, run: {http_port: 82}}}}}",
            "the same ports and addresses",
        ),
        ("{proxy: {run: {http_port: abc}}}", "is no port"),
        ("{traefik: {args: {}}}", "Kamal 1"),
    ] {
        assert_says(&import_files(&[BASE, keys]).unwrap_err(), expected);
    }
}

#[test]
fn a_password_in_the_text_becomes_a_new_secret() {
    let imported = with("{env: {clear: {POSTGRES_PASSWORD: k3Jx9qLm2v}}, registry: {password: p4Wn8sLq2Z}}");
    for value in ["k3Jx9qLm2v", "p4Wn8sLq2Z"] {
        assert!(!imported.text.contains(value));
        assert_says(imported.secrets_file.as_ref().unwrap(), value);
    }
    assert_eq!(imported.secrets, ["REGISTRY_PASSWORD", "WEB_POSTGRES_PASSWORD"]);
}

#[test]
fn a_variable_of_the_servers_shell_becomes_no_password() {
    let imported =
        with("{env: {clear: {SECRET_KEY_BASE: '${MASTER}', QUEUE_URL: 'amqp://app:${PHRASE}@queue'}}}");
    assert_says(&imported.text, "SECRET_KEY_BASE: {secret: SECRET_KEY_BASE}");
    assert_says(&remarks(&imported, "To"), "Pass its whole value as the secret QUEUE_URL");
    assert!(imported.secrets.is_empty(), "{:?}", imported.secrets_file);
}

#[test]
fn the_project_around_the_file_counts() {
    let folder = tempfile::tempdir().unwrap();
    for name in [
        "config/deploy.yml",
        "config/deploy.staging.yml",
        ".kamal/hooks/pre-deploy",
        ".kamal/hooks/pre-build.sample",
    ] {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, BASE).unwrap();
    }
    assert_says(validate(BASE).findings[0].help.as_ref().unwrap(), "rancher-gen import config/deploy.yml");
    let ran = rancher_gen(folder.path(), &["import", "config/deploy.yml", "--out", "ops/shop.yaml"]);
    assert_says(&ran.err, "Not carried over: the hook .kamal/hooks/pre-deploy:");
    assert_says(&ran.err, "config/deploy.staging.yml was not named");
    assert_says(&fs::read_to_string(folder.path().join("ops/shop.yaml")).unwrap(), "build: \"..\"");

    let piped = |text: &str| rancher_gen_fed(folder.path(), &["import", "-", "--out", "-"], text).out;
    assert_says(&piped(BASE), "domain: shop.example.com");
    assert_eq!(piped(&format!("\u{feff}{}# <%= 1 %>", BASE.replace('\n', "\r\n"))), piped(BASE));
}

#[test]
fn a_path_has_the_tls_of_its_host_and_shortens_no_timeout() {
    let proxy = "{ssl: false, path_prefix: /api, response_timeout: 5}";
    let text = with(&format!("{{servers: {{api: {{hosts: [203.0.113.17], proxy: {proxy}}}}}}}")).text;
    let (_, keys) = text.split_once("\nname:").unwrap();
    assert!(
        keys.contains("shop.example.com/api") && !keys.contains("https") && !keys.contains("idle-timeout"),
        "{keys}"
    );
}

#[test]
fn deployments_on_one_server_keep_their_secrets_data_and_releases_apart() {
    let folder = tempfile::tempdir().unwrap();
    let with_staging = |keys: &str| {
        fs::write(folder.path().join("deploy.yml"), BASE).unwrap();
        fs::write(folder.path().join("staging.yml"), format!("proxy: {{host: test.example.com}}\n{keys}"))
            .unwrap();
        let ran = rancher_gen(
            folder.path(),
            &["import", "deploy.yml", "--with", "test=deploy.yml,staging.yml", "--out", "-"],
        );
        assert!(ran.code == Some(0) && !ran.err.contains("Not carried"), "{}", ran.err);
        ran.out
    };
    let text = with_staging("service: shop-test");
    assert_says(&text, "{secret: TEST_POSTGRES_PASSWORD}} volumes: /root/shop-test-db/data:");
    assert_says(&text, "domain: test.example.com traffic-to: test-db:5432/tcp");
    let topology = validate(&text).topology.unwrap();
    let built: Vec<_> = topology.services.iter().filter(|service| service.build().is_some()).collect();
    assert!(built[0].build() != built[1].build() && built[0].image() != built[1].image(), "{text}");
    assert_eq!(topology.nodes.len(), 1);

    let text = with_staging("");
    assert_says(&text, "test shares the container shop-db");
    assert_eq!(text.matches("/root/shop-db/data").count(), 1, "{text}");
    assert_says(&text, "domain: test.example.com traffic-to: db:5432/tcp");

    assert_says(&with_staging("volumes: ['./shop-db/data:/data']"), "`test-web` writes to the data of `db`");

    let renderer = "servers: {ssr: {hosts: [203.0.113.17], options: {network-alias: pages}}}\nenv: {SSR_URL: 'http://pages:81'}";
    fs::write(folder.path().join("live.yml"), renderer).unwrap();
    fs::write(
        folder.path().join("both.yml"),
        format!("{renderer}\nservice: test\nproxy: {{host: test.example.com}}"),
    )
    .unwrap();
    let words = ["import", "deploy.yml", "live.yml", "--with", "test=deploy.yml,both.yml", "--out", "-"];
    let text = rancher_gen(folder.path(), &words).out;
    assert_eq!(
        [" ssr:81/tcp", "test-ssr:81/tcp"].map(|target| text.replace('[', " ").matches(target).count()),
        [1, 1],
        "{text}"
    );

    let text = with_staging("registry: {server: ghcr.io}\ndrain_timeout: 5");
    assert_says(&text, "ghcr.io: {user: ann, password: {secret: TEST_TOKEN}}");
    assert_says(&text, "drain-timeout: 30s");

    fs::write(folder.path().join("clash.yml"), BASE.replace("TOKEN", "TEST_TOKEN")).unwrap();
    for (further, refusal) in [
        ("test=deploy.yml", "share the secret TEST_TOKEN"),
        ("blog=/dev/stdin", "where the source of blog is"),
    ] {
        assert_says(
            &rancher_gen_fed(folder.path(), &["import", "clash.yml", "--with", further], BASE).err,
            refusal,
        );
    }
}

#[test]
fn a_server_with_a_name_and_an_address_is_one_node() {
    let folder = tempfile::tempdir().unwrap();
    let words = ["import", "-", "--out", "-", "--node", "box=203.0.113.17"];
    let ran = rancher_gen_fed(folder.path(), &words, &BASE.edited("role: web", "host: box"));
    assert_says(&ran.err, "2 services on 1 node");
}

proptest! {
    #![proptest_config(crate::support::cases::seeded(200))]

    #[test]
    fn a_corrupted_file_gives_a_topology_or_an_error(text in broken(vec![BASE.to_owned()])) {
        match import_files(&[&text]) {
            Ok(imported) => prop_assert!(imported.report.topology.is_some(), "{}", imported.text),
            Err(message) => prop_assert!(message.contains("nothing was written"), "{message}"),
        }
    }
}

#[test]
fn a_proxy_with_a_public_address_gets_a_private_one_or_is_named() {
    for (keys, has_mesh, is_named) in [
        ("{}", true, false),
        ("{proxy: null}", true, false),
        ("{servers: {web: [shop.example.com]}}", true, false),
        ("{accessories: {db: {port: '203.0.113.17:5432:5432'}}}", false, true),
        ("{servers: {web: {options: {publish: '51820:51820/udp'}}}}", true, false),
        ("{servers: {web: {options: {publish: '51800-51850:51800-51850/udp'}}}}", false, true),
        ("{servers: {job: [203.0.113.18]}}", false, true),
        ("{servers: {web: [10.0.1.10]}}", false, false),
        ("{servers: {web: {proxy: false}}}", false, false),
    ] {
        let imported = with(keys);
        assert_eq!(imported.text.contains("\nmesh:"), has_mesh, "{keys}");
        assert_eq!(remarks(&imported, "To").contains("`mesh: wireguard`"), is_named, "{keys}");
        assert!(!imported.text.contains("not reviewed yet"), "{}", imported.text);
    }
}

#[test]
fn a_closed_proxy_stays_closed() {
    for (run, verb) in [
        ("bind_ips: [127.0.0.1, '[::1]']", "cannot"),
        ("publish: false", "cannot"),
        ("publish: true, http_port: 80", "can"),
    ] {
        let imported = with(&format!("{{proxy: {{run: {{{run}}}}}}}"));
        let report = validate(&format!("{}assert: [internet {verb} reach sites]\n", imported.text));
        assert_ne!(report.worst(), Some(Severity::Error), "{run}: {:#?}", report.findings);
        assert_eq!(remarks(&imported, "Not"), "", "{run}");
    }
}
