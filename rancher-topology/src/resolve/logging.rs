//! Resolves logging settings: the service's own, else the top-level ones, else log files with a size limit.

use super::Resolver;
use crate::document;
use crate::scalar::Key;
use crate::topology::{Known, Logging};

impl Resolver<'_> {
    /// `can_be_started` is whether one of the rendered files can start the containers. Otherwise their starter decides.
    pub(super) fn logging(
        &mut self,
        spec: Option<&document::Logging>,
        can_be_started: bool,
    ) -> Known<Logging> {
        let document = self.document;
        let default = document.logging.as_ref().filter(|_| can_be_started);
        let spec = spec.or(default.map(|logging| &logging.value));
        for value in spec.into_iter().flat_map(|spec| spec.driver.iter().chain(spec.options.values())) {
            self.without_nul("logging option", value.span, [&value.value]);
        }
        match spec {
            Some(spec) => Known::stated(Logging {
                driver: spec.driver.as_ref().map(|driver| driver.value.clone()),
                options: spec
                    .options
                    .iter()
                    .map(|(key, value)| (key.value.clone(), value.value.clone()))
                    .collect(),
            }),
            None if can_be_started => {
                let option = |(key, value): (&str, &str)| {
                    let key: Option<Key> = key.parse().ok();
                    key.map(|key| (key, value.to_owned()))
                };
                let options = [("max-size", "10m"), ("max-file", "3")];
                Known::assumed(
                    Logging {
                        driver: Some("json-file".to_owned()),
                        options: options.into_iter().filter_map(option).collect(),
                    },
                    "without a limit, logs fill the disk of the node",
                )
            }
            None => Known::assumed(Logging::default(), "the starter of the containers configures logging"),
        }
    }
}
