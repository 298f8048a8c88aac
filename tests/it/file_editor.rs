//! Edits of a topology file by paths.

use proptest::prelude::*;
use rancher_topology::document::{ConfigFile, Host, read};
use rancher_topology::fix::{EditError, EditErrorKind};
use rancher_topology::prelude::*;

use crate::support::arbitrary::hostile;
use crate::support::edit::Edit as _;
use crate::support::examples::AS_WRITTEN;

const SHOP: &str = r#"# The shop.
name: shop
nodes:
  app:
    os: debian-13
    engine: docker-29
    hosts:
      # Rack 4
      shop-1: 10.0.0.2 # on loan
x-tag: &tag example/shop:1.0.0
x-app: &app
  image: *tag
  environment: {LEVEL: info}
services:
  migrate: {<<: *app, command: shop migrate, job: true}
  worker:
    <<: *app
  cache:
    image: "redis:8.2.1" # pinned
    volumes: &data [/srv/a:/a]
    labels:
    listen:
      - 6379 # clients
      - 16379
    health:
      # It has no shell.
      probe: {tcp: 6379}
    files:
      /etc/a.conf: |
        # a text, and no comment
        b
  spare: {image: a:1, volumes: *data, domain: a.example.com}
# The end.
"#;

type Edit = fn(&mut FileEditor) -> Result<&mut FileEditor, EditError>;

fn of(service: &str, key: &str) -> KeyPath {
    ["services", service, key].into()
}

#[test]
fn an_edit_changes_only_its_own_text() {
    let table: &[(Edit, &str, &str)] = &[
        (|file| file.set(of("cache", "image"), "redis:8.4.0"), "\"redis:8.2.1\" #", "\"redis:8.4.0\" #"),
        (|file| file.set(["title"], "note: Issue #12"), "# The end", "title: \"note: Issue #12\"\n# The end"),
        (|file| file.set(of("cache", "labels").key("a"), "no"), "labels:\n", "labels: {a: \"no\"}\n"),
        (
            |file| file.set(of("spare", "labels").key("a.b"), 1),
            "example.com}",
            "example.com, labels: {a.b: 1}}",
        ),
        (|file| file.set(of("cache", "listen").index(0), 6380), "- 6379 #", "- 6380 #"),
        (|file| file.set(of("spare", "domain").index(0), "b.example.com"), "a.example", "b.example"),
        (|file| file.set(of("spare", "volumes"), ["/b:/b"]), "*data", "[/b:/b]"),
        (|file| file.set(["x-tag"], "example/shop:1.1.0"), "shop:1.0.0", "shop:1.1.0"),
        (|file| file.set(["x-app", "environment", "LEVEL"], "debug"), "info", "debug"),
        (|file| file.set(of("worker", "scale"), 2), "    <<: *app\n", "    <<: *app\n    scale: 2\n"),
        (|file| file.add(of("migrate", "image"), "a:2"), "job: true", "job: true, image: a:2"),
        (
            |file| file.set(of("cache", "health"), "image"),
            "    health:\n      # It has no shell.\n      probe: {tcp: 6379}\n",
            "    # It has no shell.\n    health: image\n",
        ),
        (
            |file| file.set(of("cache", "files").key("/etc/a.conf"), "c\nd\n"),
            "        # a text, and no comment\n        b\n",
            "        c\n        d\n",
        ),
        (
            |file| file.add(["nodes", "app", "hosts", "shop-2"], Host::new([10, 0, 0, 3].into())),
            "loan\n",
            "loan\n      shop-2: {address: 10.0.0.3}\n",
        ),
        (|file| file.push(of("cache", "listen"), "53/udp"), "- 16379\n", "- 16379\n      - 53/udp\n"),
        (
            |file| file.push(of("spare", "domain"), "*.example.org"),
            "a.example.com",
            "[a.example.com, \"*.example.org\"]",
        ),
        (
            |file| file.push(of("spare", "requires"), "cache"),
            "example.com}",
            "example.com, requires: [cache]}",
        ),
        (|file| file.remove(of("cache", "listen").index(0)), "      - 6379 # clients\n", ""),
        (|file| file.remove(of("migrate", "job")), ", job: true", ""),
        (|file| file.remove(of("spare", "volumes")), "volumes: *data, ", ""),
        (|file| file.remove(of("spare", "domain").index(0)), "a.example.com", "[]"),
        (|file| file.remove(["services", "worker"]), "  worker:\n    <<: *app\n", ""),
    ];
    for (edit, old, new) in table {
        assert_eq!(SHOP.matches(old).count(), 1, "{old}");
        let expected = SHOP.replace(old, new);
        let windows = |text: &str| format!("\u{FEFF}{}", text.replace('\n', "\r\n"));
        for (before, after) in [(SHOP.to_owned(), expected.clone()), (windows(SHOP), windows(&expected))] {
            let mut file = FileEditor::parse(&before).unwrap();
            assert_eq!(edit(&mut file).unwrap_or_else(|error| panic!("{new}: {error}")).as_str(), after);
        }
    }
}

#[test]
fn a_refusal_has_its_reason_and_changes_nothing() {
    use EditErrorKind::{Exists, Invalid, NotFound, Shared};
    let table: &[(Edit, EditErrorKind, &str)] = &[
        (
            |file| file.set(of("cahce", "image"), "a:1"),
            NotFound,
            "no `services.cahce`; did you mean `cache`?",
        ),
        (|file| file.set(of("mesh", "image"), "a:1"), NotFound, "no `services.mesh`"),
        (|file| file.set(of("cache", "imgae"), "a:1"), Invalid, "unknown key `imgae`"),
        (|file| file.set(of("cache", "scale"), "two"), Invalid, "two"),
        (|file| file.set(of("cache", "listen").index(2), 1), NotFound, "no `services.cache.listen[2]`"),
        (
            |file| file.set(["nodes", "app", "hosts", "shop-1", "zone"], "a"),
            NotFound,
            "is not written as a mapping",
        ),
        (|file| file.set(KeyPath::default(), 1), NotFound, "the path is empty"),
        (|file| file.set(of("worker", "image"), "a:1"), Shared, "edit `x-app.image` for all its uses"),
        (|file| file.add(of("worker", "environment").key("A"), "b"), Shared, "edit `x-app.environment.A`"),
        (|file| file.set(of("cache", "volumes"), "a:/b"), Shared, "`services.cache.volumes` has an anchor"),
        (|file| file.push(of("spare", "volumes"), "a:/b"), Shared, "edit `services.cache.volumes`"),
        (|file| file.remove(["services", "cache"]), Shared, "`services.cache.volumes` has an anchor"),
        (|file| file.remove(of("spare", "image")), Invalid, "`image` is missing"),
        (|file| file.remove(of("spare", "scale")), NotFound, "no `services.spare.scale`"),
        (|file| file.add(["nodes", "app", "hosts", "shop-1"], "10.0.0.9"), Exists, "use `set`"),
        (|file| file.push(of("migrate", "command"), "--all"), NotFound, "is not written as a list"),
        (
            |file| file.set(of("migrate", "command").index(0), "a"),
            NotFound,
            "no `services.migrate.command[0]`",
        ),
        (
            |file| file.remove(KeyPath::from(["x-app", "environment"]).index(0)),
            NotFound,
            "no `x-app.environment[0]`",
        ),
    ];
    for (edit, kind, reason) in table {
        let mut file = FileEditor::parse(SHOP).unwrap();
        let error = edit(&mut file).map(|file| file.to_string()).unwrap_err();
        assert!(
            error.kind() == *kind && error.to_string().contains(reason),
            "{reason}: {:?} {error}",
            error.kind()
        );
        assert_eq!(file.as_str(), SHOP);
    }
    assert_eq!(FileEditor::parse("a: 1\nb: 'c").unwrap_err().kind(), EditErrorKind::Syntax);
    assert_eq!(FileEditor::parse(&"- ".repeat(1000)).unwrap_err().kind(), EditErrorKind::Syntax);
}

#[test]
fn a_new_service_has_the_layout_of_its_neighbour() {
    let mut service = Service::new("nginx:1.29.1", "mgmt-host".parse().unwrap());
    service.files.push(ConfigFile::new("/etc/a.conf", "a\nb\n").into());
    let mut file = FileEditor::parse(AS_WRITTEN).unwrap();
    file.add(["services", "web"], &service).unwrap();
    let added = "  web:\n    image: nginx:1.29.1\n    placement: mgmt-host\n    files:\n      - path: /etc/a.conf\n        \
                 text: |\n          a\n          b\n";
    assert_eq!(file.as_str(), AS_WRITTEN.edited("\n# 36 x tunnel", &format!("{added}\n# 36 x tunnel")));
}

#[test]
fn an_environment_gets_an_override_for_a_shared_service() {
    let mut file = FileEditor::parse(&format!("{SHOP}environments:\n  staging: {{}}\n")).unwrap();
    for (environment, service) in [("staging", "sapre"), ("stagign", "spare")] {
        let error = file.set(["environments", environment, "services", service, "image"], "a:2").unwrap_err();
        assert_eq!(error.kind(), EditErrorKind::NotFound);
    }
    file.set(["environments", "staging", "services", "spare", "image"], "a:2").unwrap();
    assert!(file.as_str().ends_with("staging: {services: {spare: {image: a:2}}}\n"), "{file}");
}

#[test]
fn json_stays_json() {
    let document = read(SHOP).document.unwrap();
    for text in [serde_json::to_string(&document).unwrap(), serde_json::to_string_pretty(&document).unwrap()]
    {
        let mut file = FileEditor::parse(&text).unwrap();
        file.set(of("cache", "image"), "true").unwrap().set(of("cache", "scale"), 2).unwrap();
        file.set(of("cache", "labels").key("a"), "b\nc")
            .unwrap()
            .push(of("cache", "listen"), "53/udp")
            .unwrap();
        file.remove(["services", "spare"]).unwrap();

        let mut expected = document.clone();
        let cache = &mut expected.services["cache"];
        (cache.image, cache.scale) = ("true".to_owned().into(), Some(2.into()));
        cache.labels.insert("a".parse().unwrap(), "b\nc".to_owned());
        cache.listen.as_mut().unwrap().push("53/udp".parse().unwrap());
        expected.services.shift_remove("spare");
        assert_eq!(serde_json::from_str::<Document>(file.as_str()).unwrap(), expected);
    }
}

#[test]
fn a_list_with_a_block_scalar_can_grow_and_shrink() {
    for header in ["|", "|-", ">-", "| # a script"] {
        let list = format!("    command:\n      - sh\n      - {header}\n        a\n        b\n");
        let text = SHOP.edited("    labels:\n", &list);
        let mut file = FileEditor::parse(&text).unwrap();
        file.push(of("cache", "command"), "last").unwrap();
        assert_eq!(file.as_str(), text.replace(&list, &format!("{list}      - last\n")));
        file.remove(of("cache", "command").index(1)).unwrap();
        assert_eq!(file.as_str(), text.replace(&list, "    command:\n      - sh\n      - last\n"));
    }
}

proptest! {
    #![proptest_config(crate::support::cases::seeded(200))]

    #[test]
    fn any_text_arrives_as_that_text(key in hostile(), lines in proptest::collection::vec(hostile(), 1..4), service in 0..4_usize) {
        let Ok(label) = key.parse::<Spanned<rancher_topology::scalar::Key>>() else { return Ok(()) };
        let (service, text) = (["migrate", "worker", "cache", "spare"][service], lines.join("\n"));
        let mut file = FileEditor::parse(SHOP).unwrap();
        file.set(of(service, "labels").key(&key), "first").unwrap();
        file.set(of(service, "labels").key(&key), &text).unwrap();
        file.set(of(service, "command"), &lines).unwrap().push(of(service, "command"), &text).unwrap();

        let mut expected = read(SHOP).document.unwrap();
        expected.services[service].labels.insert(label, text.clone());
        expected.services[service].command = lines.into_iter().chain([text]).collect();
        prop_assert_eq!(read(file.as_str()).document.unwrap(), expected, "{}", file);
        for comment in ["# The shop.", "# Rack 4", "# on loan", "# pinned", "# clients", "# It has no shell.", "# The end."] {
            prop_assert!(file.as_str().contains(comment));
        }
    }
}
