//! Turns a stored SQL dump into a plain one, which loads one database into the database of the client's session.
//!
//! A stored dump replaces all databases and creates accounts. Each line that is not part of the chosen database becomes a
//! comment with a mark. `take_file` in `templates/backup/choices.sh` removes the marks, so `--from-file` gets the whole backup.
//! The scripts `dump` in `products.yaml` define the formats. A line counts as plain only where they say so.

use std::io::{self, BufRead, Read, Write};

use crate::cli::remote::quoted;

/// The longest start that `Format::of` compares.
const START_BYTES: u64 = 32;

/// The facts about a dump that has been written.
pub(super) struct Contents {
    format: Format,
    /// The size of the stored dump.
    pub(super) bytes: u64,
    pub(super) databases: Vec<String>,
    /// The database that an SQL client loads.
    pub(super) plain: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Format {
    PostgreSql,
    MySql,
    MongoDb,
    /// A file that no client runs, such as the RDB file of Redis, or the dump of a user's own product.
    Other,
}

/// The place of a line in a stored dump.
#[derive(Clone, PartialEq, Eq)]
enum Part {
    /// The accounts, and the commands that create, choose and replace databases.
    Server,
    /// The settings of the client's session.
    Session,
    Database(String),
}

/// Copies a dump, and leaves only the `wanted` database plain. The default is the first one with a table.
pub(super) fn write(
    mut stored: impl BufRead,
    output: &mut impl Write,
    backup_id: &str,
    wanted: Option<&str>,
) -> io::Result<Contents> {
    let mut start = Vec::new();
    stored.by_ref().take(START_BYTES).read_to_end(&mut start)?;
    let mut contents = Contents { format: Format::of(&start), bytes: 0, databases: Vec::new(), plain: None };
    let mut stored = start.chain(stored);
    if matches!(contents.format, Format::MongoDb | Format::Other) {
        contents.bytes = io::copy(&mut stored, output)?;
        return Ok(contents);
    }

    // The id is a digest of the backup, so the data cannot contain the mark.
    let mark = format!("-- {backup_id}| ");
    writeln!(output, "-- rancher-gen backup {backup_id}")?;
    writeln!(
        output,
        "-- An SQL client loads one database from this file, into the database that you name there."
    )?;
    writeln!(
        output,
        "-- Only `rancher-gen restore --from-file` also reads the comments that start with that id."
    )?;

    let mut reader = Reader::new(contents.format);
    // The lines of a database that may still turn out to have a table. No row comes before the first table.
    let mut undecided: Vec<Vec<u8>> = Vec::new();
    let mut line = Vec::new();
    while stored.read_until(b'\n', &mut line)? != 0 {
        contents.bytes += line.len() as u64;
        let part = reader.part_of(line.strip_suffix(b"\n").unwrap_or(&line));
        if let Part::Database(name) = &part {
            if !contents.databases.contains(name) {
                contents.databases.push(name.clone());
            }
            if contents.plain.is_none()
                && wanted.map_or_else(|| creates_table(&line), |wanted| wanted == name)
            {
                contents.plain = Some(name.clone());
                undecided.drain(..).try_for_each(|line| output.write_all(&line))?;
            }
            if contents.plain.is_none() && wanted.is_none() {
                undecided.push(std::mem::take(&mut line));
                continue;
            }
        }
        undecided.drain(..).try_for_each(|line| write_comment(output, &mark, &line))?;
        match part {
            Part::Session => output.write_all(&line)?,
            Part::Database(name) if contents.plain.as_ref() == Some(&name) => output.write_all(&line)?,
            _ => write_comment(output, &mark, &line)?,
        }
        line.clear();
    }
    undecided.iter().try_for_each(|line| write_comment(output, &mark, line))?;
    Ok(contents)
}

fn creates_table(line: &[u8]) -> bool {
    line.starts_with(b"CREATE TABLE ") || line.starts_with(b"CREATE UNLOGGED TABLE ")
}

/// A carriage return ends a comment too.
fn write_comment(output: &mut impl Write, mark: &str, line: &[u8]) -> io::Result<()> {
    for piece in line.split_inclusive(|byte| *byte == b'\r') {
        output.write_all(mark.as_bytes())?;
        output.write_all(piece)?;
    }
    Ok(())
}

impl Format {
    fn of(start: &[u8]) -> Self {
        let starts_with = |texts: &[&str]| texts.iter().any(|text| start.starts_with(text.as_bytes()));
        if starts_with(&["\\connect template1\n", "\\set ON_ERROR_STOP on\ndo $$"]) {
            Self::PostgreSql
        } else if starts_with(&["CREATE USER IF NOT", "CREATE ROLE IF NOT", "-- The grants"])
            || is_head_of_mysqldump(start)
        {
            Self::MySql
        } else if start.starts_with(&[0x6d, 0xe2, 0x99, 0x81]) {
            Self::MongoDb
        } else {
            Self::Other
        }
    }
}

fn is_head_of_mysqldump(text: &[u8]) -> bool {
    ["-- MySQL dump", "-- MariaDB dump", "/*M!999999", "/*!999999"]
        .iter()
        .any(|head| text.starts_with(head.as_bytes()))
}

/// Follows the parts of a dump from line to line.
struct Reader {
    format: Format,
    part: Part,
    /// True if the last line can be the first of the two that begin or end a database of PostgreSQL.
    is_at_border: bool,
    /// True among the events of MySQL, which would start to run in the loaded copy.
    is_in_events: bool,
}

impl Reader {
    const fn new(format: Format) -> Self {
        Self { format, part: Part::Server, is_at_border: false, is_in_events: false }
    }

    fn part_of(&mut self, line: &[u8]) -> Part {
        if self.format == Format::PostgreSql {
            self.part_in_postgresql(line)
        } else {
            self.part_in_mysql(line)
        }
    }

    /// No row starts with `\c`, because COPY doubles each backslash.
    fn part_in_postgresql(&mut self, line: &[u8]) -> Part {
        let was_at_border = self.is_at_border;
        if self.part == Part::Server {
            self.is_at_border = line.starts_with(b"\\connect restoring-");
            if was_at_border && let Some(name) = line.strip_prefix(b"-- The database ") {
                self.part = Part::Database(String::from_utf8_lossy(name).into_owned());
            }
        } else {
            self.is_at_border = line == b"set client_min_messages = error; analyze;";
            if was_at_border && line == b"\\connect template1" {
                self.part = Part::Server;
            }
        }
        self.part.clone()
    }

    /// mysqldump visits each database a second time, for its views.
    fn part_in_mysql(&mut self, line: &[u8]) -> Part {
        if let Some(name) =
            line.strip_prefix(b"-- Current Database: `").and_then(|rest| rest.strip_suffix(b"`"))
        {
            self.part = Part::Database(String::from_utf8_lossy(name).replace("``", "`"));
            self.is_in_events = false;
            // This ends the undecided lines of the database before.
            return Part::Server;
        }
        if line == b"-- The grants" {
            self.part = Part::Server;
        } else if is_head_of_mysqldump(line) || line == b"/*!40103 SET TIME_ZONE=@OLD_TIME_ZONE */;" {
            self.part = Part::Session;
            self.is_in_events = false;
        } else if line.starts_with(b"-- Dumping events for ") {
            self.is_in_events = true;
        } else if line.starts_with(b"-- Dumping routines for ") {
            self.is_in_events = false;
        }
        let naming = ["/*!40000 DROP DATABASE ", "CREATE DATABASE /*!", "ALTER DATABASE `", "USE `"];
        if self.is_in_events || naming.iter().any(|command| line.starts_with(command.as_bytes())) {
            return Part::Server;
        }
        self.part.clone()
    }
}

impl Contents {
    /// Returns the lines that say how to load the file.
    pub(super) fn directions(&self, file: &str) -> String {
        let file = quoted(file);
        let client = match self.format {
            Format::PostgreSql | Format::MySql if self.databases.is_empty() => return String::new(),
            Format::PostgreSql => "psql -v ON_ERROR_STOP=1 -d",
            Format::MySql => "mysql",
            Format::MongoDb => {
                return format!(
                    "mongorestore writes into the original databases, and adds the accounts. To load only OLD, into NEW:\n  \
                     mongorestore --nsInclude 'OLD.*' --nsFrom 'OLD.*' --nsTo 'NEW.*' --archive <{file}\n"
                );
            }
            Format::Other => return String::new(),
        };
        let mut lines = vec![match &self.plain {
            Some(name) => {
                format!("To load its database {name} into an empty database NEW: {client} NEW <{file}")
            }
            None => "No database in it has a table.".to_owned(),
        }];
        let others = self.databases.iter().filter(|name| Some(*name) != self.plain.as_ref());
        let others: Vec<&str> = others.map(String::as_str).collect();
        if !others.is_empty() {
            lines.push(format!(
                "That leaves out {}. To choose another database, add: --database NAME",
                others.join(", ")
            ));
        }
        lines.push("--from-file restores all databases and accounts from this file.\n".to_owned());
        lines.join("\n")
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    const POSTGRESQL: &str = "\\connect template1\nALTER ROLE app PASSWORD 'old';\n\
        \\connect restoring-1\n-- The database postgres\nSELECT 'a\rDROP';\nset client_min_messages = error; analyze;\n\\connect template1\n\
        \\connect restoring-2\n-- The database shop\nSET a;\nCREATE TABLE t;\n-- The database row\nset client_min_messages = error; analyze;\n\\connect template1\n\
        begin;\n-- The dump is complete\n";

    const MYSQL: &str = "CREATE USER IF NOT EXISTS app;\n-- MySQL dump 10.13\nSET a;\n\
        -- Current Database: `empty`\nUSE `empty`;\n--\n\
        -- Current Database: `my``shop`\n/*!40000 DROP DATABASE IF EXISTS `my``shop`*/;\nUSE `my``shop`;\nCREATE TABLE t;\n\
        -- Dumping events for database\nCREATE EVENT;\n-- Dumping routines for database\nALTER DATABASE `my``shop` CHARACTER SET latin1 ;\n\
        -- Current Database: `other`\nUSE `other`;\nCREATE TABLE o;\n\
        -- Current Database: `my``shop`\nUSE `my``shop`;\nCREATE VIEW v;\n\
        /*!40103 SET TIME_ZONE=@OLD_TIME_ZONE */;\n-- The grants\nGRANT;\n-- The dump is complete\n";

    #[test]
    fn only_one_database_stays_plain_and_nothing_is_lost() {
        let end = "set client_min_messages = error; analyze;";
        let zone = "/*!40103 SET TIME_ZONE=@OLD_TIME_ZONE */;";
        for (stored, wanted, statements) in [
            (POSTGRESQL, None, ["SET a;", "CREATE TABLE t;", end].as_slice()),
            (POSTGRESQL, Some("postgres"), &["SELECT 'a", "DROP';", end]),
            (POSTGRESQL, Some("row"), &[]),
            (MYSQL, None, &["SET a;", "CREATE TABLE t;", "CREATE VIEW v;", zone]),
            (MYSQL, Some("other"), &["SET a;", "CREATE TABLE o;", zone]),
        ] {
            let mut file = Vec::new();
            let contents = super::write(stored.as_bytes(), &mut file, "1a2b", wanted).unwrap();
            let file = String::from_utf8(file).unwrap();
            let lines = file.split_terminator(['\n', '\r']).filter(|line| !line.starts_with("--"));
            assert_eq!(lines.collect::<Vec<_>>(), statements, "{file}");
            assert_eq!(file.replace("-- 1a2b| ", "").splitn(4, '\n').last(), Some(stored));
            assert_eq!(contents.bytes, stored.len() as u64);
        }
    }
}
