//! Lists the files in `templates`, so that the binary contains them. A development build gets their folder instead.

#[path = "src/template/listing.rs"]
mod listing;

use std::fmt::Write as _;
use std::path::Path;
use std::{env, fs, io};

/// Only the clone's `.cargo/config.toml` sets it, so no program that depends on this crate has it.
const LIVE: &str = "RANCHER_GEN_LIVE_TEMPLATES";

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-env-changed={LIVE}");
    let is_live = env::var_os(LIVE).is_some_and(|value| !value.is_empty())
        && env::var_os("PROFILE").is_some_and(|profile| profile == "debug");
    let source = if is_live {
        "Source::Folder(concat!(env!(\"CARGO_MANIFEST_DIR\"), \"/templates\"))".to_owned()
    } else {
        println!("cargo::rerun-if-changed=templates");
        let mut table = String::new();
        for name in listing::paths_below(Path::new("templates"))? {
            let path = format!("/templates/{name}");
            let _ =
                writeln!(table, "({name:?}, include_str!(concat!(env!(\"CARGO_MANIFEST_DIR\"), {path:?}))),");
        }
        format!("Source::Embedded(&[{table}])")
    };
    fs::write(Path::new(&env::var_os("OUT_DIR").unwrap_or_default()).join("templates.rs"), source)
}
