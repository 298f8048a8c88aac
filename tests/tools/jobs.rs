//! systemd reads the schedules and the units of jobs, and ShellCheck their scripts.

use rancher_topology::scalar::Schedule;

use crate::support::examples::{onto, rendered};
use crate::support::fixtures::processes::topology;
use crate::support::tools::{program, run};

/// Returns the first four times from Thursday, 1 January 2026 on, as `MM-DD HH:MM`.
fn times(schedule: &Schedule) -> String {
    let printed = run(program("systemd-analyze")
        .args(["calendar", "--iterations=4", "--base-time=2026-01-01 00:00:30"])
        .args(schedule.calendar_events())
        .env("TZ", "UTC"));
    let lines = printed.lines().filter(|line| line.contains("Next elapse:") || line.contains("Iter"));
    let mut all: Vec<&str> = lines.map(|line| &line.split_once(": ").unwrap().1[4..20]).collect();
    all.sort_unstable();
    all.dedup();
    all[..4].iter().map(|time| &time[5..]).collect::<Vec<_>>().join(", ")
}

#[test]
fn systemd_starts_a_job_when_cron_would() {
    for (schedule, expected) in [
        ("*/25 * * * *", "01-01 00:25, 01-01 00:50, 01-01 01:00, 01-01 01:25"),
        ("30 2 * * MON-fri", "01-01 02:30, 01-02 02:30, 01-05 02:30, 01-06 02:30"),
        ("0 8-18/5 * * sat-sun", "01-03 08:00, 01-03 13:00, 01-03 18:00, 01-04 08:00"),
        ("5 4 * * 7", "01-04 04:05, 01-11 04:05, 01-18 04:05, 01-25 04:05"),
        ("0 0 31 * *", "01-31 00:00, 03-31 00:00, 05-31 00:00, 07-31 00:00"),
        ("0 1 1 */3 *", "01-01 01:00, 04-01 01:00, 07-01 01:00, 10-01 01:00"),
        ("@monthly", "02-01 00:00, 03-01 00:00, 04-01 00:00, 05-01 00:00"),
        // With both day fields, either one is enough. With a `*` in one of them, both have to match.
        ("0 6 13 feb,mar mon", "02-02 06:00, 02-09 06:00, 02-13 06:00, 02-16 06:00"),
        ("0 6 */2 * mon", "01-05 06:00, 01-19 06:00, 02-09 06:00, 02-23 06:00"),
    ] {
        assert_eq!(times(&schedule.parse().unwrap()), expected, "{schedule}");
    }
}

#[test]
fn the_units_and_scripts_of_jobs_are_valid() {
    let services = "  move: {image: 'a:1', placement: n-1, job: true, secrets: [KEY], stop-grace-period: 30s}
  web: {image: 'a:1', placement: n, after: move, secrets: [KEY], files: {/a: {text: '${{ secret KEY }}'}}, health: {probe: {tcp: 80}}}
  side: {image: 'a:1', placement: n, after: web, network-of: web}
  dump: {run: [/bin/true, '50%'], placement: n, user: '1000', schedule: '0 3 1 * sun', mem-limit: 1g}";
    let folder = tempfile::tempdir().unwrap();
    onto(&rendered(&topology("docker-29", services)).tree, folder.path());
    let node = folder.path().join("nodes/n-1");
    let shell = |script: &str| run(program("bash").args(["-ec", script]).current_dir(&node));
    shell("shellcheck -x installer/job.sh prepare.*.sh start.*.sh; mkdir image; ./install.sh --root image");
    assert_eq!(shell("cat image/var/lib/rancher-gen/held"), "side\nweb\n");
    // The image gets systemd's standard units, and stubs for the programs. systemd only warns about unknown settings.
    let verify = r"for name in usr/bin/docker bin/bash bin/true; do install -D /bin/true image/$name; done
        mkdir -p image/usr/lib/systemd; cp -a /usr/lib/systemd/system image/usr/lib/systemd
        printf '[Service]\nExecStart=/usr/bin/docker\n' >image/usr/lib/systemd/system/docker.service
        systemd-analyze verify --man=no --root image rancher-gen-job@{move.service,dump.service,dump.timer} 2>&1";
    assert_eq!(shell(verify), "");
}
