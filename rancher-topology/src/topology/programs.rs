//! The programs that a service's image is known to contain.

use super::Service;

/// Docker Hub images that contain bash in every variant, including Alpine, because their start scripts need it.
///
/// Sources, 2026-12-19: `docker-entrypoint.sh` of docker-library's cassandra, mongo, mysql, postgres and rabbitmq and
/// of MariaDB/mariadb-docker; rancher/rancher `server/artifacts/cattle.sh`; rancher/agent-instance `startup.sh`.
const WITH_BASH: [&str; 8] = [
    "cassandra",
    "mariadb",
    "mongo",
    "mysql",
    "postgres",
    "rabbitmq",
    "rancher/agent-instance",
    "rancher/server",
];

/// Docker Hub images that are built on Debian or Ubuntu, unless their tag names Alpine.
///
/// Source: the `FROM` lines of the Dockerfiles that docker-library/official-images lists.
const ON_DEBIAN: [&str; 14] = [
    "debian",
    "eclipse-temurin",
    "golang",
    "haproxy",
    "httpd",
    "memcached",
    "nginx",
    "node",
    "php",
    "python",
    "redis",
    "ruby",
    "ubuntu",
    "wordpress",
];

/// The starts of the names of further images whose start scripts need bash.
///
/// Sources: apache/kafka `docker/resources/common-scripts/run`; confluentinc/common-docker `base/include/etc/confluent/docker/bash-config`.
const FAMILIES_WITH_BASH: [&str; 2] = ["apache/kafka:", "confluentinc/cp-"];

/// A program in an image that can check a port.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PortChecker {
    /// Bash, which has `/dev/tcp`.
    Bash,
    /// The `nc` and `wget` of Alpine.
    BusyBox,
}

impl Service {
    /// Returns the program that the image is known to have. It knows more images than [`Self::has_bash`], which decides the
    /// definitions of installed containers, and so cannot grow without replacing them.
    #[must_use]
    pub fn port_checker(&self) -> Option<PortChecker> {
        if self.has_bash() {
            return Some(PortChecker::Bash);
        }
        let image = self.image()?.trim_prefix("docker.io/").trim_prefix("library/");
        // A digest alone does not tell the variant.
        let (repository, tag) = image.split('@').next()?.rsplit_once(':')?;
        let is_official = ON_DEBIAN.contains(&repository);
        if repository == "alpine" || is_official && tag.contains("alpine") {
            Some(PortChecker::BusyBox)
        } else if is_official || FAMILIES_WITH_BASH.iter().any(|start| image.starts_with(start)) {
            Some(PortChecker::Bash)
        } else {
            None
        }
    }

    /// Returns whether the image is known to contain bash. An unknown image may have no shell at all.
    #[must_use]
    pub fn has_bash(&self) -> bool {
        let Some(image) = self.image_reference() else { return false };
        let on_hub = image.repository.trim_prefix("docker.io/");
        WITH_BASH.contains(&on_hub.trim_prefix("library/"))
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    #[test]
    fn the_tag_tells_which_program_can_check_a_port() {
        use super::PortChecker::{Bash, BusyBox};
        for (image, expected) in [
            ("nginx:1.29.1", Some(Bash)),
            (
                "docker.io/library/redis:7-alpine@sha256:0000000000000000000000000000000000000000000000000000000000000000",
                Some(BusyBox),
            ),
            ("postgres:17-alpine", Some(Bash)),
            ("apache/kafka:4.1.0", Some(Bash)),
            ("apache/kafka-native:4.1.0", None),
            ("example/shop:1-alpine", None),
            ("redis@sha256:0000000000000000000000000000000000000000000000000000000000000000", None),
        ] {
            let text = complete(&format!("services: {{one: {{placement: node, image: \"{image}\"}}}}\n"));
            assert_eq!(crate::load(&text).unwrap().services[0].port_checker(), expected, "{image}");
        }
    }

    #[test]
    fn only_official_images_are_known_to_have_bash() {
        let has_bash = |image: &str| {
            let text = complete(&format!("services: {{one: {{placement: node, image: \"{image}\"}}}}\n"));
            crate::load(&text).unwrap().services[0].has_bash()
        };
        for image in ["postgres", "postgres:17-alpine", "library/mysql:8.4", "docker.io/library/mongo:7"] {
            assert!(has_bash(image), "{image}");
        }
        for image in
            ["redis:7-alpine", "busybox", "hardened.example.com/postgres:17", "lab/postgres", "shop:1"]
        {
            assert!(!has_bash(image), "{image}");
        }
    }
}
