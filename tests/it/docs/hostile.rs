//! Text with markup characters appears literally in pages.

use proptest::prelude::*;

use crate::support::examples::file;
use crate::support::fixtures::docs::{HOSTILE, docs, page};

fn topology_with_text(text: &str) -> String {
    let text = serde_json::to_string(text).unwrap();
    format!(
        r#"
name: shop
title: {text}
network: {{name: lab, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24, title: {text}, assumed: {text}}}}}}}
nodes:
  web: {{count: 2, first-address: {{a: 10.0.1.10}}, os: debian-12, engine: docker-27.3.1, groups: web, title: {text}}}
security-groups:
  web: {{title: {text}, inbound: [{{type: {text}, port: 80/tcp, from: internet, purpose: {text}}}]}}
databases:
  db: {{title: {text}, engine: mariadb-10.11, port: 3306}}
load-balancers:
  lb: {{title: {text}, targets: web, listeners: [{{listen: 80/tcp, forward: 80/tcp}}]}}
starters:
  boss: {{service: boss, because: {text}}}
services:
  boss: {{image: "boss:1", placement: web, title: {text}}}
  shop:
    image: "shop:1"
    placement: web
    started-by: boss
    publish: ["80:80"]
    stated: {{heading: {text}, name: {text}, traffic-to: {text}, ports: {text}, traffic-flow: [{text}, {text}]}}
"#
    )
}

#[track_caller]
fn reads_back(text: &str) {
    let tree = docs(&topology_with_text(text));
    let main = page(&tree, "docs/configuration.md");
    let overview = page(&tree, "docs/README.md");
    assert_eq!([&overview.headings[0], &overview.table("Services")[1][1]], [text, text]);
    assert!(
        page(&tree, "docs/access.md").tables[0]
            .1
            .iter()
            .any(|row| row[3].lines().next() == Some(&format!("• {text}")))
    );
    for heading in [2, 4, 5] {
        assert_eq!(main.headings[heading], text, "heading {heading} of {:?}", main.headings);
    }
    let rule = &main.table("Security group web")[1];
    assert_eq!((rule[0].as_str(), rule[4].as_str()), (text, text));
    let services = main.table("Services");
    let flow = format!("{text}\n{text}");
    assert_eq!(services[3][0], text);
    assert_eq!(
        [&services[4][1], &services[4][3], &services[4][4], &services[4][5]],
        [text, text, text, &flow]
    );
    let subnet = format!("{text}: 10.0.1.0/24, assumed: {text}");
    assert!(main.texts.contains(&subnet), "{subnet:?} is not in {:#?}", main.texts);
    let assumptions = page(&tree, "docs/assumptions.md");
    assert!(assumptions.table("Network").iter().any(|row| row[3] == text), "{assumptions:#?}");
    let node = page(&tree, "docs/nodes/web-1.md");
    assert_eq!(node.table("Host firewall")[1][2], text);
    assert!(node.texts.iter().any(|own| own.ends_with(&format!(": {text}"))), "{:#?}", node.texts);
    for link in main.links.iter().chain(&overview.links) {
        file(&tree, &format!("docs/{}", link.split('#').next().unwrap()));
    }
}

#[test]
fn hostile_texts_round_trip() {
    for text in HOSTILE {
        reads_back(text);
    }
}

proptest! {
    #![proptest_config(crate::support::cases::seeded(48))]

    #[test]
    fn arbitrary_text_round_trips(
        text in "[-#|`*_~<>&\\\\\\[\\](){}$%!:;@=+.,'\"^?/a-c0-2 é🦀]{1,24}"
            .prop_map(|text| text.trim().to_owned())
            .prop_filter("empty text is rendered differently", |text| !text.is_empty())
    ) {
        reads_back(&text);
    }
}
