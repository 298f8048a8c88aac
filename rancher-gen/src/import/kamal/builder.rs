//! `image`, `registry` and `builder`.

use rancher_topology::topology::Build;

use super::remarks::leave_out_rest;
use super::{Converter, set_below, set_written};
use crate::import::compose::{Kind, Map, Value, joined};
use crate::import::service::between;

const DOCKER_HUB: &str = "docker.io";

/// The build argument that tells two deployments of one source apart.
pub(super) const SEPARATOR: &str = "RANCHER_GEN_RELEASE";

impl Converter<'_> {
    /// Returns the keys that give each role its image.
    pub(super) fn image_and_build(&mut self, config: &mut Value) -> Value {
        let (mut image, mut registry, mut builder) =
            (config.take("image"), config.take("registry"), config.take("builder"));
        if let Some((host, path)) = image.word().split_once('/')
            && host.contains(['.', ':'])
            && registry["server"].is_null()
        {
            registry.set("server", image.with(host));
            image = image.with(path);
        }
        let server = server_of(&registry);
        let mut keys = Value::default();
        let mut build = self.build(&mut builder);
        // Kamal forwards a local registry over ssh. Without a registry, `deploy` sends the image that way.
        if server.split(':').next() == Some("localhost") {
            if builder["cache"]["type"].word() == "gha" {
                add_cache(&mut build, &mut builder, &server, image.word());
            }
        } else if !config["servers"].is_null() {
            keys.set(
                "image",
                image.with(format!("{server}/{}", image.text().unwrap_or(&self.deployment.application))),
            );
            add_cache(&mut build, &mut builder, &server, image.word());
            let text = format!(
                "`deploy` pushes the tag `rancher-gen-BUILD` with your own `docker login {}`. Without `image` and `registries`, it needs no registry. \
                 For an image from CI, as with --skip-push, remove `build`, and use `deploy --image`",
                host_of(&server)
            );
            self.files.doubt(registry.place, text);
            self.login(registry);
        }
        if !build["cache-to"].is_null() {
            self.files.doubt(
                build["cache-to"].place,
                "this cache needs a builder, which Kamal creates itself: `docker buildx create --use`",
            );
        }
        leave_out_rest("builder", &builder, self.files);
        self.separate_release(&mut keys, &mut build);
        keys.set("build", build);
        keys
    }

    /// Services with the same `build` or the same `image` are released together.
    fn separate_release(&self, keys: &mut Value, build: &mut Value) {
        let name = self.deployment.name.as_str();
        if self
            .finished
            .iter()
            .any(|earlier| earlier.new["build"]["context"].text() == build["context"].text())
        {
            set_below(build, "args", SEPARATOR, Value::new(name));
        }
        if let Some(image) = keys.get_mut("image")
            && self.finished.iter().any(|earlier| earlier.new["image"].text() == image.text())
        {
            *image = image.with(format!("{}:{name}", image.word()));
        }
    }

    pub(super) fn login(&mut self, mut registry: Value) {
        let server = server_of(&registry);
        registry.take("server");
        let (user, password) = (registry.take("username"), registry.take("password"));
        leave_out_rest("registry", &registry, self.files);
        if user.is_null() {
            return;
        }
        // Kamal names a secret as the only item of a list.
        let secret_in = |value: &Value| match &value.kind {
            Kind::List(names) => Some(self.deployment.secret(names.first()?.word())),
            _ => None,
        };
        let name = secret_in(&password)
            .unwrap_or_else(|| self.secrets.name(password.word(), "REGISTRY_PASSWORD", "app"));
        let mut login = registry.with(Map::new());
        login.set(
            "user",
            secret_in(&user).map_or_else(|| user.clone(), |name| user.with_fields(&[("secret", &name)])),
        );
        login.set("password", password.with_fields(&[("secret", &name)]));
        let host = host_of(&server);
        if host.contains(".dkr.ecr.") {
            let text = format!(
                "a password for ECR expires after twelve hours, so pass a new {name} to each `deploy`"
            );
            self.files.doubt(password.place, text);
        }
        if self.registries.contains_key(host) {
            self.files.doubt(
                registry.place,
                format!("the nodes use the first login for {host}, which has to read these images too"),
            );
        } else {
            self.registries.insert(host.to_owned(), login);
        }
    }

    fn build(&mut self, builder: &mut Value) -> Value {
        let context = builder.take("context");
        if context.is_null() {
            let text = "Kamal builds the last commit. `deploy` builds the folder, with uncommitted and ignored files: check .dockerignore";
            self.files.doubt(builder.place, text);
        }
        let mut dockerfile = builder.take_text_or("dockerfile", "Dockerfile");
        let mut path = context.word().to_owned();
        if !Build::is_url(&path) {
            // Kamal's Dockerfile is relative to the project, and ours to the context.
            dockerfile = between(
                &joined(&self.deployment.folder, &path),
                &joined(&self.deployment.folder, &dockerfile),
            );
            path = self.deployment.source_path(&path);
        }
        let mut build = builder.with_fields(&[("context", &path)]);
        if dockerfile != "Dockerfile" {
            build.set("dockerfile", builder.with(dockerfile));
        }
        set_written(&mut build, "target", builder.take("target"));
        for id in builder.take("secrets").items() {
            let secret = self.deployment.secret(id.word());
            let is_renamed = secret != id.word();
            build.push(
                "secrets",
                if is_renamed {
                    id.with_fields(&[("source", &secret), ("target", id.word())])
                } else {
                    id.clone()
                },
            );
        }
        let mut arguments = builder.take("args");
        if let Some(entries) = arguments.map_mut() {
            entries.retain(|name, value| self.keeps_argument(name, value));
        }
        set_written(&mut build, "args", arguments);

        let remote = builder.take("remote");
        if !remote.is_null() {
            self.files
                .doubt(remote.place, "to build on `builder.remote`, set DOCKER_HOST to it for `deploy`");
        }
        // `differences` says that the nodes decide on the architecture, and the user on the builder.
        builder.take("arch");
        if builder["driver"].word().starts_with("docker") {
            builder.take("driver");
        }
        for key in ["provenance", "sbom"] {
            if builder[key].is_false() {
                builder.take(key);
            }
        }
        build
    }

    fn keeps_argument(&mut self, name: &str, value: &Value) -> bool {
        let reason = if value.word().is_empty() {
            "it has no value. Write one under `build.args`"
        } else if self.secrets.is_in_build_argument(name, value.word()) {
            "it seems to be a secret, which the image would keep. Name it under `build.secrets`"
        } else {
            return true;
        };
        self.files.leave_out(value.place, format!("the build argument {name}: {reason}"));
        false
    }
}

fn server_of(registry: &Value) -> String {
    registry["server"].text().unwrap_or(DOCKER_HUB).trim_end_matches('/').to_owned()
}

/// A server can have a path, as at DigitalOcean.
fn host_of(server: &str) -> &str {
    server.split('/').next().unwrap_or(server)
}

fn add_cache(build: &mut Value, builder: &mut Value, server: &str, image: &str) {
    let cache = &builder["cache"];
    let options: Vec<&str> = cache["options"].word().split(',').filter(|option| !option.is_empty()).collect();
    if options.iter().any(|option| option.contains("token=")) {
        return;
    }
    let (place, mut options_for_reading) = match cache["type"].word() {
        "gha" => ("type=gha".to_owned(), options.clone()),
        "registry" => {
            let default_image = format!("{image}-build-cache");
            (
                format!("type=registry,ref={server}/{}", cache["image"].text().unwrap_or(&default_image)),
                Vec::new(),
            )
        }
        _ => return,
    };
    options_for_reading
        .retain(|option| ["url", "scope=", "timeout="].iter().any(|start| option.starts_with(start)));
    for (key, options) in [("cache-from", options_for_reading), ("cache-to", options)] {
        build.set(key, cache.with([vec![place.as_str()], options].concat().join(",")));
    }
    builder.take("cache");
}
