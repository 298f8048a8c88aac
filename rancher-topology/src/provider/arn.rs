//! The names of resources in AWS.

use crate::scalar::Image;

/// Returns the partition of a region, and the domain of its endpoints. Source: botocore, `partitions.json`.
#[must_use]
pub fn partition(region: &str) -> (&'static str, &'static str) {
    match region {
        _ if region.starts_with("cn-") => ("aws-cn", "amazonaws.com.cn"),
        _ if region.starts_with("us-gov-") => ("aws-us-gov", "amazonaws.com"),
        _ if region.starts_with("eusc-") => ("aws-eusc", "amazonaws.eu"),
        _ => ("aws", "amazonaws.com"),
    }
}

/// Returns the ARN of a log group with its streams. `None` if AWS does not accept the name, which could be a pattern.
///
/// Source: Amazon CloudWatch Logs API Reference, `CreateLogGroup`.
pub(crate) fn log_group(region: &str, name: &str) -> Option<String> {
    let is_plain = |text: &str| {
        !text.is_empty() && text.bytes().all(|b| b.is_ascii_alphanumeric() || b"_-/.#".contains(&b))
    };
    (is_plain(region) && is_plain(name))
        .then(|| format!("arn:{}:logs:{region}:*:log-group:{name}:*", partition(region).0))
}

/// Returns the region and the ARN of an image's repository, if the image is in a private registry of ECR.
pub(crate) fn ecr_repository(image: &str) -> Option<(&str, String)> {
    let image = Image::of(image);
    let (account, rest) = image.registry().split_once('.')?;
    let rest =
        ["dkr.ecr.", "dkr.ecr-fips.", "dkr-ecr."].iter().find_map(|service| rest.strip_prefix(service))?;
    let (region, domain) = rest.split_once('.')?;
    let (partition, own) = partition(region);
    let is_account = account.len() == 12 && account.bytes().all(|b| b.is_ascii_digit());
    let is_literal = !image.repository.contains(['*', '?', '$']);
    (is_account && is_literal && [own, "on.aws"].contains(&domain))
        .then(|| (region, format!("arn:{partition}:ecr:{region}:{account}:repository/{}", image.path())))
}
