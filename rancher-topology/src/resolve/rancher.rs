//! Resolves the `rancher-1` section.

use super::Resolver;
use crate::diagnostic::Diagnostic;
use crate::document::{self, Spanned};
use crate::scalar::{HttpsUrl, Name};
use crate::topology::{Known, LoadBalancerId, Rancher1, ServiceId, Topology};

impl Resolver<'_> {
    /// Resolves the section. Reports an error and returns `None` if it contains an unknown name.
    pub(super) fn rancher_1(
        &mut self,
        spec: &Spanned<document::Rancher1>,
        topology: &Topology,
    ) -> Option<Rancher1> {
        let document = self.document;
        let manager = self.find("service", "services", &document.services, &spec.cluster_manager);
        let database = self.database_named(&spec.database);
        let balancer =
            self.find("load balancer", "load-balancers", &document.load_balancers, &spec.load_balancer);
        let (manager, database, balancer) = (manager?, database?, LoadBalancerId(balancer?));
        let engine = &topology[database].engine;
        if !engine.is_mysql() {
            self.error(
                Diagnostic::error(
                    "wrong-value",
                    format!("Rancher 1.x cannot use {engine}"),
                    spec.database.span,
                )
                .help("name a database with the engine MySQL or MariaDB"),
            );
        }
        let host = topology.load_balancers.get(balancer.0)?.host_name(&topology.network);
        let url = spec.registration_url.as_ref().map(|url| url.value.clone());
        let default: Option<HttpsUrl> = format!("https://{host}").parse().ok();
        let Some(default) = url.clone().or(default) else {
            self.error(
                Diagnostic::error("missing-key", "`registration-url` is missing", spec.span)
                    .why(format!("the default, `https://{host}`, is not a valid URL"))
                    .help("write `registration-url: https://HOST`"),
            );
            return None;
        };
        let name = |spec: Option<&Spanned<Name>>| -> Option<Known<Name>> {
            Some(match spec {
                Some(name) => Known::stated(name.value.clone()),
                None => Known::assumed("cattle".parse().ok()?, "the name that Rancher's documentation uses"),
            })
        };
        Some(Rancher1 {
            cluster_manager: ServiceId(manager),
            database,
            load_balancer: balancer,
            registration_url: Known::or(
                url,
                || default,
                "an internal name; hosts outside the network need a name that they can resolve",
            ),
            database_name: name(spec.database_name.as_ref())?,
            database_user: name(spec.database_user.as_ref())?,
            span: spec.span,
        })
    }
}
