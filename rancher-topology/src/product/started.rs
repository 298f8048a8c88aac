//! Finds the programs that a command starts.

/// Programs that run a script after `-c`.
const SHELLS: [&str; 5] = ["ash", "bash", "dash", "sh", "su"];

/// Wrapper programs and shell keywords that precede the actual program.
const BEFORE: [&str; 16] = [
    "!",
    "do",
    "dumb-init",
    "else",
    "env",
    "exec",
    "if",
    "ionice",
    "nice",
    "nohup",
    "numactl",
    "then",
    "tini",
    "until",
    "while",
    "{",
];

/// The programs that a command starts, each with its first argument.
///
/// Returns `None` if the command has only arguments for the image's entrypoint.
pub(super) fn started(command: &[String]) -> Option<Vec<[&str; 2]>> {
    let words: Vec<&str> = command.iter().flat_map(|word| word.split_whitespace()).collect();
    let first = program(&words)?;
    let is_script_next =
        |word: &String| word.starts_with('-') && !word.starts_with("--") && word.ends_with('c');
    let script = command.iter().position(is_script_next).and_then(|at| command.get(at + 1));
    Some(match script.filter(|_| SHELLS.contains(&first[0])) {
        Some(script) => {
            let commands = script.split(['\n', ';', '|', '&', '(', ')']);
            commands.filter_map(|one| program(&one.split_whitespace().collect::<Vec<_>>())).collect()
        }
        None => vec![first],
    })
}

/// Returns whether a command runs a shell or a shell script, which need not pass further arguments on.
pub(super) fn is_script(command: &[String]) -> bool {
    let mut names = command.iter().filter_map(|word| word.rsplit('/').next());
    names.any(|name| SHELLS.contains(&name) || name.rsplit_once('.').is_some_and(|(_, kind)| kind == "sh"))
}

/// The name of the program that these words start, without its folder, and its first argument.
fn program<'w>(mut words: &[&'w str]) -> Option<[&'w str; 2]> {
    loop {
        let (first, rest) = words.split_first()?;
        let first = first.trim_matches(['"', '\'']);
        let name = first.rsplit('/').next().unwrap_or(first);
        words = match name {
            _ if first.starts_with('-') || name.rsplit_once('.').is_some_and(|(_, kind)| kind == "conf") => {
                return None;
            }
            // The next word is a user.
            "gosu" | "su-exec" => rest.get(1..)?,
            // `wait-for-it.sh db:5432 -- server`
            _ if name.starts_with("wait-for") => &rest[rest.iter().position(|word| *word == "--")? + 1..],
            _ if name.ends_with("entrypoint.sh") || first.contains('=') => rest,
            _ if BEFORE.contains(&name) => {
                let is_option = |word: &&&str| word.starts_with('-') || word.parse::<u32>().is_ok();
                &rest[rest.iter().take_while(is_option).count()..]
            }
            _ => return Some([name, rest.first().copied().unwrap_or_default()]),
        };
    }
}

#[cfg(test)]
mod tests {
    use super::started;

    #[test]
    fn arguments_are_not_programs() {
        let programs = |command: &[&str]| {
            let command: Vec<String> = command.iter().map(ToString::to_string).collect();
            started(&command).map(|all| all.iter().map(|one| one[0]).collect::<Vec<_>>().join(" "))
        };
        for (command, expected) in [
            (&["pg_dump", "-U", "postgres"][..], "pg_dump"),
            (&["docker-entrypoint.sh", "postgres", "-c", "x=1"], "postgres"),
            (&["numactl", "--interleave=all", "mongod"], "mongod"),
            (&["gosu", "postgres", "pg_dump"], "pg_dump"),
            (&["wait-for-it.sh", "db:5432", "--", "mysqld"], "mysqld"),
            (&["su", "postgres", "-c", "postgres -D /x"], "postgres"),
            (&["sh", "-c", "sleep 9 && exec /usr/bin/postgres -c x=1"], "sleep postgres"),
            (&["bash", "-ec", "A=1 pg_dump -U postgres | gzip"], "pg_dump gzip"),
            (&["sh", "-c", "while sleep 9; do redis-cli -h redis-server ping; done"], "sleep redis-cli done"),
        ] {
            assert_eq!(programs(command).as_deref(), Some(expected), "{command:?}");
        }
        assert_eq!(programs(&["-c", "max_connections=200"]), None);
        assert_eq!(programs(&["/etc/redis.conf"]), None);
        assert_eq!(programs(&[]), None);
    }
}
