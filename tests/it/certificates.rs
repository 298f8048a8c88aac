//! Mistakes in the key `certificate`.

use crate::support::fixtures::certificates::file;

#[test]
fn mistakes_are_errors() {
    for (services, words) in [
        ("a: {unit: a, placement: n, certificate: {folder: tls}}", "not a valid file path"),
        ("a: {unit: a, placement: n, certificate: {folder: /a, names: 'a,DNS:b'}}", "neither a host name"),
        ("a: {unit: a, placement: n, certificate: {folder: /a, names: 10.0.1.300}}", "neither a host name"),
        ("a: {unit: a, placement: n, user: a, certificate: {folder: /a}}", "cannot read the key"),
        ("a: {image: 'a:1', placement: n, certificate: {folder: /a, owner: a}}", "numeric id"),
        (
            "a: {unit: a, placement: n, certificate: {folder: /a}}, b: {unit: b, placement: n, files: {/a/b: c}}",
            "uses this folder",
        ),
        (
            "a-b: {unit: a, placement: n, certificate: {folder: /a}}, a_b: {unit: b, placement: n, certificate: {folder: /b}}",
            "not unique",
        ),
    ] {
        let errors = rancher_topology::load(&file(services)).unwrap_err();
        assert!(errors.iter().any(|error| error.message.contains(words)), "{services}: {errors:?}");
    }
}
