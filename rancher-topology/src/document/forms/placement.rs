//! The ways in which people guess `placement`, where the value names their pools or nodes.

use std::collections::HashMap;

use super::Forms;
use super::correction::Correction;
use crate::diagnostic::Edit;
use crate::document::source::NodeId;
use crate::document::words::list;

/// With other values, these keys can mean a domain or a number of replicas.
const PLACEMENT: &[&str] = &[
    "host",
    "hosts",
    "node",
    "node-selector",
    "nodeSelector",
    "nodes",
    "on",
    "pool",
    "roles",
    "runs-on",
    "server",
    "servers",
];

/// The name of each pool and node, by that name and by the node's address.
type Places = HashMap<String, String>;

impl Forms<'_> {
    pub(super) fn correct_placements(&mut self) {
        let places = self.places();
        for service in self.values("services") {
            self.correct_placement(service, &places);
            if self.field(service, "mode") == Some("global") && !self.has(service, "Service", "placement") {
                self.convert(service, &["mode"], |forms, _| {
                    Some(Correction::to([("placement", forms.all_pools())]).for_review())
                });
            }
        }
    }

    /// Returns a list of all pools.
    pub(super) fn all_pools(&self) -> String {
        let pools = self.section("nodes").and_then(|(_, pools)| self.tree.entries(pools)).unwrap_or_default();
        list(pools.iter().filter_map(|(name, _)| self.text(*name)))
    }

    fn places(&self) -> Places {
        let hosts = self.values("nodes").into_iter().filter_map(|pool| self.find(pool, &["hosts"]));
        let mut places = Places::new();
        for (_, mapping) in hosts.chain(self.section("nodes")) {
            for (name, value) in self.tree.entries(mapping).unwrap_or_default() {
                let Some(name) = self.text(*name) else { continue };
                let address = self.text(*value).or_else(|| self.field(*value, "address"));
                places
                    .extend(address.into_iter().chain([name]).map(|word| (word.to_owned(), name.to_owned())));
            }
        }
        places
    }

    fn correct_placement(&mut self, service: NodeId, places: &Places) -> Option<()> {
        let guesses: Vec<_> = PLACEMENT.iter().filter_map(|key| self.find(service, &[key])).collect();
        let (&[(position, value)], None) = (&guesses[..], self.find(service, &["placement"])) else {
            return None;
        };
        let error = self.unknown_key(service, position);
        let written = self.texts(value).filter(|written| !written.is_empty())?;
        let placement = if written == ["all"] && !places.contains_key("all") {
            self.all_pools()
        } else {
            list(
                written
                    .iter()
                    .map(|word| places.get(*word).map(String::as_str))
                    .collect::<Option<Vec<_>>>()?,
            )
        };
        if placement == list(written) {
            // The fix renames only the key, so a list keeps its comments.
            let key = self.span(self.entry(service, position).0);
            let error = error.help("write `placement`").fix(vec![Edit::replace(key, "placement")]);
            self.report_and_replace(service, position, error, &[format!("placement: {placement}")]);
        } else {
            self.correct(service, position, error, Correction::to([("placement", placement)]).for_review());
        }
        Some(())
    }
}

#[test]
fn no_guess_is_a_key_of_a_service() {
    let schema = crate::document::schema().to_value();
    let keys = &schema["$defs"]["Service"]["properties"];
    assert!(keys.get("placement").is_some());
    assert_eq!(PLACEMENT.iter().find(|guess| keys.get(**guess).is_some()), None);
}
