//! The role, bucket and secrets with which nodes install themselves.

use super::{Comparison, Effect, Resource, Setting, changed};
use crate::document::Deploy;

impl Comparison<'_> {
    pub(super) fn setup(&mut self) {
        let (old, new) = (self.old, self.new);
        let setup = Resource::Setup(new.name.clone());
        let is_on = *new.deploy == Deploy::SystemsManager;
        let effect = if is_on { Effect::Endangered } else { Effect::Deleted };
        if self.add(&setup, effect, changed(Setting::Deploy, &*old.deploy, &*new.deploy)) || !is_on {
            return;
        }
        if new.alerts.is_some() || new.services.iter().any(|service| service.secrets().next().is_some()) {
            let [before, after] = [old, new].map(|own| own.name_prefix() + own.name.as_str());
            self.add(&setup, Effect::Endangered, changed(Setting::TopologyName, &before, &after));
        }
    }
}
