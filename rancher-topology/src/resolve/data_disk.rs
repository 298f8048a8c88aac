//! The `data-disk` of a pool.

use std::path::Path;

use super::Resolver;
use crate::document;
use crate::topology::data_disk::VOLUMES;
use crate::topology::{DataDisk, Known};

/// Folders that belong to one machine. A disk can be neither inside them nor above them.
const OF_THE_MACHINE: &str = "/bin /boot /dev /etc /lib /lib64 /proc /root /run /sbin /sys /tmp /usr /var/lib/cloud \
                              /var/lib/containerd /var/lib/docker /var/lib/rancher-gen /var/run";

/// Every gp3 volume has this many.
const BASE_IOPS: u32 = 3_000;

impl Resolver<'_> {
    /// Sources: Amazon EBS User Guide, "General Purpose SSD volumes"; Data Lifecycle Manager API, `RetainRule`.
    pub(super) fn data_disk(&mut self, pool: &document::Pool) -> Option<DataDisk> {
        let spec = pool.data_disk.as_ref()?;
        if !(1..=65_536).contains(&spec.size.value) {
            let message = format!("a disk cannot have {} GiB", spec.size.value);
            self.contradiction(spec.size.span, message, "write a size from 1 to 65536");
        }
        if let Some(count) = spec.snapshots.as_ref().filter(|count| count.value > 1_000) {
            self.contradiction(
                count.span,
                "AWS keeps at most 1000 snapshots of a disk",
                "write a number up to 1000",
            );
        }
        self.check_disk_speed(spec);
        let mount = spec.mount.trim().trim_end_matches('/');
        let is_part = |part: &str| {
            !matches!(part, "" | "." | "..")
                && part.bytes().all(|own| own.is_ascii_alphanumeric() || b"._-".contains(&own))
        };
        let meets =
            |folder: &&str| Path::new(mount).starts_with(folder) || Path::new(folder).starts_with(mount);
        if !mount.strip_prefix('/').is_some_and(|rest| rest.split('/').all(is_part)) {
            let help = "write an absolute path of letters, digits, `.`, `_` and `-`, such as `/srv`";
            self.contradiction(spec.mount.span, "this is not a folder where a disk can be mounted", help);
        } else if let Some(folder) = OF_THE_MACHINE.split(' ').find(meets).filter(|_| mount != VOLUMES) {
            let help = format!("write a folder such as `/srv`, or `{VOLUMES}` for named volumes");
            self.contradiction(
                spec.mount.span,
                format!("{folder} belongs to one machine, and cannot be on a data disk"),
                &help,
            );
        }
        Some(DataDisk {
            size: spec.size.value,
            mount: mount.to_owned(),
            snapshots: Known::or(spec.snapshots.as_deref().copied(), || 7, "one for each day of a week"),
            iops: spec.iops.as_deref().copied(),
            throughput: spec.throughput.as_deref().copied(),
            span: spec.span,
        })
    }

    fn check_disk_speed(&mut self, spec: &document::DataDisk) {
        let most_iops = spec.size.saturating_mul(500).clamp(BASE_IOPS, 80_000);
        if let Some(iops) = spec.iops.as_ref().filter(|iops| !(BASE_IOPS..=most_iops).contains(&iops.value)) {
            let message = format!("a disk of {} GiB cannot have {} IOPS", spec.size.value, iops.value);
            self.contradiction(
                iops.span,
                message,
                &format!("write a number from {BASE_IOPS} to {most_iops}"),
            );
        }
        let Some(throughput) = &spec.throughput else { return };
        let iops = spec.iops.as_ref().map_or(BASE_IOPS, |iops| iops.value.max(BASE_IOPS));
        if !(125..=2_000).contains(&throughput.value) {
            let message = format!("a disk cannot transfer {} MiB per second", throughput.value);
            self.contradiction(throughput.span, message, "write a number from 125 to 2000");
        } else if throughput.value * 4 > iops {
            let message =
                format!("a disk with {iops} IOPS cannot transfer {} MiB per second", throughput.value);
            let help =
                format!("write `iops: {}`, or at most `throughput: {}`", throughput.value * 4, iops / 4);
            self.contradiction(throughput.span, message, &help);
        }
    }
}
