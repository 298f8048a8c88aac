//! `deny-paths` closes each spelling that some server takes for the path, and no other path.

use super::lab::Lab;
use crate::haproxy::{newest, oldest};

const SITES: &str = "
load-balancers:
  sites: {placement: a, listeners: {listen: 443/https, certificate: own}}
services:
  web: {run: web, domain: example.com, listen: 3000, deny-paths: [/metrics, /debug/v1.0/]}
  tool: {run: tool, domain: example.com/tool, listen: 3001, strip-path: true, deny-paths: /admin}
  other: {run: other, domain: other.example.com, listen: 3002}
";

const CLOSED: &str = r"/metrics /metrics/ /metrics/cpu /metrics?a=b /metrics.json /metrics;a /metrics%20 /metrics%09 /metrics%00 /Metrics
    //metrics /./metrics /a/../metrics /a/..;/metrics /a/%2e%2E/metrics /a%2f..%2fmetrics /%00/../metrics /%2500/../metrics /;a/metrics
    /\metrics /%5cmetrics /%2fmetrics /%6detrics /%256detrics /%25%36%64etrics /%256detrics/100%25 /%6detrics/%zz
    /debug/v1.0 /debug//v1.0/heap /debug;a=b/v1.0 /debug/./v1.0 /tool/admin /tool//admin /tool/../admin /tool/%41dmin";

const OPEN: &str = "/ /metrics-team /metrics2 /metrics@example.com /metrics%C3%A9 /a/metrics /?next=/metrics /?next=/../a /debug /debug/v1x0 /100%25 /a%2Fb /a..b /...
    /.well-known/a /caf%C3%A9 /admin /tool/metrics /tool/";

#[test]
fn each_spelling_is_closed() {
    for path in [oldest(), newest()] {
        let lab = Lab::start(SITES, &path);
        let status = |host: &str, path: &str, version: &str| {
            let answer = lab.get(&format!("https://{host}{path} --path-as-is --globoff {version}"));
            answer.split(' ').nth(1).unwrap_or_default().to_owned()
        };
        for version in ["--http1.1", "--http2"] {
            for (paths, expected) in [(CLOSED, "403"), (OPEN, "200")] {
                for path in paths.split_whitespace() {
                    assert_eq!(status("example.com", path, version), expected, "{path} {version}");
                }
            }
        }
        assert_eq!(
            status("example.com", "/ --request-target https://example.com/metrics", "--http1.1"),
            "403"
        );
        assert_eq!(status("other.example.com", "/a/../metrics", "--http1.1"), "200");
    }
}
