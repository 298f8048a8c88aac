//! A real S3 server on the machine that stores the backups.

use super::servers::{STORAGE, Servers};
use crate::support::cluster::on_machines;
use crate::support::tools::feed;

pub(super) const BUCKET: &str = "s3:https://s3.example.com/shop-backups";

/// The bucket of docs/operation/backups.md, and a second one for the rescue.
const SETUP_OF_BUCKETS: &str = r#"
s3 admin PUT shop-backups -H 'x-amz-bucket-object-lock-enabled: true'
s3 admin PUT 'shop-backups?object-lock=' --data '<ObjectLockConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>365</Days></DefaultRetention></Rule></ObjectLockConfiguration>'
s3 admin PUT 'shop-backups?policy=' --data '{"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Principal": "*", "Resource": ["arn:aws:s3:::shop-backups", "arn:aws:s3:::shop-backups/*"],
    "Action": ["s3:DeleteObjectVersion", "s3:PutBucketVersioning", "s3:PutLifecycleConfiguration", "s3:PutBucketObjectLockConfiguration"]}]}'
s3 admin PUT rescued-backups
"#;

const S3_CLIENTS: &str = r#"
set -e
s3() { curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -H 'Content-Type: text/plain' -u "$1:$1-secret" -X "$2" "https://s3.example.com/$3" "${@:4}"; }
for login in admin node; do printf '[%s]\ntype=s3\nprovider=SeaweedFS\nendpoint=https://s3.example.com\naccess_key_id=%s\nsecret_access_key=%s-secret\n' $login $login $login; done >/tmp/rclone.conf
export RCLONE_CONFIG=/tmp/rclone.conf
"#;

pub(super) fn on_s3(servers: &Servers, script: &str) {
    feed(
        &mut servers.cluster.machines[STORAGE].command("bash -c \"$(cat)\""),
        &format!("{S3_CLIENTS}{script}"),
    );
}

pub(super) fn trust_s3(servers: &Servers, machine: &str) {
    let certificate = servers.cluster.run(STORAGE, "cat /srv/s3.crt");
    let trust = "cat >/usr/local/share/ca-certificates/s3.crt && update-ca-certificates && echo 198.51.100.201 s3.example.com >>/etc/hosts";
    feed(&mut servers.cluster.machines[machine].command(trust), &format!("{certificate}\n"));
}

pub(super) fn start_s3(servers: &Servers) {
    let login = |name: &str, actions: &str| {
        format!(
            r#"{{"name": "{name}", "credentials": [{{"accessKey": "{name}", "secretKey": "{name}-secret"}}], "actions": [{actions}]}}"#
        )
    };
    let logins = [login("admin", r#""Admin""#), login("node", r#""Read", "Write", "List""#)].join(", ");
    let script = format!(
        "apt-get update && apt-get install -y --no-install-recommends curl rclone && cd /srv && mkdir data && \
         echo '{{\"identities\": [{logins}]}}' >s3.json && \
         openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=s3.example.com -addext subjectAltName=DNS:s3.example.com -keyout s3.key -out s3.crt && \
         systemd-run {}/weed server -s3 -ip 198.51.100.201 -dir /srv/data -master.volumeSizeLimitMB 100 -volume.max 60 \
         -s3.config /srv/s3.json -s3.port.https 443 -s3.cert.file /srv/s3.crt -s3.key.file /srv/s3.key",
        on_machines("backup-servers")
    );
    servers.cluster.run(STORAGE, &script);
    trust_s3(servers, STORAGE);
    on_s3(servers, &format!("until s3 admin GET '' >/dev/null 2>&1; do sleep 1; done{SETUP_OF_BUCKETS}"));
}
