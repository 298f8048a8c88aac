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

impl Service {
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
