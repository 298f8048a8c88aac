//! Nodes on AWS install themselves, and `deploy` and update.py change them: with real Terraform, cloud-init, AWS CLI, systemd and
//! Docker, and a stand-in for AWS.
//!
//! The real AWS CLI starts slowly. It serves the first call of each kind for the operator and on one node, and a
//! stub serves the others.

mod releases;
mod web;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use rancher_gen::tree::Tree;
use serde_json::Value;

use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, People};
use crate::support::edit::Edit as _;
use crate::support::examples::{file, onto, rendered, top};
use crate::support::terraform::Folder;
use crate::support::terraform_state::resources;
use crate::support::tools::{feed, installed, program, run};
use crate::support::visitor::{Visitor, get};

const AWS: &str = "10.50.1.70";

const LOAD_BALANCER: &str = "10.50.1.70:80";

const PASSWORD: &str = r#"a $ecret "with" `all` \ it's #1"#;

struct Site {
    cluster: Cluster,
    folder: Folder,
    topology: String,
    state: Value,
    aws: Option<Child>,
}

impl Drop for Site {
    fn drop(&mut self) {
        if let Some(aws) = &mut self.aws {
            let _ = aws.kill().and_then(|()| aws.wait());
        }
    }
}

/// Returns the program `aws`. `seen` is a folder for the kinds of calls that the real CLI has served; without it,
/// the stub serves all that it knows.
fn cli(real: &str, seen: &str) -> String {
    let stub = include_str!("../../data/first_boot/cli_stub.py").replace('\'', r"'\''");
    format!(
        r#"#!/bin/sh
export AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test AWS_EC2_METADATA_DISABLED=true no_proxy='*'
unset AWS_CA_BUNDLE AWS_PROFILE
kind=$1,$2
for word; do case $word in -*) kind=$kind,$word ;; s3:*) kind=$kind,s3 ;; esac; done
set -- --endpoint-url http://{AWS}:4566 "$@"
case $kind in *--recursive* | *put-parameter* | secretsmanager* | resourcegroups*) exec {real} "$@" ;; esac
if mkdir {seen}/"$kind" 2>/dev/null; then exec {real} "$@"; fi
exec /usr/bin/python3 -ISc '{stub}' "$@"
"#
    )
}

impl Site {
    fn new(topology: &str) -> Self {
        let people = People { operator: "10.50.1.70/24", stranger: "10.50.1.99/24" };
        let mut site = Self {
            cluster: Cluster::new(&people, &[]),
            folder: Folder::new(&Tree::default()),
            topology: topology.to_owned(),
            state: Value::Null,
            aws: None,
        };
        let real = format!("chroot {} /usr/bin/aws", installed("debian-12/root").display());
        let seen = site.folder.path().join("seen");
        fs::create_dir(&seen).unwrap();
        let aws = cli(&real, seen.to_str().unwrap());
        feed(program("install").arg("/dev/stdin").arg(site.folder.path().join("aws")), &aws);
        site.render();
        site.apply();
        let mut server = site.cluster.operator.command("python3");
        server.arg(top().join("tests/data/first_boot/aws.py")).arg(AWS).arg(site.folder.path());
        site.aws = Some(server.spawn().unwrap());
        site
    }

    fn install_cli(&self, node: &str) {
        let seen = if node.ends_with("-1") { "mkdir /root/seen" } else { ":" };
        let install = format!("mv /usr/bin/aws /root/aws; {seen}; install /dev/stdin /usr/bin/aws");
        feed(&mut self.cluster.machines[node].command(&install), &cli("/root/aws", "/root/seen"));
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.folder.path().join(name)).unwrap()
    }

    /// Returns the kinds of calls that the stand-in has received from a client, named as in its `User-Agent`.
    fn calls_of(&self, client: &str) -> BTreeSet<String> {
        self.read("calls").lines().filter_map(|line| line.strip_prefix(client)).map(str::to_owned).collect()
    }

    fn render(&self) {
        fs::write(self.folder.path().join("site.yaml"), &self.topology).unwrap();
        onto(&rendered(&self.topology).tree, &self.folder.path().join("rendered"));
    }

    #[track_caller]
    fn edit(&mut self, from: &str, to: &str) {
        self.topology = self.topology.edited(from, to);
        self.render();
    }

    fn apply(&mut self) {
        let folder = self.folder.path();
        let state = run(self
            .folder
            .terraform(&[("TF_VAR_site_certificate", "arn:site")], "apply -auto-approve >&2 && show -json")
            .current_dir(folder.join("rendered/terraform")));
        fs::write(folder.join("new.json"), &state).unwrap();
        fs::rename(folder.join("new.json"), folder.join("state.json")).unwrap();
        self.state = serde_json::from_str(&state).unwrap();
    }

    /// Boots the machine of an applied node with its user data.
    fn boot(&mut self, node: &str) {
        self.boot_with(node, |_| ());
    }

    /// Like `boot`, with a step before cloud-init.
    fn boot_with(&mut self, node: &str, prepare: impl FnOnce(&Cluster)) {
        let instance =
            &resources(&self.state, "aws_instance").find(|one| one["index"] == node).unwrap()["values"];
        let [address, user_data] = ["private_ip", "user_data"].map(|key| instance[key].as_str().unwrap());
        assert!(user_data.len() < 16 * 1024);
        let start = if self.cluster.machines.contains_key(node) { Cluster::replace } else { Cluster::add };
        start(&mut self.cluster, node, &format!("{address}/24"));
        prepare(&self.cluster);
        let machine = &self.cluster.machines[node];
        let enter = machine.command("");
        let words =
            std::iter::once(enter.get_program()).chain(enter.get_args()).filter(|word| !word.is_empty());
        let words: Value = words.map(|word| word.to_str().unwrap()).collect();
        fs::write(self.folder.path().join(format!("{address}.json")), words.to_string()).unwrap();

        feed(&mut machine.command("bash"), include_str!("../../data/first_boot/image.sh"));
        self.install_cli(node);
        let start = "cd /var/lib/cloud/seed/nocloud && cat >user-data && cloud-init schema --config-file user-data && \
                     cloud-init init && cloud-init modules --mode config && cloud-init modules --mode final";
        feed(&mut machine.command(start), user_data);
    }

    /// Waits for a line in the log of a node's first boot, and returns it.
    #[track_caller]
    fn logged(&self, node: &str, text: &str) -> String {
        let end = Instant::now() + Duration::from_secs(300);
        loop {
            let log = self.cluster.run(node, "journalctl -o cat -u rancher-gen-first-boot");
            if let Some(line) = log.lines().find(|line| line.contains(text)) {
                return line.to_owned();
            }
            assert!(Instant::now() < end && log.matches("Failed with").count() < 8, "no `{text}` in\n{log}");
            std::thread::sleep(Duration::from_secs(1));
        }
    }

    fn as_operator(&self, script: &str) -> Command {
        let terraform = program("terraform");
        let tools = Path::new(terraform.get_program()).parent().unwrap().display();
        // Not the user's PATH: a version manager for Python can put another `aws` first.
        let own = Path::new(env!("CARGO_BIN_EXE_rancher-gen")).parent().unwrap().display();
        let path = format!("{}:{own}:/usr/sbin:/usr/bin:{tools}", self.folder.path().display());
        let mut bash = self.cluster.operator.command("bash");
        bash.args(["-c", script])
            .current_dir(self.folder.path())
            .envs(self.cluster.variables.clone())
            .env("PATH", path)
            .env("CHECKPOINT_DISABLE", "1");
        bash.env("AWS_EC2_METADATA_DISABLED", "true");
        bash
    }

    /// Runs a command of the operator, and checks its exit code and a part of its output.
    #[track_caller]
    #[allow(clippy::print_stdout, reason = "the output of each command helps to explain a later failure")]
    fn expect(&self, command: &str, code: i32, expected: &str) -> String {
        let output = self.as_operator(&format!("exec 2>&1; {command}")).output().unwrap();
        let printed = String::from_utf8_lossy(&output.stdout).into_owned();
        println!("$ {command}\n{printed}");
        assert_eq!(output.status.code(), Some(code), "{printed}");
        assert_says(&printed, expected);
        assert!(!printed.contains("$ecret"), "{printed}");
        printed
    }

    fn answer(&self) -> Option<String> {
        self.cluster.operator.inside(|| get(LOAD_BALANCER.parse().unwrap()))
    }

    fn started(&self, node: &str) -> String {
        self.cluster.run(node, "docker inspect -f '{{.State.StartedAt}}' web")
    }
}

#[test]
fn nodes_install_themselves_and_follow_later_changes() {
    let mut site = Site::new(include_str!("../../data/first_boot/site.yaml"));
    comes_up_without_a_login(&mut site);
    an_existing_node_joins_without_a_restart(&site);
    the_commands_of_every_day_work(&site);
    let visitor = Visitor::new(&site.cluster.operator, LOAD_BALANCER);
    stops_at_a_broken_node_and_rolls_back(&mut site);
    a_new_node_waits_for_the_data_of_its_service(&mut site);
    let stored = site.read("stored");
    assert!(
        !["$ecret", "DB_PASSWORD", "welcome", "result {"].iter().any(|text| stored.contains(text)),
        "{stored}"
    );
    update_py_moves_the_data_back(&mut site);
    a_job_runs_and_restarts_nothing(&mut site);
    assert_eq!(visitor.away(), Duration::ZERO);
    assert_eq!(site.read("moves"), "");
    assert!(!site.read("rights").contains("denied"), "{}", site.read("rights"));
    assert!(!site.state.to_string().contains("$ecret") && !site.read("stored").contains("$ecret"));

    let (stub, real) = (site.calls_of("stub "), site.calls_of("aws-cli "));
    assert!(!stub.is_empty() && stub.is_subset(&real), "the real CLI missed a call:\n{stub:?}\n{real:?}");
}

#[test]
fn a_replaced_machine_holds_back_the_service_whose_data_it_lacks() {
    let others = "  worker: {image: 'lab/idle:1', placement: n-1, after: db}
  files: {image: 'lab/idle:1', placement: n-1, volumes: '/srv/files:/data'}\n";
    let mut site = Site::new(&(include_str!("../../data/first_boot/site.yaml").to_owned() + others));
    comes_up_without_a_login(&mut site);
    site.expect("rancher-gen deploy site.yaml --yes", 0, "");

    site.boot_with("n-1", |cluster| {
        _ = cluster.run("n-1", "mkdir /srv/files && touch /srv/files/reattached");
    });
    site.logged("n-1", "Deactivated successfully");
    let names = "systemctl restart rancher-gen-person && docker ps -a --format '{{.Names}}' | sort | xargs";
    assert_eq!(site.cluster.run("n-1", names), "files web");
    assert_eq!(site.cluster.run("n-1", "cut -f1 /var/lib/rancher-gen/data"), "files");
    site.expect("rancher-gen status site.yaml", 1, "rancher-gen deploy site.yaml --leave db");
    site.expect("rancher-gen deploy site.yaml --yes", 1, "--leave db");
    site.expect("rancher-gen deploy site.yaml --yes --leave db", 0, "are healthy");
    assert_eq!(site.cluster.run("n-1", names), "db files web worker");
}

#[test]
fn maintenance_works_through_systems_manager() {
    let mut site = Site::new(include_str!("../../data/first_boot/site.yaml"));
    comes_up_without_a_login(&mut site);
    let (visitor, before) = (Visitor::new(&site.cluster.operator, LOAD_BALANCER), site.started("n-1"));
    site.cluster.run("n-2", "touch /run/old");
    site.expect("rancher-gen reboot site.yaml n-2 --yes", 0, "are healthy");
    site.cluster.run("n-2", "[ ! -e /run/old ]");
    site.expect("rancher-gen restart site.yaml web --yes", 0, "are healthy");
    assert_ne!(site.started("n-1"), before);
    assert_eq!(visitor.away(), Duration::ZERO);
    site.expect("rancher-gen uninstall site.yaml --yes", 0, "their data stays");
    assert_eq!(site.cluster.run("n-1", "docker ps -q; cat /srv/db/log"), "started");
    assert!(!site.read("rights").contains("denied"), "{}", site.read("rights"));
}

fn comes_up_without_a_login(site: &mut Site) {
    site.boot("n-1");
    site.boot("n-2");
    // The node names the command that creates the missing secret, and goes on when the secret is there.
    let advice = site.logged("n-1", "aws ssm put-parameter");
    run(site.as_operator(&advice.replace("file://FILE", "\"$VALUE\"")).env("VALUE", PASSWORD));
    site.logged("n-1", "n-1: done");
    site.logged("n-2", "n-2: done");
    assert_eq!(site.answer().as_deref(), Some("hello"));
    assert_eq!(site.cluster.run("n-1", "docker exec db printenv PASSWORD"), PASSWORD);

    let read = "aws ssm get-parameter --region eu-west-1 --name /rancher-gen/site/DB_PASSWORD 2>&1 || true";
    assert!(site.cluster.run("n-2", read).contains("AccessDenied"));
}

fn an_existing_node_joins_without_a_restart(site: &Site) {
    let before = site.started("n-2");
    site.cluster.run("n-2", "systemctl disable --now amazon-ssm-agent && dpkg --purge amazon-ssm-agent");
    let tree = rendered(&site.topology).tree;
    let printed = feed(
        &mut site.cluster.machines["n-2"].command("PATH=/usr/local/bin:$PATH bash"),
        file(&tree, "terraform/setup.sh"),
    );
    assert!(printed.contains("ready for deployments"), "{printed}");
    site.expect("rancher-gen deploy site.yaml", 0, "nothing to do");
    assert_eq!(site.started("n-2"), before);
}

fn the_commands_of_every_day_work(site: &Site) {
    run(&mut site.as_operator("terraform -chdir=rendered/terraform output -json deployment >saved.json"));
    site.expect("rancher-gen status site.yaml --deployment saved.json", 0, "all services are healthy");
    site.expect("rancher-gen logs site.yaml web -f -n 0 --node n-2 | head -n 1", 0, "GET /index.html");

    // The answer is binary, and longer than the output that Systems Manager returns.
    let script = r#"[ "$PASSWORD" = "$0" ] && cat && printenv PASSWORD >&2; exit 7"#;
    let exec = "head -c 50000 /dev/urandom >sent; rancher-gen exec site.yaml db -- sh -c \"$SCRIPT\" \"$VALUE\" <sent";
    let output = site.as_operator(exec).env("SCRIPT", script).env("VALUE", PASSWORD).output().unwrap();
    assert_eq!(
        (output.status.code(), String::from_utf8_lossy(&output.stderr).trim_end()),
        (Some(7), PASSWORD)
    );
    assert!(output.stdout == fs::read(site.folder.path().join("sent")).unwrap());
}

fn stops_at_a_broken_node_and_rolls_back(site: &mut Site) {
    let before = site.started("n-2");
    site.edit("http.server", "no.server");
    site.edit("count: 2", "count: 2, root-volume: 99");
    fs::create_dir(site.folder.path().join("templates")).unwrap();
    let deploy = "rancher-gen deploy site.yaml --yes --templates templates";
    site.expect(deploy, 1, "--templates templates terraform -chdir=rendered/terraform apply");
    site.apply();
    site.expect(&format!("{deploy} --no-rollback"), 1, "No module named");
    site.expect("rancher-gen rollback site.yaml --yes", 0, "Terraform has applied another version");
    assert_eq!(site.started("n-2"), before);
    site.edit("no.server", "http.server");
}

fn a_new_node_waits_for_the_data_of_its_service(site: &mut Site) {
    site.edit("text: hello", "text: welcome");
    site.edit("count: 2", "count: 3");
    site.edit("placement: n-1", "placement: n-3");
    site.expect("rancher-gen deploy site.yaml --open-firewalls", 0, "2 of 3 nodes");
    site.apply();
    site.boot("n-3");
    site.logged("n-3", "n-3 waits for a deployment");
    assert_eq!(site.cluster.run("n-3", "docker ps -aq"), "");

    let printed =
        site.expect("rancher-gen deploy site.yaml --yes --move db", 0, "all services on 3 nodes are healthy");
    // Only security groups keep nodes from this port, and the lab has none. The host firewall has to allow the whole
    // subnet, because the addresses of the load balancer change.
    assert_says(&printed, "(10.50.1.11:8080) can be reached, but the topology blocks it");
    assert_eq!([site.answer().unwrap(), site.answer().unwrap()], ["welcome", "welcome"]);
    assert_eq!(site.cluster.run("n-3", "xargs </srv/db/log"), "started started");
    assert_eq!(site.cluster.run("n-1", "docker ps -aq --filter name=db; cat /srv/db/log"), "started");
}

fn update_py_moves_the_data_back(site: &mut Site) {
    site.edit("placement: n-3", "placement: n-1");
    site.apply();
    site.expect("rendered/terraform/update.py --move db", 0, "Done: 3 of 3 nodes");
    let logs = site.cluster.run("n-1", "docker exec db cat /data/log /journal/log | xargs");
    assert_eq!(logs, ["started"; 6].join(" "));
}

fn a_job_runs_and_restarts_nothing(site: &mut Site) {
    let before = [site.started("n-1"), site.started("n-2")];
    site.topology += "  migrate: {placement: n-2, job: true, run: [sh, -c, 'echo ran >>/srv/runs'], environment: {KEY: {secret: KEY}}}\n";
    site.render();
    site.apply();
    let printed = site.expect("rancher-gen deploy site.yaml --yes", 1, "aws ssm put-parameter");
    let advice = &printed[printed.find("aws ssm put-parameter").unwrap()..];
    run(&mut site
        .as_operator(&advice[..advice.find("file://FILE").unwrap()].replace("--value", "--value key")));
    site.expect("rancher-gen deploy site.yaml --yes", 0, "runs the job migrate");
    site.expect("rancher-gen run site.yaml migrate", 0, "migrate has succeeded");
    assert_eq!(site.cluster.run("n-2", "xargs </srv/runs"), "ran ran");
    assert_eq!([site.started("n-1"), site.started("n-2")], before);
}
