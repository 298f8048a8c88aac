//! The Terraform state of the databases.

use std::fs;
use std::sync::LazyLock;

use rancher_gen::tree::Tree;
use serde_json::Value;

use crate::support::examples::{onto, rendered};
use crate::support::fixtures::databases::SHOP;
use crate::support::terraform::Folder;
use crate::support::terraform_state::resources;
use crate::support::tools::{program, run};

pub static STATE: LazyLock<Value> = LazyLock::new(|| {
    let folder = Folder::new(&Tree::default());
    let root = folder.path().join("rendered");
    onto(&rendered(SHOP).tree, &root);
    run(program("shellcheck").arg(root.join("terraform/node.sh")));
    run(folder
        .terraform(
            &[],
            "fmt -check -diff && init -backend=false && apply -auto-approve && show -json >../../state.json",
        )
        .current_dir(root.join("terraform")));
    serde_json::from_slice(&fs::read(folder.path().join("state.json")).unwrap()).unwrap()
});

pub fn values(address: &str) -> &'static Value {
    &resources(&STATE, "").find(|one| one["address"] == address).unwrap()["values"]
}
