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
#[derive(Clone, PartialEq, Eq, Error)]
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

    /// Returns the bucket, the SFTP account or the folder. Whoever makes backups can usually delete all of it.
    pub(crate) fn reach(&self) -> String {
        match &self.storage {
            Storage::Folder => format!("the folder `{self}`"),
            Storage::Aws(bucket) => format!("the bucket `{bucket}`"),
            Storage::S3(host, _) => {
                let path = self.path();
                let bucket = path.split_once('/').map_or(path, |(bucket, _)| bucket);
                format!("the bucket `{bucket}` at {host}")
            }
            Storage::Sftp(host, _) => format!("the account `{}` at {host}", self.user()),
        }
    }

    pub(crate) fn has_tls(&self) -> bool {
        !self.written.starts_with("s3:http://")
    }

    /// Returns the user of an SFTP server.
    pub(crate) fn user(&self) -> &str {
        let login = self.written.trim_start_matches("sftp:").trim_start_matches("//");
        login.split_once('@').map_or(login, |(user, _)| user)
    }

    /// Returns the path in the storage. That of a bucket begins with its name.
    pub(crate) fn path(&self) -> &str {
        split(&self.written).map_or("", |(_, path)| path)
    }

    /// Returns the text for restic. Without a region, restic asks AWS for that of the bucket.
    pub(crate) fn for_restic(&self, region: Option<&str>) -> String {
        // restic refuses a leading tilde. A relative path starts in the home folder anyway.
        if let Ok((Storage::Sftp(..), path)) = split(&self.written)
            && (path == "~" || path.starts_with("~/"))
            && let Some(server) = self.written.strip_suffix(path)
        {
            return format!("{server}{}", path.replacen('~', ".", 1));
        }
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

fn server(text: &str, default: u16) -> Result<(String, u16), &'static str> {
    let (host, port) = text.split_once(':').map_or((text, Ok(default)), |(host, port)| (host, port.parse()));
    if host.parse::<Ipv4Addr>().is_err() && host.parse::<DnsName>().is_err() {
        return Err("the host must be an IPv4 address, or a DNS name with letters, digits, `-` and `.`");
    }
    let port = port.ok().filter(|port| *port > 0).ok_or("the port must be a number from 1 to 65535")?;
    Ok((host.to_owned(), port))
}

/// Returns the storage and the path in it. Source: restic's manual, "Preparing a new repository".
fn split(text: &str) -> Result<(Storage, &str), &'static str> {
    if text.starts_with("s3:") && text.contains('@') {
        return Err("the address may have no `@`: credentials belong in secrets");
    }
    if let Some(path) = text.strip_prefix("s3://") {
        let bucket = path.split_once('/').map_or(path, |(bucket, _)| bucket);
        return Ok((
            Storage::Aws(bucket.parse().or(Err("the name of the bucket is not valid on AWS"))?),
            path,
        ));
    }
    if let Some(url) = text.strip_prefix("s3:") {
        let port = if url.starts_with("http://") { 80 } else { 443 };
        let rest = url.trim_start_matches("http://").trim_start_matches("https://");
        if rest.contains("://") {
            return Err("the scheme must be `https` or `http`");
        }
        let (host, path) = rest.split_once('/').ok_or("the host or the bucket is missing")?;
        return server(host, port).map(|(host, port)| (Storage::S3(host, port), path));
    }
    if let Some(rest) = text.strip_prefix("sftp:") {
        let parts = rest.strip_prefix("//").map_or_else(|| rest.split_once(':'), |url| url.split_once('/'));
        let (login, path) = parts
            .filter(|(_, path)| !path.is_empty())
            .ok_or("expected `HOST:PATH`, with a path other than `/`")?;
        if path.split_once(':').is_some_and(|(port, _)| port.parse::<u16>().is_ok()) {
            return Err("a port needs the form `sftp://USER@HOST:PORT/PATH`");
        }
        let (_, host) = login
            .rsplit_once('@')
            .filter(|(user, _)| !user.is_empty() && is_plain(user) && !user.contains([' ', '/']))
            .ok_or("expected a user name before the host, without a password or a second `@`")?;
        return server(host, 22).map(|(host, port)| (Storage::Sftp(host, port), path));
    }
    Ok((Storage::Folder, text.strip_prefix('/').ok_or("this is no place for backups")?))
}

impl FromStr for Repository {
    type Err = InvalidBackups;

    // The error does not repeat the text, which can have a password.
    fn from_str(text: &str) -> Result<Self, InvalidBackups> {
        let written = text.trim().trim_end_matches('/');
        let (storage, path) = split(written).map_err(InvalidBackups)?;
        if !is_plain(path) || path.contains("..") {
            return Err(InvalidBackups(
                "the path may have letters, digits, spaces and `/._-+=~`, without `..` or a leading `-`",
            ));
        }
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
    }

    #[test]
    fn a_tilde_for_the_home_folder_does_not_reach_restic() {
        for (text, expected) in [
            ("sftp:u@a.example.com:~/backups", "sftp:u@a.example.com:./backups"),
            ("sftp:u@a.example.com:~", "sftp:u@a.example.com:."),
            ("sftp://u@a.example.com:23/~/backups", "sftp://u@a.example.com:23/./backups"),
            ("sftp:u@a.example.com:a/~/b", "sftp:u@a.example.com:a/~/b"),
            ("sftp://u@a.example.com/a/~/b", "sftp://u@a.example.com/a/~/b"),
            ("/srv/~/b", "/srv/~/b"),
        ] {
            assert_eq!(text.parse::<Repository>().unwrap().for_restic(None), expected);
        }
    }

    #[test]
    fn a_refusal_names_the_wrong_part() {
        for (text, cause) in [
            ("/", "no place"),
            ("backups", "no place"),
            ("s3://a_b", "name of the bucket"),
            ("s3:https://a.example.com/", "bucket is missing"),
            ("s3:https://a:b@c.example.com/d", "credentials"),
            ("s3:https://a:b/c@d.example.com/e", "credentials"),
            ("s3://a:b@bucket", "credentials"),
            ("s3:htps://a.example.com/b", "scheme"),
            ("s3:https://[fd00::1]/b", "IPv4"),
            ("s3:https://a_b.example.com/b", "DNS name"),
            ("s3:https://a.example.com:0/b", "the port"),
            ("sftp:-o@a.example.com:b", "user name"),
            ("sftp://u:p@a.example.com/b", "without a password"),
            ("sftp:u@a.example.com:", "HOST:PATH"),
            ("sftp:u@a.example.com:/", "other than `/`"),
            ("sftp:u@a.example.com:22:/b", "a port needs"),
            ("sftp:@a.example.com:b", "user name"),
            ("sftp:u@v@a.example.com:b", "second `@`"),
            ("/a/../b", "`..`"),
        ] {
            let error = text.parse::<Repository>().unwrap_err().to_string();
            assert!(error.contains(cause), "{text}: {error}");
        }
    }
}
