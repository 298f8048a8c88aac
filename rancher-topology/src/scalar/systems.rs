//! The table of operating systems. A row has every fact that depends on the system, or takes it from its family.
//!
//! Add a new system at the end, because programs may store the number of a variant. Once or twice a year, compare the
//! rows with their sources and write the date into [`Platform::CHECKED`].

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::listener::{POSTFIX, RESOLVED, RPCBIND};
use super::{InvalidSoftware, MachineImage, Platform};

macro_rules! platforms {
    ($(
        $variant:ident = $word:tt, $title:tt {
            systemd: $systemd:tt,
            iptables: $iptables:tt,
            $($field:ident: $value:expr,)*
            ..$family:ident
        }
    )*) => {
        /// A node's operating system.
        #[cfg_attr(doc, doc = r#"
```
use rancher_topology::scalar::Os;

assert_eq!("debian-13".parse(), Ok(Os::Debian13));
assert_eq!(Os::Debian13.title(), "Debian 13");
```"#)]
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
        pub enum Os {
            $(
                #[doc = concat!($title, ": systemd ", $systemd, ", iptables ", $iptables, ".")]
                #[serde(rename = $word)]
                $variant,
            )*
        }

        impl Os {
            /// All operating systems.
            pub const ALL: &'static [Self] = &[$(Self::$variant),*];

            /// The name in a topology file: `debian-13`.
            #[must_use]
            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$variant => $word,)*
                }
            }

            /// The display name: `Debian 13`.
            #[must_use]
            pub const fn title(self) -> &'static str {
                match self {
                    $(Self::$variant => $title,)*
                }
            }

            /// The facts about the system.
            #[must_use]
            pub const fn platform(self) -> &'static Platform {
                match self {
                    $(Self::$variant => {
                        const ROW: Platform = Platform { systemd: $systemd, iptables: $iptables, $($field: $value,)* ..$family };
                        &ROW
                    })*
                }
            }
        }
    };
}

/// The publishers' accounts. Canonical and Red Hat have separate ones for GovCloud and China; the other publishers list only one.
const CANONICAL: &[(&str, &str)] =
    &[("us-gov-", "513442679011"), ("cn-", "837727238323"), ("", "099720109477")];
const RED_HAT: &[(&str, &str)] =
    &[("us-gov-", "219670896067"), ("cn-", "841258680906"), ("", "309956199498")];

impl Platform {
    /// The day on which the rows were last compared with their sources.
    pub const CHECKED: &'static str = "2026-12-18";
}

// Sources, as of December 2026:
// - Versions: the packages systemd and iptables of each release (packages.debian.org, packages.ubuntu.com, Rocky
//   Linux's BaseOS). AlmaLinux and Rocky Linux have the versions of RHEL.
// - End of support: endoflife.date (22 August 2026), which follows debian.org/releases, wiki.ubuntu.com/Releases,
//   wiki.rockylinux.org/rocky/version and wiki.centos.org. Debian's is the end of the security team's support.
// - Docker: docs.docker.com/engine/install; docker/docker-install, issue 499, for RHEL 10. `docker-compose` is the plugin
//   from Debian 13 on, and `docker` is in `docker-cli`. Debian 12 gets the plugin from Docker's repository.
// - Versions of Docker: the days on which docker/docker-ce-packaging added and removed each system, and its issue 1246;
//   Dokploy/dokploy, pull request 4660, for Ubuntu 26.04. The first versions for Enterprise Linux are lower bounds.
// - Kernel modules: docker/docker-ce-packaging, issue 1340.
// - Images: the page of each image; AlmaLinux/cloud-images. RHEL 10 has no `eth0` (osbuild/image-builder, pull request 818).
// - Mirrors on AWS: `https://cdn-aws.deb.debian.org`, `http://REGION.ec2.archive.ubuntu.com` and
//   `https://rhui.REGION.aws.ce.redhat.com`, as apt and dnf print them. The mirror lists of RHEL's rebuilds can have
//   both schemes; they were not compared with a source.
// - Users: AWS's EC2 User Guide, "Managing user accounts", and Rocky Linux's page.
// - Volumes: debian-cloud-images, `image.yaml`; rocky-linux/kickstarts,
//   `Rocky-9-EC2-Base.ks`; `aws ec2 describe-images` for Ubuntu and CentOS.
// - Not compared with a source: the versions of Ubuntu 22.04, systemd and cgroups in EL 10, and the volumes of RHEL and
//   Rocky Linux 10. The volume of AlmaLinux is an upper bound. Also not compared: `docker.io` in Ubuntu 24.04, and the
//   first Docker for RHEL 9.

/// The prefixes that systemd and the kernel give to Ethernet interfaces. `en` would also match `eni…`, the interfaces of
/// pods with the VPC CNI.
const ETHERNET: &[&str] = &["ens", "enp", "enX", "eth"];

/// The oldest supported versions, and no other facts.
const LINUX: Platform = Platform {
    systemd: 219,
    iptables: "1.4.21",
    supported_until: None,
    successor: None,
    interface_on_aws: None,
    interface_prefixes_on_aws: &[],
    package_ports_on_aws: &[],
    image: None,
    cgroup_v1: true,
    kernel_modules: None,
    docker_repository: None,
    first_docker: &[],
    last_docker: None,
    own_docker: None,
    beside_docker: &[],
    listeners: &[],
};
const DEBIAN: Platform = Platform {
    package_ports_on_aws: &[443],
    interface_prefixes_on_aws: ETHERNET,
    docker_repository: Some("https://download.docker.com/linux/debian"),
    beside_docker: &["docker-cli", "docker-compose"],
    ..LINUX
};
const UBUNTU: Platform = Platform {
    package_ports_on_aws: &[80],
    interface_prefixes_on_aws: ETHERNET,
    docker_repository: Some("https://download.docker.com/linux/ubuntu"),
    beside_docker: &["docker-compose-v2"],
    listeners: &[RESOLVED],
    ..LINUX
};
/// Enterprise Linux: RHEL and its rebuilds.
const EL: Platform = Platform {
    package_ports_on_aws: &[80, 443],
    interface_on_aws: Some("eth0"),
    docker_repository: Some("https://download.docker.com/linux/centos"),
    first_docker: &[20, 10, 15],
    ..LINUX
};
const EL_10: Platform = Platform {
    interface_on_aws: None,
    cgroup_v1: false,
    kernel_modules: Some("kernel-modules-extra"),
    first_docker: &[27, 3],
    ..EL
};

const DEBIAN_IMAGE: MachineImage = MachineImage {
    owners: &[("", "136693071363")],
    names: &[],
    source: "https://wiki.debian.org/Cloud/AmazonEC2Image",
    user: "admin",
    root_volume: 8,
    withdrawn: None,
    listeners: &[RESOLVED],
};
const UBUNTU_IMAGE: MachineImage = MachineImage {
    owners: CANONICAL,
    names: &[],
    source: "https://documentation.ubuntu.com/aws/aws-how-to/instances/find-ubuntu-images/",
    user: "ubuntu",
    root_volume: 8,
    withdrawn: None,
    listeners: &[],
};
const ROCKY_IMAGE: MachineImage = MachineImage {
    owners: &[("", "792107900819")],
    names: &[],
    source: "https://rockylinux.org/cloud-images",
    user: "rocky",
    root_volume: 10,
    withdrawn: None,
    listeners: &[],
};
const ALMA_IMAGE: MachineImage = MachineImage {
    owners: &[("", "764336703387")],
    names: &[],
    source: "https://wiki.almalinux.org/cloud/AWS.html",
    user: "ec2-user",
    root_volume: 10,
    withdrawn: None,
    listeners: &[],
};
const RHEL_IMAGE: MachineImage = MachineImage {
    owners: RED_HAT,
    names: &[],
    source: "https://access.redhat.com/solutions/15356",
    user: "ec2-user",
    root_volume: 10,
    withdrawn: None,
    listeners: &[],
};

platforms! {
    Centos7 = "centos-7", "CentOS 7" {
        systemd: 219,
        iptables: "1.4.21",
        supported_until: Some("2024-06-30"),
        first_docker: &[19, 3],
        last_docker: Some(&[26, 1]),
        successor: Some(Os::Rocky9),
        listeners: &[POSTFIX],
        image: Some(MachineImage {
            owners: &[("", "125523088429")],
            names: &["CentOS Linux 7 *", "CentOS 7.*"],
            source: "https://wiki.centos.org/Cloud/AWS",
            user: "centos",
            root_volume: 8,
            withdrawn: Some(&[
                "CentOS 7 had its last update in June 2024, and its images may be withdrawn: copy one into your account, or",
                "find another, and put its id into `image_ids`.",
            ]),
            listeners: &[RPCBIND],
        }),
        ..EL
    }
    Rocky9 = "rocky-9", "Rocky Linux 9" {
        systemd: 252,
        iptables: "1.8.10",
        supported_until: Some("2032-05-31"),
        image: Some(MachineImage { names: &["Rocky-9-EC2-Base-9.*"], ..ROCKY_IMAGE }),
        ..EL
    }
    Debian12 = "debian-12", "Debian 12" {
        systemd: 252,
        iptables: "1.8.9",
        supported_until: Some("2026-07-11"),
        first_docker: &[23, 0],
        own_docker: Some(&[20, 10, 24]),
        successor: Some(Os::Debian13),
        beside_docker: &["docker-compose-plugin"],
        // `debian-12-backports-…` is another image.
        image: Some(MachineImage {
            names: &["debian-12-ARCH-*"],
            source: "https://wiki.debian.org/Cloud/AmazonEC2Image/Bookworm",
            ..DEBIAN_IMAGE
        }),
        ..DEBIAN
    }
    Ubuntu2404 = "ubuntu-24.04", "Ubuntu 24.04" {
        systemd: 255,
        iptables: "1.8.10",
        supported_until: Some("2029-05-31"),
        first_docker: &[26, 0],
        own_docker: Some(&[24, 0, 7]),
        image: Some(MachineImage {
            names: &["ubuntu/images/hvm-ssd-gp3/ubuntu-noble-24.04-ARCH-server-*"],
            ..UBUNTU_IMAGE
        }),
        ..UBUNTU
    }
    Debian13 = "debian-13", "Debian 13" {
        systemd: 257,
        iptables: "1.8.11",
        supported_until: Some("2028-08-09"),
        first_docker: &[28, 1],
        own_docker: Some(&[26, 1, 5]),
        image: Some(MachineImage {
            names: &["debian-13-ARCH-*"],
            source: "https://wiki.debian.org/Cloud/AmazonEC2Image/Trixie",
            ..DEBIAN_IMAGE
        }),
        ..DEBIAN
    }
    Ubuntu2604 = "ubuntu-26.04", "Ubuntu 26.04" {
        systemd: 259,
        iptables: "1.8.11",
        supported_until: Some("2031-04-30"),
        first_docker: &[29, 3, 1],
        own_docker: Some(&[29, 1, 3]),
        cgroup_v1: false,
        image: Some(MachineImage {
            names: &["ubuntu/images/hvm-ssd-gp3/ubuntu-resolute-26.04-ARCH-server-*"],
            ..UBUNTU_IMAGE
        }),
        ..UBUNTU
    }
    Other = "other", "Linux" {
        systemd: 219,
        iptables: "1.4.21",
        ..LINUX
    }
    Ubuntu2204 = "ubuntu-22.04", "Ubuntu 22.04" {
        systemd: 249,
        iptables: "1.8.7",
        supported_until: Some("2027-04-01"),
        first_docker: &[20, 10, 13],
        own_docker: Some(&[20, 10, 12]),
        image: Some(MachineImage {
            names: &["ubuntu/images/hvm-ssd/ubuntu-jammy-22.04-ARCH-server-*"],
            ..UBUNTU_IMAGE
        }),
        ..UBUNTU
    }
    Rocky10 = "rocky-10", "Rocky Linux 10" {
        systemd: 257,
        iptables: "1.8.11",
        supported_until: Some("2035-05-31"),
        image: Some(MachineImage { names: &["Rocky-10-EC2-Base-10.*"], ..ROCKY_IMAGE }),
        ..EL_10
    }
    Alma9 = "alma-9", "AlmaLinux 9" {
        systemd: 252,
        iptables: "1.8.10",
        supported_until: Some("2032-05-31"),
        image: Some(MachineImage { names: &["AlmaLinux OS 9.*"], ..ALMA_IMAGE }),
        ..EL
    }
    Alma10 = "alma-10", "AlmaLinux 10" {
        systemd: 257,
        iptables: "1.8.11",
        supported_until: Some("2035-05-31"),
        image: Some(MachineImage { names: &["AlmaLinux OS 10.*"], ..ALMA_IMAGE }),
        ..EL_10
    }
    Rhel9 = "rhel-9", "RHEL 9" {
        systemd: 252,
        iptables: "1.8.10",
        supported_until: Some("2032-05-31"),
        first_docker: &[25, 0],
        package_ports_on_aws: &[443],
        docker_repository: Some("https://download.docker.com/linux/rhel"),
        image: Some(MachineImage { names: &["RHEL-9.*_HVM-*-Hourly2-*"], ..RHEL_IMAGE }),
        ..EL
    }
    Rhel10 = "rhel-10", "RHEL 10" {
        systemd: 257,
        iptables: "1.8.11",
        supported_until: Some("2035-05-31"),
        first_docker: &[28, 4],
        package_ports_on_aws: &[443],
        docker_repository: Some("https://download.docker.com/linux/rhel"),
        image: Some(MachineImage { names: &["RHEL-10.*_HVM-*-Hourly2-*"], ..RHEL_IMAGE }),
        ..EL_10
    }
}

impl std::str::FromStr for Os {
    type Err = InvalidSoftware;

    fn from_str(word: &str) -> Result<Self, InvalidSoftware> {
        let known = Self::ALL.iter().copied().find(|os| os.as_str() == word);
        known.ok_or_else(|| InvalidSoftware::new(word, "known operating system, such as `debian-13`"))
    }
}
