//! Real Compose 1 and 2, a real engine and a real registry read the rendered files.

use std::fs;
use std::path::Path;
use std::process::{Child, Stdio};

use crate::support::cli::rancher_gen;
use crate::support::compose::yaml;
use crate::support::edit::Edit as _;
use crate::support::engine::Engine;
use crate::support::examples::{file, rendered_with_firewall_off};
use crate::support::fixtures::containers::app;
use crate::support::registry::{CONFIGURE, PASSWORD, push};
use crate::support::tools::{installed, program, run};

const OPTIONS: &str = "image: 'lab/app:1', network: bridge, entrypoint: /busybox sleep, command: '999', \
    user: '999:999', hostname: 'app-${{ index }}', cap-add: NET_ADMIN, cap-drop: CHOWN, read-only: true, \
    security-opt: 'no-new-privileges:true', shm-size: 8m, ulimits: {nofile: '100:200'}, mem-limit: 64m, \
    mem-reservation: 32m, cpus: 0.29, extra-hosts: 'ldap:10.0.9.5', stop-signal: KILL, stop-grace-period: 2m, \
    env-file: /etc/rancher-gen/app.env, volumes: 'store:/data:z,nocopy', \
    dns: 10.0.0.2, dns-search: lab.internal, dns-opt: 'ndots:2', devices: '/dev/null:/dev/void', group-add: 44, \
    tty: true, working-dir: /data, memswap-limit: -1, cpu-shares: 512, oom-score-adj: 500, ipc: shareable, \
    restart: 'on-failure:5', \
    secrets: [KEY, {source: KEY, target: /own, mode: 400, owner: 999}], \
    health: {probe: {command: [CMD, /busybox, grep, -qF, 'pa$s \"', /own]}, interval: 1s, start-period: 1h, \
    unhealthy: 1, timeout: 60s}";

/// Runs a script in a node's folder, with `PASSWORD` as the secret `KEY`.
#[track_caller]
fn shell(engine: &Engine, etc: &Path, script: &str) -> String {
    run(engine
        .command("bash")
        .current_dir(etc)
        .env("KEY", PASSWORD)
        .env("RANCHER_GEN_STATE", etc)
        .args(["-ec", script]))
}

#[test]
fn containers_get_their_options_in_every_format() {
    assert_containers_get_their_options(&[
        ("1.10.3", "docker-compose", Some("config_schema_v2.0.json"), ""),
        (
            "1.12.6",
            "docker-compose",
            Some("config_schema_v2.1.json"),
            "sysctls: {kernel.msgmax: 999}, pids-limit: 99",
        ),
        ("20.10.24", "docker compose", None, "sysctls: {kernel.msgmax: 999}, runtime: runc, pids-limit: 99"),
    ]);
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn containers_get_their_options_from_the_newest_compose() {
    let compose = installed("bin/docker-compose-5");
    let more = "sysctls: {kernel.msgmax: 999}, runtime: runc, pids-limit: 99";
    assert_containers_get_their_options(&[("20.10.24", compose.to_str().unwrap(), None, more)]);
}

/// A case has the engine of the topology, the command for Compose, the schema of the file and further options.
fn assert_containers_get_their_options(cases: &[(&str, &str, Option<&str>, &str)]) {
    let engine = Engine::new();
    engine.image("lab/app:1", false);
    for &(version, compose, schema, more) in cases {
        let text = app(version, &format!("{OPTIONS}, {more}"));
        let tree = rendered_with_firewall_off(&text).tree;
        yaml(&[file(&tree, "nodes/n-1/compose.yaml")], schema);
        let etc = engine.install(&tree, "n-1");
        let shell = |script: &str| shell(&engine, &etc, script);
        let up = format!("bash prepare.person.sh; {compose} -f compose.yaml up -d");
        shell(&format!("shellcheck prepare.person.sh health.sh; echo A=b >app.env; {up}"));
        let inside = "docker exec app /busybox sh -c 'echo $A $(ulimit -Hn) $(cat /run/secrets/KEY /own)'";
        assert_eq!(shell(inside), format!("b 200 {PASSWORD}{PASSWORD}\n"));
        assert_eq!(shell("bash prepare.person.sh; stat -c %a ../state/secrets/person"), "700\n");

        shell("docker inspect app >live.json");
        let audit = |text: &str| {
            fs::write(etc.join("t.yaml"), text).unwrap();
            rancher_gen(&etc, &["audit", "t.yaml", "live.json", "--node", "n-1"]).out
        };
        assert_eq!(audit(&text), "live.json: the containers of n-1 match the topology\n");
        let drift = audit(&text.edited("cap-add: NET_ADMIN,", "").edited("store:", "other:"));
        assert!(
            drift.contains("cap-add: NET_ADMIN, expected none") && drift.contains("expected other"),
            "{drift}"
        );

        shell("bash health.sh app");
        if schema.is_none() {
            engine.wait(&["inspect", "-f", "{{.State.Health.Status}}", "app"], |out| {
                out.stdout == b"healthy\n"
            });
        }
        assert!(shell(&format!("KEY=new; {up}; {inside}")).ends_with(" newnew\n"));
        assert!(shell("! bash health.sh app 2>&1").contains("its command exits with 1"));
        // The timer does not count this failure in the start period.
        shell("bash health.sh");
        assert!(shell("! KEY= bash prepare.person.sh 2>&1").contains("KEY has no value"));
        shell(&format!("{compose} -f compose.yaml down --volumes; docker volume inspect store"));
    }
}

struct Server(Child);

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn private_images_are_pulled_with_a_secret_or_the_role() {
    const ECR: &str = "123456789012.dkr.ecr.eu-west-1.amazonaws.com";
    let engine = Engine::new();
    engine.image("127.0.0.1:5000/app:1", false);
    let text = app("29", "image: '127.0.0.1:5000/app:1'")
        + "registries: {'127.0.0.1:5000': {user: deploy, password: {secret: KEY}}}";
    let etc = engine.install(&rendered_with_firewall_off(&text).tree, "n-1");
    let shell = |script: &str| shell(&engine, &etc, script);
    shell(CONFIGURE);
    let mut serve = engine.network.command(installed("registry/usr/bin/docker-registry").to_str().unwrap());
    serve.arg("serve").arg(etc.join("registry.yaml")).stdout(Stdio::null()).stderr(Stdio::null());
    let _registry = Server(serve.spawn().unwrap());
    shell(&push());
    assert!(
        shell("! KEY=wrong credentials=secret bash prepare.person.sh 2>&1").contains("the password in KEY")
    );
    // No login remains for a later pull.
    let pull = "bash prepare.person.sh; docker rmi 127.0.0.1:5000/app:1; ! docker pull 127.0.0.1:5000/app:1";
    shell(pull);

    let tree = rendered_with_firewall_off(&text.edited("user: deploy", "user: {secret: ROBOT}")).tree;
    fs::write(etc.join("prepare.person.sh"), file(&tree, "nodes/n-1/prepare.person.sh")).unwrap();
    assert!(shell("! bash prepare.person.sh 2>&1").contains("the secret ROBOT has no value"));
    let refusal = shell("! ROBOT=mallory bash prepare.person.sh 2>&1");
    assert!(refusal.contains("as secret:ROBOT") && !refusal.contains("mallory"), "{refusal}");
    shell(&format!("set -e; export ROBOT=deploy; {pull}"));

    // The registry stands in for ECR, and a function for the AWS CLI.
    let text = app("29", &format!("image: '{ECR}/app:1'"))
        .edited("name: lan", "name: lan, provider: aws")
        .edited("/24", "/24, zone: eu-west-1a")
        .edited("count: 2", "count: 2, access: {ecr: true}");
    let script = file(&rendered_with_firewall_off(&text).tree, "nodes/n-1/prepare.person.sh")
        .replace(ECR, "127.0.0.1:5000");
    fs::write(etc.join("prepare.person.sh"), script).unwrap();
    run(program("shellcheck").arg(etc.join("prepare.person.sh")));
    shell(&format!(
        "aws() {{ [ \"$*\" = 'ecr get-login-password --region eu-west-1' ] && echo \"$KEY\"; }}; export -f aws; {pull}"
    ));
}
