//! Mermaid draws the rendered diagrams, and MkDocs builds the pages.

mod hostile;
mod mermaid;
mod mkdocs;

use rancher_gen::tree::Tree;

use self::mermaid::{VERSIONS, labels, shows};
use crate::support::examples::{AS_WRITTEN, HARDENED, file};
use crate::support::fixtures::docs::{SHOP, TINY, docs, fleet, page};

const EMPTY: &str =
    "{name: empty, network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}}";

#[test]
fn mermaid_draws_every_diagram() {
    let texts = [
        AS_WRITTEN.to_owned(),
        HARDENED.to_owned(),
        SHOP.to_owned(),
        TINY.to_owned(),
        fleet(5_000),
        EMPTY.to_owned(),
    ];
    let trees: Vec<Tree> = texts.iter().map(|text| docs(text)).collect();
    let pictures: Vec<&str> = trees.iter().map(|tree| file(tree, "docs/topology.mmd")).collect();
    for (tree, picture) in trees.iter().zip(&pictures) {
        let is_rancher_1 = picture.contains("mgmt-host");
        let main = page(tree, if is_rancher_1 { "docs/README.md" } else { "docs/configuration.md" });
        assert_eq!(*main.code.last().unwrap(), ("mermaid".to_owned(), (*picture).to_owned()));
    }
    let wanted = [
        vec![
            "mgmt-host-2\n172.22.1.211",
            "rancher-ext-db\nmariadb-10.0.24\nin management, second, third",
            "3306/tcp",
        ],
        vec!["us-west-2c\nmanagement-c\n172.22.3.0/24", "mgmt-host-3\n172.22.3.210"],
        vec!["store\n10.0.1.20", "5432/tcp"],
        vec!["box\n10.0.1.10", "80, 443/tcp\n123/udp"],
        vec!["2,500 nodes\nnode-1 … node-4999\n10.0.0.10 … 10.0.9.205"],
        vec!["lab\n10.0.0.0/16"],
    ];
    for version in VERSIONS {
        for (drawn, wanted) in labels(version, &pictures).into_iter().map(Result::unwrap).zip(&wanted) {
            for label in wanted {
                let is_shown = drawn.iter().any(|own| shows(version, own, label));
                assert!(is_shown, "Mermaid {version} lacks {label:?} in {drawn:#?}");
            }
            assert!(drawn.len() < 30, "{drawn:#?}");
        }
    }
}
