//! The table of the facts about compose files.

use std::fs;
use std::process::Command;

use super::Node;
use crate::support::examples::top;

const SHOP: &str = "
name: shop
network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes: {n-1: {first-address: {a: 10.0.1.10}, os: debian-12, engine: docker-27.3.1}}
services:
  db: {image: 'db:1', placement: n-1, volumes: ['/srv/db/:/data', '/srv/site:/site:ro', 'cache:/cache']}
  report: {image: 'report:1', placement: n-1, schedule: '@daily', volumes: '/srv/reports:/out'}
";

/// `facts` prints the answers about the installed files, in which a folder is `written`, `read` or `unused`.
const FACTS: &str = r#"
mkdir -p $ETC; cp out/nodes/n-1/{compose*.yaml,installer/definitions.list} $ETC
installed_topology() { find_topology $ETC && echo $TOPOLOGY; }
installed_images() { defined_in image $ETC/compose*.yaml; }
facts() {
    local folder
    echo $(installed_topology) $(defined_in container $ETC/compose.yaml) $(installed_images) $(logs_to_files $ETC && echo files)
    for folder in /srv/db /srv/site cache /srv; do
        if defined_in writable $ETC/compose.yaml | grep -qx "$folder/\?"; then echo written
        elif is_mounted_by $folder $ETC/compose.yaml; then echo read
        else echo unused; fi
    done | paste -sd' '
}
"#;

const ANSWERS: &str = "shop db report:1 db:1 files\nwritten read written unused";

/// Renders the shop into the folder `out` of a node, with an edited template for compose files.
fn with_template(edit: impl Fn(&str) -> String) -> Node {
    let node = Node::new();
    let template = fs::read_to_string(top().join("templates/compose/compose.yaml.j2")).unwrap();
    node.write("templates/compose/compose.yaml.j2", &edit(&template));
    node.write("shop.yaml", SHOP);
    let arguments = ["render", "shop.yaml", "--out", "out", "--templates", "templates"];
    node.output(Command::new(env!("CARGO_BIN_EXE_rancher-gen")).args(arguments));
    node
}

#[test]
fn a_node_gives_the_same_answers_with_and_without_the_table() {
    with_template(str::to_owned).check(
        FACTS,
        &[
            ("search_compose_file() { echo searched; }; facts", ANSWERS),
            ("rm $ETC/definitions.list; facts", ANSWERS),
        ],
    );
}

#[test]
fn the_table_describes_a_file_without_a_last_line_break() {
    let node = with_template(|template| format!("{template}x-ours: 1"));
    node.check(FACTS, &[("search_compose_file() { echo searched; }; facts", ANSWERS)]);
}

#[test]
fn another_first_line_keeps_the_name_of_the_cluster() {
    with_template(|template| format!("# Ask the platform team.\n{template}")).check(
        FACTS,
        &[
            (r#"report_machine; echo "${RESULT[topology]}""#, r#""shop""#),
            ("rm $ETC/definitions.list; installed_topology || echo unknown", "unknown"),
        ],
    );
}

#[test]
fn the_table_has_what_a_template_adds_in_any_layout() {
    let added =
        "services:\n  agent: {container_name: agent, image: 'agent:1', volumes: ['/srv:/host:z,ro']}\n";
    with_template(|template| template.replace("\nservices:\n", &format!("\n{added}"))).check(
        FACTS,
        &[("facts", "shop agent db agent:1 report:1 agent:1 db:1 files\nwritten read written read")],
    );
}

#[test]
fn a_file_whose_facts_are_not_certain_is_left_out_of_the_table() {
    for added in ["{labels: &a {}, environment: *a}", "{volumes: [{source: /a}]}", r#"{image: "a\tb"}"#, "{"]
    {
        let node = with_template(|template| {
            template.replace("\nservices:\n", &format!("\nservices:\n  agent: {added}\n"))
        });
        node.check(FACTS, &[("cat $ETC/definitions.list", "-\ttopology\tshop"), ("facts", ANSWERS)]);
    }
}

/// A held job and an interrupted run leave a file of one version beside the table of another.
#[test]
fn the_table_does_not_answer_for_another_version_of_a_file() {
    with_template(str::to_owned).check(
        FACTS,
        &[
            ("sed -i s/report:1/report:2/ $ETC/compose.job@*; image_of_job report", "report:2"),
            (
                "sed -i 1d $ETC/compose.yaml; search_compose_file() { echo searched; }; installed_images",
                "searched\ndb:1",
            ),
            (
                "search_compose_file() { echo searched; }; find_defined image $ETC/compose.yaml; printf %s \"$DEFINED\"; \
                 cp $ETC/compose.yaml kept; echo x: y >>$ETC/compose.yaml; defined_in image $ETC/compose.yaml; mv kept $ETC/compose.yaml",
                "db:1\nsearched",
            ),
            ("rm $ETC/compose.job@*; image_of_job report; installed_images", "db:1"),
        ],
    );
}

#[test]
fn a_one_off_container_gets_no_mount_of_a_file_that_its_service_still_lacks() {
    let node = Node::new();
    node.write("etc/rancher-gen/files/old", "");
    node.write(
        "one-off.list",
        "version\t\"2.0\"\nmount\t~/srv\t\"a:/a\"\nmount\t~/etc/rancher-gen/files/new\t\"b:/b\"\n\
         mount\t~/etc/rancher-gen/files/old\t\"c:/c\"\n",
    );
    let printed = r#"note: the container lacks ~/etc/rancher-gen/files/new, which web only gets when it starts
version: "2.0"
services:
  one-off:
    image: "sha256:1"
    environment: []
    volumes: ["a:/a", "c:/c"]"#;
    node.check("", &[(r#"find_one_off_volumes web; one_off_override sha256:1 '' "$volumes""#, printed)]);
}
