//! Commands find `topology.yaml`, and a command line that names a file keeps its meaning.

use std::fs;

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::edit::Edit as _;

const SHOP: &str = "name: shop
nodes: {app: {os: debian-13, engine: docker-29, hosts: {app-1: 10.0.0.2}}}
endpoints: {admins: {addresses: 198.51.100.0/24, traffic-to: 'app:22'}}
services: {web: {image: 'web:1.0.0'}}
";

#[test]
fn the_file_can_be_left_out() {
    let folder = tempfile::tempdir().unwrap();
    let run = |line: &str| rancher_gen(folder.path(), &line.split(' ').collect::<Vec<_>>());
    assert_eq!(run("validate").code, Some(2));

    fs::write(folder.path().join("topology.yaml"), SHOP).unwrap();
    fs::write(folder.path().join("other"), SHOP.edited("shop", "other")).unwrap();
    fs::create_dir(folder.path().join("wep")).unwrap();
    // A misspelt name shows that the command has read the file, before it connects to any node.
    for (line, code, expected) in [
        ("validate", 0, "topology.yaml: no findings"),
        ("show --format json", 0, "\"shop\""),
        ("show other", 0, "name: other"),
        ("show missing", 4, "missing"),
        ("show missing.yaml", 4, "missing.yaml"),
        ("reach admins app", 0, "22/tcp"),
        ("matrix", 0, "22/tcp"),
        ("render --out out", 0, "out"),
        ("render other", 2, "--out <DIR>"),
        ("logs wep", 2, "`web`"),
        ("logs web wep", 2, "`web`"),
        ("logs other", 2, "no service called `other`"),
        ("logs other wep", 2, "`web`"),
        ("logs --node app-2", 2, "`app-1`"),
        ("logs topology.yaml --node app-2", 2, "`app-1`"),
        ("exec app-2 -- true", 2, "`app-1`"),
        ("exec pool:web -- true", 2, "the pools are: app"),
        ("logs app-1", 2, "`--node app-1`"),
        ("exec app --node app-1 -- true", 2, "`node:app-1`"),
        ("exec app uptime", 2, "write `--` before the command"),
        ("exec wep -- true", 2, "`web`"),
        ("reboot app-2 --dry-run", 2, "`app-1`"),
        ("reboot missing/file app-1", 4, "missing/file"),
        ("--environment show show", 3, "no environment called `show`"),
        ("plan other", 2, "<NEW>"),
        ("kubernetes kubeconfig --help", 0, "kubeconfig [OPTIONS] --out <FILE> [FILE]"),
        ("logs --help", 0, "Usage: rancher-gen logs [OPTIONS] [FILE] [SERVICE]..."),
    ] {
        let result = run(line);
        assert_eq!(result.code, Some(code), "{line}: {}", result.err);
        assert_says(&(result.out + &result.err), expected);
    }

    fs::write(folder.path().join("topology.yaml"), format!("{SHOP}environments: {{staging: {{}}}}")).unwrap();
    assert_says(&run("status").err, "none is chosen");
}
