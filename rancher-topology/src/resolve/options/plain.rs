//! The options that only Docker interprets. Each is checked, and stored in the form that `docker inspect` shows.

use super::{Resolver, words};
use crate::document::{self, Spanned};
use crate::scalar::Memory;
use crate::topology::OptionValue;

/// Returns the stored form of a valid value.
type Read = fn(&str) -> Option<String>;

/// An option of a service: its key, its values, their reader, and the help for a wrong value.
type Row<'d> = (&'static str, &'d [Spanned<String>], Read, &'static str);

pub(super) fn lists(spec: &document::Service) -> [Row<'_>; 6] {
    [
        (
            "dns",
            &spec.dns,
            |text| own(text, is_address(text)),
            "write the address of a name server: `10.0.0.2`",
        ),
        (
            "dns-search",
            &spec.dns_search,
            |text| own(text, text == "." || words::is_plain(text)),
            "write a domain: `shop.internal`",
        ),
        (
            "dns-opt",
            &spec.dns_opt,
            |text| own(text, text.split(':').all(words::is_plain)),
            "write an option of resolv.conf(5): `ndots:1`",
        ),
        (
            "device-cgroup-rules",
            &spec.device_cgroup_rules,
            device_rule,
            "write the type, the numbers and the permissions: `c 189:* rwm`",
        ),
        ("devices", &spec.devices, device, "write `/dev/ON-NODE`, or `/dev/ON-NODE:/dev/IN-CONTAINER:rwm`"),
        (
            "group-add",
            &spec.group_add,
            |text| own(text, words::is_plain(text.trim_start_matches('_'))),
            "write the name or the id of a group",
        ),
    ]
}

pub(super) fn single(spec: &document::Service) -> [Row<'_>; 9] {
    [
        ("gpus", spec.gpus.as_slice(), gpus, "write `all`, a number of GPUs, or their ids: `\"device=0,2\"`"),
        (
            "domainname",
            spec.domainname.as_slice(),
            |text| own(text, words::is_plain(text)),
            "write a domain: `example.com`",
        ),
        (
            "working-dir",
            spec.working_dir.as_slice(),
            |text| own(text, text.starts_with('/')),
            "write an absolute path in the container",
        ),
        (
            "pids-limit",
            spec.pids_limit.as_slice(),
            |text| number(text, -1, 1 << 22),
            "write a number of processes, or -1 for no limit",
        ),
        (
            "memswap-limit",
            spec.memswap_limit.as_slice(),
            swap,
            "write an amount such as `1g`, or -1 for unlimited swap",
        ),
        (
            "cpu-shares",
            spec.cpu_shares.as_slice(),
            |text| number(text, 2, 1 << 18),
            "write a weight from 2 to 262144",
        ),
        (
            "oom-score-adj",
            spec.oom_score_adj.as_slice(),
            |text| number(text, -1000, 1000),
            "write a number from -1000 to 1000",
        ),
        (
            "pid",
            spec.pid.as_slice(),
            |text| own(text, text == "host"),
            "write `pid: host`, or remove the key",
        ),
        (
            "ipc",
            spec.ipc.as_slice(),
            |text| own(text, ["private", "shareable", "host", "none"].contains(&text)),
            "write `private`, `shareable`, `host` or `none`",
        ),
    ]
}

pub(super) fn is_address(text: &str) -> bool {
    text.parse::<std::net::IpAddr>().is_ok()
}

fn own(text: &str, is_valid: bool) -> Option<String> {
    is_valid.then(|| text.to_owned())
}

fn number(text: &str, least: i32, most: i32) -> Option<String> {
    text.parse::<i32>().ok().filter(|number| (least..=most).contains(number)).map(|number| number.to_string())
}

fn gpus(text: &str) -> Option<String> {
    let is_id = |id: &str| {
        !id.is_empty() && id.chars().all(|sign| sign.is_ascii_alphanumeric() || "-:".contains(sign))
    };
    match text.strip_prefix("device=") {
        Some(ids) => own(text, ids.split(',').all(is_id)),
        None => own(text, text == "all").or_else(|| number(text, 1, 1024)),
    }
}

fn swap(text: &str) -> Option<String> {
    own(text, text == "-1").or_else(|| Some(text.to_ascii_lowercase().parse::<Memory>().ok()?.to_string()))
}

fn device_rule(text: &str) -> Option<String> {
    let ["a" | "b" | "c", numbers, permissions] = text.split(' ').collect::<Vec<_>>()[..] else {
        return None;
    };
    let (major, minor) = numbers.split_once(':')?;
    let is_number = |word: &str| word == "*" || word.parse::<u32>().is_ok();
    own(text, is_number(major) && is_number(minor) && are_permissions(permissions))
}

fn are_permissions(text: &str) -> bool {
    (1..=3).contains(&text.len()) && text.chars().all(|c| "rwm".contains(c))
}

/// Returns `ON_NODE:IN_CONTAINER:PERMISSIONS`.
fn device(text: &str) -> Option<String> {
    let (on_node, inside, permissions) = match text.split(':').collect::<Vec<_>>()[..] {
        [path] => (path, path, "rwm"),
        [on_node, inside] if inside.starts_with('/') => (on_node, inside, "rwm"),
        [path, permissions] => (path, path, permissions),
        [on_node, inside, permissions] => (on_node, inside, permissions),
        _ => return None,
    };
    (on_node.starts_with('/') && inside.starts_with('/') && are_permissions(permissions))
        .then(|| format!("{on_node}:{inside}:{permissions}"))
}

impl Resolver<'_> {
    pub(super) fn plain_options(&mut self, spec: &document::Service) -> Vec<(&'static str, OptionValue)> {
        let mut all = Vec::new();
        for (key, flag) in [("init", &spec.init), ("tty", &spec.tty)] {
            all.extend(flag.as_ref().filter(|flag| flag.value).map(|_| (key, OptionValue::True)));
        }
        for row in single(spec) {
            all.extend(self.values(row).pop().map(|value| (row.0, OptionValue::One(value))));
        }
        for row in lists(spec) {
            let values = self.values(row);
            all.extend((!values.is_empty()).then_some((row.0, OptionValue::List(values))));
        }
        if let Some(written) = &spec.memswap_limit
            && let Ok(total) = written.trim().to_ascii_lowercase().parse::<Memory>()
            && spec.mem_limit.as_ref().map_or(!self.lost.values, |limit| limit.value > total)
        {
            let message = "`memswap-limit` includes the memory, so it needs a `mem-limit` that is not larger";
            self.wrong_option(written.span, message, format!("write `mem-limit: {total}` or less"));
        }
        all
    }

    fn values(&mut self, (key, written, read, help): Row<'_>) -> Vec<String> {
        let valid = self.checked(key, written, |text| read(text).is_some(), help);
        let stored: indexmap::IndexSet<_> = valid.iter().filter_map(|text| read(text)).collect();
        stored.into_iter().collect()
    }
}
