//! The text of the Rancher 1.x output.

use crate::support::examples::{AS_WRITTEN, file, rendered, without_docs};

#[test]
fn the_database_script_allows_the_network_and_has_a_password_placeholder() {
    let tree = without_docs(AS_WRITTEN).tree;
    let statements: Vec<&str> =
        file(&tree, "rancher/database.sql").lines().filter(|line| !line.starts_with("--")).collect();
    assert_eq!(
        statements,
        [
            "CREATE DATABASE IF NOT EXISTS `cattle` CHARACTER SET = 'utf8' COLLATE = 'utf8_general_ci';",
            "CREATE USER IF NOT EXISTS 'cattle'@'172.22.0.0/255.255.0.0' IDENTIFIED BY PUT-THE-PASSWORD-HERE-IN-QUOTES;",
            "GRANT ALL PRIVILEGES ON `cattle`.* TO 'cattle'@'172.22.0.0/255.255.0.0';",
        ]
    );
}

#[test]
fn other_clusters_get_no_rancher_files() {
    let start = AS_WRITTEN.find("# Rancher 1.x settings").unwrap();
    let end = AS_WRITTEN.find("# A person starts the cluster manager").unwrap();
    let tree = rendered(&format!("{}{}", &AS_WRITTEN[..start], &AS_WRITTEN[end..])).tree;
    assert!(tree.iter().all(|(path, _)| !path.to_string().contains("rancher/")));
}
