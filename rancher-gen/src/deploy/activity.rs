//! Says in the user's terms what a node is doing. The installer prints its commands, for those who run it by hand.
//!
//! Only waits and the lines in these tables are progress. The rest of the output has data for programs, and internal names.

use std::fmt;

use crate::remote::WAITING;

/// The starts of commands, each with its meaning. `{}` stands for the last argument. The first row that matches applies.
const COMMANDS: &[(&str, &str)] = &[
    ("add the package repository ", "adding a package repository"),
    ("apt-get update", "reading the lists of packages"),
    ("apt-get", "installing packages"),
    ("dnf ", "installing packages"),
    ("yum ", "installing packages"),
    ("assets.sh ", "preparing the assets"),
    ("chown ", "giving a folder to its user"),
    ("copy the anonymous volume ", "copying a volume"),
    ("curl ", "downloading a file"),
    ("Docker is not installed here", "installing Docker"),
    ("docker network ", "preparing the networks of the containers"),
    ("docker pull ", "pulling {}"),
    ("docker restart ", "restarting {}"),
    ("docker rm ", "removing {}"),
    ("docker rmi ", "removing an image"),
    ("docker start ", "starting {}"),
    ("docker stop ", "stopping {}"),
    ("docker volume ", "preparing its volumes"),
    ("draining ", "leaving its load balancers"),
    ("fetch and check ", "downloading Kubernetes {}"),
    ("firewall.sh confirm", "confirming the firewall"),
    ("firewall.sh stop", "removing the firewall"),
    ("firewall.sh ", "loading the firewall"),
    ("install packages", "installing packages"),
    ("install the updates ", "installing the updates of the system"),
    ("job ", "running the job {}"),
    ("kubectl drain ", "moving the pods of {}"),
    ("lead the clients of ", "switching to the new version"),
    ("put ", "writing its files"),
    ("remove the container ", "removing {}"),
    ("remove the stand-in of ", "removing the stand-in of {}"),
    ("replace ", "replacing the old container"),
    ("start a stand-in for ", "starting the new {}"),
    ("stop the container ", "stopping a container"),
    ("stop the pods", "stopping the pods"),
    ("systemctl reboot", "rebooting"),
    ("systemctl reload rancher-gen-", "starting the new containers"),
    ("systemctl reload ", "reloading {}"),
    ("systemctl restart rancher-gen-", "restarting the services"),
    ("systemctl restart ", "restarting {}"),
    ("systemctl start rancher-gen-job@", "running {}"),
    ("systemctl start rancher-gen-", "starting the services"),
    ("systemctl start ", "starting {}"),
    ("systemctl stop rancher-gen-", "stopping the services"),
    ("systemctl stop ", "stopping {}"),
    ("systemctl ", "updating its units"),
    ("tar ", "unpacking an archive"),
];

/// The headings of an installation's phases, each with its meaning.
const PHASES: &[(&str, &str)] = &[
    ("containers", "updating its services"),
    ("files", "writing its files"),
    ("services", "updating its services"),
    ("take-over", "taking over the existing containers"),
    ("units", "updating its units"),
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

/// Returns the progress that a line of a node's output shows, or `None` if the earlier line stays true.
pub(super) fn of_node(node: &str, line: &str) -> Option<NodeLine> {
    let line = line.trim().trim_start_matches(&format!("{node}: "));
    if let Some(wait) = line.strip_prefix(WAITING) {
        let wait = wait.replace(char::is_control, " ");
        let (subject, advice) = split_advice(&wait);
        let remedy = advice.strip_prefix(". ").filter(|advice| !advice.starts_with("Ctrl-C"));
        return Some(NodeLine {
            description: of_wait(subject),
            is_wait: true,
            remedy: remedy.map(str::to_owned),
        });
    }
    if let Some((_, meaning)) = PHASES.iter().find(|(heading, _)| *heading == line) {
        return Some(NodeLine::plain(meaning));
    }
    Some(NodeLine::plain(&of_command(line)?))
}

/// Translates the wait of a node outside the steps. Other notices stay as they are.
pub(super) fn of_notice(text: &str) -> String {
    let Some((node, wait)) = text.split_once(&format!(": {WAITING}")) else { return text.to_owned() };
    let (subject, advice) = split_advice(wait);
    format!("{node}: {}{advice}", of_wait(subject))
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

fn of_wait(subject: &str) -> String {
    let Some((command, _)) = subject.strip_prefix('`').and_then(|rest| rest.split_once('`')) else {
        let words: Vec<String> = subject.split(' ').map(public_name).collect();
        return format!("{WAITING}{}", words.join(" "));
    };
    if let Some(meaning) = of_command(command) {
        return meaning;
    }
    // The user may have to look for a program that hangs. Its arguments have our own paths.
    let path = command.split(' ').next().unwrap_or_default();
    match path.rsplit('/').next() {
        Some("bash") | None => format!("{WAITING}a step of the installation"),
        Some(program) => format!("{WAITING}`{program}`"),
    }
}

fn of_command(command: &str) -> Option<String> {
    // A script can be in the installed folder, or in that of the deployment.
    let command = match command.strip_prefix("bash ") {
        Some(script) => &script[script.split(' ').next()?.rfind('/').map_or(0, |slash| slash + 1)..],
        None => command,
    };
    // The timer of a job has the job's name, but does not run it now.
    if command.starts_with("systemctl ") && command.contains(".timer") {
        return Some("updating its timers".to_owned());
    }
    let (_, meaning) = COMMANDS.iter().find(|(start, _)| command.starts_with(start))?;
    let argument = command.split(' ').rfind(|word| !word.starts_with('-')).unwrap_or_default();
    Some(meaning.replace("{}", &public_name(argument)))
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
    use super::{of_build, of_node, of_notice};

    /// Each row has a line, `=>`, and its progress if it is any.
    fn check(table: &str, translate: impl Fn(&str) -> Option<String>) {
        for row in table.lines() {
            let (line, expected) = row.split_once(" =>").unwrap();
            assert_eq!(translate(line.trim()).unwrap_or_default(), expected.trim(), "{line}");
        }
    }

    #[test]
    fn the_progress_of_a_node_has_no_internal_name() {
        check(
            "n-1: files => writing its files
            www.example.com\tvalid\t2027-03-31 =>
            result {} =>
            mv -T /a /b =>
            n-1: after install.sh --confirm =>
            firewall.sh load --way-back 120 => loading the firewall
            docker pull -q shop:1.0.0 => pulling shop:1.0.0
            docker stop rancher-gen-stand-in.web => stopping the new web
            systemctl start rancher-gen-job@migrate.service => running the job migrate
            systemctl start rancher-gen-job@backup-db.timer => updating its timers
            systemctl restart --no-block rancher-gen-run@agent.service => restarting agent
            systemctl restart etcd.service --no-block => restarting etcd.service
            waiting for `bash /run/rancher-gen-deployment.1/iptables/firewall.sh open` => loading the firewall
            waiting for `bash /etc/rancher-gen/other.sh` => waiting for a step of the installation
            waiting for `systemctl reload rancher-gen-person.service`, in which services stop => starting the new containers
            waiting for `mv -T /a /b`. Ctrl-C ends the wait => waiting for `mv`
            waiting for rancher-gen-stand-in.web: it\x07fails => waiting for the new web: it fails
            waiting for rancher-gen-static.target, which restarts => waiting for a service, which restarts",
            |line| Some(of_node("n-1", line)?.to_string()),
        );
    }

    #[test]
    fn the_command_that_ends_a_wait_stays_as_it_is() {
        let remedy = "To end it, run on n-1: systemctl stop rancher-gen-job@migrate.service";
        let line = of_node("n-1", &format!("  waiting for the job migrate. {remedy}")).unwrap();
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
