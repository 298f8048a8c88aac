//! The iptables reader on options that need no kernel.

use As::{Bounded, Exact, Noted};
use rancher_gen::read::iptables;
use rancher_topology::packet::Family;

use crate::support::fixtures::iptables_options::{As, made};

/// Saved rules for extensions that this kernel or iptables lacks.
const PRINTED: &[(As, Family, &str)] = &[
    (Exact, Family::V4, "-A INPUT -p tcp -m tcp --dport 90:80 -j DROP"),
    (Noted, Family::V4, "-A INPUT -s 10.0.0.1 -jDROP"),
    (Exact, Family::V4, "-A INPUT -p udplite -m udplite --dport 5 -j DROP"),
    (Bounded, Family::V4, "-A INPUT -m nfacct --nfacct-name a -j DROP"),
    (Bounded, Family::V4, "-A INPUT -m realm --realm 0x5/0xff -j DROP"),
    (Bounded, Family::V4, "-A INPUT -m cgroup --path a/b -j DROP"),
    (Bounded, Family::V4, "-A INPUT -m ipvs --vaddr 10.0.0.1 ! --vport 80 -j DROP"),
    (Bounded, Family::V4, "-A INPUT -m rateest --rateest a --rateest-gt --rateest-bps 5 -j DROP"),
    (Bounded, Family::V6, "-A INPUT -m srh --srh-segs-left-eq 5 -j DROP"),
    (Noted, Family::V4, "-A INPUT -m geoip --source-country DE,FR -j DROP"),
    (Noted, Family::V4, "-A INPUT -m layer7 --l7proto \"-j\" -j DROP"),
    (Noted, Family::V4, "-A INPUT -m ipp2p --edk --kazaa -j DROP"),
    (Exact, Family::V4, "-A INPUT -j NOTRACK"),
    (Exact, Family::V4, "-A INPUT -j ULOG --ulog-prefix -j --ulog-cprange 5"),
    (Exact, Family::V4, "-A INPUT -j LED --led-trigger-id \"a\" --led-delay 500"),
    (Exact, Family::V4, "-A INPUT -j SECMARK --selctx system_u:object_r:a_t:s0"),
    (Exact, Family::V4, "-A INPUT -j CONNSECMARK --save"),
    (Exact, Family::V4, "-A INPUT -j TARPIT"),
    (Exact, Family::V4, "-A INPUT -j CT --helper ftp"),
    (Noted, Family::V4, "-A INPUT -j MIRROR"),
    (
        Noted,
        Family::V4,
        "-A INPUT -j CLUSTERIP --new --hashmode sourceip --clustermac 01:00:5e:00:00:01 --total-nodes 2 --local-node 1",
    ),
    (Noted, Family::V4, "-A INPUT -j DNAT --to-destination 10.0.0.1 --to-destination 10.0.0.2"),
    (Noted, Family::V6, "-A INPUT -j DNPT --src-pfx fd00::/64 --dst-pfx fd01::/64"),
];

/// A module's option wins over an abbreviation of a basic option.
#[test]
fn module_options_win_over_abbreviations() {
    let rules = |rule: &str| {
        let text = format!("*filter\n:INPUT ACCEPT [0:0]\n-A INPUT {rule} -j DROP\nCOMMIT\n");
        iptables::read(&text, Some(Family::V4)).unwrap().rules.tables["filter"].chains["INPUT"].rules[0]
            .conditions
            .clone()
    };
    let policy = "-m policy --dir in --pol ipsec --proto esp";
    assert_eq!(rules(policy).len(), 1);
    assert_eq!(rules(&format!("-p esp {policy}")).len(), 2);
}

#[test]
fn rules_from_other_versions_are_read_or_reported() {
    for (expected, family, rule) in PRINTED {
        let text = format!("*filter\n:INPUT ACCEPT [0:0]\n{rule}\nCOMMIT\n");
        assert_eq!(made(&text, *family), *expected, "{rule}");
    }
}
