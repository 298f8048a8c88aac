//! A Docker for the operator of a cluster, and a folder with source to build.

use std::fs;
use std::os::unix::fs::symlink;

use super::cluster::{Cluster, System};
use super::tools::{installed, program, run};

/// The name of the machine with the operator's engine.
pub const BUILDER: &str = "builder";

impl Cluster {
    /// Boots a machine whose engine the operator's `rancher-gen` builds with. No image can be pulled, so it also puts a
    /// static `busybox` into the operator's folder `app`.
    pub fn add_builder(&mut self, system: System, address: &str) {
        self.add_with_system(system, BUILDER, address);
        self.wait_for(BUILDER, "docker info");
        let config = self.desk().join("docker");
        fs::create_dir_all(config.join("cli-plugins")).unwrap();
        let client = if system == System::Debian12 {
            "docker/usr/bin"
        } else {
            symlink(installed("buildx/docker-buildx"), config.join("cli-plugins/docker-buildx")).unwrap();
            "docker-newest"
        };
        let process = fs::read_to_string(self.desk().join(BUILDER).join("pid")).unwrap();
        self.variables.extend([
            ("PATH", format!("{}:{}", installed(client).display(), std::env::var("PATH").unwrap())),
            ("DOCKER_HOST", format!("unix:///proc/{}/root/run/docker.sock", process.trim())),
            ("DOCKER_CONFIG", config.display().to_string()),
        ]);
        fs::create_dir_all(self.desk().join("app")).unwrap();
        fs::copy(installed("docker/bin/busybox"), self.desk().join("app/busybox")).unwrap();
    }

    /// Starts a registry without TLS on port 5000 of the builder.
    pub fn start_registry(&self) {
        let start = r#"install /dev/stdin /root/registry && echo "{version: 0.1, storage: {inmemory: {}}, http: {addr: ':5000'}}" >/root/config &&
            systemd-run /root/registry serve /root/config"#;
        run(self.machines[BUILDER]
            .command(start)
            .stdin(fs::File::open(installed("registry/usr/bin/docker-registry")).unwrap()));
        self.wait_for(BUILDER, "ss -ltn | grep :5000");
    }

    /// Lets a machine's engine use a registry without TLS.
    pub fn trust_registry(&self, machine: &str, address: &str) {
        let settings = serde_json::json!({"insecure-registries": [address]});
        self.wait_for(machine, "docker info");
        self.run(machine, &format!("echo '{settings}' >/etc/docker/daemon.json && systemctl reload docker"));
    }

    /// Commits the source in a Git repository of the operator's folder, and returns the commit.
    pub fn commit_source(&self) -> String {
        let commands = "git init -q && git add app && git -c user.name=a -c user.email=a@example.com commit -q --allow-empty -m a &&
            git rev-parse HEAD";
        run(program("sh").args(["-c", commands]).current_dir(self.desk())).trim().to_owned()
    }

    /// Writes a file of the source, for `build: app`.
    pub fn write_source(&self, name: &str, text: &str) {
        fs::write(self.desk().join("app").join(name), text).unwrap();
    }
}
