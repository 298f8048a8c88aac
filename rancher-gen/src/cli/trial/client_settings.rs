//! The settings that lead ssh, curl and a browser on this machine into a trial, and the commands that use them.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use rancher_topology::Topology;

use super::clients::{Clients, STRANGER};
use super::containers::PROXY_PORT;
use super::sites::Site;
use super::{INTERNET_SCRIPT, Trial, docker, sites};
use crate::cli::Failure;
use crate::cli::remote::quoted;

impl Trial {
    /// Returns the address of the proxy through which this machine reaches the sites.
    fn proxy(&self) -> Result<String, Failure> {
        Ok(docker::run(&["port", &self.internet(), PROXY_PORT])?.trim().to_owned())
    }

    pub(super) fn write_client_settings(&self) -> Result<(), Failure> {
        let in_quotes =
            |name: &str| serde_json::Value::from(self.folder.join(name).to_string_lossy()).to_string();
        // Each host passes the trial's internet, so neither the user's settings nor DNS can lead to a real server.
        let ssh = format!(
            "User root\nIdentityFile {}\nIdentitiesOnly yes\nIdentityAgent none\nStrictHostKeyChecking no\nUserKnownHostsFile /dev/null\n\
             GlobalKnownHostsFile /dev/null\nLogLevel error\nProxyCommand docker exec --interactive {} {INTERNET_SCRIPT} connect '%h'\n",
            in_quotes("key").replace('%', "%%"),
            self.internet()
        );
        // An exception in NO_PROXY would lead to the real site.
        let curl =
            format!("proxy = {}\nnoproxy = \"\"\ncacert = {}\n", self.proxy()?, in_quotes("authorities.pem"));
        // `ssh` is the last one, because `enter` takes it for the sign of a finished start.
        for (name, text) in [
            ("key", self.read("key")?),
            ("authorities.pem", self.read("authorities.pem")?),
            ("curl", curl),
            ("ssh", ssh),
        ] {
            write_private(&self.folder, name, &text)
                .map_err(|error| Failure::io(self.folder.join(name).display(), &error))?;
        }
        Ok(())
    }
}

/// Returns the commands that lead from this machine to the sites and the nodes.
pub(super) fn directions(trial: &Trial, topology: &Topology) -> Result<String, Failure> {
    let path = |name: &str| quoted(&trial.folder.join(name).to_string_lossy());
    let sites = sites::all(topology, &Clients::of(topology));
    let urls: Vec<String> =
        sites.iter().filter(|site| site.url.starts_with("http")).map(|site| quoted(&site.url)).collect();
    let mut text = String::new();
    if !urls.is_empty() {
        text += "\nThe sites answer through the trial's proxy, which reaches only the trial:\n";
        for url in &urls {
            let _ = writeln!(text, "  curl --config {} {url}", path("curl"));
        }
        let (proxy, profile) = (trial.proxy()?, path("browser"));
        let _ = writeln!(
            text,
            "  chromium --proxy-server={proxy} --ignore-certificate-errors \\\n    --user-data-dir={profile} {}",
            urls.join(" ")
        );
    }
    text += &view_of_strangers(trial, &sites);
    let (file, ssh) = (&trial.file, path("ssh"));
    let address = topology.nodes.first().map_or_default(|node| node.address.to_string());
    let _ = write!(
        text,
        "\nNext:\n  rancher-gen status {file}\n  ssh -F {ssh} {address}\n  rancher-gen trial drill {file}\n  rancher-gen trial down {file}\n"
    );
    Ok(text)
}

/// The browser is among the `clients` or `maintenance-clients` of a site, which then looks public.
fn view_of_strangers(trial: &Trial, sites: &[Site<'_>]) -> String {
    let Some(site) = sites.iter().find(|site| site.client != STRANGER && site.passer_by == STRANGER) else {
        return String::new();
    };
    format!(
        "\nThese requests come from {}, which is among the `clients` or `maintenance-clients`. To send one from an unknown address:\n  docker exec {} curl -sk --interface {STRANGER} {}\n",
        site.client,
        trial.internet(),
        quoted(&site.url)
    )
}

/// Only the user can read a temporary file, and the rename keeps that.
fn write_private(folder: &Path, name: &str, text: &str) -> std::io::Result<()> {
    fs::create_dir_all(folder)?;
    let file = tempfile::NamedTempFile::new_in(folder)?;
    fs::write(file.path(), text)?;
    file.persist(folder.join(name))?;
    Ok(())
}
