//! The life of a cluster of RKE2. `tests/data/kubernetes/stand_in.py` takes the place of RKE2, and runs the real Kubernetes.

use std::fs;
use std::process::Command;

use crate::mesh;
use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, People, System, on_machines};
use crate::support::edit::Edit as _;
use crate::support::examples::top;
use crate::support::netns::Namespace;
use crate::support::tools::{installed, program, run};
use crate::support::wait::eventually;

const MACHINES: [(&str, &str); 4] = [
    ("server-1", "10.60.1.11/16"),
    ("server-2", "10.60.1.12/16"),
    ("server-3", "10.60.1.13/16"),
    ("agent-1", "10.60.1.21/16"),
];

const TOPOLOGY: &str = include_str!("../data/kubernetes/topology.yaml");

struct Lab(Cluster);

impl Lab {
    fn new() -> Self {
        let people = People { operator: "10.60.8.1/16", stranger: "10.60.7.1/16" };
        let lab = Self(Cluster::with_system(System::Debian12WithoutDocker, &people, &MACHINES));
        for (name, _) in MACHINES {
            lab.prepare(name);
        }
        for (name, agents) in [("first", "one"), ("second", "one"), ("third", "other")] {
            let lines =
                format!("KUBERNETES_TOKEN={name}-token\nKUBERNETES_AGENT_TOKEN={agents}-agent-token\n");
            fs::write(lab.0.desk().join(format!("{name}.env")), lines).unwrap();
        }
        lab
    }

    /// It has to succeed before each deployment, because it protects the kernel settings of the real host.
    fn prepare(&self, machine: &str) {
        let folder = self.0.desk().join(machine).join("docker/kubernetes");
        run(program("cp").arg("-rT").arg(top().join("tests/data/kubernetes")).arg(&folder));
        let programs = on_machines("kubernetes");
        let prepare = format!("ln -s {programs}/* . && ./prepare.sh rke2 v1.34.{{3,4}}+rke2r1");
        self.0.run(machine, &format!("cd /var/lib/docker/kubernetes && {prepare}"));
    }

    /// Runs `rancher-gen kubernetes`, which must succeed; what it printed.
    #[track_caller]
    fn operate(&self, command: &str, words: &str) -> String {
        let mut own = self.0.operator.command(env!("CARGO_BIN_EXE_rancher-gen"));
        own.args(["kubernetes", command, "topology.yaml", "--ssh-config", "ssh_config"]);
        run(own.args(words.split_whitespace()).current_dir(self.0.desk()))
    }

    /// Runs the operator's kubectl, through the fixed address.
    #[track_caller]
    fn kubectl(&self, words: &str) -> String {
        let mut own = self.0.operator.command(installed("kubernetes").join("kubectl").to_str().unwrap());
        own.args(["--kubeconfig", "kubeconfig", "--cache-dir", "cache", "-n", "kube-system"]);
        run(own.args(words.split_whitespace()).current_dir(self.0.desk())).trim_end().to_owned()
    }

    #[track_caller]
    fn assert_nodes(&self, names: &[&str], version: &str) {
        let table = self.kubectl("get nodes --no-headers");
        let rows = table.lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
        let found: Vec<_> = rows.map(|row| [row[0], row[1], row[4]]).collect();
        assert_eq!(found, names.iter().map(|name| [*name, "Ready", version]).collect::<Vec<_>>());
        let tls = "--cacert ca.crt --cert serving-kube-apiserver.crt --key serving-kube-apiserver.key";
        let list = format!(
            "cd /var/lib/rancher/rke2/server/tls && /opt/kubernetes/etcdctl --endpoints https://127.0.0.1:2379 {tls} member list"
        );
        let members = self.0.run("server-1", &format!("{list} | cut -d, -f3 | sort | xargs"));
        assert_eq!(members, names[1..].join(" "));
    }

    fn check_traffic(&self) {
        self.kubectl(&format!("apply -f {}", top().join("tests/data/kubernetes/web.yaml").display()));
        self.kubectl("rollout status daemonset/web");
        // The firewall now finds the interfaces of the pod network, and has to leave them alone.
        self.0.run("server-2", "systemctl reload rancher-gen-firewall");
        let pod = |node: &str, field: &str| {
            self.kubectl(&format!(
                "get pods -l app=web --field-selector spec.nodeName={node} -o jsonpath={{.items[0]{field}}}"
            ))
        };
        let (client, address) = (pod("agent-1", ".metadata.name"), pod("server-2", ".status.podIP"));
        assert_eq!(
            self.kubectl(&format!("exec {client} -- /busybox wget -qO- http://{address}:8000")),
            "server-2"
        );
        self.kubectl(&format!("exec {client} -- /busybox nc -w 5 10.60.1.21 10250 -e /busybox true"));
        eventually("the service", || reaches(&self.0.machines["agent-1"].network, "10.43.0.80/80"));
        eventually("the ingress", || reaches(&self.0.operator, "10.60.1.100/80"));
        assert!(!reaches(&self.0.machines["agent-1"].network, "10.60.1.11/2379"));
        self.0.stranger.ip("route add 10.42.0.0/15 via 10.60.1.21");
        let of_nodes = ["100/80", "100/6443", "11/22", "11/9345", "11/2379", "21/10250", "21/30080"]
            .map(|end| format!("10.60.1.{end}"));
        let of_pods = ["10.43.0.80/80".to_owned(), "10.43.0.1/443".to_owned(), format!("{address}/8000")];
        let stranger = &self.0.stranger;
        std::thread::scope(|scope| {
            for target in of_nodes.iter().chain(&of_pods) {
                scope.spawn(move || assert!(!reaches(stranger, target), "{target}"));
            }
        });
    }

    fn replace_first_server(&mut self) {
        self.0.replace("server-1", MACHINES[0].1);
        eventually("the address is on another server", || reaches(&self.0.operator, "10.60.1.100/6443"));
        self.prepare("server-1");
        let desk = self.0.desk();
        run(Command::new(env!("CARGO_BIN_EXE_rancher-gen"))
            .args(["render", "topology.yaml", "--out", "rendered"])
            .current_dir(desk));
        fs::copy(desk.join("first.env"), desk.join("rendered/secrets.env")).unwrap();
        let script = self.0.copy("server-1", &desk.join("rendered"));
        let refusal =
            self.0.run("server-1", &format!("! {script} --found --secrets /root/rendered/secrets.env 2>&1"));
        assert_says(&refusal, "does not start a second one");
        assert_says(&self.0.deploy(TOPOLOGY, "--secrets first.env"), "its predecessor is deleted");
    }
}

/// `target` is an address, a slash and a port.
fn reaches(client: &Namespace, target: &str) -> bool {
    client
        .command("timeout")
        .args(["1", "bash", "-c", &format!(": </dev/tcp/{target}")])
        .output()
        .unwrap()
        .status
        .success()
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn a_cluster_is_founded_repaired_upgraded_and_restored() {
    let all = ["agent-1", "server-1", "server-2", "server-3"];
    let mut lab = Lab::new();
    assert_says(&lab.0.deploy(TOPOLOGY, "--secrets first.env"), "founds a new cluster");
    lab.operate("kubeconfig", "--out kubeconfig");
    lab.assert_nodes(&all, "v1.34.3");
    assert_says(&lab.kubectl("get helmchart rancher -o yaml"), "rancher.example.com");
    lab.check_traffic();
    lab.kubectl("create configmap order --from-literal item=tea");
    lab.0.deploy_fails(TOPOLOGY, "--secrets third.env", "KUBERNETES_AGENT_TOKEN cannot change");

    // The kubeconfig works only with the same cluster.
    lab.replace_first_server();
    lab.assert_nodes(&all, "v1.34.3");

    // The upgrade has to repair this release.
    let refused = TOPOLOGY.edited("example.com}", "example.com, values: {priorityClassName: refused}}");
    lab.0.deploy_fails(&refused, "", r#"the chart rancher has failed: Release "rancher" failed."#);
    assert_eq!(lab.kubectl("get helmchart rancher -o jsonpath={.spec.forceConflicts}"), "true");

    // New versions and a new token share one round of restarts.
    let worker = lab.kubectl("get pods -l app=worker -o name");
    let printed =
        lab.0.deploy(&TOPOLOGY.edited("1.34.3", "1.34.4").edited("2.14.3", "2.14.4"), "--secrets second.env");
    lab.assert_nodes(&all, "v1.34.4");
    assert_ne!(lab.kubectl("get pods -l app=worker -o name"), worker);
    assert_says(&lab.0.ends_with(0, "status"), "v1.34.4+rke2r1");

    let worker = lab.kubectl("get pods -l app=worker -o name");
    let node = lab.kubectl("get pods -l app=worker -o jsonpath={.items[0].spec.nodeName}");
    lab.0.run(&node, "touch /run/before-reboot");
    lab.0.ends_with(0, &format!("reboot {node} --yes"));
    lab.0.run(&node, "test ! -e /run/before-reboot");
    lab.assert_nodes(&all, "v1.34.4");
    assert_ne!(lab.kubectl("get pods -l app=worker -o name"), worker);
    lab.0.deploy_fails(TOPOLOGY, "", "cannot go back");

    lab.kubectl("delete configmap order");
    // The agent gets another password than the one in the snapshot, as a new machine would.
    lab.0.run("agent-1", "rm /etc/rancher/node/password");
    let snapshot = printed.split_whitespace().find(|word| word.starts_with("rancher-gen-server")).unwrap();
    lab.operate("restore", &format!("{snapshot} --secrets first.env --accept old-secret --yes"));
    lab.assert_nodes(&all, "v1.34.3");
    assert_eq!(lab.kubectl("get configmap order -o jsonpath={.data.item}"), "tea");
    assert_says(&lab.0.deploy(TOPOLOGY, ""), "nothing to do");

    lab.operate("remove", "server-3 --yes");
    lab.assert_nodes(&all[..3], "v1.34.3");
    lab.0.run("server-3", "! pgrep -x 'etcd|kube-apiserver|busybox'");
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn rented_servers_form_a_cluster_over_the_mesh_under_a_dns_name() {
    let topology = include_str!("../data/kubernetes/mesh.yaml");
    let mut lab = Lab(Cluster::with_system(System::Debian12WithoutDocker, &mesh::PEOPLE, &mesh::SERVERS));
    for (name, _) in mesh::SERVERS {
        mesh::prepare(&lab.0, name);
        lab.prepare(name);
    }
    fs::write(lab.0.desk().join("tokens"), "KUBERNETES_TOKEN=first\nKUBERNETES_AGENT_TOKEN=second\n")
        .unwrap();
    lab.0.deploy(topology, "--secrets tokens");
    lab.operate("kubeconfig", "--out kubeconfig");
    let kubeconfig = fs::read_to_string(lab.0.desk().join("kubeconfig")).unwrap();
    assert_says(&kubeconfig, "https://k8s.example.com:6443");
    // The lab has no DNS, so kubectl gets one of the name's addresses.
    let server = "https://203.0.113.12:6443\n    tls-server-name: k8s.example.com";
    fs::write(lab.0.desk().join("kubeconfig"), kubeconfig.replace("https://k8s.example.com:6443", server))
        .unwrap();
    assert!(!reaches(&lab.0.stranger, "203.0.113.12/6443"));

    // The founder's successor has to choose another server.
    lab.0.replace("s1", mesh::SERVERS[0].1);
    mesh::prepare(&lab.0, "s1");
    lab.prepare("s1");
    lab.0.deploy(topology, "--secrets tokens");
    assert_eq!(lab.kubectl("get nodes --no-headers").matches(" Ready ").count(), 3);

    lab.kubectl(&format!("apply -f {}", top().join("tests/data/kubernetes/web.yaml").display()));
    lab.kubectl("rollout status daemonset/web");
    let pod = |node: &str, field: &str| {
        lab.kubectl(&format!(
            "get pods -l app=web --field-selector spec.nodeName={node} -o jsonpath={{.items[0]{field}}}"
        ))
    };
    let request = format!(
        "exec {} -- /busybox wget -qO- http://{}:8000",
        pod("s1", ".metadata.name"),
        pod("s3", ".status.podIP")
    );
    assert_eq!(mesh::capture(&lab.0, || assert_eq!(lab.kubectl(&request), "s3")), ["wireguard"]);
    eventually("the ingress", || reaches(&lab.0.stranger, "203.0.113.12/80"));
}
