//! Says in the user's terms what a node is doing.
//!
//! A node names its work with an id, and announces its waits. The rest of its output is for a manual run of the installer.

use std::fmt;

use crate::remote::WAITING;

/// The start of the lines of `progress` in `templates/node/base/result.sh`.
const PROGRESS: &str = "progress ";

/// The words for each id. The name after the id replaces `{}`.
const ACTIVITIES: &[(&str, &str)] = &[
    ("assets", "preparing the assets of {}"),
    ("confirm-firewall", "confirming the firewall"),
    ("copy-volume", "copying a volume of {}"),
    ("download-kubernetes", "downloading Kubernetes {}"),
    ("drain", "leaving its load balancers"),
    ("engine", "installing Docker"),
    ("evict", "moving the pods of {}"),
    ("files", "writing its files"),
    ("hand-back", "starting the earlier containers again"),
    ("job", "running the job {}"),
    ("load-firewall", "loading the firewall"),
    ("packages", "installing packages"),
    ("pull", "pulling {}"),
    ("remove", "removing {}"),
    ("remove-files", "removing its files"),
    ("remove-stand-in", "removing the stand-in of {}"),
    ("replace", "replacing the old {}"),
    ("restart", "restarting {}"),
    ("services", "updating its services"),
    ("start", "starting {}"),
    ("start-stand-in", "starting the new {}"),
    ("stop", "stopping {}"),
    ("stop-pods", "stopping the pods"),
    ("stop-services", "stopping services"),
    ("switch", "switching to the new {}"),
    ("take-over", "taking over the existing containers"),
    ("units", "updating its units"),
    ("upgrade", "installing the updates of the system"),
    ("volumes", "preparing its volumes"),
];

/// The start of the names of our own units and containers.
const INTERNAL: &str = "rancher-gen-";

/// A line of progress.
pub(super) struct NodeLine {
    pub(super) description: String,
    /// True if the node has announced that this takes a while.
    pub(super) is_wait: bool,
    /// The way to end work that outlives Ctrl-C. It has a command, so its names stay as they are.
    pub(super) remedy: Option<String>,
}

impl NodeLine {
    pub(super) fn plain(description: &str) -> Self {
        Self { description: description.replace(char::is_control, " "), is_wait: false, remedy: None }
    }
}

impl fmt::Display for NodeLine {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.remedy {
            Some(remedy) => write!(formatter, "{}. {remedy}", self.description),
            None => formatter.write_str(&self.description),
        }
    }
}

/// Reads the output of one request.
#[derive(Default)]
pub(super) struct NodeOutput {
    /// The work that the node has named last.
    activity: Option<String>,
}

impl NodeOutput {
    /// Returns the progress that a line shows, or `None` if the earlier one stays true.
    pub(super) fn read(&mut self, line: &str) -> Option<NodeLine> {
        let line = line.trim().replace(char::is_control, " ");
        if let Some(wait) = line.strip_prefix(WAITING) {
            let (subject, advice) = split_advice(wait);
            let remedy = advice.strip_prefix(". ").filter(|advice| !advice.starts_with("Ctrl-C"));
            return Some(NodeLine {
                description: of_wait(subject, self.activity.as_deref()),
                is_wait: true,
                remedy: remedy.map(str::to_owned),
            });
        }
        let words = line.strip_prefix(PROGRESS)?;
        let (id, name) = words.split_once(' ').unwrap_or((words, ""));
        let (_, text) = ACTIVITIES.iter().find(|(known, _)| *known == id)?;
        Some(NodeLine::plain(self.activity.insert(text.replace("{}", &public_name(name)))))
    }
}

/// Translates the wait of a node outside the steps. Other notices stay as they are.
pub(super) fn of_notice(text: &str) -> String {
    let Some((node, wait)) = text.split_once(&format!(": {WAITING}")) else { return text.to_owned() };
    let (subject, advice) = split_advice(wait);
    format!("{node}: {}{advice}", of_wait(subject, None))
}

/// Returns the step that starts with this line of Docker's output.
pub(super) fn of_build(line: &str) -> Option<String> {
    let (position, instruction) = if let Some(classic) = line.strip_prefix("Step ") {
        classic.split_once(" : ")?
    } else {
        // BuildKit numbers its lines, and puts a time before the output of a command.
        let (_, text) = line.strip_prefix('#')?.split_once(' ')?;
        if text.starts_with("exporting ") {
            return Some("saving the image".to_owned());
        }
        text.strip_prefix('[')?.split_once("] ")?
    };
    if !position.contains('/') || instruction.starts_with("LABEL rancher-gen") {
        return None;
    }
    let words: Vec<&str> = instruction.split_whitespace().collect();
    Some(format!("building [{}] {}", position.trim(), words.join(" ")))
}

/// Splits a wait before the full stop that precedes the way to end it.
fn split_advice(wait: &str) -> (&str, &str) {
    let end = wait.rfind(". Ctrl-C ").or_else(|| wait.rfind(". To end "));
    wait.split_at(end.unwrap_or(wait.len()))
}

/// A wait for a command is part of the node's `activity`.
fn of_wait(subject: &str, activity: Option<&str>) -> String {
    let Some((command, _)) = subject.strip_prefix('`').and_then(|rest| rest.split_once('`')) else {
        let words: Vec<String> = subject.split(' ').map(public_name).collect();
        return format!("{WAITING}{}", words.join(" "));
    };
    // The user may have to look for a program that hangs. Its arguments have our own paths.
    let path = command.split(' ').next().unwrap_or_default();
    let program = path.rsplit('/').next().filter(|program| *program != "bash");
    match (activity, program) {
        (Some(activity), Some(program)) => format!("{activity}, {WAITING}`{program}`"),
        (Some(activity), None) => activity.to_owned(),
        (None, Some(program)) => format!("{WAITING}`{program}`"),
        (None, None) => format!("{WAITING}a step of the installation"),
    }
}

/// Replaces the name of one of our scripts, units or containers. Other words stay as they are.
fn public_name(word: &str) -> String {
    let (name, punctuation) = word.split_at(word.trim_end_matches([',', ':', '.']).len());
    if name == "install.sh" {
        return format!("installation{punctuation}");
    }
    let Some(name) = name.strip_prefix(INTERNAL) else { return word.to_owned() };
    match name.trim_end_matches(".service").split_once(['@', '.']) {
        Some(("stand-in", service)) => format!("the new {service}{punctuation}"),
        Some(("job", job)) => format!("the job {job}{punctuation}"),
        Some(("run", process)) => format!("{process}{punctuation}"),
        _ => format!("a service{punctuation}"),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::{ACTIVITIES, NodeOutput, of_build, of_notice};
    use crate::output::{Selection, render};
    use crate::template::Templates;

    /// Each row has a line, `=>`, and its progress if it is any.
    fn check(table: &str, mut translate: impl FnMut(&str) -> Option<String>) {
        for row in table.lines() {
            let (line, expected) = row.split_once(" =>").unwrap();
            assert_eq!(translate(line.trim()).unwrap_or_default(), expected.trim(), "{line}");
        }
    }

    #[test]
    fn the_progress_of_a_node_has_no_internal_name() {
        let mut output = NodeOutput::default();
        check(
            "waiting for `mv -T /a /b`. Ctrl-C ends the wait => waiting for `mv`
            waiting for `bash /etc/rancher-gen/other.sh` => waiting for a step of the installation
            progress files => writing its files
            n-1: files =>
            docker pull -q shop:1.0.0 =>
            progress unknown =>
            result {} =>
            progress pull shop:1.0.0 => pulling shop:1.0.0
            progress stop rancher-gen-stand-in.web => stopping the new web
            progress load-firewall => loading the firewall
            waiting for `bash /run/rancher-gen-deployment.1/iptables/firewall.sh open` => loading the firewall
            progress services => updating its services
            waiting for `systemctl reload rancher-gen-person.service`, in which services stop => updating its services, waiting for `systemctl`
            waiting for rancher-gen-stand-in.web: it\x07fails => waiting for the new web: it fails
            waiting for rancher-gen-static.target, which restarts => waiting for a service, which restarts",
            |line| Some(output.read(line)?.to_string()),
        );
    }

    #[test]
    fn the_installer_uses_the_ids_of_the_table() {
        let topology = rancher_topology::load(
            "name: a\nnodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2}}}\nservices: {web: {image: 'a:1'}}",
        );
        let tree = render(&topology.unwrap(), &Templates::embedded(), &Selection::default()).unwrap().tree;
        let script = &tree.get("nodes/a/install.sh").unwrap().contents;
        let calls = script.lines().filter(|line| !line.trim_start().starts_with('#'));
        let used: BTreeSet<(&str, bool)> = calls
            .filter_map(|line| line.split_once(" progress "))
            .map(|(_, rest)| {
                let mut words = rest.split(' ');
                (words.next().unwrap(), words.next().is_some_and(|word| word != "&&"))
            })
            .collect();
        assert_eq!(used, ACTIVITIES.iter().map(|(id, text)| (*id, text.contains("{}"))).collect());
    }

    #[test]
    fn the_command_that_ends_a_wait_stays_as_it_is() {
        let remedy = "To end it, run on n-1: systemctl stop rancher-gen-job@migrate.service";
        let line = NodeOutput::default().read(&format!("  waiting for the job migrate. {remedy}")).unwrap();
        assert_eq!(line.description, "waiting for the job migrate");
        assert_eq!(line.remedy.unwrap(), remedy);
        assert_eq!(
            of_notice("n-1: waiting for another install.sh on this host. To end it, run on n-1: kill 7"),
            "n-1: waiting for another installation on this host. To end it, run on n-1: kill 7"
        );
    }

    #[test]
    fn both_builders_show_their_steps() {
        check(
            "Step 2/9 : RUN a &&     b => building [2/9] RUN a && b
            Step 9/9 : LABEL rancher-gen.dockerfile=1 =>
            #1 [internal] load .dockerignore =>
            #7 [app 2/9] RUN make => building [app 2/9] RUN make
            #7 0.312 [1/4] Resolving packages =>
            #9 exporting layers => saving the image",
            of_build,
        );
    }
}
