//! The cluster of `examples/rancher-1-ha-aws/as-written.yaml`: Rancher 1.x with high availability on AWS.
//!
//! Many of its keys are rare, so it also shows how to set those through `document_mut`.

use std::error::Error;
use std::net::Ipv4Addr;

use rancher_topology::builder::{Entry, Handle, Port, Role, Target};
use rancher_topology::document::{
    FromModel, Naming, Overlay, Provider, Quorum, Rancher1, Scope, Starter, Tunnel,
};
use rancher_topology::ipnet::Ipv4Net;
use rancher_topology::prelude::*;
use rancher_topology::scalar::ListenerProtocol::Http;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const SERVER: &str = "rancher/server";
const AGENT: &str = "rancher/agent-instance";
const STATE: &str = "/var/lib/rancher/etc:/var/lib/rancher/etc";
const SUBNET: Ipv4Net = Ipv4Net::new_assert(Ipv4Addr::new(172, 22, 1, 0), 24);

const KEY_VARIABLES: [(&str, &str); 2] =
    [("CATTLE_HA_ENCRYPTION_KEY_PATH", "server/encryption.key"), ("CATTLE_HA_CONTAINER", "true")];

/// The builder, with the entries and roles that the services refer to.
struct Cluster {
    site: Builder,
    nodes: Handle<Pool>,
    database: Handle<Database>,
    balancer: Handle<LoadBalancer>,
    cattle: Handle<Role>,
    redis: Handle<Role>,
    zookeeper: Handle<Role>,
    tunnel: Handle<Role>,
}

pub(crate) fn cluster() -> Result<Document> {
    let mut site = Builder::new("rancher-1-ha-aws", Edition::E2027);
    site.document_mut().title = Some("Setup Rancher HA with AWS".parse()?);
    let nodes = add_nodes(&mut site)?;
    let database = add_database(&mut site)?;
    let balancer = add_balancer(&mut site, nodes)?;
    let [cattle, redis, zookeeper, tunnel] =
        ["cattle", "redis", "zookeeper", "tunnel"].map(|name| site.role(name));
    let mut cluster = Cluster { site, nodes, database, balancer, cattle, redis, zookeeper, tunnel };

    // The services come in the order of the wiki page.
    let [proxy, ssl_proxy] = ["websocket-proxy", "websocket-proxy-ssl"].map(|name| cluster.site.role(name));
    let parent = cluster.add_parent()?;
    let server = cluster.add_server(parent)?;
    let machine_service = cluster.add_client("go-machine-service", "gms", [1, 2])?;
    machine_service.document_mut().expose = vec!["3306".parse()?, "8080".parse()?];
    let front = cluster.add_entrance("load-balancer")?;
    front.publish(80..=81, 80..=81).publish(443..=444, 443..=444).listen(80..=81).listen(443..=444);
    front.traffic_to(proxy).traffic_to(cattle.port(8080)).requires(cattle);
    cluster
        .add_entrance("load-balancer-swarm")?
        .publish(2376, 2376)
        .listen(2376)
        .traffic_to(ssl_proxy.port(8443));
    cluster.add_client("rancher-compose-executor", "rce", [2, 3])?;
    let redis = cluster.add_member("redis", redis, parent)?.handle();
    cluster.add_proxy(proxy, [1, 3])?;
    cluster.add_proxy(ssl_proxy, [1, 2])?.listen(8443);
    let zk = cluster.add_member("zk", zookeeper, parent)?;
    zk.traffic_to(zookeeper.port(2888)).traffic_to(zookeeper.port(3888)).document_mut().quorum =
        Some(Quorum::Majority);
    let zk = zk.handle();
    cluster.site[server].after(zk).after(redis);
    cluster.add_manager(server)?;
    cluster.add_network_agent()?;

    for (name, carries, port) in
        [("redis", redis, 6379), ("zk-client", zk, 2181), ("zk-leader", zk, 3888), ("zk-quorum", zk, 2888)]
    {
        cluster.add_tunnel(name, Tunnel::new(carries.name(), port, 10_000 + port), parent)?;
    }
    Ok(cluster.site.finish()?)
}

fn add_nodes(site: &mut Builder) -> Result<Handle<Pool>> {
    site.network("rancher-vpc", "172.22.0.0/16".parse()?, Provider::Aws);
    let management = site.subnet("management", SUBNET).zone("us-west-2a");
    management.document_mut().title = Some("Rancher management subnet".parse()?);
    let management = management.handle();
    for (name, cidr, zone) in
        [("second", "172.22.2.0/24", "us-west-2b"), ("third", "172.22.3.0/24", "us-west-2c")]
    {
        let subnet = site.subnet(name, cidr.parse()?).zone(zone);
        subnet.document_mut().assumed = Some("The page speaks of three subnets and gives one".parse()?);
    }

    let anyone = Ipv4Net::default();
    let group = site.security_group("server-nodes");
    group.document_mut().title = Some("Rancher management server nodes".parse()?);
    for (port, from, purpose) in [
        (22, anyone, "ssh"),
        (80, anyone, "http"),
        (443, anyone, "https"),
        (81, anyone, "proxy_to_http"),
        (444, anyone, "proxy_to_https"),
        (6379, SUBNET, "redis"),
        (2376, SUBNET, "swarm"),
        (2181, anyone, "zookeeper_client"),
        (2888, SUBNET, "zookeeper_quorum"),
        (3888, SUBNET, "zookeeper_leader"),
        (3306, SUBNET, "mysql (RDS)"),
        (8080, anyone, ""),
    ] {
        group.inbound(port, from, purpose);
    }
    group.inbound(18080, anyone, "").optional = true;
    for port in [500, 4500] {
        group.inbound(Port::udp(port), SUBNET, "access between nodes");
    }
    let group = group.handle();

    let pool = site.pool("mgmt-host", Os::Centos7, "docker-1.10.3").group(group);
    pool.document_mut().title = Some("Rancher management server nodes".parse()?);
    Ok(pool.count(3).first_address(management, "172.22.1.210".parse()?).handle())
}

fn add_database(site: &mut Builder) -> Result<Handle<Database>> {
    let database = site.database("rancher-ext-db", "mariadb-10.0.24").port(3306);
    database.document_mut().title = Some("External database (RDS)".parse()?);
    database.document_mut().observed_address = Some("172.22.1.26".parse()?);
    Ok(database.handle())
}

fn add_balancer(site: &mut Builder, nodes: Handle<Pool>) -> Result<Handle<LoadBalancer>> {
    let balancer = site.load_balancer("rancher-ext-lb").targets(nodes);
    balancer.document_mut().title = Some("External load balancer (ELB)".parse()?);
    for port in [80, 443] {
        balancer.listener(port, port + 1).proxy_protocol =
            Some("rancher-ext-lb-ProxyProtocol-policy".parse()?);
    }
    balancer.listener((8080, Http), (8080, Http));
    Ok(balancer.handle())
}

fn check_each_second(service: &mut Entry<Service>, probe: Probe) -> Result<()> {
    let mut health = Health::new(probe);
    (health.interval, health.timeout) = (Some("1s".parse()?), Some("1s".parse()?));
    (health.unhealthy, health.healthy) = (Some(2.into()), Some(1.into()));
    service.document_mut().health = Some(health.into());
    Ok(())
}

fn join_networks(service: &mut Entry<Service>, networks: &[&str]) -> Result<()> {
    let joined = service.document_mut().network.get_or_insert_default();
    for network in networks {
        joined.push(network.parse()?);
    }
    Ok(())
}

/// The containers that the cluster manager starts.
impl Cluster {
    fn add_started_by_manager(&mut self, command: &str, role: Handle<Role>) -> Result<&mut Entry<Service>> {
        let service = self.site.service(&format!("rancher-ha-{command}"), SERVER).on(self.nodes);
        service.role(role).command([command]).volume(STATE);
        for (name, value) in KEY_VARIABLES {
            service.variable(name, value);
        }
        service.label("io.rancher.ha.container", "true").label("io.rancher.ha.service.name", command);
        service.document_mut().started_by = Some("rancher-ha".parse()?);
        service.document_mut().tmpfs = vec!["/var/lib/zookeeper".parse()?, "/key".parse()?].into();
        Ok(service)
    }

    fn add_parent(&mut self) -> Result<Handle<Service>> {
        let parent = self.add_started_by_manager("parent", self.cattle)?;
        parent.label("io.rancher.container.network", "true").publish(18080, 8080);
        for port in [2181, 2888, 3888, 6379] {
            parent.publish(port, 10_000 + port);
        }
        join_networks(parent, &["bridge", "managed"])?;
        let keys = parent.document_mut();
        (keys.expose, keys.listen, keys.stdin) = (vec!["3306".parse()?], Some(Vec::new()), true);
        Ok(parent.handle())
    }

    fn add_server(&mut self, parent: Handle<Service>) -> Result<Handle<Service>> {
        let Self { database, redis, zookeeper, .. } = *self;
        let server = self.add_started_by_manager("cattle", self.cattle)?.listen(8080);
        server.document_mut().network_of = Some(parent.into());
        server.traffic_to(zookeeper.port(2181)).traffic_to(redis.port(6379)).traffic_to(database);
        server.requires(zookeeper).requires(redis).requires(database);
        check_each_second(server, Probe::Http(HttpProbe::new(8080, "/ping".parse()?)))?;
        server
            .variable("CATTLE_SWARM_TLS_PORT", "2376")
            .variable("CATTLE_MACHINE_EXECUTE", "false")
            .variable("CATTLE_COMPOSE_EXECUTOR_EXECUTE", "false")
            .variable("CATTLE_HOST_API_PROXY_MODE", "ha")
            .variable("CATTLE_MODULE_PROFILE_REDIS", "true")
            .variable("CATTLE_REDIS_HOSTS", FromModel::LocalEnds("rancher-ha-tunnel-redis".parse()?))
            .variable("CATTLE_MODULE_PROFILE_ZOOKEEPER", "true")
            .variable(
                "CATTLE_ZOOKEEPER_CONNECTION_STRING",
                FromModel::LocalEnds("rancher-ha-tunnel-zk-client".parse()?),
            )
            .variable("CATTLE_DB_CATTLE_DATABASE", "mysql")
            .variable("CATTLE_DB_CATTLE_MYSQL_HOST", FromModel::HostOf(database.into()))
            .variable("CATTLE_DB_CATTLE_MYSQL_PORT", FromModel::PortOf(database.into()))
            .variable("CATTLE_DB_CATTLE_MYSQL_NAME", "cattle")
            .variable("CATTLE_DB_CATTLE_USERNAME", "cattle")
            .secret("CATTLE_DB_CATTLE_PASSWORD", "CATTLE_DB_CATTLE_PASSWORD")
            .variable("CATTLE_PROXY_PROTOCOL_HTTPS_PORTS", "444");
        Ok(server.handle())
    }

    /// Adds Redis or ZooKeeper, whose members talk through the tunnels.
    fn add_member(
        &mut self,
        command: &str,
        role: Handle<Role>,
        parent: Handle<Service>,
    ) -> Result<&mut Entry<Service>> {
        let Self { nodes, tunnel, .. } = *self;
        let member = self.add_started_by_manager(command, role)?.after(tunnel);
        member.document_mut().network_of = Some(parent.into());
        member.variable("INDEX", FromModel::NodeIndex(nodes.into()));
        Ok(member.variable("CLUSTER_SIZE", FromModel::PoolSize(nodes.into())))
    }

    fn add_tunnel(&mut self, name: &str, mut tunnel: Tunnel, parent: Handle<Service>) -> Result<()> {
        tunnel.role = Some(self.tunnel.into());
        tunnel.command.push("tunnel".to_owned());
        tunnel.after.push(parent.into());
        for (variable, value) in KEY_VARIABLES {
            tunnel.environment.insert(variable.parse()?, value.parse()?);
        }
        tunnel.labels.insert("io.rancher.ha.container".parse()?, "true".to_owned());
        tunnel.labels.insert("io.rancher.ha.service.tunnel".parse()?, name.to_owned());
        self.site.document_mut().tunnels.insert(format!("rancher-ha-tunnel-{name}").parse()?, tunnel.into());
        Ok(())
    }

    /// A person starts the cluster manager. It starts the server, and the server starts the rest.
    fn add_manager(&mut self, server: Handle<Service>) -> Result<()> {
        let manager = self.site.service("rancher-ha", SERVER).on(self.nodes).command(["ha"]);
        manager.traffic_to(self.database).traffic_to(self.cattle.port(8080).scope(Scope::OwnNode));
        manager.volume("/var/run/docker.sock:/var/run/docker.sock").volume(STATE).document_mut().privileged =
            true;
        join_networks(manager, &["host"])?;
        let manager = manager.handle();

        let file = self.site.document_mut();
        file.rancher_1 =
            Some(Rancher1::new(manager.name(), self.database.name(), self.balancer.name()).into());
        let reason =
            "The cluster manager starts plain containers, so a file can start them where it does not run";
        let by_manager = Starter { replaceable: true, ..Starter::new(manager.name(), reason.parse()?) };
        file.starters.insert("rancher-ha".parse()?, by_manager.into());
        let reason =
            "These images take their network, their DNS and their configuration from the running server";
        file.starters.insert("cattle".parse()?, Starter::new(server.name(), reason.parse()?).into());
        Ok(())
    }
}

/// The containers that the running server starts.
impl Cluster {
    fn add_started_by_server(&mut self, role: Handle<Role>, image: &str) -> Result<&mut Entry<Service>> {
        let service = self.site.service(&format!("management_{role}"), image).on(self.nodes).role(role);
        join_networks(service, &["managed"])?;
        service.document_mut().naming = Naming::Numbered;
        service.document_mut().started_by = Some("cattle".parse()?);
        Ok(service)
    }

    /// Adds an active container and its standby, on the nodes where the page saw them.
    fn add_pair(
        &mut self,
        role: Handle<Role>,
        command: &str,
        port: u16,
        nodes: [usize; 2],
    ) -> Result<&mut Entry<Service>> {
        let cattle = self.cattle;
        let pair = self.add_started_by_server(role, SERVER)?.command([command]).scale(2).listen(port);
        pair.requires(cattle).label("io.rancher.container.agent.role", "system");
        pair.document_mut().observed_on = nodes.map(Spanned::from).into();
        pair.document_mut().active_passive = Some(true);
        check_each_second(pair, Probe::Tcp(port))?;
        Ok(pair)
    }

    fn add_client(&mut self, role: &str, command: &str, nodes: [usize; 2]) -> Result<&mut Entry<Service>> {
        let (role, api) = (self.site.role(role), self.cattle.port(8080).through(self.balancer, 443));
        Ok(self.add_pair(role, command, 80, nodes)?.traffic_to(api).volume(STATE))
    }

    fn add_proxy(&mut self, role: Handle<Role>, nodes: [usize; 2]) -> Result<&mut Entry<Service>> {
        let api = self.cattle.port(8080);
        let proxy = self.add_pair(role, "wsp", 8080, nodes)?.traffic_to(api);
        proxy.variable("PROXY_LISTEN_ADDRESS", ":8080").variable("PROXY_TLS_LISTEN_ADDRESS", ":8443");
        Ok(proxy
            .variable("PROXY_CATTLE_ADDRESS", "cattle:8080")
            .variable("PROXY_PROTOCOL_HTTPS_PORTS", "443"))
    }

    fn add_entrance(&mut self, role: &str) -> Result<&mut Entry<Service>> {
        let role = self.site.role(role);
        let entrance = self.add_started_by_server(role, AGENT)?.listen(42);
        entrance.document_mut().privileged = true;
        check_each_second(entrance, Probe::Tcp(42))?;
        Ok(entrance)
    }

    /// The agents carry Rancher's own network between the nodes, with IPsec.
    fn add_network_agent(&mut self) -> Result<()> {
        let agent = self.site.service("NetworkAgent", AGENT).on(self.nodes).volume(&format!("{STATE}:ro"));
        let handle = agent.handle();
        agent.publish(Port::udp(500), 500).publish(Port::udp(4500), 4500);
        agent.traffic_to(Target::from(handle).scope(Scope::OtherNodes));
        join_networks(agent, &["bridge", "managed"])?;
        agent.document_mut().started_by = Some("cattle".parse()?);
        agent.document_mut().privileged = true;

        let mut overlay = Overlay::new("10.42.0.0/16".parse()?);
        overlay.carried_by.push(handle.into());
        self.site.document_mut().overlays.insert("managed".parse()?, overlay.into());
        Ok(())
    }
}
