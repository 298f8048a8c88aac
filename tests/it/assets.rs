//! The key `assets` in the commands that need no Docker. tests/machines/assets.rs runs the containers.

use std::fs;

use rancher_gen::deploy::{Options, Version, plan};
use rancher_gen::output::Selection;
use rancher_gen::template::Templates;

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::examples::topology;
use crate::support::fixtures::containers::{app, findings, with};

#[test]
fn mistakes_name_their_remedy() {
    for (keys, remedy) in [
        ("image: 'a:1', assets: public/assets", "such as `/app/public/assets`"),
        ("image: 'a:1', assets: /", "no absolute path"),
        ("image: 'a:1', assets: /app/../etc", "no absolute path"),
        ("image: 'a:1', assets: '/a:/b'", "no absolute path"),
        ("image: 'a:1', assets: [/a, /a/b]", "overlap the mount at `/a`"),
        ("image: 'a:1', assets: /a/b, volumes: 'data:/a'", "overlap the mount at `/a`"),
        ("image: 'a:1', assets: /a, tmpfs: '/a/b:size=1m'", "overlap the mount at `/a/b`"),
        ("image: 'a:1', assets: /a, files: {/a/b.js: {text: b}}", "overlap the mount at `/a/b.js`"),
        ("image: 'a:1', assets: /a, job: true", "remove `assets` from the job"),
        ("image: 'a:1', assets: /a, schedule: '@daily'", "remove `assets` from the job"),
        ("run: /usr/bin/a, assets: /a", "assets come from an image"),
    ] {
        assert_says(&findings(&app("29", keys)), remedy);
    }
}

#[test]
fn assets_are_no_data_and_a_single_instance_still_starts_first() {
    let site = "name: a
nodes: {n: {os: debian-13, engine: docker-29, hosts: {n-1: 203.0.113.17}}}
endpoints: {admins: {addresses: 198.51.100.0/24, traffic-to: 'n:22'}}
services: {web: {image: 'a:1', domain: example.com, listen: 3000, health: /up, assets: /app/assets/}}";
    assert_eq!(findings(site), findings(&site.edited(", assets: /app/assets/", "")));
    assert!(topology(site).services[0].starts_first());
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("a.yaml"), site).unwrap();
    assert_says(&rancher_gen(folder.path(), &["show", "a.yaml"]).out, r#"assets: ["/app/assets"]"#);

    let on = |node| {
        Version::load(
            &app("29", "image: 'a:1', assets: /a").edited("placement: n-1", &format!("placement: {node}")),
            None,
            None,
        )
        .unwrap()
    };
    assert_eq!(plan(&on("n-1"), &on("n-2"), &Options::default()).obstacles, []);
}

#[test]
fn all_replicas_get_the_new_assets_first_even_if_they_have_the_image() {
    let version = |image: &str, keys: &str| {
        let services = format!(
            "services: {{spare: {{image: 'a:2', placement: n}}, web: {{image: '{image}', placement: n, {keys}}}}}"
        );
        Version::load(&with("29", &services), None, None).unwrap()
    };
    for (keys, steps) in
        [("assets: /a", "1 pull, 1 pull, 2 install, 3 install"), ("", "1 install, 2 install")]
    {
        let new = version("a:2", keys);
        let tasks = plan(&version("a:1", keys), &new, &Options::default()).tasks;
        let tasks: Vec<_> = tasks.iter().map(|task| format!("{} {}", task.step, task.action)).collect();
        assert_eq!(tasks.join(", "), steps);
        let notes = rancher_gen::output::render(
            new.topology(),
            &Templates::embedded(),
            &Selection::only(["ansible"]),
        )
        .unwrap()
        .notes;
        assert_eq!(notes.iter().any(|note| note.contains("there is no playbook")), !keys.is_empty());
    }
}
