//! Resolves and checks the environment variables of a service.

use super::{Resolver, secret};
use crate::diagnostic::Diagnostic;
use crate::document::{self, Spanned};
use crate::scalar::{Key, Name};
use crate::topology::{EnvironmentValue, Pool};

impl Resolver<'_> {
    pub(super) fn environment(
        &mut self,
        spec: &indexmap::IndexMap<Spanned<Key>, Spanned<document::Environment>>,
        pools: &[Pool],
    ) -> Vec<(Key, EnvironmentValue)> {
        let document = self.document;
        let mut variables = Vec::new();
        for (name, value) in spec {
            if name.contains('=') {
                self.error(
                    Diagnostic::error(
                        "variable-name",
                        format!("the variable name `{}` contains `=`", name.value),
                        name.span,
                    )
                    .why("the name of an environment variable ends at the first `=`")
                    .help("write `NAME: VALUE`"),
                );
            }
            let resolved = match &value.value {
                document::Environment::Literal(text) => {
                    self.without_nul("variable", value.span, [text]);
                    if secret::in_variable(&name.value, text) {
                        self.error(
                            Diagnostic::error(
                                "literal-secret",
                                format!("`{}` contains a plaintext secret", name.value),
                                value.span,
                            )
                            .why("many people can read the topology file and the rendered files")
                            .help(secret::remedy(&name.value)),
                        );
                    }
                    Some(EnvironmentValue::Literal(text.clone()))
                }
                document::Environment::Model(model) => match model {
                    document::FromModel::Secret(secret) => {
                        self.check_secret(secret);
                        Some(EnvironmentValue::Secret(secret.value.clone()))
                    }
                    document::FromModel::NodeIndex(pool) => {
                        self.pool_named(pool, pools).map(|_| EnvironmentValue::NodeIndex)
                    }
                    document::FromModel::NodeAddress(pool) => {
                        self.pool_named(pool, pools).map(|_| EnvironmentValue::NodeAddress)
                    }
                    document::FromModel::PoolSize(pool) => {
                        self.pool_named(pool, pools).map(EnvironmentValue::PoolSize)
                    }
                    document::FromModel::LocalEnds(mesh) => self
                        .find("mesh of tunnels", "tunnels", &document.tunnels, mesh)
                        .map(|position| EnvironmentValue::LocalEnds(crate::topology::MeshId(position))),
                    document::FromModel::HostOf(database) => {
                        self.database_for("host-of", database).map(EnvironmentValue::HostOf)
                    }
                    document::FromModel::PortOf(database) => {
                        self.database_for("port-of", database).map(EnvironmentValue::PortOf)
                    }
                },
            };
            variables.extend(resolved.map(|value| (name.value.clone(), value)));
        }
        variables
    }

    /// Checks that a secret's name is a valid shell variable name, because shells also read the secrets file.
    pub(super) fn check_secret(&mut self, name: &Spanned<Name>) {
        let known = |b: u8| b.is_ascii_alphanumeric() || b == b'_';
        if !name.bytes().all(known) || name.starts_with(|c: char| c.is_ascii_digit()) {
            self.error(
                Diagnostic::error(
                    "variable-name",
                    format!("`{}` cannot be the name of a secret", name.value),
                    name.span,
                )
                .why(
                    "a secret is stored as a shell variable, whose name can contain only letters, \
                     digits and `_` (POSIX, Base Definitions 8.1)",
                )
                .help(format!(
                    "use only these characters, and do not begin with a digit: `{}`",
                    super::secret::named_after(name)
                )),
            );
        }
    }

    fn pool_named(&mut self, name: &Spanned<Name>, pools: &[Pool]) -> Option<crate::topology::PoolId> {
        let document = self.document;
        debug_assert_eq!(pools.len(), document.nodes.len());
        self.find("pool", "nodes", &document.nodes, name).map(crate::topology::PoolId)
    }

    pub(super) fn database_named(&mut self, name: &Spanned<Name>) -> Option<crate::topology::DatabaseId> {
        let document = self.document;
        self.find("database", "databases", &document.databases, name).map(crate::topology::DatabaseId)
    }

    /// Resolves the database of `host-of` or `port-of`. If the name is a service, explains how to address it instead.
    fn database_for(&mut self, key: &str, name: &Spanned<Name>) -> Option<crate::topology::DatabaseId> {
        let document = self.document;
        let is_service = document.services.contains_key(name) && !document.databases.contains_key(name);
        if !is_service || self.has_lost("databases") {
            return self.database_named(name);
        }
        let service = &name.value;
        let message = format!("`{key}` needs a database, but `{service}` is a service");
        self.error(Diagnostic::error("unknown-name", message, name.span).help(format!(
            "write the value directly: on the same node, the host `{service}` and its container port; from other \
             nodes, `${{{{ members {service} }}}}` and its published port"
        )));
        None
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::{complete, validate};

    #[test]
    fn host_of_a_service_explains_how_to_address_the_service() {
        let error = |value: &str| {
            let text = complete(&format!(
                "services:
  api: {{image: 'api:1', placement: node, environment: {{DB: {{{value}}}}}}}
  db: {{image: 'db:1', placement: node}}
"
            ));
            validate(&text).findings.into_iter().find(|finding| finding.id == "unknown-name").unwrap()
        };
        for key in ["host-of", "port-of"] {
            let found = error(&format!("{key}: db"));
            assert_eq!(found.message, format!("`{key}` needs a database, but `db` is a service"));
            let help = found.help.unwrap();
            assert!(help.contains("`${{ members db }}`"), "{help}");
            assert!(help.contains("the host `db`") && !help.contains("`databases`"), "{help}");
        }
        assert!(error("host-of: other").help.unwrap().contains("`databases`"));
    }
}
