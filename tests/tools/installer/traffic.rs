//! A table for the blocked connections in the error of a deployment.

use super::Node;

#[test]
fn a_failure_names_the_connections_of_the_failed_service() {
    let setup = r#"container_firewall_of() { echo enforce; }
        undeclared_connections() {
            printf '%s\tapp\tn:%s\t10.0.0.2:22\n' $(for port in $(seq 30); do echo "$((EPOCHSECONDS - 60)) $port"; done)
            printf '%s\t%s\tdb\t10.0.0.3:5432\n' "$((EPOCHSECONDS - 7200))" old "$EPOCHSECONDS" warm
        }"#;
    let warm =
        "install.sh: warm was blocked from 10.0.0.3:5432. To allow it, add to `traffic-to` of warm: \"db\"";
    Node::new().check(
        setup,
        &[
            ("explain_blocked_connections web warm", warm),
            ("explain_blocked_connections app | grep -c ': app was'", "20"),
            ("explain_blocked_connections old | sed -n 1p", warm),
        ],
    );
}

#[test]
fn the_backend_nftables_is_found_wherever_it_is_set() {
    let setup = r#"mkdir -p ${DAEMON%/*}; unit_is_active() { true; }
        property() { echo "{ argv[]=/usr/bin/dockerd ${OPTION-} ; }"; }
        docker() { echo "{\"FirewallBackend\":{\"Driver\":\"${RUNNING-iptables}\"}}"; }
        backend() { echo "${1-}" >$DAEMON; if docker_uses_nftables; then echo nftables; fi; }"#;
    Node::new().check(
        setup,
        &[
            ("OPTION=--firewall-backend=iptables backend", ""),
            ("OPTION=--firewall-backend=nftables backend", "nftables"),
            ("OPTION='--firewall-backend nftables' backend", "nftables"),
            ("OPTION='$DOCKER_OPTS' RUNNING=nftables backend", "nftables"),
            (r#"backend $'{"firewall-backend":\n "nftables"}'"#, "nftables"),
        ],
    );
}
