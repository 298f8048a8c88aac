//! Each way to get the program gives one that renders outside the clone. The builds are not optimised.

use std::process::Command;

use crate::support::examples::top;
use crate::support::tools::{installed, run};

/// Runs commands in an empty folder. They have to leave the program in `bin`.
fn assert_installs(commands: &str) {
    let folder = tempfile::tempdir().unwrap();
    run(Command::new("bash")
        .args([
            "-euc",
            &format!(
                "{commands}\nbin/rancher-gen init web.yaml && bin/rancher-gen render web.yaml --out out"
            ),
        ])
        .envs([
            ("TOP", top()),
            ("CARGO_TARGET_DIR", top().join("target/packages")),
            ("UV", installed("uv/bin/uv")),
        ])
        .envs([("CARGO_PROFILE_DEV_DEBUG", "0"), ("CARGO_INCREMENTAL", "0")])
        .current_dir(&folder));
    assert!(folder.path().join("out/nodes/web-1/install.sh").is_file());
}

#[test]
fn the_archive_the_wheel_the_crates_and_a_git_url_each_give_the_program() {
    assert_installs(
        r#"PROFILE=dev "$TOP/.ci/release" .
        sha256sum -c ./*.sha256
        "$UV" tool run --offline --no-cache --from ./*.whl rancher-gen render "$TOP/examples/shop/topology.yaml" --out shop
        tar --strip-components 1 -xf ./*.tar.gz
        grep -q 'dry.-run' share/man/man1/rancher-gen-deploy.1
        bash -ec '. share/bash-completion/completions/rancher-gen; complete -p rancher-gen'"#,
    );
    assert_installs(
        r#"rm -rf "$CARGO_TARGET_DIR/package"
        cargo package --quiet --manifest-path "$TOP/Cargo.toml" --workspace --allow-dirty --no-verify
        for crate in "$CARGO_TARGET_DIR"/package/*.crate; do tar -xf "$crate"; done
        mv rancher-topology-* model
        cargo install --quiet --debug --root . --path rancher-gen-* --config "patch.crates-io.rancher-topology.path='$PWD/model'""#,
    );
    assert_installs(r#"cargo install --quiet --debug --locked --root . --git "file://$TOP" rancher-gen"#);
}

#[cfg(feature = "conda-tests")]
#[test]
fn the_program_compiles_for_macos() {
    run(Command::new(installed("rust-for-macos/bin/cargo"))
        .args(["check", "--locked", "--package", "rancher-gen", "--target", "aarch64-apple-darwin"])
        // The compiler is older than the crates ask for, and has these functions only as unstable features.
        .arg("--ignore-rust-version")
        .env("RUSTC_BOOTSTRAP", "1")
        .env("RUSTFLAGS", "-Zcrate-attr=feature(result_option_map_or_default,strip_circumfix,trim_prefix_suffix,uint_bit_width)")
        .envs([
            ("RUSTC", installed("rust-for-macos/bin/rustc")),
            ("CARGO_TARGET_DIR", top().join("target/macos")),
        ])
        .env_remove("RUSTC_WORKSPACE_WRAPPER")
        .current_dir(top()));
}
