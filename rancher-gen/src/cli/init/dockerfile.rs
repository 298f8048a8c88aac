//! Reads the ports and the volumes that a Dockerfile declares. It does not read the base image.

use std::collections::BTreeMap;

/// The usual ports of web servers, with the most likely one first.
const WEB_PORTS: [u16; 6] = [80, 8080, 3000, 8000, 5000, 4000];
/// ssh, mail, DNS, TLS, databases and debuggers. The proxy could not get a page there.
const OTHER_PORTS: [u16; 14] = [22, 25, 53, 443, 465, 587, 993, 2222, 3306, 5005, 5432, 6379, 8443, 9229];

/// A stage, with what it inherits from an earlier one.
#[derive(Clone, Default)]
pub(super) struct Stage {
    pub(super) tcp_ports: Vec<u16>,
    /// A path with an unknown variable stays as it is written.
    pub(super) volumes: Vec<String>,
    variables: BTreeMap<String, String>,
}

impl Stage {
    pub(super) fn last_of(dockerfile: &str) -> Self {
        let mut earlier_stages: BTreeMap<String, Self> = BTreeMap::new();
        // It has the arguments before the first `FROM`.
        let mut preamble = None;
        let (mut name, mut stage) = (String::new(), Self::default());
        let lines: Vec<&str> = dockerfile
            .lines()
            .map(str::trim)
            .filter(|line| !line.is_empty() && !line.starts_with('#'))
            .collect();
        let joined = lines.join("\n").replace("\\\n", " ");
        for line in joined.lines() {
            let words: Vec<&str> = line.split_whitespace().filter(|word| !word.starts_with("--")).collect();
            let Some((instruction, arguments)) = words.split_first() else { continue };
            match (instruction.to_ascii_uppercase().as_str(), arguments) {
                ("FROM", [base, rest @ ..]) => {
                    let preamble = preamble.get_or_insert_with(|| stage.clone());
                    earlier_stages.insert(name, stage);
                    stage = earlier_stages.get(&base.to_ascii_lowercase()).unwrap_or(preamble).clone();
                    name = rest.last().unwrap_or(&"").to_ascii_lowercase();
                }
                ("ENV", [variable, value]) if !variable.contains('=') => {
                    stage.variables.insert((*variable).to_owned(), expanded(value, &stage.variables));
                }
                ("ENV" | "ARG", _) => {
                    for (variable, value) in arguments.iter().filter_map(|word| word.split_once('=')) {
                        stage.variables.insert(variable.to_owned(), expanded(value, &stage.variables));
                    }
                }
                ("EXPOSE", _) => {
                    let ports = arguments.iter().map(|word| expanded(word, &stage.variables));
                    let ports = ports.filter_map(|port| port.trim_end_matches("/tcp").parse::<u16>().ok());
                    stage.tcp_ports.extend(ports.filter(|port| *port != 0));
                }
                ("VOLUME", _) => {
                    let json = arguments.join(" ");
                    let paths: Vec<&str> = serde_json::from_str(&json).unwrap_or_else(|_| arguments.to_vec());
                    stage.volumes.extend(paths.iter().map(|path| expanded(path, &stage.variables)));
                }
                _ => {}
            }
        }
        stage
    }

    /// Returns the port that most likely speaks plain HTTP.
    pub(super) fn web_port(&self) -> Option<u16> {
        let usual = WEB_PORTS.iter().find(|port| self.tcp_ports.contains(port));
        let unusual = self.tcp_ports.iter().find(|port| !OTHER_PORTS.contains(port));
        usual.or(unusual).or(self.tcp_ports.first()).copied()
    }
}

/// Replaces a known variable at the start of a word, as in `$PORT/tcp` or `${HOME}/data`.
fn expanded(word: &str, variables: &BTreeMap<String, String>) -> String {
    let word = word.trim_matches(['"', '\'']);
    let (start, rest) = word.split_at(word.find('/').unwrap_or(word.len()));
    let value = start.strip_prefix('$').and_then(|name| variables.get(name.trim_matches(['{', '}'])));
    format!("{}{rest}", value.map_or(start, String::as_str))
}

#[cfg(test)]
mod tests {
    use super::Stage;

    #[test]
    fn the_port_is_the_web_port_of_the_last_stage() {
        for (dockerfile, port) in [
            ("FROM a\nexpose 53/udp \\\n 8000/tcp 9000\n", Some(8000)),
            ("FROM a AS build\nEXPOSE 5173\nFROM b\n# EXPOSE 80\n", None),
            ("FROM --platform=x a as Base\nEXPOSE 3000\nFROM b AS c\nFROM base\n", Some(3000)),
            ("FROM a\nENV A=1 PORT=\"4000\"\nEXPOSE ${PORT}\n", Some(4000)),
            ("FROM a\nENV PORT 4001\nEXPOSE $PORT/tcp\n", Some(4001)),
            ("FROM a\nEXPOSE $PORT 0\n", None),
            ("FROM a\nEXPOSE 2222 443\nEXPOSE 2368\n", Some(2368)),
            ("FROM a\nEXPOSE 9090 8080\n", Some(8080)),
            ("FROM a\nEXPOSE 8443\n", Some(8443)),
        ] {
            assert_eq!(Stage::last_of(dockerfile).web_port(), port, "{dockerfile}");
        }
    }

    #[test]
    fn the_volumes_are_those_of_the_last_stage() {
        for (dockerfile, volumes) in [
            ("FROM a\nVOLUME /a /b\nvolume [ \"/c d\", \"/e\" ]\n", "/a,/b,/c d,/e"),
            ("FROM a AS base\nVOLUME /a\nFROM b\nVOLUME /b\nFROM base\n", "/a"),
            ("FROM a AS base\nENV D=/a\nFROM b\nENV D=/b\nFROM base\nVOLUME $D\n", "/a"),
            ("ARG D=/a\nFROM a\nARG D\nVOLUME $D \\\n # a note\n /b\n", "/a,/b"),
            ("FROM a\nENV TOP=/srv\nENV DATA ${TOP}/data\nVOLUME $DATA $OTHER/x\n", "/srv/data,$OTHER/x"),
        ] {
            assert_eq!(Stage::last_of(dockerfile).volumes.join(","), volumes, "{dockerfile}");
        }
    }
}
