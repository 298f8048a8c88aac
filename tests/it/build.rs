//! The key `build` in the commands that need no Docker. tests/machines/source.rs builds.

use std::fs;

use rancher_topology::validate::validate_in;

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered, topology};
use crate::support::fixtures::containers::{app, findings, with};
use crate::support::fixtures::deploy::SITE;

#[test]
fn mistakes_name_their_remedy() {
    for (keys, remedy) in [
        ("build: ''", "such as `./app`"),
        ("build: ~/app", "such as `./app`"),
        ("build: {target: --push}", "after `AS`"),
        ("build: {dockerfil: a}", "`dockerfile`"),
        ("build: {args: [A]}", "`A=VALUE`"),
        ("build: {args: {A: '${{ node }}'}}", "without references other than `${{ commit }}`"),
        ("build: {args: {A: '${{ secret A }}'}}", "write `secrets: [A]` under `build`"),
        ("build: {args: {NPM_TOKEN: k3Jx9qLm2v}}", "literal-secret"),
        ("build: {args: {NPM_TOKEN: k3Jx9qLm2v}}", "`RUN --mount=type=secret,id=NPM_TOKEN`"),
        ("build: {args: {NPM_TOKEN: '${NPM_TOKEN}'}}", "write `secrets: [NPM_TOKEN]` under `build`"),
        ("build: {args: {APP_KEY: k3Jx9qLm2v}}", "write `secrets: [APP_KEY]` under `build`"),
        (
            "build: {args: {GIT_SHA: '${GIT_SHA}'}}",
            "literal-placeholder: `${GIT_SHA}` stays literal text in the build argument `GIT_SHA`: write `${{ commit }}`",
        ),
        ("build: {args: [RUBY=$RUBY_VERSION]}", "write the value itself"),
        ("build: {context: 'https://example.com/a.git', args: {A: '${{ commit }}'}}", "clone the repository"),
        ("build: {secrets: [npm-token]}", "cannot be the name of a secret"),
        ("build: {secrets: [{source: A, target: 'a,src=/etc/shadow'}]}", "the word after `id=`"),
        ("build: {secrets: [A, {source: B, target: A}]}", "its own `target`"),
        ("build: {cache-to: 'type=s3,secret_access_key=k3Jx9qLm2v'}", "literal-secret"),
        ("build: {cache-from: '${CACHE}'}", "such as `type=gha`"),
        ("build: ., unit: a", "both `build` and `unit`"),
        (&format!("build: ., image: 'a@sha256:{}'", "a".repeat(64)), "remove the digest"),
        ("build: a, image: a}, other: {build: b, image: 'a:latest'", "its own `image`"),
    ] {
        assert_says(&findings(&app("29", keys)), remedy);
    }
    assert_says(&findings(&SITE.edited("services:\n", "services:\n  own: {build: .}\n")), "needs a registry");
}

#[test]
fn a_login_in_a_url_is_a_finding() {
    for (url, has_secret) in [
        ("https://deploy:made-up-4f9c1e7b2a@git.example.com/shop/web.git#main", true),
        ("https://ghp_madeUpMadeUpMadeUpMadeUp@git.example.com/shop/web.git", true),
        ("https://4f9c1e7b2a4f9c1e7b2a@git.example.com/shop/web.git", true),
        ("https://git.example.com/web.tar.gz?private_token=k3Jx9qLm2v", true),
        ("https://deploy@git.example.com/shop/web.git#v1:app", false),
        ("ssh://git@git.example.com:2222/shop/web.git", false),
        ("git@git.example.com:shop/web.git", false),
        ("https://4f9c1e7b2a4f9c1e7b2a@sentry.example.com/42", false),
    ] {
        for keys in ["build: 'URL'", "build: {args: {A: 'URL'}}", "image: 'a:1', environment: {A: 'URL'}"] {
            let found = findings(&app("29", &keys.replace("URL", url)));
            assert_eq!(found.contains("-secret: "), has_secret, "{keys} with {url}: {found}");
        }
    }
}

#[test]
fn secrets_caches_and_the_commit_reach_no_file_of_a_node() {
    let keys = "secrets: [NPM_TOKEN], cache-from: type=gha, cache-to: 'type=gha,mode=max', args: ['A=$-${{commit}}-${{ commit }}']";
    let text = app("29", &format!("build: {{{keys}}}"));
    assert_eq!(findings(&text), findings(&app("29", "build: .")));
    let build = topology(&text).services[0].build().unwrap().clone();
    assert_eq!(build.args_at("1a")["A"], "$-1a-1a");
    assert_eq!([build.cache_from, build.cache_to].concat(), ["type=gha", "type=gha,mode=max"]);
    let plain = rendered(&app("29", "build: .")).tree;
    for (path, with_keys) in rendered(&text).tree.below("nodes/") {
        assert_eq!(&*with_keys.contents, file(&plain, path.as_str()), "{path}");
    }
}

#[test]
fn on_aws_only_a_build_gets_secrets_from_a_file() {
    let folder = tempfile::tempdir().unwrap();
    let service = "own: {image: 111122223333.dkr.ecr.eu-central-1.amazonaws.com/own, build: {context: app, secrets: [NPM_TOKEN]},
    environment: {KEY: {secret: KEY}}}";
    fs::write(folder.path().join("a.yaml"), SITE.edited("services:\n", &format!("services:\n  {service}\n")))
        .unwrap();
    // The option --user is the next thing to be refused, so nothing calls AWS.
    for (secrets, message) in [
        ("NPM_TOKEN=a\nKEY=b", "remove KEY from the file"),
        ("NPM_TOKEN=a", "--user and --ssh-config are for ssh"),
    ] {
        fs::write(folder.path().join("secrets.env"), secrets).unwrap();
        let ran =
            rancher_gen(folder.path(), &["deploy", "a.yaml", "--secrets", "secrets.env", "--user", "a"]);
        assert_says(&ran.err, message);
    }
}

#[test]
fn an_image_gets_its_name_and_its_way() {
    let text =
        with("29", "services: {Web: {build: .}, a: {build: a, image: 'ghcr.io/a/a'}, b: {image: shop-web}}");
    let services = &topology(&text).services;
    let found: Vec<_> = services.iter().map(|own| (own.image().unwrap(), own.is_sent_directly())).collect();
    assert_eq!(found, [("shop-web", true), ("ghcr.io/a/a", false), ("shop-web", true)]);
    assert!(!findings(&text).contains("unpinned-image"));
    assert_says(&rendered(&text).notes.concat(), "only `rancher-gen deploy` builds");
}

#[test]
fn an_environment_keeps_the_context() {
    let text = app("29", "build: app") + "environments: {test: {services: {app: {build: {target: debug}}}}}";
    let build = validate_in(&text, Some("test"), None).topology.unwrap().services[0].build().unwrap().clone();
    assert_eq!((build.context.as_str(), build.target.as_deref()), ("app", Some("debug")));
}

#[test]
fn only_deploy_looks_at_the_source() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("a.yaml"), app("29", "build: ../absent")).unwrap();
    for (words, code, text) in [
        ("validate a.yaml", 0, ""),
        ("render a.yaml --out out", 0, ""),
        ("show a.yaml", 0, "../absent"),
        ("plan a.yaml a.yaml", 0, "or of its source also updates app"),
        ("deploy a.yaml --ssh-config absent --image app=a:2", 2, "app has `build`"),
        ("deploy a.yaml --ssh-config absent", 3, "`build` of app is outside the project"),
    ] {
        let ran = rancher_gen(folder.path(), &words.split(' ').collect::<Vec<_>>());
        assert_eq!(ran.code, Some(code), "{words}: {ran:?}");
        assert_says(&(ran.out + &ran.err), text);
    }
}
