//! Deployments from source: a real Docker builds, and the containers say which version they run.

use std::fs;

use crate::pair::{PAIR, Pair};
use crate::shop::MACHINES;
use crate::support::builder::BUILDER;
use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, System};
use crate::support::edit::Edit as _;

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
    for noise in ["Step 1/", "rancher-gen-", ".sh"] {
        assert!(!printed.contains(noise), "{printed}");
    }

    // A new checkout, and a Docker without a cache.
    cluster.run(BUILDER, "docker rmi $(docker images -q rancher-gen-build)");
    cluster.write_source("test.log", "ignored");
    assert_says(&release(cluster, &file, "1"), "nothing to do");

    cluster.write_source("App.docker", &DOCKERFILE.edited("COPY version", "COPY absent"));
    let printed = cluster.deploy_fails(&file, "", "The image of migrate, web cannot be built: COPY failed");
    assert_says(&printed, "Step 1/");
    cluster.write_source("App.docker", DOCKERFILE);
    cluster.write_source("version", "2");
    assert_says(&cluster.deploy(&file, "--dry-run"), "replaces web (build ");
    assert_runs(cluster, "1");

    let printed = release(cluster, &file, "2");
    let size = printed
        .split_once("n-2 has received 1 of 2 layers of the image of migrate, web (")
        .expect(&printed)
        .1;
    assert!(size.split_once(" kB").unwrap().0.parse::<u32>().unwrap() < 10, "{printed}");
    let build = &printed.split_once("is the build ").unwrap().1[..12];
    assert_says(&cluster.ends_with(0, "status --audit"), &format!("web n-2 build {build}"));
    assert_says(&cluster.ends_with(0, "history"), &format!("web build {build}"));

    cluster.write_source("App.docker", &DOCKERFILE.edited("--retries", "--start-period=5s --retries"));
    assert_says(&cluster.deploy(&file, "--dry-run"), "replaces web (build ");
    cluster.write_source("App.docker", DOCKERFILE);

    // A new machine gets each build from the other node.
    cluster.off(BUILDER);
    cluster.replace("n-2", MACHINES[1].1);
    assert_says(
        &release(cluster, &file, "2"),
        &format!("the image of migrate, web (build {build}) from n-1"),
    );
    cluster.ends_with(0, "rollback --yes");
    assert_runs(cluster, "1");
    assert_eq!(cluster.run("n-1", "cat /srv/runs/log"), "12");
}

#[test]
fn one_source_is_released_without_the_other() {
    let (Pair { cluster, .. }, file) = lab(System::Debian12, System::Debian12, 1);
    let file = file + "  blog: {placement: n, build: {context: app, dockerfile: App.docker, target: app}}\n";
    let version_of_blog = || cluster.run("n-1", "docker exec blog /busybox cat /version");
    cluster.write_source("version", "1");
    cluster.deploy_fails(&file, "--only-build web", "add: --only-build blog");
    release(&cluster, &file, "1");
    assert_says(&cluster.ends_with(2, "deploy --only-build web --pull blog"), "leaves it out");

    let start_of_blog = || cluster.run("n-1", "docker inspect -f '{{.State.StartedAt}}' blog");
    let first_start = start_of_blog();
    cluster.write_source("version", "2");
    let without_source = file.replace("n, build: {context: app", "n, build: {context: absent");
    assert_says(&cluster.deploy(&without_source, "--only-build web"), "keeps the current image of blog");
    assert_runs(&cluster, "2");
    assert_eq!(start_of_blog(), first_start);

    cluster.write_source("version", "3");
    cluster.deploy(&file, "--only-build blog");
    assert_runs(&cluster, "2");
    assert_eq!(version_of_blog(), "3");

    // The version that was rolled back must not return with the next release of the other source.
    cluster.ends_with(0, "rollback --yes");
    cluster.deploy(&file, "--only-build web");
    assert_runs(&cluster, "3");
    assert_eq!(version_of_blog(), "1");
    assert_eq!(cluster.run("n-1", "cat /srv/runs/log"), "123");
}

#[test]
fn one_source_stays_after_its_release_without_a_node() {
    let (Pair { cluster, .. }, file) = lab(System::Debian12, System::Debian12, 2);
    let file = file + "  blog: {placement: n, build: {context: app, dockerfile: App.docker, target: app}}\n";
    release(&cluster, &file, "1");
    for (version, service) in [("2", "blog"), ("3", "web")] {
        cluster.write_source("version", version);
        cluster.deploy(&file, &format!("--only-build {service} --skip n-2 --interrupt web,blog"));
    }
    assert_eq!(cluster.run("n-1", "docker exec blog /busybox cat /version"), "2");
    cluster.deploy_fails(&file, "--only-build web", "add: --only-build blog");
}

#[test]
fn a_failed_release_is_rolled_back_and_its_image_is_removed() {
    let (Pair { cluster, .. }, file) = lab(System::Debian12, System::Debian12, 1);
    release(&cluster, &file, "1");
    let images = || cluster.run("n-1", "docker images -q | sort -u");
    let before = images();
    cluster.write_source("App.docker", &DOCKERFILE.edited("sleep", "false"));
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
    cluster.write_source("App.docker", &DOCKERFILE.edited("COPY busybox", "COPY busybox version"));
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

const TOKEN: &str = "k3Jx9-made-up-qLm2v";

/// It prints its secret, keeps only the length, and gives each run of that step its own `/stamp`.
const WITH_SECRET: &str = r#"FROM scratch AS app
COPY busybox /
SHELL ["/busybox", "sh", "-c"]
RUN --mount=type=secret,id=npm /busybox cat /run/secrets/npm && /busybox wc -c </run/secrets/npm >/length && \
    /busybox cat /proc/sys/kernel/random/uuid >/stamp
ARG REVISION
ENV WORD=v REVISION=$REVISION
STOPSIGNAL SIGKILL
ENTRYPOINT ["/busybox"]
CMD ["sleep", "3600"]
COPY version /
"#;

fn lab_with_secret(builder: System, keys: &str) -> (Cluster, String) {
    let (Pair { cluster, .. }, file) = lab(builder, System::Debian12, 1);
    cluster.write_source("App.docker", WITH_SECRET);
    cluster.write_source("version", "1");
    fs::write(cluster.desk().join("secrets.env"), format!("NPM_TOKEN={TOKEN}\n")).unwrap();
    let keys = format!("secrets: [{{source: NPM_TOKEN, target: npm}}], {keys}");
    (cluster, file.replace("args: [WORD=v]", &keys))
}

#[test]
fn a_build_has_its_secret_and_its_commit_and_is_named_after_that() {
    let (mut cluster, file) = lab_with_secret(System::Debian12, "args: {REVISION: 'at ${{ commit }}'}");
    let in_web = |cluster: &Cluster| {
        cluster.run("n-1", "docker exec web /busybox sh -c 'echo $REVISION $(/busybox cat /length)'")
    };
    cluster.deploy_fails(&file, "", "Git knows no commit in");
    let first = cluster.commit_source();
    cluster.deploy_fails(&file, "", "it needs a value for NPM_TOKEN");
    cluster.variables.push(("DOCKER_BUILDKIT", "0".to_owned()));
    cluster.deploy_fails(&file, "--secrets secrets.env", "`secrets` needs BuildKit");
    cluster.variables.pop();

    // Only a failed build shows its output.
    cluster.write_source("App.docker", &WITH_SECRET.edited(">/length", ">/length; exit 1"));
    let printed = cluster.deploy_fails(&file, "--secrets secrets.env", "***");
    assert!(!printed.contains(TOKEN), "{printed}");
    cluster.write_source("App.docker", WITH_SECRET);

    // Git does not know this file, and the build does not read it.
    cluster.write_source("test.log", "ignored");
    let printed = cluster.deploy(&file, "--secrets secrets.env");
    assert!(!printed.contains(TOKEN) && !printed.contains("are ignored"), "{printed}");
    let name = format!("commit {}", &first[..12]);
    assert_says(&printed, &format!("runs the job migrate ({name})"));
    assert_says(&printed, &format!("starts web ({name})"));
    assert_eq!(in_web(&cluster), format!("at {first} {}", TOKEN.len()));
    let search = format!(
        "docker save pair-web >/run/image.tar && grep -aq /length /run/image.tar &&
         ! grep -rqs -D skip {TOKEN} /run/image.tar /run/rancher-gen* /etc/rancher-gen /var/lib/rancher-gen /var/log"
    );
    cluster.run("n-1", &search);
    assert_says(&cluster.deploy(&file, ""), "nothing to do");

    cluster.write_source("version", "2");
    let dirty = format!("{name}-dirty, build ");
    assert_says(&cluster.deploy(&file, "--secrets secrets.env"), &format!("replaces web ({dirty}"));
    assert_says(&in_web(&cluster), &format!("at {first}-dirty"));
    assert_says(&cluster.ends_with(0, "status"), &format!("web n-1 {dirty}"));
    assert_says(&cluster.ends_with(0, "rollback --yes"), &format!("replaces web ({name})"));
    assert_says(
        &cluster.ends_with(0, "status --format json"),
        &format!(r#""commit": "{first}", "image-in-file""#),
    );
    let history = cluster.ends_with(0, "history");
    assert_says(&history, &format!("back to 1 migrate and web {name}"));
    assert_says(&history, &dirty);
    assert!(!history.contains("latest"), "{history}");
}

#[test]
fn a_build_has_the_name_of_the_commit_that_brought_its_source() {
    let (Pair { cluster, .. }, file) = lab(System::Debian12, System::Debian12, 1);
    cluster.commit_source();
    assert_says(&release(&cluster, &file, "1"), "-dirty, build ");
    let committed = cluster.commit_source();
    for _ in 0..2 {
        assert_says(&cluster.deploy(&file, ""), "nothing to do");
        assert_says(&cluster.ends_with(0, "status"), &format!("web n-1 commit {} ", &committed[..12]));
        cluster.commit_source();
    }
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_newest_docker_builds_with_a_secret_and_with_the_cache_of_another_machine() {
    let caches = "cache-from: 'type=local,src=cache', cache-to: ['type=local,dest=cache,mode=max']";
    let (cluster, file) = lab_with_secret(System::DebianUnstable, caches);
    let stamp_of = |version: &str, file: &str| {
        cluster.run(BUILDER, "docker system prune -af");
        cluster.write_source("version", version);
        assert!(!cluster.deploy(file, "--secrets secrets.env").contains(TOKEN));
        assert_runs(&cluster, version);
        cluster.run("n-1", "docker exec web /busybox cat /stamp")
    };
    cluster.deploy(&file, "--secrets secrets.env --dry-run");
    assert!(!cluster.desk().join("cache/index.json").exists());
    let first = stamp_of("1", &file);
    assert_eq!(stamp_of("2", &file), first);
    assert_says(&cluster.deploy(&file.replace(caches, ""), ""), "nothing to do");
    assert_ne!(stamp_of("3", &file.replace(caches, "")), first);

    fs::remove_file(cluster.desk().join("docker/cli-plugins/docker-buildx")).unwrap();
    cluster.write_source("version", "4");
    cluster.deploy_fails(&file, "--secrets secrets.env", "`secrets` needs BuildKit");
}
