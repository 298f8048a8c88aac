//! Random histories of backups. After `restore` has succeeded, the client finds every write up to the chosen backup and no
//! other one, and a new write succeeds.

use std::process::Stdio;
use std::time::Instant;

use fastrand::Rng;

use super::tell;
use crate::recovery::shop::Shop;
use crate::series::Series;
use crate::support::cli::assert_says;

const DATABASE_NODES: [&str; 2] = ["d1", "d2"];
const DRILL: &str = "drill";

/// A name, the number of times in each round of a long series, and the action. The quick accidents are more frequent.
type Accident = (&'static str, u32, fn(&mut History));

const ACCIDENTS: [Accident; 8] = [
    ("a drill", 3, History::drill),
    ("a jump of the clock", 4, History::jump),
    ("a new password", 3, History::change_password),
    ("a backup during a deployment", 2, History::save_during_migration),
    ("a node that returns", 1, History::lose_node),
    ("an interrupted restore", 1, History::interrupt_restore),
    ("an upgrade", 1, History::upgrade),
    ("a move", 1, History::move_database),
];

struct History {
    shop: Shop,
    random: Rng,
    /// The rows of each backup of production, the newest last.
    saved: Vec<Vec<u64>>,
    has_drill: bool,
}

#[test]
fn a_restore_brings_back_the_newest_own_backup_after_any_history() {
    let Series { seed, length: count, is_long } = Series::chosen(1, ACCIDENTS.len(), 16);
    let mut shop = Shop::new(&[DATABASE_NODES[0], DATABASE_NODES[1], "app", DRILL]);
    // This node keeps the cluster's history when the database's node is lost.
    shop.nodes.push("app");
    shop.start();
    let mut history =
        History { saved: vec![shop.save()], shop, random: Rng::with_seed(seed), has_drill: false };

    // Each round has every accident, in another order.
    let mut round = Vec::new();
    for position in 1..=count {
        if round.is_empty() {
            for accident in &ACCIDENTS {
                round.extend((0..if is_long { accident.1 } else { 1 }).map(|_| accident));
            }
            history.random.shuffle(&mut round);
        }
        let (began, (name, _, accident)) = (Instant::now(), round.pop().unwrap());
        history.shop.write();
        accident(&mut history);
        let restores = history.random.u8(..4) == 0 || position == count;
        if restores {
            history.restore();
        }
        let ending = if restores { ", and a restore" } else { "" };
        tell(&format!("seed {seed}, accident {position}: {name}{ending} ({} s)", began.elapsed().as_secs()));
    }
    // All backups were made within the hour, so none may have expired.
    assert_eq!(history.shop.own_backups().len(), history.saved.len());
}

impl History {
    fn restore(&mut self) {
        self.shop.ends_with(0, "restore db --yes");
        self.shop.expect(self.saved.last().unwrap());
    }

    fn spare_node(&self) -> &'static str {
        DATABASE_NODES.into_iter().find(|node| *node != self.shop.db_node).unwrap()
    }

    /// Another cluster has the same file, and writes backups with other rows and a clock that is ahead.
    fn drill(&mut self) {
        let Shop { cluster, .. } = &self.shop;
        if !self.has_drill {
            self.shop.build_database(DRILL);
            cluster.write(&self.shop.topology(&[DRILL], DRILL).replace("placement: app", "placement: drill"));
            cluster.ends_with(0, "restore db --yes --secrets secrets.env");
            self.has_drill = true;
        }
        cluster.run(
            DRILL,
            "docker exec db psql -U shop -c 'insert into orders select generate_series(9000, 9100)'",
        );
        let production = std::mem::replace(&mut self.shop.db_node, DRILL);
        self.shop.save_at(&format!("+{} days", self.random.u32(..300)));
        self.shop.db_node = production;
    }

    fn jump(&mut self) {
        let time = ["+3 years", "-3 years"][self.random.usize(..2)];
        self.saved.push(self.shop.save_at(time));
    }

    fn change_password(&mut self) {
        self.shop.change_password(&format!("word-{}", self.random.u32(..)));
    }

    fn save_during_migration(&mut self) {
        let statement = format!("alter table orders add column if not exists c{} int", self.random.u32(..));
        self.shop.more = format!(
            "  migrate: {{image: 'lab/servers:1', placement: app, traffic-to: db, job: true,
    command: [/usr/lib/postgresql/15/bin/psql, -h, db, -U, shop, -c, '{statement}'], environment: {{PGPASSWORD: {{secret: PASSWORD}}}}}}\n"
        );
        self.shop.cluster.write(&self.shop.topology(&self.shop.nodes, self.shop.db_node));
        let mut deployment =
            self.shop.cluster.rancher_gen("deploy --yes --secrets secrets.env").spawn().unwrap();
        std::thread::sleep(std::time::Duration::from_millis(self.random.u64(..6_000)));
        self.shop.cluster.run(self.shop.db_node, "systemctl start rancher-gen-job@backup-db");
        assert!(deployment.wait().unwrap().success());
        self.saved.push(self.shop.rows.clone());
    }

    /// The database's node is off, and leaves the file. It then boots again, takes a write, and tries a backup.
    fn lose_node(&mut self) {
        let (lost, spare) = (self.shop.db_node, self.spare_node());
        self.shop.cluster.off(lost);
        (self.shop.db_node, self.shop.nodes) = (spare, vec![spare, "app"]);
        let printed = self.shop.ends_with(0, "restore db --yes --secrets secrets.env");
        assert_says(&printed, "it still has these secrets");
        // The current password was lost with the node, unless the backup has it.
        assert_says(&printed, "the account app of db has the password of the backup");
        self.shop.change_password(&self.shop.password.clone());
        self.shop.expect(self.saved.last().unwrap());
        let has_successor = self.random.bool();
        if has_successor {
            self.saved.push(self.shop.save());
        }

        self.shop.cluster.on(lost);
        self.shop.await_database(lost);
        self.shop.ask(lost, "insert into orders values (8000)").unwrap();
        let printed = self.shop.cluster.run(lost, "/etc/rancher-gen/backup.sh save db 2>&1 || true");
        assert_says(&printed, if has_successor { "has taken db over" } else { "the backup of db" });
        self.shop
            .cluster
            .run(lost, "/var/lib/rancher-gen/folder/install.sh --uninstall && docker volume rm rows");
        self.restore();
    }

    /// The user has chosen an earlier backup. The power fails, and the user follows the advice.
    fn interrupt_restore(&mut self) {
        self.saved.push(self.shop.save());
        // No backup has this password, and the server does not run when the restore is repeated.
        self.shop.change_password(&format!("word-of-{}", self.saved.len()));
        let (id, node) = (self.shop.own_backups().remove(1), self.shop.db_node);
        let mut restore = self.shop.cluster.rancher_gen(&format!("restore db --yes --backup {id}"));
        let mut restore = restore.stderr(Stdio::null()).spawn().unwrap();
        let mark = "/var/lib/rancher-gen/backups/db/restoring";
        self.shop.cluster.run(
            node,
            &format!(
                "timeout 600 sh -c 'until [ -e {mark} ]; do sleep 0.05; done'; pkill -STOP -f 'install[.]sh'"
            ),
        );
        self.shop.cluster.off(node);
        assert!(!restore.wait().unwrap().success());
        self.shop.cluster.on(node);

        assert_says(
            &self.shop.ends_with(1, "deploy --yes"),
            &format!("restore topology.yaml db --backup {id}"),
        );
        // The alert names the command without the id.
        self.shop.ends_with(0, "restore db --yes");
        self.shop.expect(&self.saved[self.saved.len() - 2]);
    }

    fn upgrade(&mut self) {
        // The 18th version keeps its data in another folder.
        self.shop.major = if self.shop.major == 17 { 15 } else { self.shop.major + 1 };
        for node in DATABASE_NODES {
            self.shop.build_database(node);
        }
        self.shop.write_during(|shop| drop(shop.ends_with(0, "deploy --yes --upgrade db")));
    }

    fn move_database(&mut self) {
        let (old, new) = (self.shop.db_node, self.spare_node());
        (self.shop.db_node, self.shop.nodes) = (new, vec![new, "app"]);
        self.shop.ends_with(0, "deploy --yes --move db --secrets secrets.env");
        self.shop.cluster.run(old, "docker volume rm rows");
        self.shop.expect(&self.shop.rows.clone());
    }
}
