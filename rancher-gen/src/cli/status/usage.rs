//! `status --usage`: the figures that `templates/usage/measure.sh` prints on each node.

use std::collections::BTreeMap;

use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::product::stored_data;
use rancher_topology::topology::NodeId;
use schemars::JsonSchema;
use serde::Serialize;

use crate::cli::instances::environment_check;
use crate::deploy::{Cluster, Status};
use crate::remote::{Host, Script, on_all, quoted};
use crate::table::{size_in_words, table};
use crate::template::built_in_file;

/// The use of one node.
#[derive(Debug, Default, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(super) struct NodeUsage {
    /// The name of the node.
    node: String,
    /// The number of processors.
    cores: u32,
    /// The load averages of the last 1, 5 and 15 minutes.
    load: [f64; 3],
    /// All its memory.
    memory_bytes: u64,
    /// The memory that programs can still get without swapping.
    available_memory_bytes: u64,
    /// The local file systems.
    disks: Vec<DiskUsage>,
    /// The host processes of the topology and all containers, by name.
    services: Vec<ServiceUsage>,
}

/// The use of one file system.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
struct DiskUsage {
    /// The mount point.
    path: String,
    /// The size, with the blocks that are reserved for root.
    bytes: u64,
    /// The used space.
    used_bytes: u64,
    /// The space that a user other than root can still fill.
    free_bytes: u64,
}

/// The use of one container or host process. A figure that the node cannot measure is null.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
struct ServiceUsage {
    /// The name of the container or the host process.
    name: String,
    /// The processor time during one second. 100 is one whole core.
    cpu_percent: Option<f64>,
    /// The memory without the inactive page cache.
    memory_bytes: Option<u64>,
    /// The limit of its memory, if it has one.
    memory_limit_bytes: Option<u64>,
    /// The restarts by Docker or systemd since the last deliberate start.
    restarts: Option<u64>,
    /// Its processes that the kernel has killed for lack of memory, as far back as the kernel's log goes.
    memory_kills: Option<u64>,
    /// The volumes and folders that it writes to.
    volumes: Vec<VolumeUsage>,
}

/// The size of a volume or a folder.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
struct VolumeUsage {
    /// The name of the volume, or the path of the folder.
    source: String,
    /// The space that its files take.
    bytes: u64,
    /// False if it has too many files to count in time. It is then larger than `bytes`.
    is_complete: bool,
}

/// Measures the installed nodes. A node that cannot be measured becomes a problem of the status.
pub(super) fn measure(cluster: &Cluster<'_>, topology: &Topology, status: &mut Status) -> Vec<NodeUsage> {
    let Some(connection) = cluster.connection() else { return Vec::new() };
    let answers = on_all(&status.installed_nodes, |node| {
        let host = Host::of(topology, *node);
        let script = format!("{}\n{}", environment_check(&host), script(topology, *node));
        (connection.run(&host, &Script::new(script)), host.name)
    });
    let mut nodes = Vec::new();
    for (answer, name) in answers {
        let usage =
            answer.and_then(|output| parse(&name, &output.stdout, &mut status.warnings).ok_or(output.stderr));
        match usage {
            Ok(usage) => nodes.push(usage),
            Err(reason) => status.problems.push(format!("{name} cannot be measured: {}", reason.trim_end())),
        }
    }
    nodes
}

fn script(topology: &Topology, node: NodeId) -> String {
    let (mut processes, mut folders) = (Vec::new(), Vec::new());
    for (instance, process) in topology.processes_on(node) {
        let id = topology[instance].service;
        let name = &topology[id].name;
        if !topology[id].is_job() {
            processes.push(quoted(&format!("{name} {}", process.unit)));
            let paths = stored_data(topology, id).into_iter().chain(process.data.iter().map(String::as_str));
            folders.extend(paths.unique().map(|path| quoted(&format!("{name} {path}"))));
        }
    }
    format!(
        "HAS_DOCKER={} PROCESSES=({}) FOLDERS=({})\n{}",
        if topology.containers_on(node).next().is_some() { "yes" } else { "" },
        processes.join(" "),
        folders.join(" "),
        built_in_file("usage/measure.sh")
    )
}

/// Returns `None` if the script has not measured even the node.
fn parse(node: &str, printed: &str, warnings: &mut Vec<String>) -> Option<NodeUsage> {
    let kibibytes = |word: &str| word.parse::<u64>().unwrap_or(0).saturating_mul(1024);
    let mut usage = NodeUsage { node: node.to_owned(), ..NodeUsage::default() };
    let (mut folders, mut sizes) = (BTreeMap::new(), BTreeMap::new());
    for line in printed.lines() {
        match line.split('\t').collect::<Vec<_>>()[..] {
            ["node", cores, one, five, fifteen, memory, available] => {
                usage.cores = cores.parse().ok()?;
                usage.load = [one.parse().ok()?, five.parse().ok()?, fifteen.parse().ok()?];
                (usage.memory_bytes, usage.available_memory_bytes) =
                    (kibibytes(memory), kibibytes(available));
            }
            ["disk", size, used, free, path] => usage.disks.push(DiskUsage {
                path: path.to_owned(),
                bytes: kibibytes(size),
                used_bytes: kibibytes(used),
                free_bytes: kibibytes(free),
            }),
            ["service", name, cpu, memory, limit, restarts, kills] => usage.services.push(ServiceUsage {
                name: name.to_owned(),
                cpu_percent: cpu.trim_end_matches('%').parse().ok(),
                memory_bytes: bytes_of(memory),
                memory_limit_bytes: limit.parse().ok().filter(|limit| *limit > 0),
                restarts: restarts.parse().ok(),
                memory_kills: kills.parse().ok(),
                volumes: Vec::new(),
            }),
            ["folder", name, source, path] => {
                folders.entry(name).or_insert_with(BTreeMap::new).insert(source, path);
            }
            ["size", size, extent, path] => _ = sizes.insert(path, (kibibytes(size), extent == "whole")),
            ["warning", text] => warnings.push(format!("{node}: {text}")),
            _ => {}
        }
    }
    usage.services.sort_by(|one, other| one.name.cmp(&other.name));
    for service in &mut usage.services {
        for (source, path) in folders.remove(service.name.as_str()).unwrap_or_default() {
            if let Some(&(bytes, is_complete)) = sizes.get(path) {
                service.volumes.push(VolumeUsage { source: source.to_owned(), bytes, is_complete });
            }
        }
    }
    (usage.cores > 0).then_some(usage)
}

/// Reads a size of `docker stats`, such as `12.5MiB`. Docker prints 0 where the kernel does not count memory.
fn bytes_of(word: &str) -> Option<u64> {
    let (number, unit) = word.split_at(word.find(char::is_alphabetic)?);
    let power = ["B", "KiB", "MiB", "GiB", "TiB"].iter().position(|known| *known == unit)?;
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits: u64 = format!("{whole}{fraction}").parse().ok()?;
    let bytes =
        digits.checked_mul(1 << (10 * power))? / 10_u64.checked_pow(fraction.len().try_into().ok()?)?;
    (bytes > 0).then_some(bytes)
}

pub(super) fn tables(nodes: &[NodeUsage]) -> String {
    let (mut node_rows, mut disk_rows, mut service_rows) = (Vec::new(), Vec::new(), Vec::new());
    for node in nodes {
        node_rows.push([
            node.node.clone(),
            node.cores.to_string(),
            node.load.map(|load| format!("{load:.2}")).join(" "),
            share(node.memory_bytes.saturating_sub(node.available_memory_bytes), node.memory_bytes),
        ]);
        for disk in &node.disks {
            // Like `df`, this leaves out the blocks that only root can fill.
            let used = share(disk.used_bytes, disk.used_bytes.saturating_add(disk.free_bytes));
            disk_rows.push([node.node.clone(), disk.path.clone(), used]);
        }
        service_rows.extend(node.services.iter().map(|service| service_row(&node.node, service)));
    }
    table(["NODE", "CORES", "LOAD (1, 5, 15 MIN)", "MEMORY"], &node_rows)
        + &table(["NODE", "DISK", "USED"], &disk_rows)
        + &table(["SERVICE", "NODE", "CPU", "MEMORY", "RESTARTS", "OOM KILLS", "VOLUMES"], &service_rows)
}

fn service_row(node: &str, service: &ServiceUsage) -> [String; 7] {
    let memory = service.memory_bytes.map(|used| match service.memory_limit_bytes {
        Some(limit) => share(used, limit),
        None => size_in_words(used),
    });
    let mut volumes = service.volumes.iter().map(|volume| {
        let extent = if volume.is_complete { "" } else { "over " };
        format!("{} {extent}{}", volume.source, size_in_words(volume.bytes))
    });
    let or_dash = |cell: Option<String>| cell.unwrap_or_else(|| "-".to_owned());
    [
        service.name.clone(),
        node.to_owned(),
        or_dash(service.cpu_percent.map(|percent| format!("{percent:.0}%"))),
        or_dash(memory),
        or_dash(service.restarts.map(|count| count.to_string())),
        or_dash(service.memory_kills.map(|count| count.to_string())),
        volumes.join(", "),
    ]
}

fn share(used: u64, total: u64) -> String {
    let percent = used.saturating_mul(100).div_ceil(total.max(1));
    format!("{} of {} ({percent}%)", size_in_words(used), size_in_words(total))
}

#[test]
fn the_figures_of_a_node_become_tables() {
    let printed = "size 2000000 partial /var/lib/docker/volumes/rows/_data
service web 0.00% 0B 0 0 0
node 2 3.50 1.25 0.80 4000000 1000000
service db 187.42% 1.5GiB 2147483648 3 2
service agent - - 0 - -
folder db rows /var/lib/docker/volumes/rows/_data
folder db /run/docker.sock /run/docker.sock
folder db /srv/dumps /srv/dumps
size 40 whole /srv/dumps
disk 42000000 30000000 10000000 /
warning slow"
        .replace(' ', "\t");
    let mut warnings = Vec::new();
    let usage = parse("n-1", &printed, &mut warnings).unwrap();
    assert_eq!(
        tables(&[usage]),
        "\
NODE  CORES  LOAD (1, 5, 15 MIN)  MEMORY
n-1   2      3.50 1.25 0.80       2929 MiB of 3906 MiB (75%)

NODE  DISK  USED
n-1   /     28 GiB of 38 GiB (75%)

SERVICE  NODE  CPU   MEMORY                      RESTARTS  OOM KILLS  VOLUMES
agent    n-1   -     -                           -         -
db       n-1   187%  1536 MiB of 2048 MiB (75%)  3         2          /srv/dumps 40 KiB, rows over 1953 MiB
web      n-1   0%    -                           0         0

"
    );
    assert_eq!(warnings, ["n-1: slow"]);
    assert!(parse("n-1", "", &mut warnings).is_none());
}
