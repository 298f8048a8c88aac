//! Terraform finds an image for each operating system.

use std::fmt::Write as _;

use rancher_topology::scalar::Os;

use crate::support::examples::rendered;
use crate::support::terraform::Folder;
use crate::support::terraform_state::resources;

#[test]
fn terraform_finds_an_image_for_each_system_or_asks_for_one() {
    let mut text = "name: x
deploy: ansible
network: {name: lab, provider: aws, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24, zone: eu-west-1a}}}
nodes:
"
    .to_owned();
    for (number, os) in (10..).zip(Os::ALL) {
        let more = if *os == Os::Other { ", systemd: 254" } else { "" };
        let name = os.as_str().replace('.', "");
        writeln!(text, "  {name}: {{first-address: 10.0.1.{number}, engine: docker-29, os: {os}{more}}}")
            .unwrap();
    }
    let folder = Folder::new(&rendered(&text).tree);
    let refused = folder.terraform(&[], "fmt -check && plan").output().unwrap();
    assert!(String::from_utf8_lossy(&refused.stderr).contains("has no public image"), "{refused:?}");
    let state = folder.applied(&[("TF_VAR_image_ids", "{other = \"ami-0123\"}")]);
    assert_eq!(resources(&state, "aws_ami").count(), Os::ALL.len() - 1);
    assert_eq!(resources(&state, "aws_instance").filter(|one| one["values"]["ami"] == "ami-0123").count(), 1);
}
