//! Releases from a CI runner that has only the topology file, the AWS CLI and `deploy_policy`.

use std::fs;
use std::os::unix::fs::symlink;

use super::{Site, comes_up_without_a_login};
use crate::support::builder::BUILDER;
use crate::support::cluster::{Cluster, System};
use crate::support::terraform_state::resources;
use crate::support::tools::{feed, installed, run};

impl Site {
    /// Deploys an edit of the applied file, from a folder without a state.
    #[track_caller]
    fn release(&self, (from, to): (&str, &str), options: &str, code: i32, expected: &str) {
        let runner = self.folder.path().join("runner");
        fs::create_dir_all(&runner).unwrap();
        fs::write(runner.join("site.yaml"), self.topology.replace(from, to)).unwrap();
        self.expect(&format!("cd runner && rancher-gen deploy site.yaml --yes {options}"), code, expected);
    }

    fn fail(&self, requests: &str) {
        fs::write(self.folder.path().join("fault"), requests).unwrap();
    }

    /// Waits for the end of a first boot, and returns the version that it has installed.
    #[track_caller]
    fn greeting(&self, node: &str) -> String {
        self.logged(node, "Deactivated successfully");
        self.cluster.run(node, "docker exec web cat /etc/greeting")
    }
}

const WELCOME: (&str, &str) = ("text: hello", "text: welcome");

#[test]
fn a_release_needs_no_terraform_and_new_nodes_boot_it() {
    let text =
        include_str!("../../data/first_boot/site.yaml").replace("placement: [n-1, n-2]", "placement: n");
    let mut site = Site::new(&text);
    comes_up_without_a_login(&mut site);
    the_policy_of_0_1_2_serves_only_for_applied_files(&site);
    site.release(WELCOME, "", 0, "nothing to do");
    assert_eq!(site.answer().as_deref(), Some("welcome"));
    site.release(("count: 2", "count: 3"), "", 1, "terraform -chdir=rendered/terraform apply");
    site.release(("http.server", "no.server"), "", 1, "No module named");

    neither_a_failure_nor_an_older_checkout_reaches_new_nodes(&mut site);
    update_py_returns_to_the_applied_file(&mut site);

    site.release(("/srv/db:/data\", ", "/srv/new:/data\", \"/srv/new:/bin\", "), "--leave db", 1, "rollback");
    site.boot("n-3");
    site.logged("n-3", "the last one has not finished");

    let rights = site.read("rights");
    assert!(rights.contains("allowed tag:GetResources") && !rights.contains("denied"), "{rights}");
    let bucket = &resources(&site.state, "aws_s3_bucket").next().unwrap()["values"]["id"];
    let write = format!("echo | aws s3 cp - s3://{bucket}/nodes/release 2>&1 || true");
    assert!(site.cluster.run("n-2", &write).contains("AccessDenied"));
}

/// Starts a registry on the node, and pushes a version of `app:1`. `stored` is an archive of earlier contents, in Base64.
fn start_registry(cluster: &Cluster, stored: &str, version: u8) {
    let node = &cluster.machines["n-1"];
    for program in ["registry/usr/bin/docker-registry", "docker/bin/busybox"] {
        let mut copy = node.command(&format!("install /dev/stdin /root/$(basename {program})"));
        run(copy.stdin(fs::File::open(installed(program)).unwrap()));
    }
    let script = format!(
        "set -e; cd /root; base64 -d >stored.tar; [ ! -s stored.tar ] || tar -xf stored.tar
        echo '{{version: 0.1, storage: {{filesystem: {{rootdirectory: /root/images}}}}, http: {{addr: \"127.0.0.1:5000\"}}}}' >registry.yaml
        systemd-run /root/docker-registry serve /root/registry.yaml
        tar -c busybox | docker import -c 'ENV VERSION={version}' - 127.0.0.1:5000/app:1
        for _ in $(seq 60); do docker push 127.0.0.1:5000/app:1 && break || sleep 1; done
        docker rmi 127.0.0.1:5000/app:1"
    );
    feed(&mut node.command(&script), stored);
}

#[test]
fn a_replaced_node_boots_the_deployed_build_of_a_tag_that_has_moved() {
    let head = include_str!("../../data/first_boot/site.yaml").split_once("load-balancers:").unwrap().0;
    let app = "services: {app: {image: '127.0.0.1:5000/app:1', placement: n, command: /busybox sleep 3600, stop-signal: KILL}}";
    let mut site = Site::new(&(head.replace("count: 2", "count: 1") + app));
    site.boot_with("n-1", |cluster| start_registry(cluster, "", 1));
    site.logged("n-1", "Deactivated successfully");
    site.release(("", ""), "", 0, "nothing to do");
    site.release(("", ""), "--dry-run", 0, "found the cluster by its tags, in the bucket ");

    let stored = site.cluster.run("n-1", "tar -C /root -c images | base64");
    site.boot_with("n-1", |cluster| start_registry(cluster, &stored, 2));
    site.logged("n-1", "Deactivated successfully");
    assert_eq!(site.cluster.run("n-1", "docker exec app /busybox env | grep VERSION"), "VERSION=1");
}

#[test]
fn a_new_cluster_waits_for_its_first_build_and_a_new_machine_boots_the_last_one() {
    const REGISTRY: &str = "10.50.1.71:5000";
    let head = include_str!("../../data/first_boot/site.yaml").split_once("load-balancers:").unwrap().0;
    let web = format!(
        "services: {{web: {{build: ., image: '{REGISTRY}/web', placement: n, command: /bin/sleep 3600, stop-signal: KILL}}}}"
    );
    let mut site = Site::new(&(head.replace("count: 2", "count: 1") + &web));
    let trust = |cluster: &Cluster| cluster.trust_registry("n-1", REGISTRY);
    site.boot_with("n-1", trust);
    site.logged("n-1", &format!("has to build the image {REGISTRY}/web"));
    site.logged("n-1", "Deactivated successfully");

    site.cluster.add_builder(System::Debian12, "10.50.1.71/24");
    site.cluster.trust_registry(BUILDER, REGISTRY);
    site.cluster.start_registry();
    symlink(site.cluster.desk().join("app"), site.folder.path().join("runner")).unwrap();
    symlink(installed("docker/usr/bin/docker"), site.folder.path().join("docker")).unwrap();
    site.cluster.write_source(
        "Dockerfile",
        "FROM scratch\nCOPY busybox /bin/sleep\nCOPY busybox /bin/cat\nCOPY greeting /etc/",
    );
    for greeting in ["hello", "welcome"] {
        site.cluster.write_source("greeting", greeting);
        site.release(("", ""), "", 0, "all services on 1 node are healthy");
        assert_eq!(site.greeting("n-1"), greeting);
    }
    site.release(("", ""), "", 0, "nothing to do");

    site.boot_with("n-1", trust);
    assert_eq!(site.greeting("n-1"), "welcome");
    let rights = site.read("rights");
    assert!(rights.contains("allowed ssm:SendCommand") && !rights.contains("denied"), "{rights}");
}

fn the_policy_of_0_1_2_serves_only_for_applied_files(site: &Site) {
    site.fail("PUT nodes/release 403");
    site.expect("rancher-gen deploy site.yaml --yes", 0, "warning: a new node can boot another version");
    site.release(WELCOME, "--rollback-on-failure", 1, "the bucket has not recorded it");
    site.fail("");
}

fn neither_a_failure_nor_an_older_checkout_reaches_new_nodes(site: &mut Site) {
    site.edit("count: 2", "count: 3");
    site.apply();
    site.fail("GET nodes/release 500");
    site.boot("n-2");
    site.logged("n-2", "the last deployment cannot be read");
    site.fail("");
    site.boot("n-3");
    site.logged("n-3", "the applied version of its services is not the deployed one");
    assert_eq!(site.greeting("n-2"), "welcome");

    site.edit(WELCOME.0, WELCOME.1);
    site.apply();
    site.boot("n-3");
    assert_eq!(site.greeting("n-3"), "welcome");
    site.release(WELCOME, "", 0, "all services on 3 nodes are healthy");
}

fn update_py_returns_to_the_applied_file(site: &mut Site) {
    site.edit("text: welcome", "text: applied");
    site.apply();
    site.expect("rendered/terraform/update.py", 0, "Done: 3 of 3 nodes");
    assert_eq!(site.answer().as_deref(), Some("applied"));
    site.boot("n-3");
    assert_eq!(site.greeting("n-3"), "applied");
}
