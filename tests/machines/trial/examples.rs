//! Each example goes through `trial up`, a release and `trial drill`.

use std::fs;

use super::laptop::Laptop;
use crate::support::cli::assert_says;
use crate::support::tools::{installed, program, run};

#[test]
fn rented_servers() {
    let laptop = Laptop::with_installed_packages();
    laptop.copy_example("rented-servers");
    laptop.build_database("postgres:17.6");
    for version in ["1.0.0", "1.0.1"] {
        laptop.build_application("example/shop", version);
    }
    let directions = laptop.ends_with(0, "trial up");
    assert_eq!(laptop.page(&directions), "version 1.0.0");

    laptop.edit("topology.yaml", "shop:1.0.0", "shop:1.0.1");
    assert_says(&laptop.ends_with(1, "trial drill"), "the trial does not run this file");
    laptop.ends_with(0, "deploy --trial --yes");
    assert_eq!(laptop.page(&directions), "version 1.0.1");

    let rows = laptop.drill(0);
    assert_says(&rows, "ports | shop-1 | ok | over TCP, a stranger reaches only 22, 80, 443");
    assert!(rows.contains("ports | shop-3 | ok | over TCP, a stranger reaches only 22\n"), "{rows}");
    assert_says(&rows, "loss | shop-2 | ok | https://shop.example.com/ answers 200");
    assert_says(
        &rows,
        "loss | shop-3 | ok | https://shop.example.com/ answers 500; `simulate` predicts this outage",
    );
}

#[test]
fn shop_with_its_virtual_address_and_its_bucket() {
    const APPLICATION: &str = "registry.example.com/shop/app";
    let laptop = Laptop::with_installed_packages();
    laptop.copy_example("shop");
    laptop.build_database("postgres:17.6");
    laptop.build_database("redis:8.2.1");
    for version in ["1.0.0", "1.0.1"] {
        laptop.build_application(APPLICATION, version);
    }
    let directions = laptop.ends_with(0, "trial up");
    assert_eq!(laptop.page(&directions), "version 1.0.0");
    laptop.edit("topology.yaml", "app:1.0.0", "app:1.0.1");
    laptop.ends_with(0, "deploy --trial --yes");
    assert_eq!(laptop.page(&directions), "version 1.0.1");

    let sql = |text: &str| laptop.ends_with(0, &format!("exec --trial db -- psql -U shop -Atc '{text}'"));
    sql("insert into orders values (4711)");
    let rows = laptop.drill(0);
    assert_says(&rows, "ports | proxy | ok | over TCP, a stranger reaches only 80");
    for node in ["app-1", "app-2"] {
        assert_says(&rows, &format!("loss | {node} | ok | http://10.70.1.100/ answers 200"));
    }
    for service in ["db", "redis"] {
        assert_says(&rows, &format!("restore | {service} | ok"));
    }
    assert_says(&sql("select * from orders"), "4711");
    assert!(!laptop.engine.docker(&["ps", "--all"]).contains("spare"));
}

#[test]
fn django() {
    let laptop = Laptop::with_installed_packages();
    laptop.copy_example("django");
    laptop.import("django/python.tar", "python:3.13-slim");
    laptop.build_database("postgres:17.6");
    let directions = laptop.ends_with(0, "trial up");
    assert_says(&directions, "Applying documents.0001_initial... OK");
    assert_says(&laptop.page(&directions), "<h1>Documents");

    laptop.edit("documents/templates/documents/index.html", "<h1>Documents", "<h1>Papers");
    laptop.ends_with(0, "deploy --trial --yes");
    assert_says(&laptop.page(&directions), "<h1>Papers");
    assert_says(&laptop.drill(0), "return | docs-1 | ok");
}

#[test]
fn socket_io() {
    let laptop = Laptop::with_installed_packages();
    laptop.copy_example("socket-io");
    let context = tempfile::tempdir().unwrap();
    run(program("cp").arg("-a").args(["node/usr", "socket-io/cache"].map(installed)).arg(context.path()));
    let registry = fs::read_to_string(installed("socket-io/registry")).unwrap();
    let settings = format!("npm_config_offline=true npm_config_cache=/cache npm_config_registry={registry}");
    laptop.build("node:26-slim", &format!("COPY . /\nRUN useradd node\nENV {settings}"), context.path());
    let directions = laptop.ends_with(0, "trial up");
    assert_says(&laptop.page(&directions), "<title>Chat");

    laptop.edit("app/server.cjs", "<title>Chat", "<title>Talk");
    laptop.ends_with(0, "deploy --trial --yes");
    assert_says(&laptop.page(&directions), "<title>Talk");
    assert_says(&laptop.drill(0), "loss | chat-1 | ok | https://chat.example.com/ answers 200");
}

#[test]
fn the_readme_and_a_file_of_init_need_only_a_dockerfile() {
    let laptop = Laptop::with_installed_packages();
    laptop.copy_example("hello");
    laptop.build("busybox:1.37", "RUN ln -s /bin/busybox /bin/httpd", &laptop.project());
    let directions = laptop.ends_with(0, "trial up");
    assert_says(&laptop.page(&directions), "Hello from hello-");
    laptop.ends_with(0, "trial down");

    fs::remove_file(laptop.project().join("topology.yaml")).unwrap();
    laptop.ends_with(0, "init --dockerfile");
    let directions = laptop.ends_with(0, "trial up");
    assert!(!directions.contains("building the nodes' image"));
    assert_says(&directions, "https://project.example.com/");
    assert_says(&laptop.page(&directions), "Hello from");
}
