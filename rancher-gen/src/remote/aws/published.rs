//! Finds the description that Terraform has published in the nodes' bucket.

use std::sync::Arc;

use rancher_topology::Topology;
use serde::Deserialize;
use serde_json::json;

use super::applied::Applied;
use super::cli::Cli;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct TaggedResources {
    resource_tag_mapping_list: Vec<TaggedResource>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct TaggedResource {
    #[serde(rename = "ResourceARN")]
    arn: String,
    #[serde(default)]
    tags: Vec<Tag>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Tag {
    key: String,
    value: String,
}

/// The bucket's name has a random part, so its tags lead to it. Other buckets can have them too, and so can deleted ones.
pub(super) fn find(cli: &Arc<dyn Cli>, topology: &Topology) -> Result<Applied, String> {
    let environment = topology.environment.as_deref();
    let tags = json!([{"Key": "Topology", "Values": [topology.name]}]).to_string();
    let answer: TaggedResources = cli.ask(&[
        "resourcegroupstaggingapi",
        "get-resources",
        "--resource-type-filters",
        "s3",
        "--tag-filters",
        &tags,
    ])?;
    let fits = |bucket: &&TaggedResource| {
        environment
            .is_none_or(|name| bucket.tags.iter().any(|tag| tag.key == "Environment" && tag.value == name))
    };
    let fitting = answer.resource_tag_mapping_list.iter().filter(fits);
    let buckets = fitting.filter_map(|bucket| bucket.arn.rsplit(':').next());
    let (mut found, mut problem) = (Vec::new(), None);
    for bucket in buckets {
        let url = format!("s3://{bucket}/nodes/applied");
        match cli.call(&["s3", "cp", "--only-show-errors", &url, "-"], &[]) {
            Ok(text) => found.push((url, text)),
            Err(error) if error.contains("(403)") || error.contains("(404)") => {
                problem = Some(format!(
                    "{url} is missing or forbidden. Apply the current files, and attach their `deploy_policy`"
                ));
            }
            // This could be the right bucket, so no other one may take its place.
            Err(error) => return Err(error),
        }
    }
    match &found[..] {
        [] => Err(problem
            .unwrap_or_else(|| "no bucket in this account and region has the cluster's tags".to_owned())),
        [(url, text)] => Applied::read(text).map_err(|reason| format!("{url}: {reason}")),
        [(one, _), (other, _), ..] => Err(format!(
            "both {one} and {other} describe such a cluster. Save the right one for --deployment"
        )),
    }
}
