//! Checks the conditions of listener rules. Source: User Guide for Application Load Balancers, "Rule condition types".

use crate::diagnostic::{Diagnostic, Span};
use crate::document::{ListenerRule, Maintenance, Spanned};
use crate::scalar::Text;
use crate::topology::aws_rules::{MOST_VALUES_OF_A_CONDITION, MOST_VALUES_OF_A_RULE};

/// The quota of rules. It also bounds the comparison of each rule with the earlier ones.
const MOST_RULES: usize = 100;

/// "Quotas for your Application Load Balancers": Condition Wildcards per Rule.
const MOST_WILDCARDS: usize = 6;

/// HAProxy takes the same patterns as AWS, without the quotas.
pub(super) fn refuse(rules: &[Spanned<ListenerRule>], is_on_aws: bool, diagnostics: &mut Vec<Diagnostic>) {
    let is_host =
        |host: &str| if is_on_aws { is_host(host) } else { !host.is_empty() && consists_of(host, "-.*?") };
    let error = |message: &str, span: Span| {
        if is_on_aws {
            Diagnostic::error("aws-listener-rule", message, span)
        } else {
            Diagnostic::error("wrong-value", message, span)
        }
    };
    for (position, rule) in rules.iter().enumerate().take(if is_on_aws { MOST_RULES } else { usize::MAX }) {
        for host in rule.host.iter().filter(|host| !is_host(host.as_str().trim())) {
            diagnostics.push(error(&format!("`{}` is not a host pattern", host.value), host.span).help("write a name of up to 128 characters without scheme or port: `api.example.com`, `\"*.example.com\"`"));
        }
        for path in rule.path.iter().filter(|path| !is_path(path.as_str().trim())) {
            diagnostics.push(error(&format!("`{}` is not a path pattern", path.value), path.span).help(
                "start with `/` or `*`, and use up to 128 letters, digits and `_-.$/~\"'@:+&*?`: `/api/*`",
            ));
        }
        if is_on_aws {
            refuse_keys_of_haproxy(rule, diagnostics);
        }
        let patterns = rule.host.iter().chain(&rule.path);
        let wildcards: usize = patterns.clone().map(|own| own.as_str().matches(['*', '?']).count()).sum();
        // The addresses of `clients` need at least one value in each rule.
        let values = patterns.count() + rule.clients.len().min(1);
        let hides = |earlier: &&Spanned<ListenerRule>| {
            !is_empty(earlier)
                && covers(&earlier.host, &rule.host, str::to_ascii_lowercase)
                && covers(&earlier.path, &rule.path, str::to_owned)
        };
        if is_empty(rule) {
            diagnostics.push(
                error("this rule has no condition", rule.span)
                    .help("write `host` or `path`; the listener's own `forward` gets all other requests"),
            );
        } else if is_on_aws && (values > MOST_VALUES_OF_A_RULE || wildcards > MOST_WILDCARDS) {
            diagnostics.push(
                error("this rule has more than five patterns or more than six wildcards", rule.span)
                    .help("split it into several rules. `clients` takes one pattern"),
            );
        } else if is_on_aws && rule.host.len().max(rule.path.len()) > MOST_VALUES_OF_A_CONDITION {
            diagnostics.push(
                error("this rule has more than three hosts or more than three paths", rule.span)
                    .help("split it into several rules"),
            );
        } else if let Some(earlier) = rules[..position].iter().take(MOST_RULES).find(hides) {
            // The rule for a `domain` has the location of that name, and comes after all written rules.
            let (message, help) = if rule.host.first().is_some_and(|host| host.span == rule.span) {
                ("this domain gets no request", "remove that rule, or narrow its `host` or `path`")
            } else {
                ("this rule never applies", "put the narrower rule first")
            };
            diagnostics.push(
                error(message, rule.span)
                    .also(earlier.span, "this rule gets all its requests first")
                    .help(help),
            );
        }
    }
}

/// Refuses the keys for which a rule of an Application Load Balancer has no action.
fn refuse_keys_of_haproxy(rule: &ListenerRule, diagnostics: &mut Vec<Diagnostic>) {
    let own_page = rule.maintenance.as_ref().filter(|written| matches!(written.value, Maintenance::Page(_)));
    let keys = [
        (
            "`basic-auth`",
            rule.basic_auth.keys().next().map(|user| user.span),
            "knows only logins through OpenID Connect",
            "limit the site with `clients`, or check the password in the application",
        ),
        (
            "`deny-paths`",
            rule.deny_paths.first().map(|path| path.span),
            "does not match the other spellings of a path",
            "let the application refuse the path, or serve it on another port",
        ),
        (
            "a file in `maintenance`",
            own_page.map(|written| written.span),
            "can send only 1,024 characters of its own",
            "write `maintenance: true`, for the built-in page",
        ),
        (
            "`maintenance-clients`",
            rule.maintenance_clients.first().map(|name| name.span),
            "gets one rule for the maintenance of a site",
            "write `clients` in place of `maintenance`. Other visitors then get the status 403",
        ),
        (
            "`strip-path`",
            rule.strip_path.as_ref().filter(|written| written.value).map(|written| written.span),
            "gets no rule that rewrites a path",
            "let the application serve the whole path",
        ),
        (
            "HTTP/2 to a target",
            rule.http2.as_ref().filter(|written| written.value).map(|written| written.span),
            "gets only target groups for HTTP/1.1",
            "put the server behind a load balancer with `kind: network`",
        ),
        (
            "`error-page`",
            rule.error_page.as_ref().map(|written| written.span),
            "always sends its own error pages",
            "remove the key",
        ),
        (
            "`response-headers`",
            rule.response_headers.keys().next().map(|name| name.span),
            "cannot set headers for the responses of one rule",
            "let the application send these headers",
        ),
        (
            "`compress`",
            rule.compress.as_ref().filter(|written| written.value).map(|written| written.span),
            "does not compress responses",
            "let the application compress them",
        ),
        (
            "`access-log`",
            rule.access_log.as_ref().map(|written| written.span),
            "logs only into a bucket, and for all rules together",
            "remove the key, and set `access_logs` in an override of the rendered Terraform",
        ),
    ];
    for (key, span, reason, help) in keys {
        let Some(span) = span else { continue };
        diagnostics.push(
            Diagnostic::error("aws-listener-rule", format!("{key} does not work on AWS"), span)
                .why(format!("an Application Load Balancer {reason}"))
                .help(help),
        );
    }
}

fn is_empty(rule: &ListenerRule) -> bool {
    rule.host.is_empty() && rule.path.is_empty()
}

fn consists_of(pattern: &str, others: &str) -> bool {
    pattern.len() <= 128 && pattern.chars().all(|c| c.is_ascii_alphanumeric() || others.contains(c))
}

fn is_host(pattern: &str) -> bool {
    let is_ending =
        |end: &str| !end.is_empty() && end.chars().all(|c| c.is_ascii_alphabetic() || "*?".contains(c));
    consists_of(pattern, "-.*?") && pattern.rsplit_once('.').is_some_and(|(_, end)| is_ending(end))
}

fn is_path(pattern: &str) -> bool {
    consists_of(pattern, "_-.$/~\"'@:+&*?") && pattern.starts_with(['/', '*'])
}

/// Returns true if `wide` certainly matches everything that `narrow` matches. An empty list matches everything.
fn covers(wide: &[Spanned<Text>], narrow: &[Spanned<Text>], normal: fn(&str) -> String) -> bool {
    let includes = |wide: &str, narrow: &str| match wide.split_once('*') {
        Some((start, end)) => narrow.strip_prefix(start).is_some_and(|rest| rest.ends_with(end)),
        None => wide == narrow,
    };
    let is_covered = |one: &Spanned<Text>| {
        wide.iter().any(|own| includes(&normal(own.as_str().trim()), &normal(one.as_str().trim())))
    };
    wide.is_empty() || (!narrow.is_empty() && narrow.iter().all(is_covered))
}
