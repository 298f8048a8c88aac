//! Deployments from source: a real Docker builds, and the containers say which version they run.

use std::fs;

use crate::pair::{PAIR, Pair};
use crate::shop::MACHINES;
use crate::support::builder::BUILDER;
use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, System};

/// It sets each kind of value that belongs to a build, because this machine and the nodes must compute the same one.
const DOCKERFILE: &str = r#"FROM scratch AS app
COPY busybox /
ARG WORD
ENV WORD=$WORD
LABEL a="b|ü" org.opencontainers.image.created=today
USER 0
EXPOSE 80
VOLUME /cache
STOPSIGNAL SIGKILL
SHELL ["/busybox", "sh", "-c"]
HEALTHCHECK --interval=1s --retries=9 CMD ["/busybox", "true"]
ENTRYPOINT ["/busybox"]
CMD ["sleep", "3600"]
COPY version /
FROM app
ENV WORD=other-stage
"#;

const SERVICES: &str = "x-app: &app {build: {context: app, dockerfile: App.docker, target: app, args: [WORD=v]}}
services:
  migrate: {<<: *app, placement: n-1, job: true, volumes: '/srv/runs:/runs', command: [sh, -c, '/busybox cat /version >>/runs/log']}
  web: {<<: *app, placement: n, after: migrate}
";

fn lab(builder: System, nodes: System, count: usize) -> (Pair, String) {
    let mut pair = Pair::with_system(nodes, count);
    pair.cluster.add_builder(builder, "10.50.1.71/24");
    pair.cluster.write_source("App.docker", DOCKERFILE);
    pair.cluster.write_source(".dockerignore", "*.log\n");
    let head = PAIR.split_once("services:").unwrap().0.replace("count: 2", &format!("count: {count}"));
    (pair, head + SERVICES)
}

#[track_caller]
fn release(cluster: &Cluster, topology: &str, version: &str) -> String {
    cluster.write_source("version", version);
    let printed = cluster.deploy(topology, "");
    assert_runs(cluster, version);
    printed
}

#[track_caller]
fn assert_runs(cluster: &Cluster, version: &str) {
    for node in cluster.machines.keys().filter(|name| *name != BUILDER) {
        let found = cluster.run(node, "docker exec web /busybox sh -c 'echo $WORD$(/busybox cat /version)'");
        assert_eq!(found, format!("v{version}"), "{node}");
    }
}

#[test]
fn a_release_is_built_once_and_only_its_new_layers_travel() {
    let (mut pair, file) = lab(System::Debian12, System::Debian12, 2);
    let install = pair.cluster.copy("n-1", &pair.render(&file));
    let cluster = &mut pair.cluster;
    assert_says(&cluster.run("n-1", &format!("! {install} 2>&1")), "Run `rancher-gen deploy`");

    let printed = release(cluster, &file, "1");
    assert_eq!(printed.matches("building the image").count(), 1, "{printed}");
    assert_eq!(printed.matches("has received 2 of 2 layers").count(), 2, "{printed}");

    // A new checkout, and a Docker without a cache.
    cluster.run(BUILDER, "docker rmi $(docker images -q rancher-gen-build)");
    cluster.write_source("test.log", "ignored");
    assert_says(&release(cluster, &file, "1"), "nothing to do");

    cluster.write_source("App.docker", &DOCKERFILE.replace("COPY version", "COPY absent"));
    cluster.deploy_fails(&file, "", "The image of migrate, web cannot be built: COPY failed");
    cluster.write_source("App.docker", DOCKERFILE);
    cluster.write_source("version", "2");
    assert_says(&cluster.deploy(&file, "--dry-run"), "replaces web (build ");
    assert_runs(cluster, "1");

    let printed = release(cluster, &file, "2");
    let size = printed.split_once("n-2 has received 1 of 2 layers of pair-web (").expect(&printed).1;
    assert!(size.split_once(" kB").unwrap().0.parse::<u32>().unwrap() < 10, "{printed}");
    let build = &printed.split_once("is the build ").unwrap().1[..12];
    assert_says(&cluster.ends_with(0, "status --audit"), &format!("web n-2 {build}"));
    assert_says(&cluster.ends_with(0, "history"), &format!("(build {build})"));

    cluster.write_source("App.docker", &DOCKERFILE.replace("--retries", "--start-period=5s --retries"));
    assert_says(&cluster.deploy(&file, "--dry-run"), "replaces web (build ");
    cluster.write_source("App.docker", DOCKERFILE);

    // A new machine gets each build from the other node.
    cluster.off(BUILDER);
    cluster.replace("n-2", MACHINES[1].1);
    assert_says(&release(cluster, &file, "2"), "of pair-web from n-1");
    cluster.ends_with(0, "rollback --yes");
    assert_runs(cluster, "1");
    assert_eq!(cluster.run("n-1", "cat /srv/runs/log"), "12");
}

#[test]
fn a_failed_release_is_rolled_back_and_its_image_is_removed() {
    let (Pair { cluster, .. }, file) = lab(System::Debian12, System::Debian12, 1);
    release(&cluster, &file, "1");
    let images = || cluster.run("n-1", "docker images -q | sort -u");
    let before = images();
    cluster.write_source("App.docker", &DOCKERFILE.replace("sleep", "false"));
    cluster.deploy_fails(&file, "--rollback-on-failure", "and was rolled back");
    assert_runs(&cluster, "1");
    assert_eq!(images(), before);
}

#[test]
fn a_failed_release_does_not_return_with_a_restore() {
    let (Pair { cluster, .. }, file) = lab(System::Debian12, System::Debian12, 1);
    let file = file + "  store: {image: 'lab/idle:1', placement: n, volumes: '/srv/runs:/runs', backup: {schedule: '@yearly', copy: stopped}}
backups: {to: /var/backups}";
    cluster.offer("n-1", "restic");
    fs::write(cluster.desk().join("secrets"), "BACKUP_PASSWORD=words").unwrap();
    cluster.write_source("version", "1");
    cluster.deploy(&file, "--secrets secrets");
    cluster.ends_with(0, "run backup-store");
    cluster.write_source("version", "2");
    cluster.ends_with(0, "restore store --yes");
    assert_runs(&cluster, "1");
    assert_eq!(cluster.run("n-1", "cat /srv/runs/log"), "11");
    assert_says(&cluster.ends_with(0, "history"), "restore of store done");
    cluster.write(&file.replace("lab/idle", "lab/volume"));
    assert_says(&cluster.ends_with(1, "restore store --yes"), "--accept other-image");
}

#[test]
fn an_image_with_a_host_travels_through_its_registry() {
    let (Pair { mut cluster, .. }, file) = lab(System::Debian12, System::Debian12, 1);
    let file = file.replace("{build:", "{image: '10.50.1.71:5000/app', build:");
    for machine in [BUILDER, "n-1"] {
        cluster.trust_registry(machine, "10.50.1.71:5000");
    }
    cluster.write_source("version", "1");
    cluster.deploy_fails(&file, "", "docker login 10.50.1.71:5000");

    cluster.start_registry();
    for version in ["1", "2"] {
        assert!(!release(&cluster, &file, version).contains("has received"));
    }
    cluster.variables.push(("DOCKER_HOST", format!("unix://{}/none", cluster.desk().display())));
    assert_says(&release(&cluster, &file, "2"), "nothing to do");
    cluster.run("n-1", "docker image prune -af");
    cluster.ends_with(0, "rollback --yes");
    assert_runs(&cluster, "1");
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_newest_docker_builds_for_both_image_stores() {
    let (Pair { mut cluster, .. }, _) = lab(System::DebianUnstable, System::DebianUnstable, 1);
    let file = [PAIR.split_once("services:").unwrap().0, SERVICES].concat();
    cluster.add_with_system(System::Debian12, "n-2", MACHINES[1].1);
    release(&cluster, &file, "1");
    assert_says(&cluster.deploy(&file, "--pull web"), "nothing to do");
    let printed = release(&cluster, &file, "2");
    assert_eq!(printed.matches("has received 1 of 2 layers").count(), 2, "{printed}");

    // The node names a layer that it lacks. Its store accepts the archive without that layer.
    cluster.write_source("App.docker", &DOCKERFILE.replace("COPY busybox", "COPY busybox version"));
    cluster.deploy(&file, "--dry-run");
    let layers = cluster
        .run(BUILDER, "docker inspect -f '{{json .RootFS.Layers}}' $(docker images -q rancher-gen-build)");
    let liar =
        format!("#!/bin/bash\n[[ $* != *'json .RootFS'* ]] || echo '{layers}'\nexec /usr/bin/docker \"$@\"");
    cluster.run("n-1", &format!("install /dev/stdin /usr/local/bin/docker <<'END'\n{liar}\nEND"));
    assert_says(&release(&cluster, &file, "2"), "n-1 has received 2 of 2 layers");

    cluster.replace("n-2", MACHINES[1].1);
    cluster.ends_with(0, "rollback --yes --to 1");
    assert_runs(&cluster, "1");
}

#[test]
fn the_newest_docker_gets_the_images_of_an_old_one() {
    let (Pair { cluster, .. }, file) = lab(System::Debian12, System::DebianUnstable, 1);
    release(&cluster, &file, "1");
    assert_says(&release(&cluster, &file, "2"), "n-1 has received 2 of 2 layers");
}

#[test]
fn a_server_without_docker_gets_it_before_its_image() {
    let (Pair { cluster, .. }, file) = lab(System::Debian12, System::Debian13, 1);
    release(&cluster, &file.replace("debian-12", "debian-13").replace("20.10.24", "26.1"), "1");
}
