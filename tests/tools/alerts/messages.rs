//! The messages as curl brings them to a receiver.

use std::net::TcpListener;

use serde_json::{Value, json};

use super::Watchers;
use crate::support::cli::assert_says;
use crate::support::webhook::{TOKEN, Webhook};

fn cluster(count: usize) -> (Watchers, Webhook) {
    let hook = Webhook::new(TcpListener::bind("127.0.0.1:0").unwrap());
    (Watchers::new(count, &hook.secrets()), hook)
}

#[test]
fn a_message_has_the_meaning_and_ends_with_a_command() {
    let (watchers, hook) = cluster(2);
    assert_eq!(watchers.run("fails 2 web; pass 4; fails 1 web; pass 3; begin off-2; pass 3"), "");
    let weak = "web has 1 of 2 instances; one more failure stops it.\nNext: rancher-gen logs FILE web --node";
    assert_eq!(hook.texts(), [
        format!("shop, reported by n-1\nPROBLEM: n-2: web is ill. {weak} n-2"),
        format!("shop, reported by n-1\nPROBLEM: n-1: web is ill. {} n-1", weak.replace("it.", "it. The other failures can stop more.")),
        "shop, reported by n-1\nPROBLEM: n-2 does not answer. This stops web and db.\nNext: rancher-gen status FILE".to_owned(),
    ]);
    let alert = &hook.messages()[0]["alerts"][0];
    assert_eq!(
        ["state", "node", "kind", "name"].map(|key| &alert[key]),
        ["problem", "n-2", "service", "web"]
    );
}

#[test]
fn the_message_about_a_dead_proxy_names_its_records_and_its_scheduled_job() {
    let services = "  shop: {image: 'shop:1', domain: shop.example.com, listen: 3000}
  report: {image: 'shop:1', schedule: '@daily', scale: 1}\n";
    let hook = Webhook::new(TcpListener::bind("127.0.0.1:0").unwrap());
    Watchers::with_services(3, &hook.secrets(), services).run("begin off-1; pass 4");
    assert_says(
        &hook.texts()[0],
        "report cannot run. If requests to n-1 fail for you too, remove the DNS records of shop.example.com for 10.0.1.10.",
    );
}

#[test]
fn a_failed_delivery_is_repeated_and_withholds_the_heartbeat() {
    let (watchers, hook) = cluster(1);
    watchers.run("fails 1 web; pass 2");
    for status in [500, 429, 302] {
        hook.answer_with(status);
        assert_says(&watchers.run("pass 1; cat run-1/findings"), &format!("answers with status {status}"));
    }
    assert_eq!((hook.texts().len(), hook.beats()), (0, 2));
    hook.answer_with(200);
    let noted = r#"curl() { echo "$*" >>calls; env >>calls; command curl "$@"; }"#;
    assert_eq!(
        watchers.run(&format!("{noted}; pass 2; cat run-1/findings; grep -r {TOKEN} calls run-1 disk-1")),
        ""
    );
    assert_eq!((hook.texts().len(), hook.beats()), (1, 4));
    assert_says(&hook.texts()[0], "(Delayed since 2");
}

#[test]
fn names_stay_text_and_many_problems_fit_into_one_message() {
    let (watchers, hook) = cluster(1);
    let odd = r#"name='/a_b_ "\ ``` <!here> @all $(x)]ä'; fails 1 "$name" disk"#;
    let many = r"for n in {1..60}; do printf 'problem\tjob\tj%s\tits last run was interrupted\n' $n; done >>world/lines-1";
    assert_eq!(watchers.run(&format!("{odd}; {many}; pass 3")), "");
    let (message, text) = (&hook.messages()[0], &hook.texts()[0]);
    assert_says(text, "n-1: /a_b_ here all (x)ä is ill.");
    assert_says(text, "more. Next: rancher-gen status FILE");
    assert!(text.len() < 1900 && message["text"] == format!("```\n{text}\n```"), "{message}");
    assert_eq!(message["alerts"].as_array().unwrap().len(), 61);
}

#[test]
fn each_chat_gets_its_own_form() {
    let (watchers, text) = (Watchers::new(1, ""), "```\nhi\n```");
    let payload = |url: &str| {
        serde_json::from_str::<Value>(&watchers.run(&format!("MESSAGE=hi; payload {url}"))).unwrap()
    };
    assert_eq!(payload("https://hooks.slack.com/services/a"), json!({"text": text}));
    assert_eq!(payload("https://discord.com/api/webhooks/1/a/slack"), json!({"text": text}));
    assert_eq!(
        payload("https://discord.com/api/webhooks/1/a"),
        json!({"content": text, "allowed_mentions": {"parse": []}})
    );
    assert_eq!(payload("https://chat.googleapis.com/v1/spaces/a/messages"), json!({"text": text}));
    for host in ["prod-1.westeurope.logic.azure.com:443", "a.0b.environment.api.powerplatform.com"] {
        let message = payload(&format!("https://{host}/workflows/a"));
        let attachment = &message["attachments"][0];
        assert_eq!(attachment["contentType"], "application/vnd.microsoft.card.adaptive");
        assert_eq!(attachment["content"]["body"][0]["inlines"][0], json!({"type": "TextRun", "text": "hi"}));
    }
    assert_eq!(payload("https://chat.example.com/a.logic.azure.com/")["text"], text);
}

#[test]
fn text_in_any_script_stays_whole() {
    let (watchers, hook) = cluster(1);
    // The limit of 600 bytes falls into a character.
    let long = format!("x{}", "日本".repeat(200));
    assert_eq!(watchers.run(&format!("fails 1 /данные disk '/данные/δ is full {long}'; pass 3")), "");
    let text = &hook.texts()[0];
    assert!(text.contains("n-1: /данные/δ is full x日本") && text.contains(". Services cannot"), "{text}");
}

#[test]
fn a_broken_promise_ends_with_its_command() {
    let (watchers, hook) = cluster(2);
    let timer = r"fails 2 job@a timer 'it is stopped. No backups. Run there: systemctl start job@a.timer'
        printf 'advice\ttimer\tjob@a\trepairs\tsystemctl start job@a.timer\n' >>world/lines-2";
    let skipped = r"printf 'deployment\t%s\n' 4 >world/lines-1; printf 'deployment\t%s\n' 3 >world/lines-2";
    assert_eq!(watchers.run(&format!("{timer}; pass 4; {skipped}; pass 4")), "");
    let texts = hook.texts();
    assert_says(&texts[0], "start job@a.timer Next: on n-2: systemctl start job@a.timer");
    assert_says(&texts[1], "PROBLEM: n-2 has missed deployment 4.");
    assert_says(&texts[1], "RESOLVED. The problem was: n-2: it is stopped. Next: rancher-gen deploy FILE");

    // A deployment that fails may not have reached the node.
    let ends =
        |result| format!(r"printf 'deployment\t5\t{result}\n' | tee world/lines-1 >world/lines-2; pass 5");
    watchers.run(&ends("failed"));
    assert_eq!(hook.texts().len(), 2);
    watchers.run(&ends("done"));
    assert_says(&hook.texts()[2], "RESOLVED. The problem was: n-2 has missed deployment");

    // The operator's file still has the release that the rollback has undone.
    watchers.run(
        r"printf 'deployment\t6\tpartial\t3\n' >world/lines-1
        printf 'problem\tfirewall\t-\tit is gone. To load it: rancher-gen deploy FILE\n' >>world/lines-2
        printf 'advice\tfirewall\t-\trepairs\trancher-gen deploy FILE\n' >>world/lines-2; pass 5",
    );
    let text = &hook.texts()[3..].join("\n");
    assert_says(text, "To load it: rancher-gen rollback FILE --to 3");
    assert_says(text, "Next: rancher-gen rollback FILE --to 3");
    assert!(!text.contains("rancher-gen deploy"), "{text}");
}

#[test]
fn a_test_names_each_part_that_fails() {
    let (watchers, hook) = cluster(2);
    let beat =
        "the heartbeat was accepted not verified: that its receiver raises an alarm when the heartbeat stops";
    let accepted = watchers.run("on 1 test; echo $?");
    assert_says(&accepted, "the webhook has accepted a test message not verified: that the message appears");
    assert!(accepted.ends_with(&format!("{beat} 0")), "{accepted}");
    hook.answer_with(202);
    assert_says(&watchers.run("on 1 test"), "not verified: it has only queued the message");
    hook.answer_with(404);
    assert_eq!(
        watchers.run("begin off-2; on 1 test; echo $?"),
        format!(
            "the webhook answers with status 404. Check the secret HOOK {beat} it cannot reach n-2 on port 9909 1"
        )
    );
}

#[test]
fn the_next_command_discards_nothing() {
    let (watchers, hook) = cluster(2);
    let gone = r"fails 2 db data 'it is gone. Start empty: rancher-gen deploy FILE --leave db'
        printf 'advice\tdata\tdb\tdiscards\trancher-gen deploy FILE --leave db\n' >>world/lines-2";
    assert_eq!(watchers.run(&format!("{gone}; pass 4")), "");
    assert_says(&hook.texts()[0], "--leave db Next: rancher-gen status FILE");
    assert_eq!(hook.messages()[0]["alerts"][0]["effect"], "discards");
}
