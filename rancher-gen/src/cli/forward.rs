//! `rancher-gen forward`.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{IpAddr, Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::process::Child;
use std::sync::mpsc;

use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::scalar::Protocol;
use rancher_topology::topology::{Namespace, ServiceId};

use super::connection::ConnectionArgs;
use super::input::Input;
use super::instances::{NEEDS_DOCKER, environment_check, find, service_name};
use super::{Failure, print, tell, tell_failure};
use crate::exit::Exit;
use crate::remote::{Connection, Host, Script, quoted};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen forward cluster.yaml prometheus
  rancher-gen forward cluster.yaml db --local-port 15432
  rancher-gen forward cluster.yaml web 9100 --node app-2

The port opens on 127.0.0.1 until Ctrl-C, for every user of this machine. Each
new connection goes to the container that runs at that time, or to the leader of
a database. The node's sshd has to allow TCP forwarding.")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// A service, or a database with `placement`
    service: String,
    /// The port on which it listens [default: its only TCP port]
    #[arg(value_parser = clap::value_parser!(u16).range(1..))]
    port: Option<u16>,
    /// The port on this machine [default: the same port, or a free one if that cannot be opened]
    #[arg(long, value_name = "PORT")]
    local_port: Option<u16>,
    /// The node [default: the first node on which the service runs now]
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
    #[command(flatten)]
    connection: ConnectionArgs,
}

/// A node of the service, with the script that prints the present addresses of the server there.
struct Server {
    host: Host,
    port: u16,
    look_up: String,
}

impl Server {
    fn address(&self, connection: &dyn Connection) -> Result<SocketAddr, Failure> {
        let failure =
            |reason: &str| Failure::said(Exit::No, format!("{}: {}", self.host.name, reason.trim_end()));
        let script = Script::new(format!("{}; {}", environment_check(&self.host), self.look_up));
        let output = connection.run_promptly(&self.host, &script).map_err(|reason| failure(&reason))?;
        // Many servers trust a client on a loopback address, so that is the last choice.
        let addresses = output.stdout.split_whitespace().filter_map(|word| word.parse().ok());
        match addresses.min_by_key(IpAddr::is_loopback) {
            Some(address) => Ok(SocketAddr::new(address, self.port)),
            None => Err(failure(&output.stderr)),
        }
    }
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let topology = args.input.topology()?;
    let servers = servers(&topology, args)?;
    let connection = &*args.connection.open(&args.input, &topology)?;
    let (server, address) = first_running(connection, &servers)?;
    if let Some(Ok(login)) = connection.systems_manager().map(|manager| manager.login(&server.host)) {
        return Err(through_systems_manager(&login, address, args.local_port));
    }

    let (listener, local_port) = listen(args.local_port, server.port)?;
    print(&format!(
        "127.0.0.1:{local_port} leads to port {} of {}, through {}. Ctrl-C ends it\n",
        server.port, args.service, server.host.name
    ))?;
    for client in clients(listener) {
        // A release gives the container another address, and another service can get the former one.
        let tunnel = server.address(connection).and_then(|address| {
            connection.tunnel(&server.host, address).map_err(|reason| Failure::said(Exit::Io, reason))
        });
        match tunnel {
            Ok(tunnel) => _ = std::thread::spawn(move || relay(&client, tunnel)),
            Err(failure) => _ = tell_failure(&failure),
        }
    }
    Ok(Exit::Done)
}

/// Accepts clients until a signal ends the command. The caller then logs out of the node, which the signal alone would not do.
fn clients(listener: TcpListener) -> impl Iterator<Item = TcpStream> {
    let (sender, receiver) = mpsc::channel();
    #[cfg(unix)]
    if let Ok(mut signals) =
        signal_hook::iterator::Signals::new([signal_hook::consts::SIGINT, signal_hook::consts::SIGTERM])
    {
        let sender = sender.clone();
        std::thread::spawn(move || signals.forever().try_for_each(|_| sender.send(None)));
    }
    std::thread::spawn(move || {
        listener.incoming().flatten().try_for_each(|client| sender.send(Some(client)))
    });
    receiver.into_iter().map_while(|client| client)
}

fn servers(topology: &Topology, args: &Args) -> Result<Vec<Server>, Failure> {
    let id = crate::find::service(topology, service_name(topology, &args.service))?;
    let instances = find(topology, id, args.node.as_deref())?;
    if topology[id].is_job() {
        return Err(Failure::said(
            Exit::Usage,
            format!("{} is a job, so it does not keep running", args.service),
        ));
    }
    // Each member's node has a proxy at the database's port, which leads to the leader.
    let database = topology.database_cluster_of(id).filter(|database| database.server == id);
    let port = match args.port.or(database.map(|database| database.port)) {
        Some(port) => port,
        None => only_port(topology, id)?,
    };
    let mut servers = Vec::new();
    for instance in instances {
        let look_up = match topology.namespace_of(instance.id) {
            Namespace::Node(node) => address_on_node(topology[node].address, port),
            Namespace::Instance(owner) => address_of_container(&topology.container_name(owner)),
        };
        servers.push(Server { host: instance.host, port, look_up });
    }
    Ok(servers)
}

fn only_port(topology: &Topology, id: ServiceId) -> Result<u16, Failure> {
    let service = &topology[id];
    let tcp = service.listen.iter().filter(|ports| ports.protocol == Protocol::Tcp);
    let ports: Vec<u16> = tcp.map(|ports| ports.range.first()).unique().collect();
    let cause = match ports[..] {
        [port] => return Ok(port),
        [] => "no TCP port in `listen`".to_owned(),
        _ => format!("the ports {}", ports.iter().join(", ")),
    };
    Err(Failure::said(Exit::Usage, format!("{} has {cause}", service.name)).and(format!(
        "name the port: rancher-gen forward FILE {} {}",
        service.name,
        ports.first().unwrap_or(&8080)
    )))
}

/// For a socket on all addresses, the script prints the address of the node.
fn address_on_node(address: Ipv4Addr, port: u16) -> String {
    format!(
        r"PATH=$PATH:/usr/sbin; ss -ltn 'sport = :{port}' | awk 'NR > 1 {{ print $4 }}' |
        sed -E 's/:[0-9]+$//; s/%.*//; s/[][]//g; s/^([*]|0[.]0[.]0[.]0|::)$/{address}/' | grep . || echo 'nothing listens on port {port}' >&2"
    )
}

/// A stopped container has no address.
fn address_of_container(name: &str) -> String {
    let addresses = "{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}";
    format!(
        "{NEEDS_DOCKER}; docker inspect --type=container -f '{addresses}' {} 2>/dev/null | grep '[0-9]' || echo {} >&2",
        quoted(name),
        quoted(&format!("{name} is not running, or has no network"))
    )
}

/// Returns the first server that runs. The failures of the nodes before it become notes.
fn first_running<'s>(
    connection: &dyn Connection,
    servers: &'s [Server],
) -> Result<(&'s Server, SocketAddr), Failure> {
    for server in servers {
        match server.address(connection) {
            Ok(address) => return Ok((server, address)),
            Err(failure) => tell(&format!("note: {failure}\n")),
        }
    }
    Err(Failure::said(Exit::No, "there is nothing to connect to").and("to see why: rancher-gen status FILE"))
}

/// A session of Systems Manager needs a plugin and permissions that no other command needs.
fn through_systems_manager(login: &str, server: SocketAddr, local_port: Option<u16>) -> Failure {
    let (host, port) = (server.ip(), server.port());
    Failure::said(Exit::Usage, "`forward` needs ssh, and these nodes use Systems Manager").and(format!(
        "with the Session Manager plugin, run: {login} --document-name AWS-StartPortForwardingSessionToRemoteHost \
         --parameters host={host},portNumber={port},localPortNumber={}",
        local_port.unwrap_or(port)
    ))
}

fn listen(stated: Option<u16>, usual: u16) -> Result<(TcpListener, u16), Failure> {
    let port = stated.unwrap_or(usual);
    let listener = match TcpListener::bind((Ipv4Addr::LOCALHOST, port)) {
        Err(error)
            if stated.is_none()
                && matches!(error.kind(), ErrorKind::AddrInUse | ErrorKind::PermissionDenied) =>
        {
            TcpListener::bind((Ipv4Addr::LOCALHOST, 0))
        }
        result => result,
    };
    let with_port = listener.and_then(|listener| Ok((listener.local_addr()?.port(), listener)));
    let (port, listener) = with_port.map_err(|error| Failure::io(format!("127.0.0.1:{port}"), &error))?;
    Ok((listener, port))
}

/// Copies both directions, and passes the end of each on. A client can end its request, and still wait for the response.
fn relay(mut client: &TcpStream, mut tunnel: Child) {
    let (Some(mut to_server), Some(mut from_server)) = (tunnel.stdin.take(), tunnel.stdout.take()) else {
        return;
    };
    std::thread::scope(|scope| {
        scope.spawn(move || copy(&mut client, &mut to_server));
        copy(&mut from_server, &mut client);
        drop(from_server);
        let _ = client.shutdown(Shutdown::Write);
    });
    let _ = tunnel.wait();
}

/// With the concrete types, `io::copy` uses splice(2), which locks the pipe against its reader while the socket is silent.
fn copy(from: &mut dyn Read, to: &mut dyn Write) {
    // A reset ends a connection as its closing does.
    let _ = io::copy(from, to);
}
