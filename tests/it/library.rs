//! What a program that depends on the crates needs: errors that it can handle, and outputs of its own.

use std::error::Error as _;
use std::{fs, io};

use rancher_gen::deploy::Version;
use rancher_gen::error::{Error, ErrorKind};
use rancher_gen::exit::Exit;
use rancher_gen::output::{
    Context, Output, RenderError, Rendered, Rendering, Selection, render, render_report, render_report_with,
    render_with,
};
use rancher_gen::template::{TemplateError, Templates};
use rancher_gen::tree::{self, Mode, TreeError};
use rancher_topology::topology::NodeId;
use rancher_topology::{LoadError, Topology, validate};

use crate::support::edit::Edit as _;
use crate::support::examples::top;

#[path = "../../examples/inventory/main.rs"]
#[allow(dead_code, reason = "the tests call `run` in place of `main`")]
mod inventory;

const SHOP: &str = "name: shop
nodes:
  app: {os: debian-13, engine: docker-29, hosts: {shop-1: 10.0.0.2, shop-2: 10.0.0.3}}
services:
  web: {image: nginx:1.29.1, publish: [80:80]}
";

fn shop() -> Topology {
    Topology::from_yaml(SHOP).unwrap()
}

#[test]
fn the_example_prints_what_the_guide_shows() {
    let folder = tempfile::tempdir().unwrap();
    let hosts = top().join("examples/inventory/hosts.csv");
    let mut printed = Vec::new();
    inventory::run(&hosts, folder.path(), &mut printed).unwrap();
    assert!(folder.path().join("prometheus/targets.json").is_file());
    assert!(folder.path().join("nodes/worker-1/compose.yaml").is_file());

    let guide = fs::read_to_string(top().join("docs/guides/crates.md")).unwrap();
    for text in [fs::read_to_string(hosts).unwrap(), String::from_utf8(printed).unwrap()] {
        assert!(guide.contains(&format!("```text\n{text}```\n")), "docs/guides/crates.md lacks:\n{text}");
    }
}

#[test]
fn the_example_renders_nothing_for_a_wrong_inventory() {
    for (lines, message) in [
        ("web-1,web", "`web-1,web` is not of the form NAME,ROLE,ADDRESS"),
        ("web-1,web,10.0.1.11\nweb-1,web,10.0.1.12", "nodes.web.hosts: the name `web-1` is used twice"),
        ("web-1,web,10.0.1.11\nweb-2,web,10.0.1.11", "the cluster would not work"),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let (hosts, rendered) = (folder.path().join("hosts.csv"), folder.path().join("rendered"));
        fs::write(&hosts, format!("name,role,address\n{lines}\n")).unwrap();
        let error = inventory::run(&hosts, &rendered, &mut io::sink()).unwrap_err();
        assert_eq!(error.to_string(), message);
        assert!(!rendered.exists());
    }
}

#[test]
fn the_error_of_the_loader_has_each_mistake_with_its_line() {
    let text = SHOP.edited("engine", "engin").edited("publish", "publsh");
    let error = Topology::from_yaml(&text).unwrap_err();
    assert_eq!(error.to_string(), "line 3: unknown key `engin`\nline 5: unknown key `publsh`");
    assert_eq!(error.diagnostics(), rancher_topology::load(&text).unwrap_err());
}

#[test]
fn the_loader_takes_an_environment() {
    let text = format!("{SHOP}environments:\n  staging: {{services: {{web: {{image: nginx:1.29.2}}}}}}\n");
    assert_eq!(
        Topology::from_yaml_in(&text, Some("staging")).unwrap().services[0].image(),
        Some("nginx:1.29.2")
    );
    assert!(Topology::from_yaml(&text).is_err());
}

#[test]
fn an_unknown_endpoint_is_an_error_that_can_be_passed_on() {
    let error: Box<dyn std::error::Error> = shop().endpoints_named("wbe").unwrap_err().into();
    assert_eq!(error.to_string(), "no endpoint has this name; did you mean `web`?");
}

#[test]
fn errors_cross_threads() {
    fn check<E: std::error::Error + Send + Sync + 'static>() {}
    check::<Error>();
    check::<LoadError>();
}

#[test]
fn mistakes_in_the_file_have_a_kind() {
    assert_eq!(Version::load("name: [", None, None).err().unwrap().kind(), ErrorKind::Topology);
}

#[test]
fn errors_of_templates_outputs_and_folders_are_the_source() {
    let unreadable = TemplateError::Unreadable { path: "mine".into(), source: io::Error::other("gone") };
    let error = Error::from(RenderError::Template(unreadable));
    assert_eq!((error.kind(), error.exit()), (ErrorKind::Template, Exit::Io));
    assert!(matches!(source(&error), TemplateError::Unreadable { .. }));

    let error = Error::from(RenderError::Source("app.conf".to_owned()));
    assert_eq!((error.kind(), error.exit()), (ErrorKind::Render, Exit::Topology));
    assert!(matches!(source(&error), RenderError::Source(_)));

    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("names.txt"), "mine").unwrap();
    let files = with_names(&Selection { only: vec!["names"], node: None }).tree;
    let options = tree::Options { force: false, scope: &|_, _| true };
    let error = Error::from(tree::write(&files, folder.path(), &options).unwrap_err());
    assert_eq!((error.kind(), error.exit()), (ErrorKind::Tree, Exit::Io));
    assert!(matches!(source(&error), TreeError::Conflicts(conflicts) if conflicts.len() == 1));
}

#[track_caller]
fn source<E: std::error::Error + 'static>(error: &Error) -> &E {
    error.source().unwrap().downcast_ref().unwrap()
}

/// Renders the names of the cluster and of each node.
struct Names;

impl Output for Names {
    fn name(&self) -> &'static str {
        "names"
    }

    fn cluster(&self, cx: &Context<'_>, files: &mut Rendering) -> Result<(), RenderError> {
        files.note("the names are listed");
        files.file("names.txt", cx.topology.name.as_str(), Mode::Plain)
    }

    fn node(&self, cx: &Context<'_>, node: NodeId, files: &mut Rendering) -> Result<(), RenderError> {
        let name = cx.topology[node].name.as_str();
        files.file(&format!("nodes/{name}/name.txt"), name, Mode::Plain)
    }
}

fn with_names(selection: &Selection) -> Rendered {
    render_with(&shop(), &Templates::embedded(), selection, &[&Names]).unwrap()
}

fn paths_of_names(rendered: &Rendered) -> Vec<&str> {
    let files = rendered.tree.iter().filter(|(_, file)| file.output == "names");
    files.map(|(path, _)| path.as_str()).collect()
}

#[test]
fn an_added_output_leaves_the_other_files_as_they_are() {
    let rendered = with_names(&Selection::default());
    assert_eq!(paths_of_names(&rendered), ["names.txt", "nodes/shop-1/name.txt", "nodes/shop-2/name.txt"]);
    assert!(rendered.notes.contains(&"the names are listed".to_owned()));

    let built_in = render(&shop(), &Templates::embedded(), &Selection::default()).unwrap();
    for (path, file) in built_in.tree.iter() {
        assert_eq!(rendered.tree.get(path.as_str()), Some(file), "{path}");
    }
}

#[test]
fn the_page_keeps_its_links_to_files_beside_an_added_output() {
    struct Nothing;
    impl Output for Nothing {
        fn name(&self) -> &'static str {
            "nothing"
        }
    }
    let (report, templates, selection) = (validate(SHOP), Templates::embedded(), Selection::default());
    let added = render_report_with(&report, &templates, &selection, &[&Nothing]).unwrap().unwrap();
    let built_in = render_report(&report, &templates, &selection).unwrap().unwrap();
    assert!(added.tree == built_in.tree, "an output without files changed the tree");
}

#[test]
fn the_selection_applies_to_an_added_output() {
    let one_node = with_names(&Selection { only: Vec::new(), node: shop().node_named("shop-2") });
    assert_eq!(paths_of_names(&one_node), ["nodes/shop-2/name.txt"]);
    assert_eq!(paths_of_names(&with_names(&Selection { only: vec!["compose"], node: None })), [""; 0]);
    assert_eq!(with_names(&Selection { only: vec!["names"], node: None }).tree.len(), 3);
}

#[test]
fn an_added_output_fails_with_its_own_error_or_for_a_taken_name() {
    struct Failing(&'static str);
    impl Output for Failing {
        fn name(&self) -> &'static str {
            self.0
        }

        fn cluster(&self, _: &Context<'_>, _: &mut Rendering) -> Result<(), RenderError> {
            Err(RenderError::Custom("no rack is known".into()))
        }
    }
    for (name, message) in [("racks", "no rack is known"), ("compose", "two outputs are called `compose`")] {
        let result = render_with(&shop(), &Templates::embedded(), &Selection::default(), &[&Failing(name)]);
        assert_eq!(result.unwrap_err().to_string(), message);
    }
}

#[test]
fn the_debug_form_of_an_error_is_its_message_without_the_whole_file() {
    let text = format!("# {}\n\n\n\n{}", "unrelated", SHOP.edited("publish", "publsh"));
    let printed = format!("{:?}", Version::load(&text, None, None).err().unwrap());
    assert!(printed.contains("unknown key `publsh`") && !printed.contains("unrelated"), "{printed}");
}

#[test]
fn a_topology_is_serialised_as_show_prints_it() {
    let ran = crate::support::cli::rancher_gen_fed(&top(), &["show", "-", "--format", "json"], SHOP);
    let shown: serde_json::Value = serde_json::from_str(&ran.out).unwrap();
    assert_eq!(shown["services"]["web"]["image"], "nginx:1.29.1");
    assert_eq!(serde_json::to_value(shop()).unwrap(), shown);
}

#[test]
fn a_node_of_another_topology_is_an_error() {
    let other = Topology::from_yaml(crate::support::examples::AS_WRITTEN).unwrap();
    let foreign_node = Selection { node: other.node_ids().last(), ..Selection::default() };
    let result = render(&shop(), &Templates::embedded(), &foreign_node);
    assert!(matches!(result, Err(RenderError::Inconsistent(_))));
}

#[test]
fn each_error_prints_its_message_after_a_question_mark() {
    let printed = |error: Box<dyn std::error::Error>| format!("{error:?}");
    assert_eq!(
        printed(shop().endpoints_named("wbe").unwrap_err().into()),
        "no endpoint has this name; did you mean `web`?"
    );
    let ports = "90-80".parse::<rancher_topology::scalar::Ports>().unwrap_err();
    assert!(printed(ports.into()).ends_with("; write the lower port first: `80-90`"));
    assert!(
        printed(RenderError::Source("a.conf".into()).into())
            .starts_with("the contents of `a.conf` are not known")
    );

    let folder = tempfile::tempdir().unwrap();
    let rendered = render(&shop(), &Templates::embedded(), &Selection::only(["compose"])).unwrap();
    fs::create_dir_all(folder.path().join("nodes/shop-1")).unwrap();
    fs::write(folder.path().join("nodes/shop-1/compose.yaml"), "mine").unwrap();
    let error =
        tree::write(&rendered.tree, folder.path(), &tree::Options { force: false, scope: &|_, _| true })
            .unwrap_err();
    let text = printed(error.into());
    assert!(text.starts_with("1 file was edited") && text.contains("nodes/shop-1/compose.yaml"), "{text}");
}
