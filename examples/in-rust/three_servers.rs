//! The cluster of `examples/three-servers/topology.yaml`: a site and its PostgreSQL on three rented servers.

use std::error::Error;

use rancher_topology::builder::{Entry, Program};
use rancher_topology::prelude::*;

pub(crate) fn cluster() -> Result<Document, Box<dyn Error>> {
    let mut site = Builder::new("shop", Edition::E2027);
    site.mesh().backups("sftp:shop@storage.example.com:backups").alerts("HOOK");

    let servers =
        [("s1", "203.0.113.17".parse()?), ("s2", "198.51.100.42".parse()?), ("s3", "192.0.2.201".parse()?)];
    let all = site.pool("all", Os::Debian13, "docker-29").hosts(servers).handle();
    site.endpoint("admins").addresses("198.51.100.200/32".parse()?).traffic_to(all.port(22));

    let db = site.database("db", "postgres-17").on(all).user("shop", "DB_PASSWORD");
    let db = db.backup("15 3 * * *").handle();
    let use_database = |service: &mut Entry<Service>| {
        service.traffic_to(db).requires(db);
        service.variable("PGHOST", "db").variable("PGUSER", "shop").secret("PGPASSWORD", "DB_PASSWORD");
    };

    let migrate = site.service("migrate", Program::build(".")).on(all);
    use_database(migrate);
    let migrate = migrate.command(["python", "shop.py"]).job().scale(1).handle();

    let web = site.service("web", Program::build(".")).on(all);
    use_database(web);
    web.after(migrate).domain("shop.example.com").listen(3000).health(3000, "/ready");

    Ok(site.finish()?)
}
