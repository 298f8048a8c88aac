//! Assertions about reachability: `internet cannot reach zookeeper`.

use std::fmt;
use std::str::FromStr;

use thiserror::Error;

use super::Refusal;
use super::port::{InvalidPort, Ports};

/// A statement that must be true: `SUBJECT can reach OBJECT [on PORT]`, or the same with `cannot`.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Assertion {
    /// The client.
    pub subject: String,
    /// `true` for `can`, `false` for `cannot`.
    pub can: bool,
    /// The server.
    pub object: String,
    /// The destination ports. `None` means any port.
    pub ports: Option<Ports>,
}

/// The error for a text that is not an assertion.
#[derive(Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum InvalidAssertion {
    /// An unexpected word, and the expected one.
    #[error("expected {1}, found `{0}`")]
    Word(String, &'static str),
    /// The assertion ends too early.
    #[error("incomplete assertion: expected {0}")]
    Short(&'static str),
    /// The port is invalid.
    #[error(transparent)]
    Port(#[from] InvalidPort),
}

impl Refusal for InvalidAssertion {
    fn instead(&self) -> Option<String> {
        match self {
            Self::Port(port) => port.instead(),
            _ => None,
        }
    }
}

impl FromStr for Assertion {
    type Err = InvalidAssertion;

    fn from_str(sentence: &str) -> Result<Self, InvalidAssertion> {
        let mut words = sentence.split_whitespace();
        let mut next = |what| words.next().ok_or(InvalidAssertion::Short(what));
        let subject = next("a client")?.to_owned();
        let can = match next("`can` or `cannot`")? {
            word if word.eq_ignore_ascii_case("can") => true,
            word if word.eq_ignore_ascii_case("cannot") => false,
            other => return Err(InvalidAssertion::Word(other.to_owned(), "`can` or `cannot`")),
        };
        match next("`reach`")?.to_ascii_lowercase().as_str() {
            "reach" => {}
            "not" if can => {
                return Err(InvalidAssertion::Word("can not".to_owned(), "`cannot` as one word"));
            }
            other => return Err(InvalidAssertion::Word(other.to_owned(), "`reach`")),
        }
        let object = next("a server")?.to_owned();
        let ports = match words.next() {
            None => None,
            Some(word) if word.eq_ignore_ascii_case("on") => {
                Some(Ports::or_protocol(words.next().ok_or(InvalidAssertion::Short("a port"))?)?)
            }
            Some(other) => return Err(InvalidAssertion::Word(other.to_owned(), "`on PORT` or the end")),
        };
        match words.next() {
            None => Ok(Self { subject, can, object, ports }),
            Some(other) => Err(InvalidAssertion::Word(other.to_owned(), "the end of the assertion")),
        }
    }
}

impl fmt::Display for Assertion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let can = if self.can { "can" } else { "cannot" };
        write!(f, "{} {can} reach {}", self.subject, self.object)?;
        self.ports.iter().try_for_each(|ports| write!(f, " on {ports}"))
    }
}

super::one_word!(
    Assertion,
    "string",
    "^\\s*\\S+\\s+(can|cannot)\\s+reach\\s+\\S+(\\s+on\\s+([0-9]+(-[0-9]+)?(/(tcp|udp))?|ipip|gre|esp|ah|ospf|vrrp|sctp|[1-9][0-9]{0,2}/ip))?\\s*$",
    "an assertion: `CLIENT can reach SERVER on PORT`, or the same with `cannot`; `on PORT` is optional"
);

#[cfg(test)]
mod tests {
    use super::Assertion;

    #[test]
    fn an_assertion_round_trips() {
        for sentence in [
            "internet cannot reach zookeeper",
            "cattle can reach zookeeper on 2181/tcp",
            "10.0.0.0/24 can reach web@node-1 on 80-81/tcp",
        ] {
            assert_eq!(sentence.parse::<Assertion>().unwrap().to_string(), sentence);
        }
        assert_eq!(
            "a can reach b on 53".parse::<Assertion>().unwrap().to_string(),
            "a can reach b on 53/tcp"
        );
    }

    #[test]
    fn errors_name_the_expected_word() {
        for (sentence, message) in [
            ("a", "incomplete assertion: expected `can` or `cannot`"),
            ("a may reach b", "expected `can` or `cannot`, found `may`"),
            ("a can not reach b", "expected `cannot` as one word, found `can not`"),
            ("a can see b", "expected `reach`, found `see`"),
            ("a can reach", "incomplete assertion: expected a server"),
            ("a can reach b at 80", "expected `on PORT` or the end, found `at`"),
            ("a can reach b on", "incomplete assertion: expected a port"),
            ("a can reach b on 0", "`0` is not a port: ports are 1 to 65535"),
            ("a can reach b on 80 today", "expected the end of the assertion, found `today`"),
        ] {
            assert_eq!(sentence.parse::<Assertion>().unwrap_err().to_string(), message, "{sentence}");
        }
    }
}
