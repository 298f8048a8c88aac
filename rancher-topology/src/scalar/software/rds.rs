//! The major versions of databases that Amazon RDS and ElastiCache create, with the end of their support.
//!
//! Once or twice a year, compare the rows with their sources and write the day into [`DatabaseEngine::CHECKED`].

use super::DatabaseEngine;

/// A major version on RDS.
struct Line {
    version: (u32, u32),
    /// The last day with fixes at no extra charge.
    supported_until: &'static str,
    /// `true` if RDS requires TLS by default.
    tls_only: bool,
}

const fn line(version: (u32, u32), supported_until: &'static str, tls_only: bool) -> Line {
    Line { version, supported_until, tls_only }
}

// Sources, as of December 2026:
// - Versions: endoflife.date, "Amazon RDS for MariaDB" and "Amazon RDS for MySQL" (22 August 2026), which follow the
//   Amazon RDS User Guide; AWS Database Blog, "Amazon RDS for MySQL LTS version 9.7 is now generally available".
// - MariaDB's support is the project's: endoflife.date, "MariaDB". RDS keeps a version a few weeks or months longer.
// - MySQL's support is RDS's standard support. Extended Support follows at an extra charge. For 9.7, the day is the
//   project's, because the sources have none of RDS yet.
// - TLS: Amazon RDS User Guide, "Requiring SSL/TLS for all connections", the default of `require_secure_transport`.
const MARIADB: [Line; 5] = [
    line((10, 6), "2026-07-06", false),
    line((10, 11), "2028-02-16", false),
    line((11, 4), "2029-05-29", false),
    line((11, 8), "2028-06-04", true),
    line((12, 3), "2029-06-12", true),
];
const MYSQL: [Line; 3] =
    [line((8, 0), "2026-07-31", false), line((8, 4), "2029-07-31", false), line((9, 7), "2034-04-21", true)];

// - PostgreSQL: endoflife.date, "Amazon RDS for PostgreSQL" (22 August 2026). `rds.force_ssl` is on from version 15.
// - Caches: Amazon ElastiCache User Guide, "Engine versions and upgrading in ElastiCache"; endoflife.date, "Amazon
//   ElastiCache for Redis OSS". TLS is this program's default, because it takes several steps to turn it on later.
const POSTGRES: [Line; 8] = [
    line((11, 0), "2024-02-29", false),
    line((12, 0), "2025-02-28", false),
    line((13, 0), "2026-02-28", false),
    line((14, 0), "2027-02-28", false),
    line((15, 0), "2028-02-29", true),
    line((16, 0), "2029-02-28", true),
    line((17, 0), "2030-02-28", true),
    line((18, 0), "2031-02-28", true),
];
const REDIS: [Line; 4] = [
    line((6, 0), "2027-01-31", true),
    line((6, 2), "2027-01-31", true),
    line((7, 0), NOT_ANNOUNCED, true),
    line((7, 1), NOT_ANNOUNCED, true),
];
const VALKEY: [Line; 6] = [
    line((7, 2), NOT_ANNOUNCED, true),
    line((8, 0), NOT_ANNOUNCED, true),
    line((8, 1), NOT_ANNOUNCED, true),
    line((8, 2), NOT_ANNOUNCED, true),
    line((9, 0), NOT_ANNOUNCED, true),
    line((9, 1), NOT_ANNOUNCED, true),
];
const NOT_ANNOUNCED: &str = "9999-12-31";

const fn versions<const N: usize>(lines: &[Line; N]) -> [(u32, u32); N] {
    let mut versions = [(0, 0); N];
    let mut position = 0;
    while position < N {
        versions[position] = lines[position].version;
        position += 1;
    }
    versions
}

impl DatabaseEngine {
    /// The day on which the table was last compared with its sources.
    pub(crate) const CHECKED: &'static str = "2026-12-19";

    /// The major versions of this product that RDS creates, as two numbers, the oldest first.
    pub(crate) fn lines_on_rds(&self) -> &'static [(u32, u32)] {
        match self.product {
            "mariadb" => const { &versions(&MARIADB) },
            "postgres" => const { &versions(&POSTGRES) },
            "redis" => const { &versions(&REDIS) },
            "valkey" => const { &versions(&VALKEY) },
            _ => const { &versions(&MYSQL) },
        }
    }

    fn lines(&self) -> &'static [Line] {
        match self.product {
            "mariadb" => &MARIADB,
            "postgres" => &POSTGRES,
            "redis" => &REDIS,
            "valkey" => &VALKEY,
            _ => &MYSQL,
        }
    }

    fn line(&self) -> Option<&'static Line> {
        self.lines().iter().find(|line| line.version == self.line_numbers())
    }

    /// The numbers of the release line. The second number of PostgreSQL counts patches.
    pub(crate) fn line_numbers(&self) -> (u32, u32) {
        (self.version.major(), if self.is_postgres() { 0 } else { self.version.minor() })
    }

    pub(crate) fn line_text(&self, (major, minor): (u32, u32)) -> String {
        if self.is_postgres() { major.to_string() } else { format!("{major}.{minor}") }
    }

    /// The version without its patch number, as AWS takes it: `8.4`, or `17` for PostgreSQL.
    #[must_use]
    pub fn release_line(&self) -> String {
        self.line_text(self.line_numbers())
    }

    /// The last day of the support on RDS, if it had ended when the table was last updated.
    pub(crate) fn unsupported_since(&self) -> Option<&'static str> {
        self.line().map(|line| line.supported_until).filter(|day| *day <= Self::CHECKED)
    }

    /// Returns whether this version requires TLS by default on AWS.
    #[must_use]
    pub fn requires_tls(&self) -> bool {
        self.lines()
            .iter()
            .rfind(|line| line.version <= self.line_numbers())
            .is_some_and(|line| line.tls_only)
    }

    /// The newest version of this product: `postgres-18`. For MySQL and MariaDB, it also accepts clients without TLS.
    pub(crate) fn successor(&self) -> String {
        let newest = self.lines().iter().rfind(|line| !line.tls_only || !self.is_mysql());
        format!("{}-{}", self.product, self.line_text(newest.map_or((0, 0), |line| line.version)))
    }
}

#[cfg(test)]
mod tests {
    use super::DatabaseEngine;

    #[test]
    fn a_successor_is_supported_and_accepts_the_same_clients() {
        for (old, new) in
            [("mysql-5.7", "mysql-8.4"), ("mysql-8.0.46", "mysql-8.4"), ("mariadb-10.6", "mariadb-11.4")]
        {
            let old: DatabaseEngine = old.parse().unwrap();
            assert_eq!(old.successor(), new);
            let new: DatabaseEngine = new.parse().unwrap();
            assert!(new.unsupported_since().is_none() && !new.requires_tls());
        }
    }

    #[test]
    fn versions_are_sorted_and_days_can_be_compared() {
        for product in ["mariadb-10.6", "mysql-8.0", "postgres-17", "redis-7.1", "valkey-8.2"] {
            let engine: DatabaseEngine = product.parse().unwrap();
            assert!(engine.lines_on_rds().is_sorted());
            for line in engine.lines() {
                let numbers: Vec<&str> = line.supported_until.split('-').collect();
                assert_eq!(numbers.iter().map(|part| part.len()).collect::<Vec<_>>(), [4, 2, 2]);
            }
        }
    }
}
