//! Secrets within text: their findings, their defaults, and the answers of the commands.

use std::fs;

use rancher_gen::deploy::{Options, Version, plan};
use rancher_topology::{load, validate};

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered};
use crate::support::fixtures::containers::{app, findings, with};
use crate::support::fixtures::processes::with_files;

/// Returns the findings about secrets and references, for a service with these keys. `@` stands for a reference.
fn about_secrets(keys: &str) -> Vec<&'static str> {
    let text = app("29", &keys.replace("@A", "${{ secret A }}"));
    let ids = validate(&text).findings.into_iter().map(|finding| finding.id);
    ids.filter(|id| id.contains("secret") || id.contains("reference")).collect()
}

#[test]
fn each_use_of_a_secret_has_its_findings() {
    for (keys, expected) in [
        ("environment: {PASSWORD: '@A', B: 'x@Ay', C: '${{SECRET \"A\" URL}}'}", &[][..]),
        ("environment: {URL: 'db://u:${{ secret A url }}@db/x', B: 'db://db/?a=@A'}", &[]),
        ("environment: {URL: 'db://u:@A@db/x'}", &["secret-encoding"]),
        ("environment: {B: '$@A', C: 'db://@A:1/x', D: 'db://u@@A/x'}", &[]),
        (r#"command: [sh, -c, 'a "${{ secret A shell }}"']"#, &["secret-in-command", "secret-in-quotes"]),
        (r#"command: [sh, -c, 'a "it''s" \" "b="${{ secret A shell }}']"#, &["secret-in-command"]),
        ("secrets: A, environment: {A_FILE: /run/secrets/A}", &[]),
        ("volumes: '/etc/keys:/run/secrets:ro', environment: {A_FILE: /run/secrets/A}", &[]),
        ("secrets: A, environment: {A_FILE: /run/secrets/a}", &["unset-secret"]),
        ("logging: {driver: splunk, options: {splunk-token: 176FCEBF-4CF5-4EDF}}", &["possible-secret"]),
        ("environment: {B: 'db://${{ host-of store }}/x'}", &["reference-not-expanded"]),
        ("command: 'serve --password @A'", &["secret-in-command"]),
        ("entrypoint: [serve, '--password=@A']", &["secret-in-command"]),
        ("health: {probe: {command: 'check @A'}}", &["secret-in-command", "secret-encoding"]),
        ("command: [sh, -c, 'serve ${{ secret A shell }}']", &["secret-in-command"]),
        ("files: {/a: 'password = @A'}", &["secret-file-access"]),
        ("user: nginx, files: {/a: '@A'}", &["secret-file-access"]),
        ("user: '5', files: {/a: 'password = @A'}", &[]),
        ("user: '5', files: {/a.json: '@A'}", &["secret-encoding"]),
        ("files: {/a: {text: '@A', owner: root}}", &[]),
        ("files: {/a: {text: '@A', owner: 5, mode: '0644'}}", &["secret-file-access"]),
        ("labels: {a: '@A'}", &["reference-not-expanded"]),
        ("logging: {driver: json-file, options: {tag: '@A'}}", &["reference-not-expanded"]),
        ("health: {probe: {http: {port: 1, path: '/?@A'}}}", &["reference-not-expanded"]),
        ("environment: {B: '${{ secrets.A }}'}", &["reference-not-expanded"]),
        ("environment: {B: '${{ secert A }}'}", &["reference-not-expanded"]),
        ("environment: {B: '${{ secret }}'}", &["text-reference"]),
        ("environment: {B: '${{ secret a-b }}'}", &["text-reference"]),
        ("environment: {B: '${{ secret A base64 }}'}", &["text-reference"]),
        ("environment: {B: '${{ secret A | url }}'}", &["text-reference"]),
        ("environment: {B: '${{ secret PATH }}'}", &["text-reference"]),
    ] {
        let (mut found, mut expected) = (about_secrets(&format!("image: 'a:1', {keys}")), expected.to_vec());
        found.sort_unstable();
        expected.sort_unstable();
        assert_eq!(found, expected, "{keys}");
    }
    let started = "starters: {boss: {service: a, because: x}}\nservices:\n  a: {image: 'a:1', placement: n}\n  \
                   b: {image: 'b:1', placement: n, started-by: boss, environment: {B: '${{ secret A }}'}}";
    assert_says(&findings(&with("29", started)), "set a whole variable to `{secret: A}`");
}

#[test]
fn a_file_with_a_secret_belongs_to_the_user_of_its_service() {
    for (keys, file, expected) in [
        ("image: 'a:1', user: '5:6'", "", "0600 5:6"),
        ("image: 'a:1', user: '5:6'", ", owner: 7, mode: '0440'", "0440 7:0"),
        ("image: 'a:1', user: nginx", "", "0600 0:0"),
        ("unit: a, user: 'redis:redis'", "", "0600 redis:redis"),
        ("run: a", "", "0600 0:0"),
        ("image: 'prom/prometheus:v3.5.0', product: prometheus", "", "0600 65534:65534"),
        ("unit: etcd, product: etcd", "", "0600 etcd:0"),
    ] {
        for contents in ["text: '${{ secret A }}'", "source: a.conf"] {
            let mut topology =
                load(&app("29", &format!("{keys}, files: {{/a: {{{contents}{file}}}}}"))).unwrap();
            assert_eq!(topology.read_sources(|_| Ok(b"${{ secret A }}".to_vec())), []);
            let service = &topology.services[0];
            assert_eq!(format!("{} {}", *service.files[0].mode, *service.files[0].owner), expected, "{keys}");
            assert_eq!(service.secrets().map(ToString::to_string).collect::<Vec<_>>(), ["A"]);
        }
    }
    assert_eq!(about_secrets("unit: a, files: {/a: '@A'}"), ["secret-file-access"]);
    assert_eq!(about_secrets("run: a, files: {/a: '@A'}"), [""; 0]);

    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("a.conf"), "${{ secret A }}").unwrap();
    fs::write(folder.path().join("t.yaml"), app("29", "image: 'a:1', files: {/a: {source: a.conf}}"))
        .unwrap();
    assert_says(&rancher_gen(folder.path(), &["validate", "t.yaml"]).out, "only root can read `/a`");
}

#[test]
fn a_node_asks_for_each_secret_of_its_texts() {
    let keys = "environment: {V: '${{ secret A }} $${{ secret NONE }}'}, files: {/f: '${{ secret C json }}'}, \
                health: {probe: {command: [check, '${{ secret D }}']}}";
    for kind in ["image: 'a:1', command: 'a ${{ secret B url }}'", "run: 'a ${{ secret B url }}'"] {
        let tree = rendered(&app("29", &format!("{kind}, {keys}"))).tree;
        assert!(file(&tree, "nodes/n-1/secrets.env.example").ends_with("\nA=\nB=\nC=\nD=\n"));
        assert_says(file(&tree, "ansible/inventory.yaml"), "secret_names: [A, B, C, D]");
    }
}

#[test]
fn the_plan_knows_that_a_changed_file_with_a_secret_recreates_its_container() {
    let old = app("29", "image: 'a:1', user: '5', files: {/f: 'one ${{ secret A }}'}");
    let new = old.edited("one ${{ secret A", "two ${{ secret B");
    let [before, after] = [&old, &new].map(|text| Version::load(text, None, None).unwrap());
    let tasks = plan(&before, &after, &Options::default()).tasks;
    assert!(tasks.last().unwrap().description.starts_with("replaces app"), "{tasks:?}");
    assert_says(&with_files(&old, &new, "plan one two").out, "B");
}

#[test]
fn audit_compares_an_entrypoint_without_printing_its_secret() {
    let text = app(
        "29",
        "image: 'a:1', network: bridge, entrypoint: [serve, 'a=${{ secret A }},b=${{ secret B }}.']",
    );
    let audit = |word: &str| {
        let live = serde_json::json!([{
            "Name": "/app", "State": {"Running": true}, "HostConfig": {},
            "Config": {"Image": "a:1", "Entrypoint": ["serve", word]},
        }]);
        with_files(&text, &live.to_string(), "audit one two --node n-1").out
    };
    assert!(!audit("a=hunter2,b=x.").contains("entrypoint"));
    for word in ["a=hunter2.", "c=hunter2,b=x.", "a=hunter2,b=x"] {
        let printed = audit(word);
        assert!(printed.contains("entrypoint") && !printed.contains("hunter2"), "{printed}");
    }
}
