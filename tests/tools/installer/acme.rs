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
            ("dns_problem 'own parked' T", "it points to parked, where another server answers"),
            ("dns_problem 'own new' T", "it points to new, a proxy without this account key"),
            ("dns_problem 'own dead' T", "it points to dead, which does not answer on port 80"),
            ("dns_problem 'front dead' T", ""),
            ("dns_problem cdn T", "it points to cdn, where another server answers"),
            ("BEHIND=yes dns_problem cdn T", ""),
            ("dns_problem guarded T", "it points to guarded, where another server answers"),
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
fn a_deployment_leaves_a_failed_renewal_through_a_provider_to_the_timer() {
    let setup = r"DNS_PROVIDER=some DEPLOYMENT=~/lock SETTINGS=~/settings SECRETS=~/secrets
        failed_after() {
            printf 'me\n9999999999\n' >~/lock && touch -d yesterday ~/settings ~/secrets
            issued; refuse; DAYS=$1; order_all order >/dev/null
        }
        orders() { order_all order | grep -c ^ordering; }";
    check(
        setup,
        &[
            ("failed_after 61; orders", "0"),
            ("failed_after 70; orders", "0"),
            ("failed_after 91; orders", "1"),
            ("refuse; failed_after 0; orders", "1"),
            ("failed_after 61; DAYS=62 orders", "1"),
            ("failed_after 61; touch -d tomorrow ~/settings; orders", "1"),
            ("failed_after 61; touch -d tomorrow ~/secrets; orders", "1"),
            ("failed_after 61; rm ~/lock; orders", "1"),
            ("failed_after 61; DNS_PROVIDER= orders", "1"),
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

/// Real functions around a lego that prints its arguments and its login, and fails unless they match `$ACCEPTS`.
const WITH_PROVIDER: &str = r#". ./acme.sh
DIRECTORY=https://ca.test/dir DOMAINS='*.a.test' WORK=~/work EMAIL=me@a.test SECRETS=~/secrets DNS_PROVIDER=some
DNS_SETTINGS=(SOME_SEQUENCE_INTERVAL=0)
ask_haproxy() { :; }
is_loaded() { true; }
records() { echo 192.0.2.1; }
LOOK_UP=true
challenge() { printf 'head\ntest.%s' "$(thumbprint)"; }
echo "DNS_SECRETS+=(SOME_TOKEN='first*token,second&token')" >~/secrets
mkdir -p ~/fake && PATH=~/fake:$PATH && export ACCEPTS=--dns WORK && : >~/calls
cat >~/fake/lego <<'END'
#!/bin/bash
echo "${*:10} with ${SOME_TOKEN:-no login}" >>~/calls
echo "GET https://api.test/?key=second%26token: ${SOME_TOKEN#*,} is wrong" >&2
[[ $* == *" $ACCEPTS "* ]] && mkdir "$WORK/certificates" && file=$WORK/certificates/${11/\*/_} &&
    openssl req -x509 -newkey ed25519 -nodes -days 90 -subj /CN=a -keyout "$file.key" -out "$file.crt"
END
chmod +x ~/fake/lego
"#;

#[test]
fn a_dns_provider_gets_its_login_and_no_message_has_it() {
    check(
        WITH_PROVIDER,
        &[
            (
                "RESOLVERS=192.0.2.53; issued; cat ~/calls; status; echo ${SOME_TOKEN-unset}",
                "--domains *.a.test --dns some --dns.resolvers 192.0.2.53 run with first*token,second&token\n*.a.test\tvalid…\nunset",
            ),
            (
                "ACCEPTS=none; issued; status",
                "*.a.test\tfailed\t-\tGET https://api.test/?*** *** is wrong. The timer…",
            ),
            ("SECRETS=~/none-secrets; issued; status", "*.a.test\tfailed\t-\t…secrets cannot be read…"),
            ("start; prepare; x509 $STORE/_.a.test.pem -ext subjectAltName", "…DNS:*.a.test"),
            ("records() { :; }; DOMAINS=private.test; issued; status", "private.test\tvalid…"),
        ],
    );
}

#[test]
fn behind_a_wildcard_cname_the_own_zone_comes_first() {
    let setup = r#"call_provider() { [[ ${DNS_SETTINGS[*]} == *DISABLE_CNAME_SUPPORT=true* ]] && way=own || way=cname; echo "$way" | tee -a ~/calls; [ $way = $WORKS ]; }
        try() { : >~/calls; LOOK_UP="echo 192.0.2.1 STREAM $1" WORKS=$2 prove_by_dns _.a.test >~/log && echo proven; xargs <~/calls; }"#;
    check(
        &format!("{WITH_PROVIDER}{setup}\n"),
        &[
            ("try '$0' cname", "proven\ncname"),
            ("try front.b.test own", "proven\nown"),
            ("try front.b.test cname", "proven\nown cname"),
            (
                "try front.b.test none; cat ~/log",
                "own cname\nin its own zone: own.\nBehind its CNAME record: cname",
            ),
            ("DNS_SETTINGS=(LEGO_DISABLE_CNAME_SUPPORT=false); try front.b.test own", "cname"),
        ],
    );
}

#[test]
fn only_a_public_site_falls_back_to_port_80() {
    check(
        &format!("{WITH_PROVIDER}ACCEPTS=--http DOMAINS=a.test PROVABLE_BY_HTTP=a.test\n"),
        &[
            ("issued; status; tail -n1 ~/calls", "a.test\tvalid…--http…with no login"),
            ("PROVABLE_BY_HTTP=b.a.test; issued; status", "a.test\tfailed…"),
            ("records() { :; }; issued; status", "a.test\tfailed…"),
        ],
    );
}

#[test]
fn no_two_orders_write_one_record_at_once() {
    let setup = r#"DNS_PROVIDER=some
        turns() { date() { echo "$time"; }; for time in 0 599 600 1799 1800 2399 2400 3600 5400; do has_turn && echo $time; done | xargs; }
        sleep() { echo "waits $1"; }"#;
    check(
        setup,
        &[
            ("PROXIES=3 POSITION=0 turns", "0 599 5400"),
            ("PROXIES=3 POSITION=1 turns", "1800 2399"),
            ("turns | wc -w", "9"),
            ("DNS_PROVIDER= PROXIES=3 turns | wc -w", "9"),
            (
                "has_turn() { false; }; start; order_all renew; order_all order",
                "a.test\tpending…ordering…valid…",
            ),
            (
                "DOMAINS='*.a.test a.test b.test'; start; order_all order | grep -v valid | cut -d' ' -f2,5 | xargs",
                "a *.a.test 60 a a.test a b.test",
            ),
        ],
    );
}

#[test]
fn the_installer_reads_the_providers_from_the_program() {
    let setup = r#"NEW_ACME=~/acme.sh; mkdir -p ~/fake; PATH=~/fake:$PATH
        try() {
            echo "DNS_PROVIDER=$1" >~/acme.conf
            printf 'providers/dns/%s.NewDNSProvider\n' "${@:2}" >~/fake/lego && chmod +x ~/fake/lego
            lego_has_provider && echo accepted
        }"#;
    Node::new().check(
        setup,
        &[
            ("try desec exec desec", "accepted"),
            ("try \"'acme-dns'\" exec acmedns", "accepted"),
            ("try cloudflare exec desec", "…cannot use the DNS provider cloudflare…"),
            ("try hetzner exec hetzner", "…cannot use the DNS provider hetzner…"),
            ("try hetzner exec hetzner/internal/hetznerv1", "accepted"),
            ("try dnsupdate exec rfc2136", "…cannot use the DNS provider dnsupdate…"),
            ("try dnsupdate exec rfc2136 DNSUPDATE_NAMESERVER", "accepted"),
            ("try linodev4 exec linode", "accepted"),
            ("try cloudflare wrapper", "accepted"),
        ],
    );
}

#[test]
fn a_failed_renewal_through_a_provider_is_a_problem_and_a_running_one_is_none() {
    let setup = r#"ACME=~/acme.sh ACTION=status
        report_row() { :; }
        try() {
            echo "$1" >~/acme.conf
            echo "[ \$1 = status ] && printf '*.a.test\tvalid\t2027-04-04\t$2\n'" >~/acme.sh
            PROBLEM_LINES=''; report_acme; printf %s "$PROBLEM_LINES"
        }"#;
    Node::new().check(
        setup,
        &[
            (
                "try DNS_PROVIDER=some refused",
                "problem\tdomain\t*.a.test\tthe wildcard certificate of a.test could not…",
            ),
            ("try DNS_PROVIDER=some 'an order has started, and'", "undecided\tdomain\t*.a.test"),
            ("try DNS_PROVIDER=some ''", ""),
            ("try '' refused", ""),
        ],
    );
}

#[test]
fn overlapping_secrets_are_masked_whole() {
    check(
        "",
        &[
            (
                "DNS_SECRETS=(USER=shop KEY=shop-Zk39qLm); without_secrets 'refused shop-Zk39qLm'",
                "refused ***",
            ),
            (
                "DNS_SECRETS=(URL=https://dns.test); without_secrets 'Get https://other.test/u?pw=p%40ss'",
                "Get ***://other.test/u?***",
            ),
            ("without_secrets 'no zone'", "no zone"),
        ],
    );
}

#[test]
fn a_failing_test_of_port_80_lets_no_certificate_expire() {
    check(
        r#"PROVABLE_BY_HTTP=a.test; thumbprint() { :; }; dns_problem() { echo 'another server answers'; }
        age() { echo "$AGE 0"; }; decide() { if may_try_http "$1"; then echo tries; fi; }"#,
        &[
            ("AGE=due decide a.test", ""),
            ("AGE=overdue decide a.test", "tries"),
            ("AGE=overdue decide _.a.test", ""),
        ],
    );
}
