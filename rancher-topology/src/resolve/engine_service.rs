//! Checks services with `unit: docker`, which describe the traffic of the engine itself.

use super::Resolver;
use super::process::first;
use crate::diagnostic::Diagnostic;
use crate::topology::{Process, Topology};

impl Resolver<'_> {
    pub(super) fn engine_services(&mut self, topology: &Topology) {
        for (service, spec) in topology.services.iter().zip(self.document.services.values()) {
            if !service.process().is_some_and(Process::is_engine) {
                continue;
            }
            let keys = [
                ("packages", first(&spec.packages)),
                ("files", first(&spec.files)),
                ("certificate", first(&spec.certificate)),
                ("environment", spec.environment.keys().next().map(|name| name.span)),
                ("user", first(&spec.user)),
                ("on-change", first(&spec.on_change)),
                ("after", first(&spec.after)),
                ("health", first(&spec.health)),
                ("restart", spec.restart.map(|_| service.span)),
            ];
            for (key, span) in keys {
                let Some(span) = span else { continue };
                self.error(
                    Diagnostic::error(
                        "service-kind",
                        format!("`{key}` has no effect with `unit: docker`"),
                        span,
                    )
                    .why("the pool's `engine` sets Docker up, and a restart would stop all containers")
                    .help("remove the key"),
                );
            }
            let mut pools = service.placement.iter().map(|node| topology.pool_of(*node));
            if let Some(pool) = pools.find(|pool| !pool.has_docker()) {
                self.error(
                    Diagnostic::error(
                        "no-engine",
                        format!("`{}` needs Docker on `{}`", service.name, pool.name),
                        service.span,
                    )
                    .help("give the pool an engine, or change `placement`"),
                );
            }
        }
    }
}
