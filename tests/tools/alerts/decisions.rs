//! Tables of events, and the messages that follow: the minute, the reporter, and the problems that begin (+) or end (-).

use super::Watchers;

#[track_caller]
fn check(count: usize, table: &[(&str, &str)]) {
    let wrong = table.iter().filter_map(|(events, expected)| {
        let printed = Watchers::new(count, "").run(&format!("without_network; {events}"));
        (printed != *expected).then(|| format!("{events}\n  expected: {expected}\n  printed:  {printed}\n"))
    });
    let wrong: String = wrong.collect();
    assert!(wrong.is_empty(), "{wrong}");
}

#[test]
fn a_dead_node_among_fifty_gives_one_message_and_one_at_its_return() {
    let events =
        "begin off-50; for n in {1..49}; do fails $n web; done; pass 10; boot 50; pass 3; rm world/*; pass 2";
    check(50, &[(events, "3 n-1 +n-50; 13 n-1 -n-50;")]);
}

#[test]
fn the_next_reporter_takes_over() {
    check(
        4,
        &[
            ("begin off-1; pass 8; boot 1; pass 8", "3 n-2 +n-1; 11 n-2 -n-1;"),
            ("begin off-{1,2}; pass 4", "3 n-3 +n-1 +n-2;"),
            // The owner of a problem dies, and returns after its end, before its end, or without its disk.
            (
                "fails 4 web; pass 3; begin off-1; heals 4; pass 4; boot 1; pass 8",
                "3 n-1 +n-4:web; 6 n-2 +n-1 -n-4:web; 10 n-2 -n-1;",
            ),
            (
                "fails 4 web; pass 3; begin off-1; pass 1; boot 1; pass 5; heals 4; pass 7",
                "3 n-1 +n-4:web; 12 n-1 -n-4:web;",
            ),
            (
                "fails 4 web; pass 3; rm -r run-1 disk-1; pass 7; heals 4; pass 7",
                "3 n-1 +n-4:web; 13 n-2 -n-4:web;",
            ),
            // Its stale record does not hide that the problem is back.
            (
                "fails 4 web; pass 3; begin off-1; heals 4; pass 3; boot 1; fails 4 web; pass 7",
                "3 n-1 +n-4:web; 6 n-2 +n-1 -n-4:web; 9 n-2 +n-4:web -n-1;",
            ),
            (
                "begin off-4; pass 3; sed -i /n-4/d nodes/*/alerts/node.conf; pass 4",
                "3 n-1 +n-4; 6 n-1 -n-4;",
            ),
        ],
    );
}

#[test]
fn a_partition_can_repeat_a_message_and_drops_none() {
    check(
        4,
        &[
            (
                "begin cut-{1,2}-{3,4} cut-{3,4}-{1,2}; fails 4 db; pass 7; rm world/*; pass 7",
                "3 n-1 +n-3 +n-4; 3 n-3 +n-1 +n-2 +n-4:db; 10 n-1 -n-3 -n-4; 10 n-3 -n-1 -n-2 -n-4:db;",
            ),
            ("begin cut-2-4; pass 14", "6 n-2 +n-4;"),
            ("begin cut-1-4; fails 4 db; pass 10", "3 n-1 +n-4; 6 n-2 +n-4:db;"),
            ("begin cut-2-1; fails 4 db; pass 14", "3 n-1 +n-4:db; 3 n-2 +n-1 +n-4:db;"),
            // A reporter without any network does not announce the death of all others afterwards.
            ("begin cut-1-{2,3,4} cut-{2,3}-1 mute-1; pass 5; rm world/*; pass 8", "3 n-2 +n-1; 8 n-2 -n-1;"),
            ("begin mute-1 off-4; pass 7; end mute-1; pass 4", "6 n-2 +n-4;"),
            (
                "begin mute-{1,2,3}; fails 4 db; pass 3; heals 4; pass 7; rm world/*; pass 6",
                "11 n-1 +n-4:db; 14 n-1 -n-4:db;",
            ),
        ],
    );
}

#[test]
fn flapping_is_damped() {
    check(
        1,
        &[
            ("fails 1 web; pass 2; heals 1; pass 30; fails 1 web; pass 2", ""),
            (
                "for _ in {1..10}; do fails 1 web; pass 1; heals 1; pass 1; done; pass 3",
                "5 n-1 +n-1:web; 22 n-1 -n-1:web;",
            ),
            (
                "for _ in {1..5}; do fails 1 web; pass 4; heals 1; pass 4; done",
                "3 n-1 +n-1:web; 7 n-1 -n-1:web; 11 n-1 +n-1:web;",
            ),
            // The next run of a failed job ends nothing before it has succeeded.
            (
                r"fails 1 dump job; pass 3; printf 'undecided\tjob\tdump\n' >world/lines-1; pass 5; heals 1; pass 3",
                "3 n-1 +n-1:dump; 11 n-1 -n-1:dump;",
            ),
        ],
    );
}

#[test]
fn deployments_and_boots_are_silent_for_a_while() {
    check(
        1,
        &[
            ("begin locked; fails 1 web; pass 5; end locked; pass 3", "8 n-1 +n-1:web;"),
            ("begin locked; fails 1 web; pass 64", "63 n-1 +n-1:web;"),
            ("fails 1 web; pass 3; rm -r run-1; pass 7; heals 1; pass 3", "3 n-1 +n-1:web; 13 n-1 -n-1:web;"),
            // The disk cannot be written.
            ("touch disk-1; fails 1 / disk; pass 7", "3 n-1 +n-1:/;"),
        ],
    );
    check(
        4,
        &[
            ("begin locked off-1; pass 5; boot 1; end locked; fails 1 web; pass 4; heals 1; pass 3", ""),
            ("rm -r run-4; fails 4 cache; pass 7", "6 n-1 +n-4:cache;"),
            // The problems of a node do not end with its death.
            ("fails 4 / disk; pass 3; begin off-4; pass 5", "3 n-1 +n-4:/; 6 n-1 +n-4;"),
        ],
    );
}

#[test]
fn a_late_archive_is_an_alert_at_once_also_across_a_deployment_and_a_failover() {
    check(
        1,
        &[("begin locked; fails 1 db archive; pass 2; heals 1; pass 3", "1 n-1 +n-1:db; 5 n-1 -n-1:db;")],
    );
    check(
        3,
        &[(
            "fails 2 db archive; pass 1; heals 2; fails 3 db archive; pass 5; heals 3; pass 4",
            "2 n-1 +n-2:db; 3 n-1 +n-3:db; 10 n-1 -n-2:db -n-3:db;",
        )],
    );
}

#[test]
fn the_working_watchers_do_not_hide_a_broken_one_from_the_heartbeat() {
    check(
        4,
        &[
            ("begin locked; pass 2; begin off-1; pass 1; begin off-{2,3}; pass 2; cat beats", "1 2 3"),
            ("begin broken-4; pass 9; end broken-4; pass 1; cat beats", "8 n-1 +n-4:watcher; 1 2 3 4 5 10"),
            ("pass 1; begin broken-1; pass 9; cat beats", "9 n-2 +n-1:watcher; 1"),
            ("pass 1; begin hangs-1; pass 4; cat beats", "4 n-1 +n-1:watcher; 1"),
            ("pass 1; begin broken-4; echo nonsense >run-4/note; pass 3; cat beats", "4 n-1 +n-4:watcher; 1"),
        ],
    );
}
