//! Constructors for the parts that few files have.

use ipnet::Ipv4Net;

use super::one;
use crate::document::{
    AcmeDns, AirGap, Alerts, Backup, Backups, BuildSecret, Certificate, DataDisk, DatabasePassword,
    Environment, Kubernetes, ListenerRule, Overlay, Rancher, Rancher1, Registry, SitePassword, Starter,
    Tunnel,
};
use crate::scalar::{
    ChartVersion, DnsName, KubernetesVersion, ListenerPort, Name, Repository, Schedule, Text,
};

constructor! {
    /// Creates a DNS provider for certificates. Put its login into `environment`.
    ///
    /// ```
    /// use rancher_topology::document::{AcmeDns, Environment};
    ///
    /// let mut dns = AcmeDns::new("desec".parse()?);
    /// dns.environment.insert("DESEC_TOKEN".parse()?, Environment::secret("DNS_TOKEN".parse()?).into());
    /// assert!(dns.resolvers.is_empty());
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    AcmeDns(provider: Name) {provider: provider.into()}
    environment resolvers
}

constructor! {
    /// Creates alerts for a webhook whose URL is a secret.
    ///
    /// ```
    /// use rancher_topology::document::Alerts;
    ///
    /// let alerts = Alerts::new("HOOK".parse()?);
    /// assert!(alerts.heartbeat.is_none());
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    Alerts(secret: Name) {webhook: Environment::secret(secret).into()}
    heartbeat reporters traffic_to port
}

constructor! {
    /// Creates the place for backups.
    ///
    /// ```
    /// use rancher_topology::document::Backups;
    ///
    /// let backups = Backups::new("s3://shop-backups".parse()?);
    /// assert_eq!(backups.to.to_string(), "s3://shop-backups");
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    Backups(to: Repository) {to: to.into()}
    keep region traffic_to
}

constructor! {
    /// Creates the dumps of a database. For other data, set `copy`.
    ///
    /// ```
    /// use rancher_topology::document::Backup;
    ///
    /// let backup = Backup::new("30 2 * * *".parse()?);
    /// assert!(backup.copy.is_none());
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    Backup(schedule: Schedule) {schedule: schedule.into()}
    copy exclude archive secret_suffix
}

constructor! {
    /// Creates a secret whose `id` in the Dockerfile is its name.
    ///
    /// ```
    /// use rancher_topology::document::BuildSecret;
    ///
    /// let secret = BuildSecret::new("NPM_TOKEN".parse()?);
    /// assert_eq!(secret.source, "NPM_TOKEN");
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    BuildSecret(secret: Name) {source: secret.into()}
    target
}

constructor! {
    /// Creates a certificate that only root can use.
    ///
    /// ```
    /// use rancher_topology::document::Certificate;
    ///
    /// let certificate = Certificate::new("/etc/etcd/tls");
    /// assert!(certificate.owner.is_none());
    /// ```
    Certificate(folder: &str) {folder: folder.to_owned().into()}
    owner names
}

constructor! {
    /// Creates a login whose password is a secret.
    ///
    /// ```
    /// use rancher_topology::document::Registry;
    ///
    /// let registry = Registry::new("deploy".parse()?, "REGISTRY_TOKEN".parse()?);
    /// assert_eq!(registry.user.as_str(), "deploy");
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    Registry(user: Text, secret: Name) {user: user.into(), password: Environment::secret(secret).into()}
}

constructor! {
    /// Creates the value `{secret: NAME}`.
    ///
    /// ```
    /// use rancher_topology::document::DatabasePassword;
    ///
    /// let password = DatabasePassword::new("CACHE_PASSWORD".parse()?);
    /// assert_eq!(password.secret, "CACHE_PASSWORD");
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    DatabasePassword(secret: Name) {secret: secret.into()}
}

constructor! {
    /// Creates the value `{secret: NAME}`.
    ///
    /// ```
    /// use rancher_topology::document::SitePassword;
    ///
    /// let password = SitePassword::new("STAGING_PASSWORD".parse()?);
    /// assert_eq!(password.secret, "STAGING_PASSWORD");
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    SitePassword(secret: Name) {secret: secret.into()}
}

constructor! {
    /// Creates a rule for all requests. Narrow it with `host` or `path`.
    ///
    /// ```
    /// use rancher_topology::document::ListenerRule;
    ///
    /// let rule = ListenerRule::new("8080/http".parse()?);
    /// assert_eq!(rule.forward.port, 8080);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ListenerRule(forward: ListenerPort) {forward: forward.into()}
    host path targets health_check clients basic_auth maintenance maintenance_clients strip_path http2 error_page
    response_headers compress stream_requests sticky access_log deny_paths
}

constructor! {
    /// Creates a disk. Its size is in GiB.
    ///
    /// ```
    /// use rancher_topology::document::DataDisk;
    ///
    /// let disk = DataDisk::new(100, "/srv");
    /// assert_eq!(*disk.size, 100);
    /// ```
    DataDisk(size: u32, mount: &str) {size: size.into(), mount: mount.to_owned().into()}
    snapshots iops throughput
}

constructor! {
    /// Creates an overlay that no service carries yet.
    ///
    /// ```
    /// use rancher_topology::document::Overlay;
    ///
    /// let overlay = Overlay::new("10.42.0.0/16".parse()?);
    /// assert!(overlay.carried_by.is_empty());
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    Overlay(cidr: Ipv4Net) {cidr: cidr.into()}
    carried_by allow
}

constructor! {
    /// Creates a starter that the rendered files cannot replace.
    ///
    /// ```
    /// use rancher_topology::document::Starter;
    ///
    /// let starter = Starter::new("manager".parse()?, "It passes tokens to its containers".parse()?);
    /// assert!(!starter.replaceable);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    Starter(service: Name, because: Text) {service: service.into(), because: because.into()}
    replaceable allow
}

constructor! {
    /// Creates a mesh that forwards the port of a service through the port `entry`.
    ///
    /// ```
    /// use rancher_topology::document::Tunnel;
    ///
    /// let tunnel = Tunnel::new("redis".parse()?, 6379, 16379);
    /// assert_eq!(tunnel.carries, "redis");
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    Tunnel(carries: Name, port: u16, entry: u16) {carries: carries.into(), port: port.into(), entry: entry.into()}
    role command key environment labels after stated allow
}

constructor! {
    /// Creates the settings from the names of a service, a database and a load balancer.
    ///
    /// ```
    /// use rancher_topology::document::Rancher1;
    ///
    /// let rancher = Rancher1::new("manager".parse()?, "store".parse()?, "front".parse()?);
    /// assert_eq!(rancher.database, "store");
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    Rancher1(cluster_manager: Name, database: Name, load_balancer: Name)
    {cluster_manager: cluster_manager.into(), database: database.into(), load_balancer: load_balancer.into()}
    registration_url database_name database_user allow
}

constructor! {
    /// Creates a cluster with its servers in one pool.
    ///
    /// ```
    /// use rancher_topology::document::Kubernetes;
    ///
    /// let kubernetes = Kubernetes::new("v1.35.7+rke2r1".parse()?, "server".parse()?, "10.0.1.100".parse()?);
    /// assert!(kubernetes.rancher.is_none());
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    Kubernetes(version: KubernetesVersion, servers: Name, address: Name)
    {version: version.into(), servers: one(servers), address: address.into()}
    ingress names datastore cni ingress_controller pod_network service_network snapshots profile air_gap checksums
    server_config agent_config rancher allow
}

constructor! {
    /// Creates an installation of Rancher 2.
    ///
    /// ```
    /// use rancher_topology::document::Rancher;
    ///
    /// let rancher = Rancher::new("2.14.3".parse()?, "rancher.example.com".parse()?);
    /// assert!(rancher.values.is_empty());
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    Rancher(version: ChartVersion, hostname: DnsName) {version: version.into(), hostname: hostname.into()}
    lets_encrypt private_ca cert_manager values
}

constructor! {
    /// Creates an installation from the files in a folder of the nodes.
    ///
    /// ```
    /// use rancher_topology::document::AirGap;
    ///
    /// let gap = AirGap::new("/srv/rke2");
    /// assert!(gap.registry.is_none());
    /// ```
    AirGap(folder: &str) {folder: folder.to_owned().into()}
    registry
}
