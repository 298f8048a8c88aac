//! The digests of the templates of each release. They tell a user's edits from the text that the user has copied.
//!
//! `released.txt` has a line for each file: `= PATH`, and then lines of RELEASES DIGEST [NAME]. RELEASES has the last
//! digit of each version. The NAME `*` stands for the whole file, and the other lines are the items of a script.

use std::collections::BTreeMap;

use super::items::digest;

const TABLE: &str = include_str!("released.txt");

#[derive(Debug, Clone, Copy)]
pub(super) struct Row {
    releases: &'static str,
    pub(super) digest: &'static str,
    pub(super) name: Option<&'static str>,
}

impl Row {
    pub(super) fn is_in(&self, release: char) -> bool {
        self.releases.contains(release)
    }

    fn is_whole_file(&self) -> bool {
        self.name == Some("*")
    }
}

/// The rows of each template, by the name under which it is rendered.
pub(super) struct Released(BTreeMap<&'static str, Vec<Row>>);

impl Released {
    /// The last digits of the versions, oldest first.
    pub(super) const RELEASES: [char; 7] = ['0', '1', '2', '3', '4', '5', '6'];

    pub(super) fn read() -> Self {
        let mut files = BTreeMap::new();
        for section in TABLE.split("= ").skip(1) {
            let mut lines = section.lines();
            let template = lines.next().unwrap_or_default();
            let rows = lines.filter_map(|line| {
                let mut words = line.split(' ');
                Some(Row { releases: words.next()?, digest: words.next()?, name: words.next() })
            });
            files.insert(template, rows.collect());
        }
        Self(files)
    }

    pub(super) fn templates(&self) -> impl Iterator<Item = &'static str> {
        self.0.keys().copied()
    }

    pub(super) fn is_unedited(&self, template: &str, text: &str) -> bool {
        let digest = digest(text);
        self.rows(template).any(|row| row.is_whole_file() && row.digest == digest)
    }

    /// Returns the items that a script had in a release.
    pub(super) fn items(&self, template: &str, release: char) -> Vec<Row> {
        self.rows(template).filter(|row| !row.is_whole_file() && row.is_in(release)).collect()
    }

    fn rows(&self, template: &str) -> impl Iterator<Item = Row> {
        self.0.get(template).into_iter().flatten().copied()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::collections::BTreeMap;
    use std::fmt::Write as _;
    use std::path::Path;
    use std::process::Command;

    use super::Released;
    use crate::template::items::{digest, items};
    use crate::template::{protections, script};

    fn git(arguments: &[&str]) -> String {
        let top = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let output = Command::new("git").current_dir(top).args(arguments).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    fn table_from_git() -> String {
        let mut files: BTreeMap<String, BTreeMap<String, String>> = BTreeMap::new();
        for release in Released::RELEASES {
            let folder = if release == '0' { String::new() } else { format!("0.1.{release}/") };
            let commit = git(&["show", &format!("HEAD:tests/released/{folder}COMMIT")]);
            let tree = format!("{}:templates", commit.trim());
            for path in git(&["ls-tree", "-r", "--name-only", &tree]).lines() {
                let template = script::template_name(path);
                if !script::is_script(&template) && !protections::is_watched(&template) {
                    continue;
                }
                let text = git(&["show", &format!("{tree}/{path}")]);
                let mut rows = vec![format!("{} *", digest(&text))];
                if script::is_script(&template) {
                    for item in items(&script::own_text(path, &text).unwrap_or_default()) {
                        rows.push(format!("{} {}", digest(item.text), item.name.unwrap_or_default()));
                    }
                }
                let known = files.entry(template.into_owned()).or_default();
                for row in rows {
                    let releases = known.entry(row).or_default();
                    if !releases.ends_with(release) {
                        releases.push(release);
                    }
                }
            }
        }
        let mut table = String::new();
        for (template, rows) in files {
            writeln!(table, "= {template}").unwrap();
            for (row, releases) in rows {
                writeln!(table, "{releases} {}", row.trim_end()).unwrap();
            }
        }
        table
    }

    /// With `UPDATE=1`, this writes the table from the commits of the releases.
    #[test]
    fn the_table_has_each_release() {
        if std::env::var_os("UPDATE").is_some() {
            let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/template/released.txt");
            return std::fs::write(path, table_from_git()).unwrap();
        }
        for release in Released::RELEASES {
            assert!(!Released::read().items("install/install.sh.j2", release).is_empty(), "0.1.{release}");
        }
    }
}
