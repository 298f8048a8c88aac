//! `install.sh` with the certificates of a container and a host process.

use crate::pair::{PAIR, Pair};
use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;

#[test]
fn certificates_are_checked_installed_renewed_and_removed() {
    let pair = Pair::new(1);
    let run = |command: &str| pair.cluster.run("n-1", command);
    let file = PAIR.edited("volumes:", "certificate: {folder: /tls, owner: 999}, volumes:")
        + "  idle: {placement: n-1, run: [sleep, infinity], certificate: {folder: /etc/idle/tls, owner: nobody}}\n";
    let install = pair.cluster.copy("n-1", &pair.render(&file)) + " --no-way-back";
    let with = |pki: &str| {
        run(&format!("/root/rendered/certificates.sh {pki} && cd {pki} && grep . TLS_*_1 | sed s/:/=/ >env"));
        format!("{install} --secrets {pki}/env 2>&1")
    };
    let processes = || {
        [run("docker inspect -f '{{.State.Pid}}' db"), run("systemctl show -p MainPID rancher-gen-run@idle")]
    };
    assert_says(&run(&format!("! {install} 2>&1")), "db: the secret TLS_DB_ON_N_1 has no value");
    assert_says(&run(&format!("mkdir -p /etc/idle/tls; ! {}", with("/pki"))), "/etc/idle/tls exists already");
    run(&format!("rmdir /etc/idle/tls; {}", with("/pki")));
    assert_eq!(run("stat -c '%a %U' /etc/idle/tls/tls.key"), "600 nobody");
    let before = processes();
    assert_says(&run(&with("/pki")), "nothing to do");
    assert_says(&run(&format!("! {}", with("/other"))), "it has another authority");
    assert_eq!(processes(), before);

    // The steps of docs/configuration/secrets.md for a new authority.
    run("cat /other/ca.crt >>/pki/ca.crt");
    run(&with("/pki"));
    run("cat /pki/ca.crt >>/other/ca.crt");
    run(&with("/other"));
    assert!(processes().iter().zip(&before).all(|(new, old)| new != old));
    run("docker exec -u 999 db cat /tls/tls.key | cmp - /other/TLS_DB_ON_N_1.key");
    run(&format!(
        "{install} --uninstall && [ ! -L /etc/idle/tls ] && [ ! -e /etc/rancher-gen/certificates ]"
    ));
}
