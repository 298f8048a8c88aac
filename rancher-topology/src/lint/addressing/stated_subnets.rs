//! Subnets that the topology's source document counts but does not list.

use crate::diagnostic::{MOST_PLACES, Severity, Span};
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "stated-subnets",
    severity: Severity::Note,
    summary: "The number of subnets differs from the source document, or some subnets are assumed.",
    reason: "The range of an assumed subnet may be in use elsewhere by now, and no rule covers a missing subnet. Rules \
             written for one subnet of the source document do not cover the other subnets either.",
    source: "The topology file itself, `stated-subnets` and `assumed`.",
    bad: "\
network:
  name: lab
  cidr: 10.0.0.0/16
  stated-subnets: 4
  subnets:
    a: {cidr: 10.0.1.0/24, zone: a}
    b: {cidr: 10.0.2.0/24, zone: b}
    c: {cidr: 10.0.3.0/24, zone: c, assumed: The page gives two}
",
    good: "\
network:
  name: lab
  cidr: 10.0.0.0/16
  stated-subnets: 3
  subnets:
    a: {cidr: 10.0.1.0/24, zone: a}
    b: {cidr: 10.0.2.0/24, zone: b}
    c: {cidr: 10.0.3.0/24, zone: c}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let declared = &cx.document.network;
    let there = declared.subnets.len();
    let assumed: Vec<Span> =
        declared.subnets.values().filter_map(|subnet| subnet.assumed.as_ref().map(|why| why.span)).collect();
    let stated = declared.stated_subnets.as_ref();
    let differs = stated.is_some_and(|count| count.value != there);
    let Some(place) = stated.map(|count| count.span).or(assumed.first().copied()) else { return };
    let number = |count: usize| if count == 1 { "one".to_owned() } else { count.to_string() };
    let subnets =
        |count: usize| if count == 1 { "one subnet".to_owned() } else { format!("{count} subnets") };
    let were = if assumed.len() == 1 { "was" } else { "were" };
    let message = match (stated, differs, assumed.len()) {
        (_, false, 0) => return,
        (Some(count), true, 0) => {
            let are = if there == 1 { "is" } else { "are" };
            format!("the source mentions {}, but there {are} {}", subnets(count.value), number(there))
        }
        (Some(count), true, _) => format!(
            "the source mentions {}, but the topology has {}; {} {were} assumed",
            subnets(count.value),
            number(there),
            number(assumed.len())
        ),
        (Some(count), false, _) => {
            format!("the source mentions {}; {} {were} assumed", subnets(count.value), number(assumed.len()))
        }
        (None, ..) => format!("{} {were} assumed", subnets(assumed.len())),
    };
    let others = assumed.iter().filter(|span| **span != place).take(MOST_PLACES);
    let finding = others.fold(LINT.finding(message, place), |finding, span| finding.also(*span, "assumed"));
    findings.push(
        finding
            .why("an assumed subnet may be in use elsewhere, and no rule covers a missing subnet")
            .help("look up the network's actual subnets, and remove `assumed` from each confirmed one"),
    );
}

#[cfg(test)]
mod tests {
    use crate::validate;
    use crate::validate::complete;

    fn messages(stated: &str, first: &str) -> Vec<String> {
        let text = complete(&format!(
            "network:\n  name: lab\n  cidr: 10.0.0.0/16\n{stated}  subnets:\n    a: {{cidr: 10.0.1.0/24, zone: a{first}}}\n    \
             b: {{cidr: 10.0.2.0/24, zone: b}}\n    c: {{cidr: 10.0.3.0/24, zone: c}}\n"
        ));
        validate(&text).findings.into_iter().map(|finding| finding.message).collect()
    }

    #[test]
    fn each_combination_is_reported_once() {
        let (three, two, assumed) = ("  stated-subnets: 3\n", "  stated-subnets: 2\n", ", assumed: A guess");
        assert_eq!(messages("", ""), [""; 0]);
        assert_eq!(messages(three, ""), [""; 0]);
        assert_eq!(messages(two, ""), ["the source mentions 2 subnets, but there are 3"]);
        assert_eq!(messages("", assumed), ["one subnet was assumed"]);
        assert_eq!(messages(three, assumed), ["the source mentions 3 subnets; one was assumed"]);
        let both = "the source mentions 2 subnets, but the topology has 3; one was assumed";
        assert_eq!(messages(two, assumed), [both]);
    }
}
