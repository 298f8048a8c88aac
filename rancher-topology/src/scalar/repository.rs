//! The place of backups, and the time for which they stay.

use std::fmt;
use std::net::Ipv4Addr;
use std::str::FromStr;

use thiserror::Error;

use super::{Bucket, DnsName, Refusal};

/// A bucket, an SFTP server or a folder for the repositories of restic.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Repository {
    written: String,
    pub(crate) storage: Storage,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Storage {
    Folder,
    Aws(Bucket),
    /// The host and the port.
    S3(String, u16),
    Sftp(String, u16),
}

/// A number of days.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Days(pub(crate) u16);

/// The error for a text that is no [`Repository`], or no number of [`Days`].
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("{0}")]
pub struct InvalidBackups(&'static str);

impl Refusal for InvalidBackups {
    fn instead(&self) -> Option<String> {
        None
    }
}

impl Repository {
    /// Returns true for a folder of the node.
    #[must_use]
    pub const fn is_folder(&self) -> bool {
        matches!(self.storage, Storage::Folder)
    }

    /// Returns the text for restic. Without a region, restic asks AWS for that of the bucket.
    pub(crate) fn for_restic(&self, region: Option<&str>) -> String {
        let Some(path) = self.written.strip_prefix("s3://") else { return self.written.clone() };
        match region {
            Some(region) if region.starts_with("cn-") => format!("s3:s3.{region}.amazonaws.com.cn/{path}"),
            Some(region) => format!("s3:s3.{region}.amazonaws.com/{path}"),
            None => format!("s3:s3.amazonaws.com/{path}"),
        }
    }
}

fn is_plain(text: &str) -> bool {
    !text.starts_with('-') && text.chars().all(|sign| sign.is_alphanumeric() || "/._-+=~ ".contains(sign))
}

fn server(text: &str, default: u16) -> Option<(String, u16)> {
    let (host, port) = text.split_once(':').map_or((text, Ok(default)), |(host, port)| (host, port.parse()));
    let is_host = host.parse::<Ipv4Addr>().is_ok() || host.parse::<DnsName>().is_ok();
    Some((host.to_owned(), port.ok().filter(|port| is_host && *port > 0)?))
}

/// Returns the storage and the path in it. Source: restic's manual, "Preparing a new repository".
fn split(text: &str) -> Option<(Storage, &str)> {
    if let Some(path) = text.strip_prefix("s3://") {
        return Some((Storage::Aws(path.split('/').next()?.parse().ok()?), path));
    }
    if let Some(url) = text.strip_prefix("s3:") {
        let port = if url.starts_with("http://") { 80 } else { 443 };
        let (host, path) =
            url.trim_start_matches("http://").trim_start_matches("https://").split_once('/')?;
        return server(host, port).map(|(host, port)| (Storage::S3(host, port), path));
    }
    if let Some(rest) = text.strip_prefix("sftp:") {
        let (login, path) =
            rest.strip_prefix("//").map_or_else(|| rest.split_once(':'), |url| url.split_once('/'))?;
        let (_, host) =
            login.split_once('@').filter(|(user, _)| is_plain(user) && !user.contains([' ', '/']))?;
        return server(host, 22).map(|(host, port)| (Storage::Sftp(host, port), path));
    }
    Some((Storage::Folder, text.strip_prefix('/')?))
}

impl FromStr for Repository {
    type Err = InvalidBackups;

    // The error does not repeat the text, which can have a password.
    fn from_str(text: &str) -> Result<Self, InvalidBackups> {
        let written = text.trim().trim_end_matches('/');
        let found =
            split(written).filter(|(_, path)| !path.is_empty() && is_plain(path) && !path.contains(".."));
        let (storage, _) = found.ok_or(InvalidBackups("this is no place for backups"))?;
        Ok(Self { written: written.to_owned(), storage })
    }
}

impl fmt::Display for Repository {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.written)
    }
}

super::one_word!(
    Repository,
    "string",
    "^(s3:|sftp:|/)",
    "`s3://BUCKET` for AWS, `s3:https://HOST/BUCKET`, `sftp:USER@HOST:PATH`, `sftp://USER@HOST:PORT/PATH` or `/FOLDER`"
);

impl Days {
    /// Returns the number.
    #[must_use]
    pub const fn count(self) -> u16 {
        self.0
    }
}

impl FromStr for Days {
    type Err = InvalidBackups;

    fn from_str(text: &str) -> Result<Self, InvalidBackups> {
        let count = text.strip_suffix('d').and_then(|count| count.parse().ok()).filter(|count| *count > 0);
        count.map(Self).ok_or(InvalidBackups("expected a number and the letter `d`"))
    }
}

impl fmt::Display for Days {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}d", self.0)
    }
}

super::one_word!(Days, "string", "^[0-9]+d$", "a number of days, with its unit: `30d`");

#[cfg(test)]
mod tests {
    use super::{Repository, Storage};

    #[test]
    fn each_form_names_its_server() {
        let storage = |text: &str| text.parse::<Repository>().ok().map(|own| own.storage);
        for (text, expected) in [
            ("/mnt/my backups/", Storage::Folder),
            ("s3://shop-backups/a", Storage::Aws("shop-backups".parse().unwrap())),
            ("s3:s3.example.com/b", Storage::S3("s3.example.com".into(), 443)),
            ("s3:http://10.0.0.9:9000/b", Storage::S3("10.0.0.9".into(), 9000)),
            ("sftp:u1@box.example.com:backups", Storage::Sftp("box.example.com".into(), 22)),
            ("sftp://u1@box.example.com:23//home", Storage::Sftp("box.example.com".into(), 23)),
        ] {
            assert_eq!(storage(text), Some(expected), "{text}");
        }
        for text in [
            "/",
            "backups",
            "s3:https://a.example.com",
            "s3:https://a:b@c.example.com/d",
            "sftp:-o@a.example.com:b",
            "/a/../b",
        ] {
            assert_eq!(storage(text), None, "{text}");
        }
    }
}
