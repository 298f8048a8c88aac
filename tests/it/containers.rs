//! Container options: errors, lints and the commands that only read the topology file.

use std::fs;

use rancher_topology::scalar::{Cpus, Memory, Ulimit};

use crate::support::cli::rancher_gen;
use crate::support::edit::Edit as _;
use crate::support::examples::topology;
use crate::support::fixtures::containers::{app, findings, with};

#[test]
fn mistakes_name_their_remedy() {
    for (keys, remedy) in [
        ("dockerfile: a", "`build: {context"),
        ("stop_grace_period: 1m", "`stop-grace-period`"),
        ("healthcheck: {test: [CMD, a]}", "{probe: {command: [a]}"),
        ("deploy: {mode: global}", "`mem-limit: 512m`"),
        ("cap-add: NET_ADMN", "`NET_ADMIN`"),
        ("cap-drop: ALL, privileged: true", "remove `privileged`"),
        ("mem-limit: 512", "with its unit"),
        ("mem-limit: 1g, mem-reservation: 2g", "`1g` or less"),
        ("cpus: 0", "from 0.01"),
        ("ulimits: {nofile: {soft: 2, hard: 1}}", "above its hard limit"),
        ("ulimits: {nofile: -1}", "`nofile: 1048576`"),
        ("sysctls: {vm.max_map_count: 1}", "of the pool"),
        ("sysctls: {net.core.somaxconn: 1}", "needs Docker 1.12"),
        ("sysctls: {net.core.somaxconn: 1}, network: host", "in the host network"),
        ("extra-hosts: 'a:host-gateway'", "needs Docker 20.10"),
        ("extra-hosts: 'a:b'", "`NAME:10.0.1.10`"),
        ("hostname: 'a ${{ index }}'", "`a 1` is not a host name"),
        ("env-file: .env", "absolute path"),
        ("entrypoint: []", "add `command`"),
        ("secrets: [PATH]", "`APP_PATH`"),
        ("secrets: {source: BASH_ENV, target: a}", "`APP_BASH_ENV`"),
        ("secrets: [db-password]", "`{source: DB_PASSWORD, target: db-password}`"),
        ("secrets: [A, {source: B, target: A}]", "its own `target`"),
        ("secrets: {source: A, target: ../a}", "file-path"),
        ("user: 999, secrets: {source: A, mode: 600}", "set `owner`"),
        ("volumes: /var/data", "`app-var-data:/var/data`"),
        ("volumes: {type: bind, source: data, target: /d}", "`./data:/d` is not"),
        ("health: {probe: {command: [CMD-SHELL]}}", "remove `health`"),
        ("health: image", "needs Docker 1.12"),
        ("init: true", "needs Docker 19.03"),
        ("working_dir: /app", "`working-dir`"),
        ("working-dir: app", "absolute path"),
        ("dns: ns.example.com", "address of a name server"),
        ("devices: '/dev/a:/dev/b:x'", "`/dev/ON-NODE`"),
        ("oom-score-adj: -1001", "from -1000"),
        ("mem-limit: 2g, memswap-limit: 1g", "`mem-limit: 1g` or less"),
        ("restart-limit: 3", "`restart: on-failure`"),
        ("restart: 'on-failure:3', restart-limit: 4", "remove `restart-limit`"),
        ("container-name: a, naming: numbered", "one of the two keys"),
        ("aliases: a, network: host", "resolve names"),
        ("volumes: '/a:/a:z,Z'", "`:ro,z`"),
        ("volumes: 'data:/a:rshared'", "`:ro,z`"),
        ("health: {probe: {command: 'a $${USER}'}}", "write one `$`"),
        ("health: {probe: {command: mysqladmin ping -phunter2}}", "literal-secret"),
    ] {
        let text = app("1.10.3", &format!("image: 'a:1', {keys}"));
        assert!(rancher_topology::load(&text).is_err(), "{keys}");
        assert!(findings(&text).contains(remedy), "{keys}: {}", findings(&text));
    }
    assert!(findings(&app("29", "unit: etcd, shm-size: 8m")).contains("for a host process"));
    let found = findings(
        &(app("29", "image: 'ghcr.io/a:1'") + "registries: {'https://ghcr.io': {user: a, password: b}}"),
    );
    assert!(found.contains("an image: `ghcr.io`") && found.contains("must be a secret"), "{found}");
    let text =
        app("29", "image: 'ghcr.io/a:1'") + "registries: {ghcr.io: {user: a, password: {secret: UID}}}";
    assert!(findings(&text).contains("`APP_UID`"));
    for (user, remedy) in [
        ("{secret: UID}", "`APP_UID`"),
        ("{secret: 'a b'}", "letters, digits"),
        ("'robot-${{ secret A }}'", "`user: {secret: REGISTRY_USER}`"),
    ] {
        let found = findings(&text.replace("UID", "TOKEN").edited("user: a", &format!("user: {user}")));
        assert!(found.contains(remedy), "{user}: {found}");
    }
}

#[test]
fn working_stacks_get_no_false_finding() {
    let open = "security-groups: {all: {inbound: [{port: 5432, from: internet}]}}\n";
    let names = "s1-radarr: {image: 'a:1', placement: n}, s2-radarr: {image: 'a:1', placement: n}, s3-radrar";
    for (lint, text, bad, good) in [
        ("world-open", "a: {image: 'a:1', placement: n, publish: '5432:X'}", "5432", "80"),
        (
            "data-without-volume",
            "a: {image: 'X:17', placement: n, volumes: 'pg:/config'}",
            "postgres",
            "someone/postgres",
        ),
        ("near-miss-name", &format!("{names}: {{image: 'lab/X:1', placement: n}}"), "other", "radrar"),
    ] {
        let found = [bad, good].map(|word| {
            let text = with("29", &format!("{open}services: {{{}}}", text.replace('X', word)));
            findings(&text.edited("count: 2", "count: 2, groups: all")).contains(lint)
        });
        assert_eq!(found, [true, false], "{lint}");
    }
}

#[test]
fn lints_know_the_options() {
    for (lint, image, bad, good) in [
        ("data-without-volume", "postgres:17", "", "volumes: 'pg:/var/lib/postgresql/data'"),
        (
            "data-without-volume",
            "postgres:17",
            "entrypoint: sh -c, command: [exec postgres]",
            "entrypoint: pg_dump",
        ),
        (
            "data-read-only",
            "postgres:17",
            "volumes: 'pg:/var/lib/postgresql/data:Z,ro'",
            "volumes: {source: pg, target: /var/lib/postgresql/data, bind: {selinux: Z}}",
        ),
        ("data-under-host-name", "rabbitmq:4", "", "hostname: mq"),
        ("dangerous-capability", "a:1", "cap-add: net_admin, network: host", "cap-add: NET_ADMIN"),
        ("mounted-file", "a:1", "volumes: '/srv/a:/a.conf:ro'", "volumes: 'conf:/a.conf:ro'"),
    ] {
        let found = [bad, good].map(|keys| {
            let text = app("29", &format!("image: '{image}', {keys}"));
            topology(&text);
            findings(&text).contains(lint)
        });
        assert_eq!(found, [true, false], "{lint}: {good}");
    }
    let named = "services:
  db: {image: 'db:1', placement: n-2}
  app: {image: 'a:1', placement: n-1, entrypoint: 'a --host db', extra-hosts: 'db:10.0.1.11'}";
    assert!(!findings(&with("29", named)).contains("cannot resolve"));
    assert!(findings(&with("29", &named.edited("'db:10", "'x:10"))).contains("cannot resolve"));
}

#[test]
fn show_diff_and_plan_know_the_options() {
    let folder = tempfile::tempdir().unwrap();
    let old = "image: 'rabbitmq:4', hostname: old, volumes: 'old:/var/lib/rabbitmq'";
    fs::write(folder.path().join("a.yaml"), app("29", old)).unwrap();
    fs::write(folder.path().join("b.yaml"), app("29", &(old.edited("old", "new") + ", secrets: COOKIE")))
        .unwrap();
    for (command, words) in [
        (&["show", "b.yaml"][..], "/run/secrets/COOKIE"),
        (&["diff", "a.yaml", "b.yaml"], "the volume old"),
        (&["diff", "a.yaml", "b.yaml"], "another host name"),
        (&["plan", "a.yaml", "b.yaml"], "COOKIE"),
    ] {
        let ran = rancher_gen(folder.path(), command);
        crate::support::cli::assert_says(&(ran.out + &ran.err), words);
    }
}

#[test]
fn limits_are_read_as_they_are_printed() {
    fn is_read<T: std::str::FromStr + ToString + PartialEq>(text: &str) -> bool {
        let Ok(value) = text.parse::<T>() else { return false };
        assert!(value.to_string().parse::<T>().is_ok_and(|again| again == value), "{text}");
        true
    }
    let mut random = fastrand::Rng::with_seed(21);
    let parts = ["0", "1", "1024", "99999999999999999999", ".", ":", "-1", "+", "g", "ki", "b", " ", "é"];
    let mut read = [0; 3];
    for _ in 0..20_000 {
        let text: String = (0..random.usize(..6)).map(|_| parts[random.usize(..parts.len())]).collect();
        for (count, is_read) in read.iter_mut().zip([is_read::<Memory>, is_read::<Cpus>, is_read::<Ulimit>]) {
            *count += usize::from(is_read(&text));
        }
    }
    assert!(read.iter().all(|count| *count > 100), "{read:?}");
}

#[test]
fn audit_finds_a_disabled_profile_and_prints_no_arguments() {
    let folder = tempfile::tempdir().unwrap();
    let live = r#"[{"Id": "a", "Name": "/app", "State": {"Status": "running", "Running": true},
        "Config": {"Image": "a/b:1", "Entrypoint": ["run", "--password=hunter2"]},
        "HostConfig": {"NetworkMode": "host", "PortBindings": {}, "SecurityOpt": ["seccomp=unconfined"]}}]"#;
    fs::write(folder.path().join("live.json"), live).unwrap();
    fs::write(folder.path().join("t.yaml"), app("29", "image: a/b:1, network: host, entrypoint: [run]"))
        .unwrap();
    let out = rancher_gen(folder.path(), &["audit", "t.yaml", "live.json", "--node", "n-1"]).out;
    assert!(out.contains("a different entrypoint") && !out.contains("hunter2"), "{out}");
    assert!(out.contains("seccomp=unconfined, expected none"), "{out}");
}

#[test]
fn audit_compares_ulimits_and_named_volumes_both_ways() {
    let folder = tempfile::tempdir().unwrap();
    let live = r#"[{"Id": "a", "Name": "/app", "State": {"Status": "running", "Running": true},
        "Config": {"Image": "a/b:1"},
        "Mounts": [{"Name": "store", "Destination": "/data", "RW": true}, {"Name": "HEX", "Destination": "/x"}],
        "HostConfig": {"NetworkMode": "host", "PortBindings": {}, "Ulimits": [{"Name": "nproc", "Soft": 9, "Hard": 9}]}}]"#;
    fs::write(folder.path().join("live.json"), live.replace("HEX", &"a1".repeat(32))).unwrap();
    for (keys, code, words) in [
        ("volumes: 'store:/data/:rw', ulimits: {nproc: 9}", 0, "match the topology"),
        ("volumes: 'store:/data'", 5, "extra ulimits: nproc=9:9"),
        ("volumes: 'store:/other'", 1, "store:/data, expected store:/other"),
        ("volumes: 'store:/data:ro'", 1, "expected store:/data:ro"),
        ("volumes: '/srv:/data'", 1, "store:/data, expected none"),
    ] {
        fs::write(folder.path().join("t.yaml"), app("29", &format!("image: a/b:1, network: host, {keys}")))
            .unwrap();
        let ran = rancher_gen(folder.path(), &["audit", "t.yaml", "live.json", "--node", "n-1"]);
        assert!(ran.code == Some(code) && ran.out.contains(words), "{keys}: {ran:?}");
    }
}
