//! The commands of the manual that need nodes print what the pages show. Each test adds what its page takes for granted.

use super::laptop::Laptop;
use super::page::Page;
use crate::support::wait::eventually;

const COMMIT: &str = "git init -q && git config user.name Alice && git config user.email alice@example.com \
    && git add -A && git commit -qm first";

fn build_shop(laptop: &Laptop) {
    laptop.build_database("postgres:17.6");
    for version in ["1.0.0", "1.1.0"] {
        laptop.build_application("example/shop", version);
    }
}

/// Writes the source of the application that two guides share.
fn write_application(page: &Page) {
    page.laptop.build_database("postgres:17.6");
    page.laptop.build_database("redis:8.2.1");
    page.laptop.build_application("base", "1.0.0");
    page.laptop.write("Dockerfile", "FROM base:1.0.0\nENV PORT=8000\nCOPY migrations /migrations\n");
    page.prepare("mkdir migrations && echo 'create table orders (id int)' >migrations/001_orders.sql");
    page.laptop.write(".dockerignore", ".git\nsecrets.env\ntopology.yaml\n");
}

#[test]
fn getting_started() {
    let page = Page::open("getting-started/tour.md");
    build_shop(&page.laptop);
    page.finish();
}

#[test]
fn trial() {
    let mut page = Page::open("getting-started/trial.md");
    page.run_until("trial up");
    page.laptop.copy_example("hello");
    page.laptop.build("busybox:1.37", "RUN ln -s /bin/busybox /bin/httpd", &page.laptop.project());
    page.run_until("trial alerts");
    // A new node waits for three rounds of a minute, and an alert needs three more.
    page.prepare(
        "for _ in {1..120}; do rancher-gen trial alerts | grep PROBLEM && exit; sleep 5; done; false",
    );
    page.finish();
}

#[test]
fn application() {
    let mut page = Page::open("guides/application.md");
    write_application(&page);
    page.run_until("deploy --user");
    page.prepare(COMMIT);
    page.run_until("git commit");
    page.laptop.write("migrations/002_prices.sql", "alter table orders add price int");
    page.finish();
}

#[test]
fn lost_server() {
    let mut page = Page::open("guides/lost-server.md");
    write_application(&page);
    page.prepare(COMMIT);
    page.prepare("rancher-gen deploy && rancher-gen exec web -- cp /bin/busybox /app/uploads/picture");
    page.prepare("for service in web db redis; do rancher-gen run backup-$service || exit; done");
    page.run_until("restore");
    page.prepare("rancher-gen trial replace shop-1");
    page.run_until("status");
    page.prepare("rancher-gen exec web -- cmp /bin/busybox /app/uploads/picture");
    page.finish();
}

#[test]
fn static_site() {
    let page = Page::open("guides/static-site.md");
    let server = "trap exit TERM; busybox httpd -f -h /usr/share/nginx/html & wait";
    page.laptop.build_script("nginx:1.29.1", &format!("#!/bin/sh\n{server}\n"), "");
    page.prepare("mkdir public && echo '<h1>Welcome</h1>' >public/index.html");
    page.finish();
}

#[test]
fn udp_port() {
    let page = Page::open("guides/udp-port.md");
    page.laptop.build_script("example/game:1.0.0", "#!/bin/sh\nexec sleep infinity\n", "");
    page.finish();
}

#[test]
fn staging() {
    let page = Page::open("guides/staging.md");
    build_shop(&page.laptop);
    page.finish();
}

#[test]
fn rented_servers() {
    let page = Page::open("guides/rented-servers.md");
    build_shop(&page.laptop);
    page.finish();
}

#[test]
fn drift() {
    let page = Page::open("guides/drift.md");
    page.laptop.build_script("nginx:1.29.1", "#!/bin/sh\nexec busybox httpd -f\n", "");
    page.prepare("rancher-gen deploy");
    page.finish();
}

#[test]
fn operation() {
    let page = Page::open("operation/deployments.md");
    build_shop(&page.laptop);
    page.prepare(COMMIT);
    page.prepare("rancher-gen deploy");
    page.finish();
}

#[test]
fn jobs() {
    let page = Page::open("configuration/jobs.md");
    page.laptop.build_database("postgres:17.6");
    page.laptop.build_application("example/shop", "1.0.0");
    let broken =
        "FROM example/shop:1.0.0\nRUN echo 'alter table \"order\" add price int' >/migrations/002_prices.sql";
    page.laptop.build("example/shop:1.1.0", broken, &page.laptop.project());
    page.prepare("rancher-gen deploy");
    page.finish();
}

#[test]
fn backups() {
    let page = Page::open("operation/backups.md");
    build_shop(&page.laptop);
    page.prepare("rancher-gen deploy");
    page.finish();
}

#[test]
fn certificates_by_dns() {
    let mut page = Page::open("guides/wildcard-certificates.md");
    page.laptop.build_application("example/shop", "1.0.0");
    page.run_until("curl");
    // Only a started lego could have contacted the provider, so the order has to work without that program.
    page.prepare(
        "ssh 203.0.113.17 'rm /usr/bin/lego.real && /etc/haproxy/acme.sh replace \"*.example.com\"'",
    );
    page.finish();
}

#[test]
fn alerts() {
    let page = Page::open("operation/alerts.md");
    page.laptop.build_application("example/shop", "1.0.0");
    page.prepare("rancher-gen deploy");
    page.finish();
}

#[test]
fn maintenance() {
    let page = Page::open("operation/maintenance.md");
    page.laptop.build_application("example/shop", "1.0.0");
    page.prepare("rancher-gen deploy");
    page.finish();
}

#[test]
fn refusals() {
    let page = Page::open("reference/refusals.md");
    page.laptop.build_database("postgres:17.6");
    page.prepare("rancher-gen deploy");
    page.finish();
}

#[test]
fn promises() {
    let page = Page::open("operation/between-deployments.md");
    page.laptop.build_script("example/club:1.0.0", "#!/bin/sh\nexec sleep infinity\n", "STOPSIGNAL KILL");
    let on_node = |script: &str| format!("ssh 203.0.113.17 '{script}'");
    // The disk has to be there before the service, and the first deployment creates the node.
    page.prepare("cp topology.yaml whole.yaml && sed -i /volumes:/d topology.yaml && rancher-gen deploy");
    page.prepare(&on_node(
        "mkdir -p /disk/members /srv/data && touch /disk/members/list \
         && echo /disk /srv/data none bind,nofail 0 0 >>/etc/fstab && mount /srv/data",
    ));
    page.prepare("mv whole.yaml topology.yaml && rancher-gen deploy");
    page.prepare(&on_node(
        "for table in filter nat mangle; do iptables -t $table -F; iptables -t $table -X; done",
    ));
    eventually("the guard", || page.prepare("rancher-gen status || true").contains("was loaded again"));
    page.finish();
}
