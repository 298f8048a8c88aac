//! Configuration files are copied from the topology file's folder into the rendered tree.

use std::fs;

use crate::support::cli::{rancher_gen, rancher_gen_fed};
use crate::support::edit::Edit as _;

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
    write(".git", "");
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
        read("n-1/installer/files.list"),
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
    write("clusters/new.yaml", &SHOP.edited("true", "false").edited("app:1.0", "app:1.1"));
    let changed = run(&["diff", "clusters/shop.yaml", "clusters/new.yaml"]).out;
    assert!(
        changed.contains("recreated containers\n  db on n-1\n") && !changed.contains("after a restart"),
        "{changed}"
    );
}

#[test]
fn logs_have_a_limit_and_mounted_files_are_listed_for_the_installer() {
    let folder = tempfile::tempdir().unwrap();
    let text = SHOP.edited(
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
    assert_eq!(
        fs::read_to_string(folder.path().join("r/nodes/n-2/installer/mounted")).unwrap(),
        "/srv/a.conf\tweb\n"
    );

    let (stderr, engine_decides) = render("logging: {}\n");
    assert!(!engine_decides.contains("logging"), "{engine_decides}");
    assert!(stderr.contains("will recreate containers: web on n-2"), "{stderr}");
}

/// A work tree `project` with the topology in `project/deploy`, and a private file beside the work tree.
struct Runner(tempfile::TempDir);

impl Runner {
    const MARK: &str = "for-no-log";

    fn new() -> Self {
        let runner = Self(tempfile::tempdir().unwrap());
        for folder in ["project/.git", "project/deploy", "project-2"] {
            fs::create_dir_all(runner.path(folder)).unwrap();
        }
        for private in ["private", "project/.git/config", "project-2/private"] {
            fs::write(runner.path(private), Self::MARK).unwrap();
        }
        fs::write(runner.path("project/public"), "for-all").unwrap();
        for (link, target) in [("out", "../../private"), ("up", "../.."), ("in", "../public")] {
            std::os::unix::fs::symlink(target, runner.path("project/deploy").join(link)).unwrap();
        }
        runner
    }

    fn path(&self, path: &str) -> std::path::PathBuf {
        self.0.path().join(path)
    }

    /// Writes a topology in which a container and a host process have the same `source`.
    fn write(&self, name: &str, source: &str, rest: &str) {
        let head = SHOP.split("services:").next().unwrap();
        let files = format!("placement: n, files: {{/etc/a.conf: {{source: '{source}'}}}}");
        let text =
            format!("{head}services:\n  a: {{image: 'a:1', {files}}}\n  b: {{run: b, {files}}}\n{rest}");
        fs::write(self.path("project/deploy").join(name), text).unwrap();
    }

    /// Runs a command, checks that it prints nothing private, and returns its exit code and output.
    fn run(&self, command: &str) -> (i32, String) {
        let ran = rancher_gen(&self.path("project/deploy"), &command.split(' ').collect::<Vec<_>>());
        let printed = ran.out + &ran.err;
        assert!(!printed.contains(Self::MARK), "{command}: {printed}");
        (ran.code.unwrap(), printed)
    }

    fn run_trusting(&self, command: &str) -> (i32, String) {
        self.run(&format!("{command} --allow-outside-sources"))
    }
}

#[test]
fn a_source_outside_the_project_is_read_only_with_an_option() {
    let runner = Runner::new();
    let absolute = |path: &str| runner.path(path).display().to_string();
    let outside = [
        &absolute("private"),
        "../../private",
        "../../project-2/private",
        "out",
        "up/private",
        "../.git/config",
    ];
    let inside = [&absolute("project/public"), "../public", "in", "up/project/public"];
    for (sources, is_outside) in [(&outside[..], true), (&inside, false)] {
        for source in sources {
            runner.write("t.yaml", source, "");
            assert_eq!(runner.run("validate t.yaml").0, if is_outside { 3 } else { 0 }, "{source}");
            let (code, printed) = runner.run_trusting("validate t.yaml");
            assert_eq!(
                (code, printed.contains("warning[source-outside]")),
                (0, is_outside),
                "{source}: {printed}"
            );
        }
    }
    fs::remove_dir_all(runner.path("project/.git")).unwrap();
    assert!(runner.run_trusting("validate t.yaml").1.contains("source-outside"));
}

#[test]
fn allow_alone_does_not_accept_an_outside_source() {
    let runner = Runner::new();
    runner.write("t.yaml", "out", "allow: {source-outside: shared with another team}\n");
    runner.write("old.yaml", "in", "");
    for command in ["validate t.yaml --fix", "validate t.yaml"] {
        let printed = runner.run_trusting(command).1;
        assert!(printed.contains("; 2 allowed") && !printed.contains("unused-allow"), "{printed}");
    }
    for command in
        ["validate t.yaml", "render t.yaml --out r", "diff t.yaml old.yaml", "plan old.yaml t.yaml"]
    {
        let (code, printed) = runner.run(command);
        assert!(code == 3 && printed.contains("it is outside the project"), "{command}: {printed}");
    }
    assert_eq!(runner.run("validate old.yaml --refuse-outside-sources").0, 0);
    // The answer does not tell whether a file exists.
    runner.write("t.yaml", "up/missing", "");
    assert!(runner.run("validate t.yaml").1.contains("it is outside the project"));
    runner.write("t.yaml", "in", "allow: {source-outside: no longer needed}\n");
    assert!(runner.run("validate t.yaml").1.contains("unused-allow"));
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn text_from_outside_the_project_is_rendered_but_never_printed() {
    let runner = Runner::new();
    runner.write("t.yaml", "out", "");
    runner.write("public.yaml", "in", "");
    fs::write(runner.path("project/deploy/none.yaml"), SHOP.split("services:").next().unwrap()).unwrap();
    assert!(runner.run_trusting("render public.yaml --out r --diff").1.contains("+for-all"));
    assert!(runner.run_trusting("render t.yaml --out r --diff").1.contains("is not shown"));
    assert_eq!(runner.run_trusting("render t.yaml --out r").0, 0);
    let rendered = fs::read_to_string(runner.path("project/deploy/r/nodes/n-1/files/a/etc/a.conf"));
    assert_eq!(rendered.unwrap(), Runner::MARK);
    for command in ["show t.yaml", "diff t.yaml public.yaml --format json", "plan r public.yaml"] {
        runner.run_trusting(command);
    }
    let as_old_side = || {
        for new in ["public", "none"] {
            assert_eq!(runner.run_trusting(&format!("render {new}.yaml --out r --diff")).0, 1);
        }
    };
    // A folder from 0.1.1 has only the copy of its topology.
    let manifest = runner.path("project/deploy/r/.rancher-gen/manifest.json");
    let written = fs::read_to_string(&manifest).unwrap();
    let mut released: serde_json::Value = serde_json::from_str(&written).unwrap();
    released.as_object_mut().unwrap().remove("withheld").unwrap();
    fs::write(&manifest, released.to_string()).unwrap();
    as_old_side();
    let saved: Vec<_> =
        fs::read_dir(manifest.parent().unwrap()).unwrap().map(|own| own.unwrap().path()).collect();
    for copy in saved.iter().filter(|path| path.extension().is_some_and(|own| own == "yaml")) {
        fs::remove_file(copy).unwrap();
    }
    as_old_side();
    fs::write(&manifest, &written).unwrap();
    assert_eq!(runner.run_trusting("render t.yaml --out r").0, 0);
    // The manifest still knows without the link.
    fs::write(&manifest, written).unwrap();
    fs::remove_file(runner.path("project/deploy/out")).unwrap();
    as_old_side();

    fs::write(runner.path("private"), format!("${{{{ members {} }}}}", Runner::MARK)).unwrap();
    runner.write("t.yaml", "../../private", "");
    for format in ["human", "json", "sarif", "github"] {
        assert_eq!(runner.run_trusting(&format!("validate t.yaml --format {format}")).0, 3);
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn the_name_of_a_secret_from_outside_the_project_is_never_printed() {
    let runner = Runner::new();
    fs::write(runner.path("private"), "${{ secret HIDDEN_NAME }}").unwrap();
    runner.write("t.yaml", "out", "");
    runner.write("public.yaml", "in", "");
    for (old, new) in [("public", "t"), ("t", "public")] {
        assert_eq!(runner.run_trusting(&format!("render {old}.yaml --out r")).0, 0);
        for command in ["render NEW --out r --diff", "plan r NEW", "plan r NEW --format json", "show NEW"] {
            let printed = runner.run_trusting(&command.replace("NEW", &format!("{new}.yaml"))).1;
            assert!(!printed.contains("HIDDEN"), "{command}: {printed}");
        }
    }
    assert!(runner.run_trusting("plan public.yaml t.yaml").1.contains("NAMED_IN_A_FILE_OUTSIDE_THE_PROJECT"));
}

#[test]
fn awkward_characters_stop_no_output_and_a_huge_file_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let head = SHOP.split("services:").next().unwrap();
    let text = |more: &str| format!("{head}services: {{a: {{image: 'a:1', placement: n-1, {more}}}}}\n");
    fs::write(folder.path().join("old.yaml"), text("entrypoint: [a, \"b\\u2028\\u2029\"]")).unwrap();
    fs::write(folder.path().join("new.yaml"), text("files: {'/a``b': c}")).unwrap();
    let ran = rancher_gen(folder.path(), &["diff", "old.yaml", "new.yaml", "--format", "markdown"]);
    let line = ran.out.lines().find(|line| line.contains("a``b")).expect(&ran.err);
    assert!(line.starts_with("- ``` ") && line.ends_with(" ```"), "{line}");

    fs::File::create(folder.path().join("huge")).unwrap().set_len(1 << 36).unwrap();
    for command in ["validate", "show", "tighten"] {
        let ran = rancher_gen(folder.path(), &[command, "huge"]);
        assert!(ran.code == Some(3) && (ran.out + &ran.err).contains("larger than 32 MiB"), "{command}");
    }
}
