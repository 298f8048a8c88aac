//! Ports that other programs hold, and the listeners that a job waits for.

use super::Node;

/// `taken CLAIM SOCKET PROGRAM CGROUP` checks one line of `ports.list` against one line of `ss`.
const TAKEN: &str = r#"
STARTED_CONTAINERS=web
PROCESSES='haproxy db' COMPOSE=compose
ss() { echo heading; echo "$SOCKET"; }
control_groups_of() { echo "0::$GROUP"; }
taken() {
    echo "$1" >"$HERE/installer/ports.list"
    SOCKET="${2% *} LISTEN 0 5 ${2#* } *:*" GROUP=${4-/user.slice}
    if [ -n "$3" ]; then SOCKET+=" users:((\"$3\",pid=7,fd=3))"; fi
    (check_ports && echo free) 2>&1 | sed -n 's/^ *//; /needs\|^free/p'
}
"#;

#[test]
fn a_port_is_refused_unless_the_installation_replaces_its_holder() {
    let node = Node::new();
    node.write("processes/haproxy/settings", "unit\thaproxy.service\n");
    node.write("processes/db/settings", "unit\tpostgresql.service\n");
    node.write("etc/rancher-gen/processes/former/settings", "unit\tformer.service\n");
    let nginx = "haproxy needs the port 80/tcp, but nginx (process 7 of nginx.service) has it.…systemctl stop nginx.service";
    node.check(
        TAKEN,
        &[
            ("taken 'haproxy tcp 80 80 all' 'tcp 0.0.0.0:80' nginx /system.slice/nginx.service", nginx),
            ("taken 'haproxy tcp 80 80 all' 'tcp [::]:80' nginx /system.slice/nginx.service", nginx),
            ("taken 'haproxy tcp 80 80 10.0.0.9' 'tcp *:80' nginx /system.slice/nginx.service", nginx),
            ("taken 'haproxy tcp 80 80 10.0.0.9' 'tcp 10.0.0.1:80' nginx", "free"),
            ("taken 'haproxy tcp 80 80 all' 'udp *:80' nginx", "free"),
            ("taken 'haproxy tcp 80 80 all' 'tcp *:8080' nginx", "free"),
            ("taken 'haproxy tcp 80 80 all' 'tcp *:80' haproxy /system.slice/haproxy.service", "free"),
            ("taken 'haproxy tcp 80 80 all' 'tcp *:80' old /system.slice/former.service", "free"),
            (
                "taken 'db tcp 5432 5432 unknown' 'tcp *:5432' postgres /system.slice/system-postgresql.slice/postgresql@15-main.service",
                "free",
            ),
            ("taken 'db udp 53 53 unknown' 'udp 127.0.0.53%lo:53' systemd-resolve", "free"),
            ("taken 'web udp 53 53 all' 'udp 127.0.0.53%lo:53' systemd-resolve", "web needs the port 53/udp, but…"),
            ("taken 'web tcp 900 1100 all' 'tcp *:1000' 'my server'", "…1000/tcp, but my server (process 7) has it.…"),
            ("taken 'web udp 51820 51820 all' 'udp *:51820' ''", "…but the kernel has it.…"),
            ("taken 'other-mode tcp 80 80 all' 'tcp *:80' nginx", "free"),
            ("ACCEPTED=' port-in-use'; taken 'web tcp 80 80 all' 'tcp *:80' nginx", "note: web needs…has it\nfree"),
            // A running service keeps its ports, whichever process holds them.
            ("write_file $KEPT_PORTS 'db tcp 80 80 unknown'; taken 'db tcp 80 80 unknown' 'tcp *:80' helper", "db needs…"),
            ("is_running_here() { true; }; taken 'db tcp 80 80 unknown' 'tcp *:80' helper", "free"),
            ("is_running_here() { true; }; taken 'haproxy tcp 80 80 all' 'tcp *:80' nginx", "haproxy needs…"),
        ],
    );
}

#[test]
fn a_container_counts_unless_it_is_ours_or_taken_over() {
    let containers = r#"
id=$(printf 'a%.0s' {1..64}); NAME_OF[$id]=old RUNS[$id]=true RETURNS[$id]='' PROJECT_OF[$id]='' OTHERS=("$id")
THEIR_PORTS=("$id${US}tcp$US${US}80")
published() { taken 'haproxy tcp 80 80 all' 'tcp *:80' docker-proxy /system.slice/docker.service; }
on_host() { taken 'web tcp 80 80 all' 'tcp *:80' nginx "/system.slice/docker-$id.scope"; }
"#;
    let node = Node::new();
    node.write("processes/haproxy/settings", "unit\thaproxy.service\n");
    node.check(
        &format!("{TAKEN}{containers}"),
        &[
            ("published", "…but the container old has it. To replace it, write `takes-over: [old]`…"),
            ("on_host", "web needs the port 80/tcp, but the container old has it.…"),
            ("TAKES_OVER=old; published; on_host", "free\nfree"),
            ("OTHERS=() OWN=($id); published; on_host", "free\nfree"),
        ],
    );
}

#[test]
fn a_job_waits_for_a_listener_that_its_clients_can_reach() {
    let setup = r#"
listens() { echo " 0: $1 00000000:0000 ${3-0A} 0" >~/tcp; has_listener ~ "$2" '3306 5432' && echo yes || echo no; }
naps=0
sleep() { naps=$((naps + 1)); }
find_server() { pid=0 started=$(date -ud "-$AGE sec" +%FT%TZ); [ "$naps" -lt "${LIFE-99}" ]; }
wait_for_db() { has_listener() { [ "$naps" = 5 ]; }; poll_server migrate db outside 5432; echo "$naps"; }
"#;
    Node::new().check(
        setup,
        &[
            ("listens 00000000:1538 outside", "yes"),
            ("listens 00000000000000000000000000000000:0CEA outside", "yes"),
            ("listens 00000000:1539 outside", "no"),
            ("listens 020011AC:1538 outside 01", "no"),
            ("listens 0100007F:1538 outside", "no"),
            ("listens 00000000000000000000000001000000:1538 outside", "no"),
            ("listens 0100007F:1538 any", "yes"),
            ("AGE=10 wait_for_db", "5"),
            ("AGE=10 LIFE=2 wait_for_db", "2"),
            ("AGE=900 wait_for_db", "note: 300 s after its start, db does not listen on port 5432…\n0"),
        ],
    );
}
