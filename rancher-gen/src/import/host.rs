//! The facts that `--from` gets from a host.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, ToSocketAddrs as _};

use rancher_topology::scalar::{Engine, Os, Ports};
use serde_json::Value as Json;

use super::Options;
use super::addresses::Addresses;
use crate::error::Error;
use crate::exit::Exit;
use crate::remote::{self, Connection, Host, Script, on_all, quoted};

const SURVEY: &str = include_str!("survey.sh");

/// The exit code of the script that reads a file does not arrive, so it prints this word.
const ABSENT: &str = "absent";

/// A host with its connection.
pub(super) struct Remote {
    pub(super) connection: Box<dyn Connection>,
    pub(super) host: Host,
}

impl Remote {
    /// Asks each host of `--from`.
    pub(super) fn all(options: &Options) -> Result<Vec<(Self, Survey)>, Error> {
        let open = |name: &String| {
            let (connection, host) = remote::by_name(name, options.user.clone(), options.ssh_config.clone())?;
            Ok(Self { connection, host })
        };
        let remotes = options.hosts.iter().map(open).collect::<Result<Vec<_>, Error>>()?;
        let surveys =
            on_all(&remotes, |own| own.survey(options)).into_iter().collect::<Result<Vec<_>, _>>()?;
        Ok(remotes.into_iter().zip(surveys).collect())
    }

    fn survey(&self, options: &Options) -> Result<Survey, Error> {
        let name = &self.host.name;
        let output = self.connection.run(&self.host, &Script::new(SURVEY.to_owned()));
        let output = output.map_err(|reason| Error::said(Exit::Io, format!("{name}: {reason}")))?;
        if !output.succeeded {
            let reason = output.stderr.lines().next_back().unwrap_or_default();
            let failure = Error::said(Exit::Io, format!("{name}: the host cannot be asked: {reason}"));
            return Err(failure.and(
                "check that Docker runs if it is installed, and that the user is root or may use sudo without a password",
            ));
        }
        let mut survey = Survey::of(&output.stdout);
        if let Some((host, port)) = remote::configured(name, options.ssh_config.clone()) {
            let mut all = (host.as_str(), port).to_socket_addrs().into_iter().flatten();
            survey.addresses.reached_at =
                all.find_map(|own| if let IpAddr::V4(own) = own.ip() { Some(own) } else { None });
            // With socket activation, the port belongs to systemd.
            let owner = port.to_string().parse().ok().and_then(|port| survey.listeners.get_mut(&port));
            if let Some(owner) = owner.filter(|own| *own == "systemd") {
                "sshd".clone_into(owner);
            }
        }
        Ok(survey)
    }

    /// Reads at most `most` bytes of a file. They travel as hexadecimal numbers, because the connection carries text.
    pub(super) fn read(&self, path: &str, most: usize) -> io::Result<Vec<u8>> {
        let path = quoted(path);
        let script =
            format!("if [ -f {path} ]; then od -An -v -tx1 -N {most} <{path}; else echo {ABSENT}; fi");
        let output = self.connection.run(&self.host, &Script::new(script)).map_err(io::Error::other)?;
        if !output.succeeded {
            return Err(io::Error::other(output.stderr.trim().to_owned()));
        } else if output.stdout.trim() == ABSENT {
            return Err(io::Error::new(
                io::ErrorKind::NotFound,
                format!("{} has no such file", self.host.name),
            ));
        }
        output
            .stdout
            .split_whitespace()
            .map(|byte| u8::from_str_radix(byte, 16).map_err(io::Error::other))
            .collect()
    }
}

#[derive(Default)]
pub(super) struct Survey {
    pub(super) name: String,
    pub(super) os: Option<Os>,
    pub(super) systemd: Option<u16>,
    pub(super) engine: Option<Engine>,
    pub(super) addresses: Addresses,
    /// The ports that other hosts can reach, each with its process.
    pub(super) listeners: BTreeMap<Ports, String>,
    pub(super) containers: Vec<Container>,
    images: Vec<Json>,
    networks: Vec<Json>,
}

impl Survey {
    fn of(output: &str) -> Self {
        let mut survey = Self::default();
        for (label, line) in output.lines().filter_map(|line| line.split_once(' ')) {
            let words: Vec<&str> = line.split_whitespace().take(8).collect();
            let after = |key: &str| line.split_whitespace().skip_while(|word| *word != key).nth(1);
            match (label, &words[..]) {
                ("name", [name]) => name.split('.').next().unwrap_or_default().clone_into(&mut survey.name),
                ("system", [id, version]) => survey.os = system(id, version),
                ("systemd", ["systemd", version, ..]) => survey.systemd = version.parse().ok(),
                ("engine", [version]) => {
                    let release = version.split(|sign: char| !sign.is_ascii_digit() && sign != '.').next();
                    survey.engine = format!("docker-{}", release.unwrap_or_default()).parse().ok();
                }
                ("address", _) => survey.addresses.read(line),
                ("route", _) => {
                    survey.addresses.source = survey.addresses.source.or_else(|| after("src")?.parse().ok());
                }
                ("listener", [protocol, _, _, _, local, ..]) => {
                    let process = line.split('"').nth(1).unwrap_or("the kernel");
                    survey
                        .listeners
                        .extend(listener(protocol, local).map(|ports| (ports, process.to_owned())));
                }
                ("container", _) => survey.containers.extend(serde_json::from_str(line).map(Container)),
                ("image", _) => survey.images.extend(serde_json::from_str::<Json>(line)),
                ("network", _) => survey.networks.extend(serde_json::from_str::<Json>(line)),
                _ => {}
            }
        }
        // A running container tells more than a stopped one of the same service.
        survey.containers.sort_by_key(|container| !container.is_running());
        survey
    }

    /// Returns the containers of each project that has a running one. The projects of rancher-gen do not count.
    pub(super) fn projects(&self) -> BTreeMap<&str, Vec<&Container>> {
        let mut all: BTreeMap<&str, Vec<&Container>> = BTreeMap::new();
        for container in self.containers.iter().filter(|own| own.label("oneoff") != "True") {
            all.entry(container.label("project")).or_default().push(container);
        }
        all.retain(|name, own| !name.is_empty() && !name.starts_with("rancher-gen") && own[0].is_running());
        all
    }

    pub(super) fn network(&self, name: &str) -> Option<&Json> {
        self.networks.iter().find(|network| network["Name"] == name)
    }

    /// Returns the names of the containers in a network that belong to another project, or to none.
    pub(super) fn strangers_in(&self, network: &str, project: &str) -> BTreeSet<&str> {
        let joined =
            self.containers.iter().filter(|own| own.0["NetworkSettings"]["Networks"].get(network).is_some());
        joined
            .filter(|own| own.label("project") != project && own.is_running())
            .map(Container::name)
            .collect()
    }

    /// Returns the facts about the image that a container runs.
    pub(super) fn image_of(&self, container: &Container) -> Option<RunningImage<'_>> {
        let id = container.0["Image"].as_str()?;
        // The containerd image store can drop the image of a running container together with its tag.
        let image = self.images.iter().find(|image| image["Id"] == id).unwrap_or(&Json::Null);
        let name = container.image().trim_start_matches("docker.io/").trim_start_matches("library/");
        let (repository, tag) =
            name.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).unwrap_or((name, "latest"));
        let of_repository = |key: &str, sign: char| {
            texts(&image[key])
                .filter_map(move |own| own.strip_prefix(repository)?.strip_prefix(sign))
                .collect::<Vec<_>>()
        };
        let product = repository.rsplit('/').next().unwrap_or_default().to_ascii_uppercase();
        let variable = texts(&image["Config"]["Env"])
            .find_map(|own| own.strip_prefix(&product)?.strip_prefix("_VERSION="));
        Some(RunningImage {
            is_latest: tag == "latest",
            has_tag: of_repository("RepoTags", ':').contains(&tag),
            digest: of_repository("RepoDigests", '@').first().copied(),
            version: variable.or(image["Config"]["Labels"]["org.opencontainers.image.version"].as_str()),
        })
    }
}

pub(super) struct RunningImage<'s> {
    pub(super) is_latest: bool,
    /// False if a pull has moved the tag to another image.
    pub(super) has_tag: bool,
    pub(super) digest: Option<&'s str>,
    pub(super) version: Option<&'s str>,
}

fn texts(list: &Json) -> impl Iterator<Item = &str> {
    list.as_array().into_iter().flatten().filter_map(Json::as_str)
}

/// Takes `ID` and `VERSION_ID` of os-release(5).
fn system(id: &str, version: &str) -> Option<Os> {
    let id = id.trim_end_matches("linux");
    let names = [format!("{id}-{version}"), format!("{id}-{}", version.split('.').next()?)];
    Os::ALL.iter().copied().find(|os| names.iter().any(|name| name == os.as_str()))
}

/// Returns the port of a socket in `ss`, unless only the host can reach it or it belongs to a DHCP client.
fn listener(protocol: &str, local: &str) -> Option<Ports> {
    let (address, port) = local.rsplit_once(':')?;
    let address = address.split('%').next()?.trim_matches(['[', ']']).parse::<IpAddr>();
    let is_own = address.is_ok_and(|own| own.to_canonical().is_loopback())
        || protocol == "udp" && matches!(port, "68" | "546");
    format!("{port}/{protocol}").parse().ok().filter(|_| !is_own)
}

/// One entry of `docker inspect`. Source: Docker Engine API, `ContainerInspect`.
pub(super) struct Container(Json);

/// A port of a container with its address and port on the host.
pub(super) struct Binding<'c> {
    pub(super) address: &'c str,
    pub(super) published: &'c str,
    pub(super) container: &'c str,
    pub(super) protocol: &'c str,
}

impl Container {
    /// Returns whether the container runs and does not wait for a restart. Only then does it have its ports.
    pub(super) fn is_up(&self) -> bool {
        self.0["State"]["Status"] == "running"
    }

    pub(super) fn name(&self) -> &str {
        self.0["Name"].as_str().unwrap_or_default().trim_start_matches('/')
    }

    pub(super) fn is_running(&self) -> bool {
        self.0["State"]["Running"] == true
    }

    pub(super) fn image(&self) -> &str {
        self.0["Config"]["Image"].as_str().unwrap_or_default()
    }

    pub(super) fn log_driver(&self) -> &str {
        self.0["HostConfig"]["LogConfig"]["Type"].as_str().unwrap_or_default()
    }

    /// Returns one of Compose's labels, which is empty if the container lacks it.
    pub(super) fn label(&self, name: &str) -> &str {
        self.0["Config"]["Labels"][format!("com.docker.compose.{name}")].as_str().unwrap_or_default()
    }

    pub(super) fn variables(&self) -> impl Iterator<Item = (&str, &str)> {
        texts(&self.0["Config"]["Env"]).filter_map(|variable| variable.split_once('='))
    }

    /// Returns the kind, the target and the source of each volume and bind mount, and whether it is writable.
    pub(super) fn mounts(&self) -> impl Iterator<Item = (&str, &str, &str, bool)> {
        self.0["Mounts"].as_array().into_iter().flatten().filter_map(|mount| {
            let kind = mount["Type"].as_str().filter(|kind| matches!(*kind, "volume" | "bind"))?;
            let source = mount[if kind == "volume" { "Name" } else { "Source" }].as_str()?;
            Some((kind, mount["Destination"].as_str()?, source, mount["RW"] != false))
        })
    }

    pub(super) fn bindings(&self) -> impl Iterator<Item = Binding<'_>> {
        self.0["NetworkSettings"]["Ports"].as_object().into_iter().flatten().flat_map(|(port, all)| {
            all.as_array().into_iter().flatten().filter_map(move |own| {
                let ((container, protocol), address) = (port.split_once('/')?, own["HostIp"].as_str()?);
                let address = if matches!(address, "0.0.0.0" | "::") { "" } else { address };
                Some(Binding { address, published: own["HostPort"].as_str()?, container, protocol })
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::Survey;

    #[test]
    fn the_answer_of_a_host_is_read() {
        let survey = Survey::of(
            r#"system almalinux 9.4
name web.example.com
engine 20.10.24+dfsg1
address 2: eth1    inet 192.168.0.5/24 scope global eth1
address 3: eth0    inet 10.0.1.7/20 brd 10.0.15.255 scope global eth0
address 4: br-12ab    inet 172.18.0.1/16 scope global br-12ab
route 192.0.2.1 via 10.0.0.1 dev eth0 src 10.0.1.7 uid 0
listener Netid State Recv-Q Send-Q Local Address:Port Peer Address:Port Process
listener udp UNCONN 0 0 127.0.0.53%lo:53 0.0.0.0:*
listener udp UNCONN 0 0 10.0.1.7%eth0:68 0.0.0.0:*
listener tcp LISTEN 0 128 [::]:2222 [::]:* users:(("sshd",pid=1,fd=3))
container {"Image": "sha256:1", "Config": {"Image": "docker.io/library/redis"}}
container {"Image": "sha256:1", "Config": {"Image": "redis:7"}}
image {"Id": "sha256:1", "RepoTags": ["redis:latest"], "RepoDigests": ["redis@sha256:2"], "Config": {"Env": ["REDIS_VERSION=7.4.1"]}}
"#,
        );
        assert_eq!(
            format!("{} {} {}", survey.name, survey.os.unwrap(), survey.engine.as_ref().unwrap()),
            "web alma-9 docker-20.10.24"
        );
        assert_eq!(survey.addresses.for_peers(None, true), "10.0.1.7/20".parse().ok());
        assert_eq!(Vec::from_iter(survey.listeners.clone()), [("2222".parse().unwrap(), "sshd".to_owned())]);
        let [latest, moved] = [0, 1].map(|at| survey.image_of(&survey.containers[at]).unwrap());
        assert_eq!(
            (latest.is_latest, latest.has_tag, latest.digest, latest.version),
            (true, true, Some("sha256:2"), Some("7.4.1"))
        );
        assert_eq!((moved.is_latest, moved.has_tag), (false, false));
    }
}
