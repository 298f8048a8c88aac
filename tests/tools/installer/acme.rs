//! The functions of `acme.sh`, with stand-ins for DNS, lego and `haproxy`.

use rancher_gen::template::Templates;

use super::Node;
use crate::support::examples::top;
use crate::support::tools::{feed, program};

const SETUP: &str = r#"
. ./acme.sh
DIRECTORY=https://ca.test/dir DOMAINS=a.test WORK=~/work DAYS=0
start() { STORE=$(mktemp -d ~/store.XXXX); KEY=$STORE/account.key MAP=$STORE/account.map; }
date() { if [ "$*" = +%s ]; then command date -d "$DAYS days" +%s; else command date "$@"; fi; }
sync() { :; }
ask_haproxy() { cat "$MAP"; }
is_loaded() { true; }
records() { echo 192.0.2.1; }
challenge() { printf 'head\ntest.%s' "$(thumbprint)"; }
issue() {
    mkdir -p "$WORK/certificates"
    openssl req -x509 -newkey ed25519 -nodes -days 90 -subj /CN=a -keyout "$WORK/certificates/$1.key" -out "$WORK/certificates/$1.crt"
}
run_lego() { issue "$1"; }
refuse() { run_lego() { printf '2026/01/01 10:00:00 %s\n' '[INFO] hello' 'rate limit.'; false; }; }
issued() { start; order_all order >/dev/null; }
"#;

fn script() -> String {
    Templates::from_dir(&top().join("templates")).unwrap().render("haproxy/acme.sh.j2", &()).unwrap()
}

#[track_caller]
fn check(setup: &str, table: &[(&str, &str)]) {
    let node = Node::new();
    std::fs::write(node.path("acme.sh"), script()).unwrap();
    node.check(&format!("{SETUP}{setup}"), table);
}

#[test]
fn shellcheck_accepts_the_script() {
    assert_eq!(feed(program("shellcheck").arg("-"), &script()), "");
}

#[test]
fn renewals_and_retries_have_their_times() {
    check(
        "",
        &[
            (
                "for now in 0 179 180 189 190 219 220; do phase 100 220 $now; done | xargs",
                "fresh fresh due due overdue overdue expired",
            ),
            ("for count in 1 2 3 7 99; do pause_after $count; done | xargs", "900 1800 3600 43200 43200"),
            ("PROXIES=3 pause_after 1", "2700"),
            (
                r"DEPLOYMENT=~/lock; for end in 1 9999999999; do printf 'me\n%s\n' $end >~/lock; deployment_runs; echo $?; done",
                "1\n0",
            ),
        ],
    );
}

#[test]
fn each_record_has_to_lead_to_a_proxy() {
    let setup = r#"PUBLIC='own translated'
        records() { echo "$1"; }
        challenge() { case $2 in own | front) printf 'head\ntest.T' ;; new) printf 'head\ntest.none' ;; parked) echo 404 ;;
            guarded) echo 'HTTP/1.1 403 Forbidden' ;;
            cdn) printf 'head\nLocation: https://cdn/.well-known/acme-challenge/test\r\n' ;; esac; }"#;
    check(
        setup,
        &[
            ("dns_problem '' T", "it has no A or AAAA record"),
            ("dns_problem 'own translated' T", ""),
            ("dns_problem 'own parked' T", "it leads to parked, where another server answers"),
            ("dns_problem 'own new' T", "it leads to new, a proxy without this account key"),
            ("dns_problem 'own dead' T", "it leads to dead, which does not answer on port 80"),
            ("dns_problem 'front dead' T", ""),
            ("dns_problem cdn T", "it leads to cdn, where another server answers"),
            ("BEHIND=yes dns_problem cdn T", ""),
            ("dns_problem guarded T", "it leads to guarded, where another server answers"),
            ("BEHIND=yes dns_problem guarded T", ""),
            ("PUBLIC= dns_problem dead T", ""),
        ],
    );
}

#[test]
fn the_own_name_of_a_node_is_no_record() {
    // `$LOCAL` is the answer of the node's resolver, and `$PUBLIC_RECORD` that of the server behind it.
    let setup = r#". ./acme.sh
        LOOK_UP='echo "$LOCAL STREAM"'
        getent() { [ "$4" = in-hosts.test ]; }
        look_up_upstream() { [ -n "${PUBLIC_RECORD+set}" ] && echo "$PUBLIC_RECORD"; }
        export LOCAL=127.0.1.1"#;
    check(
        setup,
        &[
            ("PUBLIC_RECORD= records in-hosts.test", ""),
            ("PUBLIC_RECORD=192.0.2.1 records in-hosts.test", "192.0.2.1"),
            ("HOSTNAME=Own.test LOCAL=10.0.0.2 PUBLIC_RECORD= records own.test", ""),
            ("records in-hosts.test", ""),
            ("LOCAL=192.0.2.1 records in-hosts.test", "192.0.2.1"),
            ("LOCAL=192.0.2.1 PUBLIC_RECORD= records other.test", "192.0.2.1"),
        ],
    );
}

#[test]
fn only_a_missing_or_due_certificate_is_ordered() {
    check(
        "",
        &[
            ("start; prepare; status; echo $?", "a.test\tpending\t-\t\n3"),
            ("start; order_all renew; echo $?", "ordering…\tvalid\t2…\t\n0"),
            ("start; PROXIES=2 order_all renew", "a.test\tpending\t-\tthis proxy has no account key…"),
            ("start; records() { :; }; order_all order", "a.test\twaiting-for-dns\t-\t…"),
            ("issued; DAYS=59 order_all order", "a.test\tvalid…"),
            ("issued; DAYS=61 order_all renew", "ordering…\tvalid…"),
            (
                "issued; DIRECTORY=https://other.test/; status; order_all renew",
                "a.test\tpending…ordering…\tvalid…",
            ),
            ("issued; DAYS=70 status; DAYS=91 status; echo $?", "a.test\toverdue…\texpired…\t\n3"),
            (
                "issued; DIRECTORY=https://other.test/ order_all order >/dev/null; order_all order",
                "a.test\tvalid…",
            ),
            ("issued; records() { :; }; DAYS=61 order_all renew; DAYS=91 status", "a.test\tvalid…\texpired…"),
            ("issued; records() { :; }; DAYS=70 order_all renew", "ordering…"),
            ("issued; is_loaded() { false; }; status", "a.test\tfailed…has not loaded…"),
            (
                "issued; old=$(thumbprint); (import_key <<<no); [ $old = $(thumbprint) ] && echo kept",
                "…no account key\nkept",
            ),
        ],
    );
}

#[test]
fn a_failed_order_keeps_the_certificate_and_backs_off() {
    check(
        "",
        &[
            (
                "refuse; issued; order_all renew",
                "a.test\tfailed\t-\trate limit. The timer tries again after…",
            ),
            (
                "refuse; issued; DAYS=1 order_all renew; read_failure a.test; echo $FAILURES",
                "ordering…UTC\n2",
            ),
            ("refuse; issued; order_all order; read_failure a.test; echo $FAILURES", "ordering…UTC\n1"),
            ("issued; refuse; DAYS=61 order_all renew", "ordering…\tvalid\t…rate limit…"),
            (
                "run_lego() { issue $1; cp $KEY $WORK/certificates/$1.key; }; issued; status; head -n1 $STORE/a.test.pem",
                "a.test\tfailed\t-\tthe certificate is for another key…\nplaceholder",
            ),
        ],
    );
}

#[test]
fn the_installer_needs_lego_4_or_its_package() {
    Node::new().check(
        "NEW_ACME=script; PATH=/none",
        &[
            ("lego_is_usable", "…this system has no package of it. Put lego 4…"),
            ("apt-get() { :; }; lego_is_usable", ""),
            (
                "lego() { echo --http.webroot; }; lego_is_usable; has_package lego - && echo present",
                "present",
            ),
            ("lego() { echo --log.level; }; lego_is_usable", "…is not lego 4…"),
        ],
    );
}

#[test]
fn a_fresh_certificate_can_be_replaced() {
    let setup = r#"try() {
        local old; old=$(<"$STORE/a.test.pem")
        (replace "$1") 2>&1 | tail -n1 | cut -f2
        if [ "$old" = "$(<"$STORE/a.test.pem")" ]; then echo kept; else echo replaced; fi
    }"#;
    check(
        setup,
        &[
            ("issued; try a.test", "valid\nreplaced"),
            ("issued; try b.test", "acme.sh: b.test is not among the domains of this proxy: a.test\nkept"),
            ("issued; refuse; try a.test", "acme.sh: a.test keeps its certificate: rate limit\nkept"),
        ],
    );
}
