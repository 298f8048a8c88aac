//! `--image SERVICE=IMAGE`, which edits the topology file.

use std::collections::BTreeMap;

use crate::exit::Exit;
use indexmap::IndexMap;
use rancher_topology::fix::Editor;
use rancher_topology::foreign::{self, Kind};
use rancher_topology::{Applicability, Edit, Fix, Span, document};

use crate::cli::Failure;

/// Parses the value of the option.
pub(super) fn parse(value: &str) -> Result<(String, String), String> {
    let is_plain = |one: char| one.is_ascii_alphanumeric() || "._-/:@".contains(one);
    let pair = value.split_once('=').filter(|(_, image)| {
        image.starts_with(|one: char| one.is_ascii_alphanumeric())
            && !image.ends_with(':')
            && image.rsplit('/').next().is_some_and(|name| name.contains(':'))
            && image.chars().all(is_plain)
    });
    let (service, image) =
        pair.ok_or("expected a service and its whole image with a tag, such as web=example.com/shop:1.2")?;
    Ok((service.to_owned(), image.to_owned()))
}

/// The image of each container, with its location. Services that share an anchor have the same location.
type Images = IndexMap<String, (String, Span)>;

fn images_in(text: &str, environment: Option<&str>) -> Images {
    let services = document::read_in(text, environment).document.into_iter().flat_map(|own| own.services);
    let all = services.map(|(name, own)| (name.value.to_string(), (own.image.value.clone(), own.image.span)));
    all.filter(|(_, (image, _))| !image.is_empty()).collect()
}

/// Returns the location of each environment, and the images that the file has without any environment.
fn environments(text: &str) -> Option<(BTreeMap<String, Span>, Images)> {
    let tree = foreign::parse(text).ok()?;
    let entries =
        |id: usize| if let Kind::Mapping(all) = &tree.nodes[id].kind { all.as_slice() } else { &[] };
    let word =
        |id: usize| if let Kind::Scalar { text, .. } = &tree.nodes[id].kind { text.as_str() } else { "" };
    let (key, all) = entries(tree.root).iter().find(|(key, _)| word(*key) == "environments")?;
    let (before, rest) = text.split_at_checked(tree.nodes[*key].span.start)?;
    let shared = images_in(&(before.to_owned() + &rest.replacen("environments", "x-environments", 1)), None);
    Some((
        entries(*all).iter().map(|(key, own)| (word(*key).to_owned(), tree.nodes[*own].span)).collect(),
        shared,
    ))
}

fn refused(message: &str) -> Failure {
    Failure::said(Exit::Usage, format!("--image: {message}"))
}

/// Returns the text with the new images. Services that share an image through a YAML anchor change together.
pub(super) fn edit(
    text: &str,
    environment: Option<&str>,
    images: &[(String, String)],
) -> Result<String, Failure> {
    // The errors of a file that cannot be read are reported when it is validated.
    let Some(document) = document::read_in(text, environment).document else {
        return Ok(text.to_owned());
    };
    let (all, (_, shared)) = (images_in(text, environment), environments(text).unwrap_or_default());
    let mut edits = BTreeMap::new();
    for (name, image) in images {
        if document.services.iter().any(|(own, service)| own.as_str() == name && service.build.is_some()) {
            return Err(refused(&format!("{name} has `build`, so its source decides the version"))
                .and("leave the option out, or remove `build` from the file"));
        }
        let Some((old, span)) = all.get(name) else {
            let names: Vec<&str> = all.keys().map(String::as_str).collect();
            return Err(refused(&format!("no service with an image is called `{name}`"))
                .and(format!("the file has: {}", names.join(", "))));
        };
        for (other, (own, place)) in &all {
            // An environment that gives the users of an anchor equal images keeps them together.
            let is_copy =
                own == old && shared.get(name).is_some_and(|first| shared.get(other) == Some(first));
            if (place == span || is_copy)
                && edits.insert(*place, (other, image)).is_some_and(|(_, earlier)| earlier != image)
            {
                return Err(refused(&format!(
                    "{name} gets two images, or shares its `image` with a service that gets another one"
                )));
            }
        }
    }
    let chosen = document.chosen.as_ref().map(|own| own.name.as_str());
    edits.into_values().try_fold(text.to_owned(), |text, (name, image)| {
        set(&text, chosen, name, image).ok_or_else(|| {
            refused(&format!("the image of {name} is not written in a form that can be edited"))
                .and("change it in the file")
        })
    })
}

/// Sets the image of a service, and of the services with the same anchor. No other environment changes.
fn set(text: &str, environment: Option<&str>, name: &str, image: &str) -> Option<String> {
    let all = images_in(text, environment);
    let (old, span) = all.get(name)?;
    let start = span.start + text.get(span.start..span.end)?.rfind(old.as_str())?;
    let in_place = [&text[..start], image, &text[start + old.len()..]].concat();
    let Some(chosen) = environment else { return Some(in_place) };
    let (places, _) = environments(text)?;
    let others = |text: &str| -> Vec<String> {
        let names = places.keys().filter(|own| *own != chosen);
        names.flat_map(|own| images_in(text, Some(own)).into_values()).map(|(image, _)| image).collect()
    };
    let before = others(text);
    if places.get(chosen)?.contains(*span) && others(&in_place) == before {
        return Some(in_place);
    }
    // The environment gets an anchor of its own. A mark stands in first, because the anchor must precede its aliases.
    let anchor = (1..=text.len())
        .map(|number| format!("image-{number}"))
        .find(|own| !text.contains(own) && !image.contains(own))?;
    let users: Vec<_> = all.iter().filter(|(_, (_, own))| own == span).collect();
    let mut text = text.to_owned();
    for (user, _) in &users {
        let edits = vec![Edit::set(None, ["environments", chosen, "services", user, "image"], &anchor)];
        text = Editor::new(&text).ok()?.apply(&[&Fix { edits, applicability: Applicability::Safe }])?;
    }
    let (start, rest) = text.split_once(&anchor)?;
    let mark = if users.len() > 1 { format!("&{anchor} ") } else { String::new() };
    let text = [start, &mark, image, &rest.replace(&anchor, &format!("*{anchor}"))].concat();
    let after = images_in(&text, environment);
    let is_set = users.iter().all(|(user, _)| after.get(*user).is_some_and(|(own, _)| own == image));
    (is_set && others(&text) == before).then_some(text)
}

#[test]
fn services_with_one_anchor_stay_together_in_an_environment() {
    for (staging, expected) in [
        ("{}", "app:3 app:3 app:1"),
        ("{services: {web: {scale: 1}}}", "app:3 app:3 app:1"),
        ("{services: {job: {image: 'app:0'}, web: {image: 'app:0'}}}", "app:3 app:3 app:1"),
        ("{services: {job: {image: 'app:0'}}}", "app:0 app:3 app:1"),
        ("{services: {web: {image: &own 'app:0'}, other: {image: *own}}}", "app:1 app:3 app:3"),
        ("\n    services:\n      web:\n        scale: 1", "app:3 app:3 app:1"),
    ] {
        let mut text = format!(
            "name: shop\nnetwork: {{name: lan, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}\n\
             nodes: {{n: {{first-address: 10.0.1.10, os: debian-13, engine: docker-29}}}}\n\
             services:\n  job: {{image: &app 'app:1', placement: n}}\n  web: {{image: *app, placement: n}}\n  \
             other: {{image: 'app:1', placement: n}}\nenvironments:\n  live: {{}}\n  staging: {staging}\n"
        );
        for image in ["app:2", "app:3"] {
            text = edit(&text, Some("staging"), &[("web".into(), image.into())]).unwrap_or_default();
        }
        let of =
            |name| images_in(&text, Some(name)).into_values().map(|own| own.0).collect::<Vec<_>>().join(" ");
        assert_eq!([of("staging"), of("live")], [expected, "app:1 app:1 app:1"], "{staging}\n{text}");
    }
}

#[test]
fn only_the_image_changes() {
    let file = |app: &str, db: &str| {
        format!(
            "name: ü\nnetwork: {{name: lan, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}\n\
             nodes: {{n: {{first-address: 10.0.1.10, os: debian-13, engine: docker-29}}}}\n\
             x-app: &app {{image: '{app}', placement: n}} # app:1\n\
             services:\n  web: {{<<: *app}}\n  worker: {{<<: *app}}\n  db: {{image: {db}, placement: n}}\n"
        )
        .replace('ü', "shop # ü")
    };
    let edited = |values: &[&str]| {
        edit(
            &file("app:1", "db:1"),
            None,
            &values.iter().filter_map(|value| parse(value).ok()).collect::<Vec<_>>(),
        )
        .ok()
    };
    assert_eq!(
        edited(&["db=r:5000/db:2", "web=app:10", "worker=app:10"]),
        Some(file("app:10", "r:5000/db:2"))
    );
    assert_eq!(edited(&["web=app:2", "worker=app:3"]), None);
    assert_eq!(edited(&["wbe=app:2"]), None);
    assert!(
        ["web", "web=", "web=2", "web=app:", "web=a b", "web=*a"].iter().all(|value| parse(value).is_err())
    );
}
