//! Recognises the product that a service runs.

use super::started::started;
use super::words::Words;
use super::{Data, Image, ImageUser, Recognition, known_images};
use crate::document::Product;
use crate::document::recognition::KernelConflict;
use crate::scalar::{self, Ports};
use crate::topology::{EnvironmentValue, Service, ServiceId, Topology, TrafficTarget};

/// The server that a service runs, if its product is known.
#[derive(Debug)]
pub(crate) struct Server<'t> {
    pub(crate) product: &'static Product,
    pub(super) known: &'static Recognition,
    pub(super) image: &'static Image,
    topology: &'t Topology,
    id: ServiceId,
    settings: Words,
    pub(super) reference: scalar::Image<'t>,
}

impl<'t> Server<'t> {
    /// Recognises a service's product by its image and command. Returns `None` for clients such as `pg_dump`, even
    /// though they use the server's image.
    pub(crate) fn of(topology: &'t Topology, id: ServiceId) -> Option<Self> {
        let service = &topology[id];
        let reference = service.image_reference()?;
        // The stack of `rancher-1` runs many programs from this image, and always has an external database.
        if topology.rancher_1.is_some() && reference.is("rancher/server") {
            return None;
        }
        let (product, known, image) = *known_images(reference.path())
            .iter()
            .filter(|(_, known, image)| {
                image.has_version(known.major_version(&reference))
                    && has_in_tag(&reference, image.tag.as_deref())
                    && image.is_started_by(&service.arguments())
            })
            // If the tag does not show the version, the volumes do.
            .min_by_key(|(_, known, image)| {
                known.major_version(&reference).is_some() || !image.has_volume_of(&service.volumes)
            })?;
        let variables = service.environment.iter().map(|(name, value)| match value {
            EnvironmentValue::Literal(text) => format!("{name}={text}"),
            _ => format!("{name}="),
        });
        let all: Vec<String> = service.arguments().into_iter().chain(variables).collect();
        let settings = Words::of(all.iter().map(String::as_str));
        Some(Self { product, known, image, topology, id, settings, reference })
    }

    /// Returns whether the image has a known name under an unknown publisher, who can have chosen other folders.
    pub(crate) fn is_repackaged(&self) -> bool {
        let path = self.reference.path();
        let publisher = &path[..path.len() - self.image.length_of_name(path).unwrap_or(path.len())];
        !publisher.is_empty() && !publisher.ends_with("library/")
    }

    /// Returns whether the server stores data. If so, two containers are separate databases unless they replicate.
    pub(crate) fn stores_data(&self) -> bool {
        self.data().next().is_some()
    }

    /// Returns whether a data folder allows only one writer. Applications such as WordPress can share a folder.
    pub(crate) fn has_single_writer(&self) -> bool {
        self.product.has_single_writer()
    }

    /// Returns the product's data folders that apply with this server's settings.
    pub(super) fn data(&self) -> impl Iterator<Item = &'static Data> {
        self.image.data.iter().filter(|data| {
            (data.when.is_empty() || self.has_one_of(&data.when)) && !self.has_one_of(&data.unless)
        })
    }

    /// Returns upgrade instructions, if the server rejects data from another major version.
    pub(crate) fn upgrade(&self) -> Option<&'static str> {
        self.known.upgrade.as_deref()
    }

    /// Returns the product's major version, if the image tag shows it.
    pub(crate) fn major(&self) -> Option<u32> {
        self.known.major_version(&self.reference)
    }

    /// Returns the second number of the version, if the image tag shows it.
    pub(super) fn minor(&self) -> Option<u32> {
        self.known.numbers_in(self.reference.tag?).nth(1)
    }

    pub(super) fn service(&self) -> &'t Service {
        &self.topology[self.id]
    }

    /// Returns the name that the image has in the table.
    pub(super) fn image_name(&self) -> &'t str {
        let path = self.reference.path();
        &path[path.len() - self.image.length_of_name(path).unwrap_or(path.len())..]
    }

    /// Returns the user of the image, if it is known.
    pub(super) fn user(&self) -> Option<&'static ImageUser> {
        let (reference, name) = (self.reference, self.image_name());
        self.known.users.iter().find(|row| {
            row.names.iter().any(|own| own == name)
                && has_in_tag(&reference, row.tag.as_deref())
                && row.since.is_none_or(|since| self.major().is_none_or(|major| since <= major))
        })
    }

    /// Returns the reason why this version does not run on the kernel of a node of the service.
    pub(crate) fn kernel_conflict(&self) -> Option<&'static KernelConflict> {
        self.known.kernels.iter().find(|row| {
            self.major() == Some(row.major)
                && !self.has_one_of(&row.unless)
                && self.service().placement.iter().any(|node| self.topology.pool_of(*node).os == row.os)
        })
    }

    /// Returns whether the members need a majority to work.
    pub(crate) fn votes(&self) -> bool {
        let Some(votes) = &self.known.votes else { return false };
        let is_certain = votes.when.is_empty() && votes.peers.is_empty();
        !self.has_one_of(&votes.unless)
            && (is_certain
                || self.has_one_of(&votes.when)
                || votes.peers.iter().any(|port| self.talks_to_itself_on(*port)))
    }

    /// Returns whether the server asks for a login that is made for the internet.
    pub(crate) fn has_login(&self) -> bool {
        self.has_one_of(&self.known.logins)
    }

    pub(super) fn has_one_of(&self, words: &[String]) -> bool {
        words.iter().any(|word| self.settings.contain(word))
    }

    /// Returns whether the service declares traffic to itself on a port.
    fn talks_to_itself_on(&self, port: Ports) -> bool {
        self.topology[self.id].traffic_to.iter().any(|traffic| {
            let to_itself =
                matches!(&traffic.to, TrafficTarget::Services(services) if services.contains(&self.id));
            to_itself && traffic.ports.is_some_and(|ports| ports.range.overlaps(port.range))
        })
    }
}

impl Recognition {
    /// Returns the major version in an image tag, if there is one.
    fn major_version(&self, image: &scalar::Image<'_>) -> Option<u32> {
        if image.digest.is_none() && image.tag.is_none_or(is_newest) {
            return self.latest;
        }
        self.numbers_in(image.tag?).next()
    }

    /// Returns the numbers of the product's version in a tag.
    fn numbers_in<'a>(&self, tag: &'a str) -> impl Iterator<Item = u32> + use<'a> {
        let prefixed = self.tag_prefix.as_deref().and_then(|prefix| Some(tag.split_once(prefix)?.1));
        let text = prefixed.unwrap_or(tag).trim_start_matches('v');
        let version = text.split(|c: char| !c.is_ascii_digit() && c != '.').next().unwrap_or_default();
        version.split('.').map_while(|number| number.parse().ok())
    }
}

fn has_in_tag(image: &scalar::Image<'_>, part: Option<&str>) -> bool {
    part.is_none_or(|part| image.tag.is_some_and(|tag| tag.contains(part)))
}

/// Returns whether a tag only names a variant of the newest version: `latest`, `alpine3.22`, `trixie`.
fn is_newest(tag: &str) -> bool {
    const VARIANTS: [&str; 6] = ["alpine", "bookworm", "forky", "latest", "slim", "trixie"];
    let is_version = |c: char| c.is_ascii_digit() || c == '.';
    tag.split('-').all(|part| VARIANTS.contains(&part.trim_end_matches(is_version)))
}

impl Image {
    /// Returns whether one of `volumes` is mounted on a folder that the image declares.
    fn has_volume_of(&self, volumes: &[String]) -> bool {
        let mut targets = volumes.iter().filter_map(|volume| Some(scalar::Mount::of(volume)?.target));
        targets.any(|target| self.volumes.iter().any(|own| own == target.trim_end_matches('/')))
    }

    /// Returns the length of this entry's longest name that `path` ends with. A longer name is a more specific match.
    pub(super) fn length_of_name(&self, path: &str) -> Option<usize> {
        let ends_path = |name: &&String| {
            path.strip_suffix(name.as_str()).is_some_and(|rest| rest.is_empty() || rest.ends_with('/'))
        };
        self.names.iter().filter(ends_path).map(String::len).max()
    }

    /// Returns whether the entry applies to a major version. An unknown version fits every entry.
    fn has_version(&self, major: Option<u32>) -> bool {
        major.is_none_or(|major| {
            self.since.is_none_or(|since| since <= major) && self.until.is_none_or(|until| major <= until)
        })
    }

    /// Returns whether a service with this `command` runs the server.
    fn is_started_by(&self, command: &[String]) -> bool {
        let Some(started) = started(command) else {
            return self.default || self.is_chosen_by_an_option(command);
        };
        // `consul agent`, where the image is called `consul`.
        let is_own = |program: &str| self.names.iter().any(|name| name.rsplit('/').next() == Some(program));
        let is_listed = |word: &str| self.programs.iter().any(|program| word == program);
        self.programs.is_empty()
            || started
                .iter()
                .any(|[program, first]| is_listed(program) || (is_own(program) && is_listed(first)))
            || self.is_chosen_by_an_option(command)
    }

    /// Returns whether an option selects this server, as in `redis-server --sentinel`.
    fn is_chosen_by_an_option(&self, command: &[String]) -> bool {
        let words = Words::of(command.iter().map(String::as_str));
        self.programs.iter().any(|program| program.starts_with('-') && words.contain(program))
    }
}

#[cfg(test)]
mod tests {
    use super::Server;
    use crate::validate::complete;

    /// The product, whether it stores data, and whether it votes.
    fn server(service: &str) -> Option<(&'static str, bool, bool)> {
        let text = complete(&format!("services: {{one: {{placement: node, {service}}}}}\n"));
        let topology = crate::load(&text).unwrap();
        let server = Server::of(&topology, topology.service_ids().next()?)?;
        Some((server.product.title.as_str(), server.stores_data(), server.votes()))
    }

    #[test]
    fn an_image_is_recognised_in_all_spellings() {
        let digest = "ab".repeat(32);
        for image in [
            "mysql",
            "library/mysql:8",
            "docker.io/library/mysql:8.4.3",
            "localhost/mysql",
            "registry.example.com:5000/mirror/library/mysql:8.4",
            "bitnami/mysql:8.4",
            "public.ecr.aws/bitnami/mysql:8.4",
            "container-registry.oracle.com/mysql/community-server:9.1",
            &format!("mysql:8.4@sha256:{digest}"),
            &format!("mysql@sha256:{digest}"),
        ] {
            assert_eq!(server(&format!("image: \"{image}\"")), Some(("MySQL", true, false)), "{image}");
        }
        for image in
            ["prom/mysqld-exporter:v0.16", "lab/mysql-proxy:5", "lab/mysql-backup:1", "mysqld:1", "shop:1"]
        {
            assert_eq!(server(&format!("image: \"{image}\"")), None, "{image}");
        }
    }

    #[test]
    fn the_tag_selects_the_folders_of_a_variant() {
        for (tag, folder) in [("1.24", "/data"), ("1.24-rootless", "/var/lib/gitea"), ("latest", "/data")] {
            let text =
                complete(&format!("services: {{git: {{placement: node, image: 'gitea/gitea:{tag}'}}}}\n"));
            let topology = crate::load(&text).unwrap();
            let server = Server::of(&topology, topology.service_ids().next().unwrap()).unwrap();
            assert_eq!(server.data().next().unwrap().folder, folder, "{tag}");
        }
    }

    #[test]
    fn n8n_stores_data_unless_its_database_and_its_key_are_elsewhere() {
        for (variables, stores) in [
            ("N8N_ENCRYPTION_KEY: {secret: KEY}", true),
            ("DB_TYPE: postgresdb", true),
            ("DB_TYPE: postgresdb, N8N_ENCRYPTION_KEY: {secret: KEY}", false),
        ] {
            let service = format!("image: 'n8nio/n8n:1.100.0', environment: {{{variables}}}");
            assert_eq!(server(&service), Some(("n8n", stores, false)), "{variables}");
        }
    }

    #[test]
    fn dev_inside_a_name_is_not_the_dev_option() {
        let stores = |service| server(service).map(|(_, stores, _)| stores);
        assert_eq!(
            stores("image: 'hashicorp/consul:1.20', command: [agent, -datacenter=eu-dev]"),
            Some(true)
        );
        assert_eq!(stores("image: 'hashicorp/consul:1.20', command: [agent, -dev]"), Some(false));
        let vault = |url: &str| {
            format!(
                "image: 'hashicorp/vault:1.18', command: server, environment: {{VAULT_API_ADDR: '{url}', VAULT_RAFT_NODE_ID: a}}"
            )
        };
        assert_eq!(stores(&vault("http://vault-dev:8200")), Some(true));
    }

    #[test]
    fn a_client_in_the_server_image_is_not_a_server() {
        assert_eq!(server("image: 'postgres:17', command: [pg_dump, -h, db, shop]"), None);
        assert_eq!(server("image: 'mongo:7', command: [mongos, --configdb, 'a/b:27019']"), None);
        assert_eq!(
            server("image: 'redis:7', command: [sh, -c, 'while sleep 9; do redis-cli ping; done']"),
            None
        );
        for client in [
            "image: 'postgres:17', command: [pg_dump, -U, postgres, -h, db]",
            "image: 'cassandra:5', command: [cqlsh, cassandra, -e, 'DESCRIBE KEYSPACES']",
            "image: 'neo4j:5', command: [neo4j-admin, database, dump, neo4j]",
            "image: 'redis:7', command: [redis-cli, -h, redis-server, ping]",
            "image: 'hashicorp/consul:1.20', command: [consul, kv, get, agent]",
        ] {
            assert_eq!(server(client), None, "{client}");
        }
        for command in [
            "[agent, -ui]",
            "[consul, agent]",
            "[docker-entrypoint.sh, agent]",
            "[sh, -c, exec consul agent]",
        ] {
            let service = format!("image: 'hashicorp/consul:1.20', command: {command}");
            assert_eq!(server(&service), Some(("Consul", true, false)), "{command}");
        }
        let postgres = Some(("PostgreSQL", true, false));
        assert_eq!(server("image: 'postgres:17', command: [-c, max_connections=200]"), postgres);
        assert_eq!(server("image: 'postgres:17', command: [docker-entrypoint.sh, postgres]"), postgres);
        assert_eq!(
            server("image: 'postgres:17', command: [sh, -c, 'exec /usr/lib/bin/postgres -c x=1']"),
            postgres
        );
        assert_eq!(server("image: 'redis:7', command: /etc/redis.conf"), Some(("Redis", true, false)));
    }

    #[test]
    fn members_vote_where_their_settings_or_their_traffic_show_it() {
        let votes = |service| server(service).map(|(name, _, votes)| (name, votes));
        assert_eq!(votes("image: 'quay.io/coreos/etcd:v3.5.17'"), Some(("etcd", true)));
        assert_eq!(
            votes("image: 'redis:7', command: [redis-sentinel, /s.conf]"),
            Some(("Redis Sentinel", true))
        );
        assert_eq!(
            votes("image: 'redis:7', command: [redis-server, /s.conf, --sentinel]"),
            Some(("Redis Sentinel", true))
        );
        assert_eq!(
            votes("image: 'hashicorp/consul:1.20', command: [agent, -server, -bootstrap-expect=3]"),
            Some(("Consul", true))
        );
        assert_eq!(
            votes("image: 'hashicorp/consul:1.20', command: [agent, -retry-join=10.0.1.10]"),
            Some(("Consul", false))
        );
        assert_eq!(
            votes(
                "image: 'hashicorp/consul:1.20', command: agent, environment: {CONSUL_LOCAL_CONFIG: '{\"server\": true}'}"
            ),
            Some(("Consul", true))
        );
        for (service, expected) in [
            (
                "image: 'hashicorp/consul:1.20', command: [agent, -retry-join=consul-server]",
                ("Consul", false),
            ),
            (
                "image: 'hashicorp/consul:1.20', command: [agent, -server, -datacenter=eu-dev]",
                ("Consul", true),
            ),
            ("image: 'quay.io/coreos/etcd:v3.5.17', command: [etcd, --name=gateway]", ("etcd", true)),
            ("image: 'quay.io/coreos/etcd:v3.5.17', command: [etcd, gateway, start]", ("etcd", false)),
            (
                "image: 'elasticsearch:9.2.1', environment: {discovery.seed_hosts: a, node.roles: 'data,master'}",
                ("Elasticsearch", true),
            ),
            (
                "image: 'elasticsearch:9.2.1', environment: {discovery.seed_hosts: a, node.roles: 'data_hot,ingest'}",
                ("Elasticsearch", false),
            ),
        ] {
            assert_eq!(votes(service), Some(expected), "{service}");
        }
        assert_eq!(votes("image: 'mongo:7'"), Some(("MongoDB", false)));
        assert_eq!(votes("image: 'mongo:7', command: [--replSet, rs0]"), Some(("MongoDB", true)));
        assert_eq!(
            votes("image: 'mongo:7', publish: ['27017:27017'], traffic-to: 'one:27017'"),
            Some(("MongoDB", true))
        );
        assert_eq!(
            votes("image: 'redis:7', publish: ['6379:6379'], traffic-to: 'one:6379'"),
            Some(("Redis", false))
        );
        assert_eq!(votes("image: 'mariadb:11.4', command: [--wsrep-on=ON]"), Some(("MySQL", true)));
    }
}
