//! The commands of a rendered runbook work as they are printed. The test adds only `--trial`, and `--yes` for want of a terminal.

use super::laptop::Laptop;
use crate::support::cli::assert_says;
use crate::support::fixtures::readme::code_blocks;

const CLUB: &str = "name: club
nodes:
  app: {os: debian-13, engine: docker-29, hosts: {app-1: {address: 10.0.0.2, public: 203.0.113.17}}}
  data: {os: debian-13, engine: docker-29, hosts: {data-1: {address: 10.0.0.3, public: 203.0.113.18}}}
endpoints:
  admins: {addresses: 198.51.100.0/24, traffic-to: ['app:22', 'data:22']}
backups: {to: 's3:https://s3.example.com/club'}
services:
  web:
    image: example/club:1.0.0
    placement: app
    domain: club.example.com
    listen: 3000
    health: /up
    traffic-to: db
    requires: db
    environment: {PGHOST: db, PGPASSWORD: {secret: DB_PASSWORD}}
  db:
    image: postgres:17.6
    product: postgresql
    placement: data
    volumes: db:/var/lib/postgresql/data
    environment: {POSTGRES_PASSWORD: {secret: DB_PASSWORD}}
    backup: '0 3 1 1 *'
  spool: {image: 'example/spool:1.0.0', placement: data, volumes: 'spool:/spool'}
";

#[track_caller]
fn paste(laptop: &Laptop, line: &str) {
    let words = line.strip_prefix("rancher-gen ").unwrap();
    let asks = ["deploy", "rollback", "restore"].iter().any(|subcommand| words.starts_with(subcommand))
        && !words.ends_with("--dry-run");
    laptop.ends_with(0, &format!("{words} --trial{}", if asks { " --yes" } else { "" }));
}

#[test]
fn a_release_a_rollback_a_restore_and_dead_servers() {
    let laptop = Laptop::with_installed_packages();
    laptop.build_database("postgres:17.6");
    laptop.build_script("example/spool:1.0.0", "#!/bin/sh\ndate >/spool/letter\nexec sleep infinity\n", "");
    for version in ["1.0.0", "1.1.0"] {
        laptop.build_application("example/club", version);
    }
    laptop.write("topology.yaml", CLUB);
    laptop.write("secrets.env", "DB_PASSWORD=correct-horse\n");
    laptop.ends_with(0, "render --only docs --out rendered");
    let runbook = laptop.read("rendered/docs/runbook.md");
    let after = |text: &str| runbook.split_once(text).expect(text).1;
    let commands = |heading: &str| code_blocks(after(&format!("# {heading}\n")))[0].text;
    let follow = |heading: &str| commands(heading).lines().for_each(|line| paste(&laptop, line));
    let follow_line = |start: &str| paste(&laptop, after(start).split('`').nth(1).unwrap());
    let query =
        |text: &str| laptop.ends_with(0, &format!("exec --trial web -- psql -U postgres -Atc \"{text}\""));
    let members = || query("select string_agg(name, '+') from members").lines().last().unwrap().to_owned();

    let directions = laptop.ends_with(0, "trial up --secrets secrets.env");
    follow("See what is wrong");
    laptop.edit("topology.yaml", "club:1.0.0", "club:1.1.0");
    follow("Release a version");
    assert_eq!(laptop.page(&directions), "version 1.1.0");
    follow("Roll back");
    assert_eq!(laptop.page(&directions), "version 1.0.0");
    laptop.write("topology.yaml", CLUB);

    query("create table members as select 'saved' as name");
    follow_line("To make a backup now");
    query("insert into members values ('later')");
    follow_line("while the service runs on");
    assert_eq!(members(), "saved+later");
    follow("Restore db");
    assert_eq!(members(), "saved");

    laptop.ends_with(0, "trial replace data-1");
    let refusal = laptop.ends_with(1, "deploy topology.yaml --trial --yes").replace(" --trial", "");
    let of_row = |node: &str| after(&format!("| {node} |")).split('`').skip(1).step_by(2).collect::<Vec<_>>();
    let (restore, leave) = (of_row("data-1")[0], of_row("data-1")[1]);
    assert_says(&refusal, restore.split(" --").next().unwrap());
    assert_says(&refusal, leave);
    paste(&laptop, &format!("{restore} {leave}"));
    laptop.ends_with(0, "trial replace app-1");
    paste(&laptop, of_row("app-1")[0]);
    laptop.ends_with(0, "status --trial");
    assert_eq!((members().as_str(), laptop.page(&directions).as_str()), ("saved", "version 1.0.0"));
}
