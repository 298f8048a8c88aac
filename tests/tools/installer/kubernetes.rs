//! A node of K3s. A script takes the place of the program, and each row defines the functions that answer for it.

use super::Node;

/// Each row starts with `fresh`, which gives it an empty server with embedded etcd.
const SERVER: &str = r#"
KUBERNETES=k3s-server K8S_PROGRAM=k3s K8S_ROLE=server K8S_VERSION=v1.35.7+k3s1 K8S_ETCD=yes K8S_CNI=flannel K8S_JOIN=https://api:6443
read_kubernetes_settings
K8S_BINARY=~/k3s PATIENCE=600 SILENCE=300
printf '#!/bin/bash\nprogram "$@"\n' | install /dev/stdin k3s
touch kubernetes.conf
export K8S_DATA K8S_SNAPSHOTS
fresh() { rm -rf "$K8S_DATA" "$K8S_ETC" "$K8S_STATE" calls; mkdir -p "$K8S_SNAPSHOTS" "$K8S_ETC" "$K8S_STATE"; }
joined() { mkdir -p "$K8S_DATA/server/db/etcd/member/wal"; }
kubernetes_unit() { echo k3s.service; }
sleep() { SECONDS=$((SECONDS + 10 * $1)); }
for name in stop_pods ip getenforce announce_wait; do eval "$name() { :; }"; done
ufw_blocks() { false; }
set -a
program() { :; }
"#;

#[track_caller]
fn check(setup: &str, table: &[(&str, &str)]) {
    let commands: Vec<String> = table.iter().map(|(commands, _)| format!("fresh; {commands}")).collect();
    let rows = commands.iter().zip(table).map(|(commands, (_, expected))| (commands.as_str(), *expected));
    Node::new().check(&format!("{SERVER}{setup}"), &rows.collect::<Vec<_>>());
}

#[test]
fn k3s_founds_with_cluster_init_and_has_its_own_kubectl() {
    check(
        r#"start() { set_up_kubernetes >/dev/null; cat "$K8S_JOIN_FILE"; }; program() { echo "$*"; }"#,
        &[
            ("START=found start", "cluster-init: true"),
            ("start", "server: https://api:6443"),
            ("joined; START=found start", "server: https://api:6443"),
            ("kube version", "kubectl --kubeconfig ~/etc/rancher/k3s/k3s.yaml … version"),
            ("K8S_ROLE=agent kube version", "kubectl --kubeconfig …/k3s/agent/kubelet.kubeconfig … version"),
            (
                "uname() { echo aarch64; }; release_url $(program_file)",
                "…/k3s-io/k3s/…/v1.35.7%2Bk3s1/k3s-arm64",
            ),
        ],
    );
}

#[test]
fn a_server_with_a_datastore_founds_joins_and_restores_nothing() {
    check(
        "K8S_ETCD='' K8S_JOIN=''",
        &[
            ("set_up_kubernetes; find $K8S_ETC", "~/etc/rancher/k3s"),
            ("START=restore kubernetes_can_start", "…are for servers with embedded etcd"),
            ("kubernetes_snapshot", "…back up that database"),
            ("has_joined || echo new", "new"),
            ("write_file $K8S_DATA/agent/client-kubelet.crt a; has_joined && echo member", "member"),
        ],
    );
}

#[test]
fn a_bootstrap_token_is_refused() {
    let refused = "…has the form of a bootstrap token…";
    check(
        "with() { SECRET_VALUES[KUBERNETES_$1]=$2; kubernetes_can_start; echo starts; }",
        &[
            ("with TOKEN abcdef.0123456789abcdef", refused),
            ("with TOKEN K10ab::uvwxyz.0123456789abcdef", refused),
            ("with TOKEN abcdef.0123456789abcdef0", "starts"),
            ("K8S_ROLE=agent with AGENT_TOKEN abcdef.0123456789abcdef", refused),
            ("joined; with AGENT_TOKEN abcdef.0123456789abcdef", "starts"),
        ],
    );
}

#[test]
fn flannel_needs_a_static_address_beside_a_virtual_one() {
    check(
        r#"PROCESSES='k3s-server keepalived' kind=dynamic
        ip() { echo "2: eth0 inet 10.0.0.1/24 scope global $kind eth0"; }
        try() { kubernetes_can_start; echo starts; }"#,
        &[
            ("try", "…10.0.0.1 is leased from DHCP…--accept leased-address"),
            ("K8S_CNI=canal FORCE=yes try", "…--accept leased-address"),
            ("joined; try", "note: 10.0.0.1 is leased…starts"),
            ("add_accepted leased-address; try", "starts"),
            ("kind='' try", "starts"),
            ("K8S_CNI=cilium try", "starts"),
            ("PROCESSES=k3s-server try", "starts"),
        ],
    );
}

#[test]
fn the_red_hat_family_is_prepared_or_refused() {
    check(
        r#"getenforce() { echo Enforcing; }
        rpm() { if [ "$1" = -E ]; then echo "${system-9}"; else [ "$2" = "${has-}" ]; fi; }
        dnf() { touch calls; }
        systemctl() { if [ "$*" = "is-active ${active-}" ]; then echo active; fi; }
        fapolicyd-cli() { echo "${rules-}"; }
        try() { kubernetes_can_start; echo starts; }"#,
        &[
            (
                "try; ls calls",
                "dnf …/k3s/stable/common/centos/9/noarch …gpgcheck=1 …install k3s-selinux\nstarts\ncalls",
            ),
            ("K8S_PROGRAM=rke2 system=10 try", "…/rke2/stable/common/centos/10/…rke2-selinux\nstarts"),
            ("DRY=yes try; ls calls", "…No such file or directory"),
            ("dnf() { echo offline; false; }; try", "…this failed: dnf …offline"),
            ("has=k3s-selinux try", "starts"),
            ("K8S_AIR_GAP=/srv install_policy", "…Install k3s-selinux from…"),
            ("system=%rhel try", "…Install k3s-selinux from…"),
            ("K8S_CNI=calico try", "…Install calico-selinux…"),
            ("active=fapolicyd try", "…fapolicyd would block…"),
            ("active=fapolicyd rules=dir=/var/lib/rancher/ try", "…starts"),
            (
                "joined; active=NetworkManager; write_file $UNMANAGED a; set_up_kubernetes; set_up_kubernetes",
                "systemctl reload NetworkManager",
            ),
        ],
    );
}

#[test]
fn only_a_new_and_uploaded_snapshot_counts() {
    check(
        r#"program() { if [ "$2" = list ]; then echo "a $place/rancher-gen-2 1"; else echo a >"$K8S_SNAPSHOTS/$writes"; fi; }
        save() { echo a >"$K8S_SNAPSHOTS/rancher-gen-1"; writes=$1 kubernetes_snapshot; }
        upload() { echo 'etcd-s3: true' >"$K8S_ETC/config.yaml"; place=$1 save rancher-gen-2; }"#,
        &[
            ("save rancher-gen-2.zip", "…the snapshot is rancher-gen-2.zip"),
            ("save scheduled", "…no new snapshot…"),
            ("save rancher-gen-2.part", "…no new snapshot…"),
            ("upload s3://bucket", "…the snapshot is rancher-gen-2"),
            ("upload file:///snapshots", "…but not in the bucket…"),
        ],
    );
}

#[test]
fn a_restore_unzips_and_a_failed_one_leaves_no_cluster_of_its_own() {
    check(
        r#"echo rows >old; /usr/bin/python3 -m zipfile -c old.zip old
        program() {
            case ${3#*=} in
            old.zip) cp old.zip "$K8S_SNAPSHOTS"; false ;;
            late) mv "$K8S_DATA"/server/db/etcd{,-old}; mkdir "$K8S_DATA/server/db/etcd"; false ;;
            *.zip) false ;;
            *) cat "${3#*=}" ;;
            esac
        }
        restore() { joined; (START=restore SNAPSHOT=$1 set_up_kubernetes) && cat "$K8S_STATE/restore.log"; cat "$K8S_JOIN_FILE"; ls "$K8S_STATE"; }"#,
        &[
            (
                "cp old.zip $K8S_SNAPSHOTS; restore old.zip; ls $K8S_DATA/server/db",
                "…\nrows\n…log\netcd\nsnapshots",
            ),
            ("restore old.zip", "…path=old.zip\n…--etcd-s3=false\nrows\ncluster-init: true\nrestore.log"),
            ("echo a >$K8S_SNAPSHOTS/a.zip; restore a.zip", "…cannot be restored…\nstopped"),
            (
                "restore absent",
                "…No such file…cannot be restored…\nserver: https://api:6443\nrestore.log\nstopped",
            ),
            ("restore late", "…cannot be restored…\nserver: https://api:6443\nrestore.log"),
        ],
    );
}

#[test]
fn a_drain_waits_for_rancher_and_a_failed_one_uncordons() {
    let drained = "kubectl annotate …kubectl drain n-2";
    check(
        r#"kube() {
            echo "$1" >>calls
            case $* in
            *'get nodes'*) echo "n-2|10.0.0.2|True|v1|$(grep -q annotate calls && echo true)" ;;
            *unschedulable\}) echo "${cordoned-}" ;;
            *'get pods'*) echo "${listed-}" | tr ' ' '\n' ;;
            drain*) [ "$(grep -c drain calls)" -gt "$failures" ] || { echo "$cause"; false; } ;;
            esac
        }
        drain() { failures=${1-0} cause=${2-} kubernetes_drain n-2; }"#,
        &[
            ("drain", drained),
            ("drain 1 'cannot delete Pods that declare no controller'", drained),
            ("drain 99 'declare no controller'", "…kubectl patch node n-2…no controller…cannot be moved…"),
            ("drain 1 budget", "…kubectl patch node n-2…budget…cannot be moved…"),
            ("cordoned=true drain 1 budget", "kubectl drain n-2\n    budget\n…cannot be moved…"),
            ("listed='n-2|True| n-1|False| n-3|True|ends' drain", "install.sh: n-2 has the only ready pod…"),
            ("listed='n-2|True| ||'; sleep() { listed='n-2|True| n-1|True|'; }; drain", drained),
            ("listed='n-2|True|' drain", drained),
            ("listed='n-2|False| n-1|False|' drain", drained),
        ],
    );
}

/// The job always counts as complete. Each pause runs Helm, unless the last revision has failed.
#[test]
fn a_failed_release_gets_one_new_attempt() {
    check(
        r#"printf 'kind: HelmChart\n  targetNamespace: own\n  failurePolicy: abort\n' >20-rancher.yaml
        kube() {
            case $* in
            apply*) cat >calls ;;
            *'get crd'*) echo "${field-}" ;;
            *generation*) [ -n "${same-}" ] || ls calls ;;
            *'get job'*) echo "$(ls calls) True" ;;
            *'get secrets'*'!=failed'*) sed /failed/d revisions ;;
            *'get secrets'*) cat revisions ;;
            *'get secret'*) echo '{"info":{"description":"a \"hook\""},"chart":{"description":"b"}}' | gzip | base64 | base64 ;;
            *'delete secrets'*) sed -i /failed/d revisions ;;
            esac
        }
        sleep() {
            SECONDS=$((SECONDS + 100))
            sed -i s/pending-install/failed/ revisions
            grep -q failed revisions || echo "$result" >>revisions
        }
        apply() { printf %b "$1" >revisions; result=$2 apply_chart 20-rancher.yaml; xargs <revisions; }"#,
        &[
            (
                r"apply '1 deployed\n2 failed\n' '2 deployed'",
                "…delete job…rollout status…\n1 deployed 2 deployed",
            ),
            (r"same=yes apply '1 failed\n' '1 deployed'", "…rollout status…\n1 deployed"),
            (r"apply '1 pending-install\n' '1 deployed'", "…rollout status…\n1 deployed"),
            (r"apply '1 failed\n' '1 failed'", r#"…delete secrets…has failed: a "hook". Correct…"#),
            (r"apply '9 deployed\n' '10 failed'", "…-f -\ninstall.sh: the chart rancher has failed…"),
            (r"apply '1 deployed\n' ''", "…is not installed after 600 s…"),
            (r"same=yes apply '1 deployed\n' ''", "…rollout status…\n1 deployed"),
            ("manifest 20-rancher.yaml", "…failurePolicy: abort"),
            ("field=boolean manifest 20-rancher.yaml", "…abort\n  forceConflicts: true"),
        ],
    );
}

#[test]
fn with_a_dns_name_a_node_joins_at_a_server_that_answers() {
    check(
        r#"K8S_ENTRANCES='a b c'; accepts_connections() { [[ $UP == *$1* ]]; }; show() { cat "$K8S_JOIN_FILE"; }"#,
        &[
            ("UP=bc set_join; show", "server: https://b:6443"),
            ("UP='' set_join; show", "server: https://a:6443"),
            ("UP=c set_join; UP=abc set_join; UP='' set_join; show", "server: https://c:6443"),
            ("UP=c set_join; K8S_ENTRANCES='a b' UP=bc set_join; show", "server: https://b:6443"),
        ],
    );
}
