//! Configuration files are copied from the topology file's folder into the rendered tree.

use std::fs;

use crate::support::cli::{rancher_gen, rancher_gen_fed};

const SHOP: &str = "\
name: shop
network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes: {n: {count: 2, first-address: 10.0.1.10, os: debian-13, engine: docker-29}}
services:
  web: {image: nginx:1.29.1, placement: n, files: {/etc/nginx/nginx.conf: {source: ../nginx/shop.conf}}}
  db: {image: app:1.0, placement: n-1, files: {/a.sh: {text: \"true\\n\", mode: 755}}}
";

#[test]
fn source_paths_are_relative_to_the_topology_file() {
    let folder = tempfile::tempdir().unwrap();
    let write = |path: &str, text: &str| {
        fs::create_dir_all(folder.path().join(path).parent().unwrap()).unwrap();
        fs::write(folder.path().join(path), text).unwrap();
    };
    let run = |arguments: &[&str]| rancher_gen(folder.path(), arguments);
    write("clusters/shop.yaml", SHOP);
    for arguments in
        [&["validate", "clusters/shop.yaml"][..], &["render", "clusters/shop.yaml", "--out", "r"]]
    {
        let missing = run(arguments);
        assert_eq!(missing.code, Some(3), "{}{}", missing.out, missing.err);
        assert!((missing.out + &missing.err).contains("there is no file `../nginx/shop.conf`"));
    }
    // A command that does not use the contents works without the file.
    assert_eq!(run(&["flows", "clusters/shop.yaml"]).code, Some(0));

    write("nginx/shop.conf", "listen 80;\r\n");
    let render = || run(&["render", "clusters/shop.yaml", "--out", "r"]);
    assert_eq!(render().code, Some(0));
    let read = |path: &str| fs::read_to_string(folder.path().join("r/nodes").join(path)).unwrap();
    assert_eq!(read("n-2/files/web/etc/nginx/nginx.conf"), "listen 80;\r\n");
    assert_eq!(
        read("n-1/files.list"),
        "0644\t0:0\tfiles/web/etc/nginx/nginx.conf\n0755\t0:0\tfiles/db/a.sh\n"
    );

    // Changed contents restart nothing, but `render` lists the containers that need a restart.
    write("nginx/shop.conf", "listen 81;\n");
    let changed = render();
    assert!(changed.err.contains("load changed files: web on n-1, n-2\n"), "{}", changed.err);
    assert!(!changed.err.contains("will recreate containers"), "{}", changed.err);
    let changed = run(&["diff", "clusters/shop.yaml", "clusters/shop.yaml"]);
    assert_eq!(changed.code, Some(0), "{}", changed.out);
    // An old version on standard input uses the new version's folder.
    let piped = rancher_gen_fed(folder.path(), &["diff", "-", "clusters/shop.yaml"], SHOP);
    assert_eq!(piped.code, Some(0), "{}{}", piped.out, piped.err);
    write("clusters/new.yaml", &SHOP.replace("true", "false").replace("app:1.0", "app:1.1"));
    let changed = run(&["diff", "clusters/shop.yaml", "clusters/new.yaml"]).out;
    assert!(
        changed.contains("recreated containers\n  db on n-1\n") && !changed.contains("after a restart"),
        "{changed}"
    );
}

#[test]
fn logs_have_a_limit_and_mounted_files_are_listed_for_the_installer() {
    let folder = tempfile::tempdir().unwrap();
    let text = SHOP.replace(
        "files: {/etc/nginx/nginx.conf: {source: ../nginx/shop.conf}}",
        "volumes: ['/srv/a.conf:/a:ro', '/srv/b:/b']",
    );
    let render = |logging: &str| {
        fs::write(folder.path().join("shop.yaml"), format!("{text}{logging}")).unwrap();
        let ran = rancher_gen(folder.path(), &["render", "shop.yaml", "--out", "r"]);
        assert_eq!(ran.code, Some(0), "{}", ran.err);
        (ran.err, fs::read_to_string(folder.path().join("r/nodes/n-2/compose.yaml")).unwrap())
    };
    let (_, without_key) = render("");
    let limited = "
    logging:
      driver: \"json-file\"
      options:
        \"max-size\": \"10m\"
        \"max-file\": \"3\"
";
    assert!(without_key.contains(limited), "{without_key}");
    assert_eq!(fs::read_to_string(folder.path().join("r/nodes/n-2/mounted")).unwrap(), "/srv/a.conf\tweb\n");

    let (stderr, engine_decides) = render("logging: {}\n");
    assert!(!engine_decides.contains("logging"), "{engine_decides}");
    assert!(stderr.contains("will recreate containers: web on n-2"), "{stderr}");
}
