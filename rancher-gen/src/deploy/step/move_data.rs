//! Copies the folders of services to their new nodes, before the installation of either node.
//!
//! The old node owns a folder until `GiveUpFolder` has ended there. Up to then, a failure leaves the service where it was,
//! and the next deployment copies again.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{SystemTime, UNIX_EPOCH};

use rancher_topology::Topology;
use rancher_topology::change::Folder;
use rancher_topology::topology::NodeId;

use super::{Errors, StepContext, StepEffect};
use crate::deploy::report::Task;
use crate::remote::protocol::moves::{
    AcceptCopy, Checksum, GiveUpFolder, MeasureFolder, MeasureRoom, ResumeServices, ResumedServices,
    VerifiedCopy,
};
use crate::remote::{Host, locked, on_all};

const ACTION: &str = "move-data";

/// The KiB that a file system keeps free after a copy, for the records of the node and the first writes.
const RESERVE: u64 = 1_024;

/// A folder that follows its service to another node.
#[derive(Debug, Clone)]
pub(in crate::deploy) struct DataMove {
    pub(in crate::deploy) folder: Folder,
    pub(in crate::deploy) from: Host,
    pub(in crate::deploy) to: NodeId,
    /// The services and jobs that use the folder on the old node afterwards. They stop for the copy too.
    pub(in crate::deploy) remaining_users: Vec<String>,
}

/// The moves of one step.
pub(super) struct MoveData {
    moves: Vec<DataMove>,
    /// A task for each node of the step that sends or receives a folder.
    tasks: Vec<Task>,
}

impl DataMove {
    /// Services that share a folder, or a part of it, share its copy.
    pub(in crate::deploy) fn has_same_copy(&self, other: &Self) -> bool {
        self.includes(other) || other.includes(self)
    }

    fn includes(&self, part: &Self) -> bool {
        self.from.address == part.from.address
            && self.to == part.to
            && Path::new(&part.folder.path).starts_with(&self.folder.path)
    }

    /// A later copy gets a greater id, because `time` comes first.
    fn verified(&self, time: u128) -> VerifiedCopy {
        let id = format!("{time:020}-{}", self.from.address);
        VerifiedCopy { service: self.folder.service.clone(), folder: self.folder.path.clone(), id }
    }
}

impl MoveData {
    pub(super) fn new(topology: &Topology, moves: Vec<DataMove>, hosts: &[&Host]) -> Self {
        let mut tasks = Vec::new();
        for host in hosts {
            let mut sentences = Vec::new();
            for DataMove { folder, from, to, remaining_users } in distinct_copies(&Vec::from_iter(&moves)) {
                if topology[*to].machine_address == host.address {
                    sentences.push(format!("copies {} from {}", folder.path, from.name));
                } else if from.address == host.address {
                    sentences.push(format!("copies {} to {}", folder.path, topology[*to].name));
                    if !remaining_users.is_empty() {
                        sentences.push(format!("stops {} for that", remaining_users.join(", ")));
                    }
                }
            }
            sentences.dedup();
            if !sentences.is_empty() {
                tasks.push(Task::new(&host.name, ACTION, sentences.join("; ")));
            }
        }
        Self { moves, tasks }
    }

    pub(super) fn task_of(&self, node: &str) -> Option<Task> {
        self.tasks.iter().find(|task| task.node == node).cloned()
    }

    pub(super) fn effects(&self) -> Vec<StepEffect<'_>> {
        self.moves.iter().map(StepEffect::MovesData).collect()
    }

    pub(super) fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        let nodes: Vec<&str> = self.tasks.iter().map(|task| task.node.as_str()).collect();
        let Some(owner) = nodes.first() else { return Ok(()) };
        let moves: Vec<&DataMove> = self.moves.iter().collect();
        context.progress.task(number, ACTION, &nodes, || {
            // The data can have grown since the first step.
            check_room(context, &moves)?;
            hand_over(context, owner, &moves).map_err(|errors| [errors, resume(context, &moves)].concat())
        })
    }
}

/// Names a folder or a volume in a sentence.
pub(in crate::deploy) fn place(path: &str) -> String {
    if path.starts_with('/') || path == Folder::ANONYMOUS {
        path.to_owned()
    } else {
        format!("the volume {path}")
    }
}

/// Checks that the folders can be sent and received, and that they fit together. It changes nothing.
pub(in crate::deploy) fn check_room(context: &StepContext<'_>, moves: &[&DataMove]) -> Result<(), Errors> {
    /// The KiB on one file system of one node.
    struct Demand {
        needed: u64,
        free: u64,
        places: Vec<String>,
    }
    let mut demands = BTreeMap::new();
    for data_move in distinct_copies(moves) {
        let to = context.host(data_move.to);
        let path = &data_move.folder.path;
        let size = context.ask(&data_move.from, &MeasureFolder { folder: path.clone() })?.kibibytes;
        let room = context.ask(to, &MeasureRoom { folder: path.clone() })?.room;
        let (Some(size), Some(room)) = (size, room) else {
            return Err(vec![format!("install.sh cannot measure {}", place(path))]);
        };
        let nothing_yet = Demand { needed: RESERVE, free: room.kibibytes, places: Vec::new() };
        let demand = demands.entry((&to.name, room.file_system)).or_insert(nothing_yet);
        demand.needed += size;
        demand.places.push(place(path));
    }

    let mut errors = Errors::new();
    for ((node, file_system), Demand { needed, free, places }) in demands {
        if needed > free {
            errors.push(format!(
                "{node} has no room for {}: it needs {} MiB in {file_system}, and {} MiB are free.\n\
                 No service was stopped for the copy. Make room on {node}",
                places.join(" and "),
                needed.div_ceil(1_024),
                free / 1_024
            ));
        }
    }
    if errors.is_empty() { Ok(()) } else { Err(errors) }
}

/// A service gives up none of its folders before all have arrived, and are recorded on the new node.
fn hand_over(context: &StepContext<'_>, owner: &str, moves: &[&DataMove]) -> Result<(), Errors> {
    for data_move in distinct_copies(moves) {
        copy_and_compare(context, owner, data_move).map_err(|reason| vec![reason])?;
    }
    let time = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_micros();
    for data_move in moves {
        context.ask(context.host(data_move.to), &AcceptCopy(data_move.verified(time)))?;
    }
    for data_move in moves {
        context.ask(&data_move.from, &GiveUpFolder(data_move.verified(time)))?;
        record_as_moved(context, data_move);
    }
    Ok(())
}

fn copy_and_compare(context: &StepContext<'_>, owner: &str, data_move: &DataMove) -> Result<(), String> {
    let from = &data_move.from;
    let to = context.host(data_move.to);
    let path = &data_move.folder.path;
    context.progress.detail(owner, &format!("copying {path} from {} to {}", from.name, to.name));
    let either_node = format!("{} or {}", from.name, to.name);
    let remarks = context.nodes.copy(from, to, path).map_err(|problem| problem.of(&either_node))?;
    context.progress.show_notes(to, remarks.notes);

    context.progress.detail(owner, &format!("comparing {path} on {} and {}", from.name, to.name));
    let request = Checksum { folder: path.clone() };
    let mut checksums = Vec::new();
    for answer in on_all(&[from, to], |host| {
        context.nodes.ask(host, &request).map_err(|problem| problem.of(&host.name))
    }) {
        checksums.push(answer?.checksum);
    }
    match &checksums[..] {
        [Some(original), Some(copy)] if original == copy => Ok(()),
        _ => Err(format!(
            "the copy of {path} on {} differs from its original. Check that no other program writes there",
            to.name
        )),
    }
}

/// After a failure, starts the services again on their old nodes. Returns for each folder which node owns it.
fn resume(context: &StepContext<'_>, moves: &[&DataMove]) -> Errors {
    let mut answers = BTreeMap::new();
    let mut states = Errors::new();
    for data_move in moves {
        let from = &data_move.from;
        let answer = answers.entry(&from.name).or_insert_with(|| context.ask(from, &ResumeServices).ok());
        states.push(state_after_failure(context, data_move, answer.as_ref()));
    }
    // A service can have several folders.
    states.dedup();
    states
}

/// `resumed` is `None` if the old node did not answer.
fn state_after_failure(
    context: &StepContext<'_>,
    data_move: &DataMove,
    resumed: Option<&ResumedServices>,
) -> String {
    let Folder { service, path, .. } = &data_move.folder;
    let from = &data_move.from.name;
    // The old node can have given up the folder although its answer was lost.
    let has_dropped_claim = resumed.is_some_and(|resumed| {
        !resumed.data.iter().any(|claim| claim.service == *service && claim.path == *path)
    });
    if has_dropped_claim || context.has_moved_away(&data_move.from, service) {
        record_as_moved(context, data_move);
        let to = &context.host(data_move.to).name;
        return format!("{service} has begun to move to {to}, and stays stopped until the move is finished");
    }
    match resumed {
        Some(resumed) if resumed.has_started_any => {
            format!("{path} could not be copied. It is unchanged on {from}, and its users were started again")
        }
        Some(_) => format!("{path} could not be copied. It is unchanged on {from}"),
        None => format!(
            "The move of {path} is not finished. No data is lost, but {service} may be stopped on {from}"
        ),
    }
}

fn record_as_moved(context: &StepContext<'_>, DataMove { folder, from, .. }: &DataMove) {
    locked(&context.results).moved_away.entry(from.name.clone()).or_default().insert(folder.service.clone());
}

/// Returns one move for each copy. A subfolder arrives with the folder around it.
fn distinct_copies<'m>(moves: &[&'m DataMove]) -> Vec<&'m DataMove> {
    let mut distinct: Vec<&DataMove> = Vec::new();
    for data_move in moves {
        if !distinct.iter().any(|known| known.includes(data_move)) {
            distinct.retain(|known| !data_move.includes(known));
            distinct.push(data_move);
        }
    }
    distinct
}
