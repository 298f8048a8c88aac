//! A likely typo in a name.

use std::collections::{BTreeMap, BTreeSet};

use indexmap::IndexMap;

use crate::diagnostic::{Severity, Span};
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "near-miss-name",
    severity: Severity::Note,
    summary: "A name has a likely typo: a word differs by one letter from a word in other names.",
    reason: "A search for `load-balancer` does not find `load-blancer`, and neither does a script that builds names \
             from words. This lint compares each word with words that occur in at least two names, or in an otherwise \
             identical name. It also compares a service's name with its name in the source document (`stated`). It \
             ignores plurals, other endings, words of fewer than six letters, and words in the name of an image.",
    source: "The topology file itself.",
    bad: "\
services:
  orders-frontend: {image: web:1.4.2, placement: node, publish: [8080:8080], traffic-to: billing-frontend}
  billing-frontend: {image: web:1.4.2, placement: node, publish: [8081:8081], traffic-to: tickets-fontend}
  tickets-fontend: {image: web:1.4.2, placement: node, publish: [8082:8082], traffic-to: orders-frontend}
security-groups:
  nodes:
    inbound:
      - {port: 8080-8082/tcp, from: self, purpose: requests}
",
    good: "\
services:
  orders-frontend: {image: web:1.4.2, placement: node, publish: [8080:8080], traffic-to: billing-frontend}
  billing-frontend: {image: web:1.4.2, placement: node, publish: [8081:8081], traffic-to: tickets-frontend}
  tickets-frontend: {image: web:1.4.2, placement: node, publish: [8082:8082], traffic-to: orders-frontend}
security-groups:
  nodes:
    inbound:
      - {port: 8080-8082/tcp, from: self, purpose: requests}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// The minimum word length. Shorter words resemble too many others.
const SHORTEST: usize = 6;

/// The first name that contains a word, and the number of names that contain it.
struct Use<'a> {
    name: &'a str,
    place: Span,
    names: usize,
}

fn check(cx: &Context<'_>, findings: &mut Findings) {
    names(cx, findings);
    stated(cx, findings);
}

fn names(cx: &Context<'_>, findings: &mut Findings) {
    let mut words: IndexMap<String, Use<'_>> = IndexMap::new();
    for (name, place) in all_names(cx) {
        let mut own: Vec<String> = words_of(name).collect();
        own.sort_unstable();
        own.dedup();
        for word in own {
            words.entry(word).or_insert(Use { name, place, names: 0 }).names += 1;
        }
    }
    // Two words that differ by one letter become equal when a letter is deleted from one or both.
    let mut near: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for (at, word) in words.keys().enumerate() {
        for shorter in shortened(word) {
            near.entry(shorter).or_default().push(at);
        }
    }
    // Products have similar names on purpose, and a typo in an image would fail at the first pull.
    let images = cx.document.services.values().flat_map(|service| service.image.split(['/', ':']));
    let products: BTreeSet<String> = images.flat_map(words_of).collect();
    for (at, (word, used)) in
        words.iter().enumerate().filter(|(_, (word, used))| used.names == 1 && !products.contains(*word))
    {
        let meant = shortened(word)
            .flat_map(|shorter| near.get(&shorter).map_or(&[][..], Vec::as_slice))
            .filter_map(|other| Some((*other, words.get_index(*other)?)))
            .filter(|(other, (meant, theirs))| {
                let is_usual = theirs.names >= 2
                    || (*other < at && differs_only_in(used.name, word, theirs.name, meant));
                is_usual && is_near_miss(word, meant)
            })
            .max_by_key(|(other, (_, theirs))| (theirs.names, std::cmp::Reverse(*other)));
        let Some((_, (meant, other))) = meant else { continue };
        let help = match used.name.replacen(word, meant, 1) {
            name if name == used.name => format!("if `{meant}` is meant, write that"),
            name => format!("if `{meant}` is meant, write `{name}`"),
        };
        let usual = match other.names {
            1 => format!("`{}` has `{meant}`", other.name),
            names => format!("{names} names have `{meant}`"),
        };
        findings.push(
            LINT.finding(format!("`{word}` in `{}` may be a typo for `{meant}`", used.name), used.place)
                .also(other.place, usual)
                .why("a search for one spelling misses the other")
                .help(help),
        );
    }
}

/// Returns true if two names differ only in this word. One use of the correct word is then enough evidence.
fn differs_only_in(name: &str, word: &str, other: &str, meant: &str) -> bool {
    name.to_ascii_lowercase().replacen(word, meant, 1) == other.to_ascii_lowercase()
}

/// Compares the names in the source document (`stated`) with the names in the topology.
fn stated(cx: &Context<'_>, findings: &mut Findings) {
    let document = cx.document;
    let services = document.services.iter().map(|(name, service)| (name, &service.stated));
    let tunnels = document.tunnels.iter().map(|(name, tunnel)| (name, &tunnel.stated));
    for (name, stated) in services.chain(tunnels) {
        let Some(printed) = &stated.name else { continue };
        let own: Vec<String> = words_of(name).collect();
        let miss = words_of(printed.as_str()).find_map(|word| {
            let meant = own.iter().find(|meant| is_near_miss(&word, meant))?;
            (!own.contains(&word)).then(|| (word, meant.clone()))
        });
        let Some((word, meant)) = miss else { continue };
        findings.push(
            LINT.finding(format!("the source has `{word}`, but the topology has `{meant}`"), printed.span)
                .here("the name in the source")
                .also(name.span, "the rendered name")
                .why("a search for the rendered name finds nothing in the source")
                .help("correct the source, or rename the service if the containers really have that name"),
        );
    }
}

/// Returns all names that the document declares, without duplicates.
fn all_names<'a>(cx: &Context<'a>) -> impl Iterator<Item = (&'a str, Span)> {
    let document = cx.document;
    let mut names: IndexMap<&'a str, Span> = IndexMap::new();
    let mut add = |name: &'a crate::document::Spanned<crate::scalar::Name>| {
        names.entry(name.value.as_str()).or_insert(name.span);
    };
    add(&document.name);
    if !document.network.is_derived() {
        add(&document.network.name);
    }
    document.network.subnets.keys().for_each(&mut add);
    document.overlays.keys().for_each(&mut add);
    document.nodes.keys().for_each(&mut add);
    document.security_groups.keys().for_each(&mut add);
    document.databases.keys().for_each(&mut add);
    for (name, balancer) in &document.load_balancers {
        add(name);
        let policies = balancer.listeners.iter().filter_map(|listener| listener.proxy_protocol.as_ref());
        policies.for_each(&mut add);
    }
    document.starters.keys().for_each(&mut add);
    for (name, service) in &document.services {
        add(name);
        service.role.iter().for_each(&mut add);
    }
    for (name, tunnel) in &document.tunnels {
        add(name);
        tunnel.role.iter().for_each(&mut add);
    }
    names.into_iter()
}

/// Returns the words of a name that are long enough to compare, in lower case.
fn words_of(name: &str) -> impl Iterator<Item = String> {
    name.split(|c: char| !c.is_ascii_alphanumeric())
        .filter(|word| word.len() >= SHORTEST && word.bytes().all(|b| b.is_ascii_alphabetic()))
        .map(str::to_ascii_lowercase)
}

/// Returns the word and all its variants with one letter deleted.
fn shortened(word: &str) -> impl Iterator<Item = String> {
    let without = (0..word.len()).map(|place| format!("{}{}", &word[..place], &word[place + 1..]));
    std::iter::once(word.to_owned()).chain(without)
}

/// Returns true if `word` looks like a typo for `meant`: a letter is missing, added, changed, or swapped with the next
/// one. Plurals, other endings and words that are similar by chance do not count.
fn is_near_miss(word: &str, meant: &str) -> bool {
    let (a, b) = (word.as_bytes(), meant.as_bytes());
    let same = a.iter().zip(b).take_while(|(a, b)| a == b).count();
    let (a, b) = (&a[same..], &b[same..]);
    // A first letter is rarely wrong, and `reader`, `leader` and `header` are three words.
    if same == 0 {
        return false;
    }
    match (a, b) {
        // The last letters make plurals and other endings: `analysis` and `analyses`, `worker` and `workers`.
        ([_, rest @ ..], longer) if a.len() == b.len() + 1 => rest == longer && rest.len() >= 2,
        (shorter, [_, rest @ ..]) if a.len() + 1 == b.len() => rest == shorter && rest.len() >= 2,
        ([a1, a2, rest_a @ ..], [b1, b2, rest_b @ ..]) if a1 == b2 && a2 == b1 => rest_a == rest_b,
        ([a1, rest_a @ ..], [b1, rest_b @ ..]) => {
            rest_a == rest_b && rest_a.len() >= 2 && word.len() > SHORTEST && are_confusable(*a1, *b1)
        }
        _ => false,
    }
}

/// Returns true if two letters are easily confused: adjacent keys, or two vowels.
fn are_confusable(a: u8, b: u8) -> bool {
    const VOWELS: &[u8] = b"aeiou";
    const ROWS: [&[u8]; 3] = [b"qwertyuiop", b"asdfghjkl", b"zxcvbnm"];
    let beside = |row: &[u8]| row.windows(2).any(|pair| pair == [a, b] || pair == [b, a]);
    (VOWELS.contains(&a) && VOWELS.contains(&b)) || ROWS.iter().any(|row| beside(row))
}

#[cfg(test)]
mod tests {
    use super::{is_near_miss, shortened};
    use crate::validate::complete;

    #[test]
    fn typos_are_near_misses() {
        for (word, meant) in [
            ("blancer", "balancer"),
            ("balanncer", "balancer"),
            ("balacner", "balancer"),
            ("managenent", "management"),
            ("seperator", "separator"),
            ("servce", "service"),
            ("clinet", "client"),
            ("postgrse", "postgres"),
        ] {
            assert!(is_near_miss(word, meant), "{word} {meant}");
            let shared = shortened(word).any(|one| shortened(meant).any(|other| one == other));
            assert!(shared, "{word} {meant} would never be compared");
        }
    }

    #[test]
    fn plurals_endings_and_other_words_are_not_near_misses() {
        for (word, other) in [
            ("clients", "client"),
            ("primary", "primaries"),
            ("cached", "caches"),
            ("router", "routed"),
            ("manager", "manages"),
            ("reader", "leader"),
            ("docker", "locker"),
            ("election", "selection"),
            ("analyses", "analysis"),
            ("internal", "interval"),
            ("poller", "puller"),
            ("ingress", "egress"),
            ("server", "service"),
            ("import", "export"),
            ("client", "client"),
        ] {
            assert!(!is_near_miss(word, other) && !is_near_miss(other, word), "{word} {other}");
        }
    }

    #[test]
    fn short_words_and_words_used_once_are_not_compared() {
        let text = "\
services:
  node-a: {image: app:1.4.2, placement: node}
  node-b: {image: app:1.4.2, placement: node}
  orders-frontend: {image: app:1.4.2, placement: node}
  tickets-fontend: {image: app:1.4.2, placement: node}
";
        let report = crate::validate(&complete(text));
        assert!(report.findings.iter().all(|finding| finding.id != "near-miss-name"), "{report:#?}");
    }

    #[test]
    fn the_second_of_two_similar_names_is_reported() {
        for (first, second) in
            [("load-balancer", "load-blancer"), ("primary", "primray"), ("Primary", "primray")]
        {
            let service = |name: &str| format!("  {name}: {{image: app:1.4.2, placement: node}}\n");
            let text = complete(&format!("services:\n{}{}", service(first), service(second)));
            let report = crate::validate(&text);
            let own: Vec<_> = report.findings.iter().filter(|f| f.id == "near-miss-name").collect();
            assert_eq!(own.len(), 1, "{report:#?}");
            let [at, other] =
                [&own[0].labels[0], &own[0].labels[1]].map(|label| &text[label.span.start..label.span.end]);
            assert_eq!((at, other), (second, first));
        }
    }

    #[test]
    fn the_name_in_the_source_is_compared_with_the_service_name() {
        let text = "\
services:
  management_load-balancer:
    image: app:1.4.2
    placement: node
    stated: {name: \"management_load-blancer_{1,2,3}\"}
";
        let text = complete(text);
        let report = crate::validate(&text);
        let own: Vec<_> = report.findings.iter().filter(|f| f.id == "near-miss-name").collect();
        assert_eq!(own.len(), 1, "{report:#?}");
        let span = own[0].labels[0].span;
        assert!(text[span.start..span.end].contains("blancer"));
    }
}
