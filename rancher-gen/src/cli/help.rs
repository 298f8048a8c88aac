//! The headings of `--help`. Its first page lists the commands by task, and clap has only one heading for subcommands.

use std::fmt::Write as _;

use clap::Command;

/// The heading of the options that a refusal names when they are needed. `-h` leaves them out.
pub(super) const OVERRIDES: &str = "Options that override a refusal";

const GROUPS: [(&str, &str); 6] = [
    ("describe a cluster", "init import serve validate show tighten"),
    ("ask about it", "flows reach matrix simulate diff plan"),
    ("bring it to machines", "render trial deploy history rollback replay"),
    (
        "operate it",
        "status logs exec forward run restart reboot promote restore test-alert kubernetes uninstall",
    ),
    ("check real hosts", "audit probe rules"),
    ("look things up", "explain products schema completions help"),
];

pub(super) fn grouped(command: Command) -> Command {
    let (heading, literal) = (*command.get_styles().get_header(), *command.get_styles().get_literal());
    let mut text = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for (task, names) in GROUPS {
        let _ = writeln!(text, "\n{heading}Commands to {task}:{heading:#}");
        for name in names.split(' ') {
            let about = command.find_subcommand(name).and_then(Command::get_about);
            let about = about.map_or_else(
                || "Print the options and examples of a command".to_owned(),
                ToString::to_string,
            );
            let _ = writeln!(text, "  {literal}{name:<11}{literal:#}  {about}");
        }
    }
    let manual = concat!(env!("CARGO_PKG_REPOSITORY"), "/tree/main/docs");
    command.help_template(format!(
        "{text}\n{heading}Options:{heading:#}\n{{options}}{{after-help}}\n\nThe manual: {manual}"
    ))
}

#[test]
fn each_command_is_in_one_group() {
    let command = <super::Cli as clap::CommandFactory>::command();
    let mut known: Vec<&str> = command.get_subcommands().map(Command::get_name).chain(["help"]).collect();
    let mut listed: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| names.split(' ')).collect();
    known.sort_unstable();
    listed.sort_unstable();
    assert_eq!(listed, known);
}
