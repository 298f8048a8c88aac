//! The switch of a server from Kamal, as docs/guides/kamal.md has it. Containers with Kamal's names, mounts and ports take Kamal's place.

use super::laptop::Laptop;
use crate::support::cli::assert_says;
use crate::support::wait::eventually;

const DEPLOY_YML: &str = r#"service: shop
image: ann/shop
servers:
  web: [203.0.113.17]
  job: {hosts: [203.0.113.17], cmd: worker}
proxy: {ssl: true, host: shop.example.com, app_port: 3000}
registry: {username: [ROBOT], password: [TOKEN]}
env: {clear: {PGHOST: shop-db}, secret: ["PGPASSWORD:POSTGRES_PASSWORD"]}
volumes: ["shop_storage:/storage"]
asset_path: /assets
aliases: {report: app exec --reuse "/script report"}
accessories:
  db:
    image: postgres:17.6
    role: web
    port: 127.0.0.1:5432:5432
    env: {secret: [POSTGRES_PASSWORD]}
    directories: ["data:/var/lib/postgresql/data"]
"#;

/// The trial brings only the images of its file to the node.
const IDLE_SERVICES: &str = "services:
  idle-app: {image: 'example/shop:1.0.0', command: worker}
  idle-db: {image: 'postgres:17.6', entrypoint: [sleep, infinity], stop-signal: SIGKILL}
";

const KAMAL_SETUP: &str = r#"set -e
docker network create kamal
start() { docker run --detach --pull never --restart unless-stopped --network kamal --name "$@"; }
start kamal-proxy --publish 80:3000 --publish 443:3000 --volume kamal-proxy-config:/config example/shop:1.0.0
start shop-db --publish 127.0.0.1:5432:5432 --env POSTGRES_PASSWORD=words --volume /root/shop-db/data:/var/lib/postgresql/data postgres:17.6
start shop-web-1a2b --env PGHOST=shop-db --env PGPASSWORD=words --volume shop_storage:/storage \
    --volume /root/.kamal/apps/shop/assets/volumes/web-1a2b:/assets example/shop:1.0.0
docker exec shop-web-1a2b sh -c 'echo photo >/storage/upload; touch /assets/old.css'
docker exec kamal-proxy touch /config/state
timeout 120 sh -c "until docker exec shop-web-1a2b psql -U postgres -c 'create table orders as select 1'; do sleep 1; done"
"#;

#[test]
fn a_server_keeps_its_data_and_the_way_back() {
    let laptop = Laptop::with_installed_packages();
    laptop.build_application("example/shop", "1.0.0");
    laptop.build_database("postgres:17.6");
    laptop.write("Dockerfile", "FROM example/shop:1.0.0\nRUN mkdir /assets && touch /assets/new.css\n");
    laptop.write("deploy.yml", DEPLOY_YML);
    laptop.write("../secrets.env", "POSTGRES_PASSWORD=words\nROBOT=ann\nTOKEN=made-up\n");
    laptop.ends_with(0, "import deploy.yml");
    let imported = laptop.read("topology.yaml");

    laptop.write(
        "topology.yaml",
        &[imported.split_once("\nload-balancers:").unwrap().0, IDLE_SERVICES].concat(),
    );
    // Kamal's server has never had a mesh.
    laptop.edit("topology.yaml", "\nmesh:", "\nx-mesh:");
    let login = laptop.ends_with(0, "trial up");
    let on_server = |command: &str| laptop.follow(&login, "ssh", command);
    laptop.ends_with(0, "uninstall --trial --yes");
    laptop.write("../setup", KAMAL_SETUP);
    on_server("bash <../setup");

    laptop.write("topology.yaml", &imported);
    let refusal = laptop.ends_with(1, "deploy --trial --yes --secrets ../secrets.env");
    assert_says(&refusal, "`takes-over: [shop-db]`");
    let take_over = || {
        laptop.edit(
            "topology.yaml",
            "    os:",
            "    takes-over: [kamal-proxy, shop-db, shop-web-1a2b]\n    os:",
        );
    };
    take_over();
    // A wrong guess of the home folder must not start an empty database.
    laptop.edit("topology.yaml", "/root/shop-db", "/home/ann/shop-db");
    assert_says(&laptop.ends_with(1, "deploy --trial --yes --secrets ../secrets.env"), "/root/shop-db/data");
    laptop.edit("topology.yaml", "/home/ann/shop-db", "/root/shop-db");
    let left_behind = laptop.ends_with(1, "deploy --trial --dry-run --secrets ../secrets.env");
    assert_eq!(left_behind.matches("To leave it behind").count(), 2, "{left_behind}");
    laptop.ends_with(0, "deploy --trial --yes --secrets ../secrets.env --accept take-over-data");
    let directions = laptop.ends_with(0, "trial up");
    assert_eq!(laptop.page(&directions), "version 1.0.0");
    let proxy_address =
        |directions: &str| laptop.follow(directions, "curl", "--silent --fail --header 'Show-Peer: 1'");
    assert_says(&proxy_address(&directions), "10.213.");
    assert_says(&laptop.ends_with(0, "exec --trial web report"), "orders: 1");
    assert_says(&laptop.ends_with(0, "exec --trial job -- cat /storage/upload"), "photo");
    laptop.ends_with(0, "exec --trial web -- psql -U postgres -c 'insert into orders values (2)'");

    // Without a host, the proxy takes every request.
    laptop.edit("deploy.yml", "ssl: true, host: shop.example.com, ", "");
    laptop.ends_with(0, "import deploy.yml --out any.yaml");
    laptop.write("topology.yaml", &laptop.read("any.yaml"));
    take_over();
    let directions = laptop.ends_with(0, "trial up");
    assert_eq!(laptop.page(&directions), "version 1.0.0");
    assert_says(&proxy_address(&directions), "10.213.");

    on_server("/var/lib/rancher-gen/folder/install.sh --hand-back");
    assert!(!on_server("ip link").contains("rgen-mesh"));
    eventually("both orders in Kamal's containers", || {
        on_server("docker exec shop-web-1a2b /script report").contains("orders: 2")
    });
}
