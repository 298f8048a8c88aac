//! `--fix`: summarises the fixes and rewrites the topology file.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::path::Path;

use rancher_topology::validate::Mended;

use super::Failure;
use super::input::{self, Text};
use crate::exit::Exit;
use crate::report::Source;
use crate::tree::unified_diff;

/// Returns the changes as a unified diff.
pub(super) fn diff(source: &Source, text: &str) -> String {
    // `patch` rejects absolute paths. Without the leading slash, `patch -p1 -d /` finds the file.
    let name = source.name.trim_start_matches('/');
    unified_diff(&format!("a/{name}"), &source.text, &format!("b/{name}"), text)
}

/// Returns a line with the number of applied fixes, and a line for each reason to skip fixes.
pub(super) fn told(mended: &Mended, name: &str, done: &str) -> String {
    let count = |number: usize| format!("{number} {}", if number == 1 { "finding" } else { "findings" });
    let mut out = format!("{name}: {} {done}\n", count(mended.applied));
    let mut left_out = |positions: &[usize], why: &str| {
        let ids: BTreeSet<&str> = positions.iter().map(|at| mended.report.findings[*at].id).collect();
        if !ids.is_empty() {
            let ids: Vec<&str> = ids.into_iter().collect();
            let _ = writeln!(out, "{} not fixed ({}): {why}", count(positions.len()), ids.join(", "));
        }
    };
    left_out(&mended.harmful, "the fix would cause new errors");
    left_out(&mended.unfit, "a YAML alias or anchor prevents the edit");
    out
}

/// Replaces the contents of a file atomically. Preserves symbolic links and the file mode, and writes UTF-8.
pub(super) fn write(path: &Path, read: &Text, text: &str) -> Result<(), Failure> {
    let failed = |error: std::io::Error| Failure::io(path.display(), &error).and("nothing was written");
    let target = fs::canonicalize(path).map_err(failed)?;
    if input::text(&target)?.source.text != read.source.text {
        let failure = Failure::said(Exit::Io, format!("{} has changed since it was read", path.display()));
        return Err(failure.and("nothing was written; run this again"));
    }
    let mut name = std::ffi::OsString::from(".");
    name.push(target.file_name().unwrap_or_default());
    name.push(format!(".{}.new", std::process::id()));
    let staged = target.with_file_name(name);
    let put = || {
        let metadata = fs::metadata(&target)?;
        let mut file = OpenOptions::new().write(true).create_new(true).open(&staged)?;
        file.write_all(text.as_bytes())?;
        file.set_permissions(metadata.permissions())?;
        file.sync_all()?;
        fs::rename(&staged, &target)
    };
    put().map_err(|error| {
        let _ = fs::remove_file(&staged);
        failed(error)
    })
}
