//! Configuration files: their forms, their contents and their errors.
use std::io;

use rancher_topology::{Topology, load, validate};

/// A topology with this line in its service.
fn service(line: &str) -> String {
    format!(
        "name: x
network: {{name: lab, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}
nodes: {{box: {{first-address: 10.0.1.10, os: debian-13, engine: docker-29}}}}
services:
  web:
    image: web:1.2.3
    placement: box
    {line}
"
    )
}

/// Path, text or source, mode and owner of each file.
fn files(topology: &Topology) -> Vec<String> {
    let files = topology.services.iter().flat_map(|service| &service.files);
    files
        .map(|file| {
            let contents = file.text.as_deref().or(file.source.as_deref()).unwrap();
            format!("{} {contents:?} {} {}", file.path, *file.mode, *file.owner)
        })
        .collect()
}

#[test]
fn a_list_one_file_and_a_mapping_from_paths_are_the_same() {
    for line in [
        "files: [{path: /a, text: '1', mode: 0600, owner: 999}]",
        "files: {path: /a, text: 1, mode: '600', owner: '999:0'}",
        "files: {/a: {text: '1', mode: 0o600, owner: 999:root}}",
    ] {
        assert_eq!(files(&load(&service(line)).unwrap()), ["/a \"1\" 0600 999:0"], "{line}");
    }
    let two = files(&load(&service("files: {/a: '', '/b/c d': {source: e/f.conf}}")).unwrap());
    assert_eq!(two, ["/a \"\" 0644 0:0", "/b/c d \"e/f.conf\" 0644 0:0"]);
    assert_eq!(files(&load(&service("files: {}")).unwrap()), [""; 0]);
}

#[test]
fn text_is_kept_verbatim() {
    let lines = "files:\n      /a: |\n        x: ${Y} $$\n          {{ z }}\t\n\n        # ü\n";
    let expected = "x: ${Y} $$\n  {{ z }}\t\n\n# ü\n";
    for text in [service(lines), service(lines).replace('\n', "\r\n")] {
        assert_eq!(load(&text).unwrap().services[0].files[0].text.as_deref(), Some(expected));
    }
}

#[test]
fn invalid_files_are_reported_at_their_location() {
    for (line, id, place) in [
        ("files: [{path: etc/a.conf, text: a}]", "file-path", "etc/a.conf"),
        ("files: {/etc/: a}", "file-path", "/etc/"),
        ("files: {/etc/../a: a}", "file-path", "/etc/../a"),
        ("files: {'/a:b': a}", "file-path", "'/a:b'"),
        ("files: {/a: {mode: 0644}}", "file-contents", "/a"),
        ("files: {/a: {text: b, source: c}}", "file-contents", "c"),
        ("files: {/a: {source: ''}}", "file-contents", "''"),
        ("files: {/a: \"b\\0\"}", "file-contents", "\"b\\0\""),
        ("files: {/a: \"#!/bin/sh\\r\\ntrue\"}", "file-contents", "\"#!/bin/sh\\r\\ntrue\""),
        ("files: [{path: /a, text: b}, {path: /a, text: c}]", "file-mount", "/a"),
        ("files: {/a: b, /a/c: d}", "file-mount", "/a/c"),
        ("files: {/a/b: c}\n    volumes: ['/srv:/a/b']", "file-mount", "/a/b"),
        ("files: {/a/b: c}\n    volumes: ['/srv:/a/b/c']", "file-mount", "/a/b"),
        ("files: {/a/b: c}\n    volumes: ['/srv:/a/:ro']", "file-mount", "/a/b"),
        ("files: {/a: {text: b, mode: 420}}", "wrong-value", "420"),
        ("files: {/a: {text: b, owner: nginx}}", "wrong-value", "nginx"),
        ("files: {/a: {content: b}}", "unknown-key", "content"),
    ] {
        let text = service(line);
        let errors = load(&text).unwrap_err();
        let [error] = &errors[..] else { panic!("{line}: {errors:#?}") };
        let span = error.labels[0].span;
        // If a path occurs twice, the second one is reported.
        assert_eq!((error.id, &text[span.start..span.end]), (id, place), "{line}: {error:#?}");
        assert!(error.help.is_some() || error.message.starts_with("expected "), "{error:#?}");
    }
    // A file can be mounted inside a writable volume.
    assert_eq!(files(&load(&service("files: {/a/b: c}\n    volumes: ['/srv:/a']")).unwrap()).len(), 1);
}

#[test]
fn sources_are_read_once_and_their_errors_have_locations() {
    let text = service("files: {/a: {source: one}, /b: {source: one}, /c: {source: two}, /d: text}");
    let mut asked = Vec::new();
    let mut topology = load(&text).unwrap();
    let errors = topology.read_sources(|path| {
        asked.push(path.to_owned());
        Ok(format!("{path}\r\n").into_bytes())
    });
    assert!(errors.is_empty(), "{errors:?}");
    assert_eq!(asked, ["one", "two"]);
    let texts: Vec<&str> =
        topology.services[0].files.iter().filter_map(|file| file.text.as_deref()).collect();
    assert_eq!(texts, ["one\r\n", "one\r\n", "two\r\n", "text"]);

    // Only a script loses its byte order mark.
    for (saved, expected) in [("\u{FEFF}#!/bin/sh\n", "#!/bin/sh\n"), ("\u{FEFF}a=b\n", "\u{FEFF}a=b\n")] {
        assert_eq!(topology.read_sources(|_| Ok(saved.into())), []);
        assert_eq!(topology.services[0].files[0].text.as_deref(), Some(expected));
    }

    let too_large = vec![b'a'; Topology::MOST_OF_A_FILE + 1];
    for (contents, message) in [
        (Err(io::ErrorKind::NotFound.into()), "there is no file `two`"),
        (Err(io::ErrorKind::PermissionDenied.into()), "the file `two` cannot be read: permission denied"),
        (Ok(too_large), "the file `two` is larger than 1 MiB"),
        (Ok(vec![0xFF]), "the file `two` is not UTF-8 text"),
        (Ok(vec![b'a', 0]), "the file `two` is not UTF-8 text"),
        (Ok(b"#!/bin/sh\r\n".to_vec()), "the script `two` has Windows line endings"),
        (Ok("\u{FEFF}#!/bin/sh\r\n".into()), "the script `two` has Windows line endings"),
    ] {
        let mut contents = Some(contents);
        let mut report = validate(&text);
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        report.read_sources(|path| if path == "two" { contents.take().unwrap() } else { Ok(Vec::new()) });
        let error = report.findings.iter().find(|finding| finding.id == "file-contents").unwrap();
        let span = error.labels[0].span;
        assert_eq!((&*error.message, &text[span.start..span.end]), (message, "two"));
        assert!(report.topology.is_none() && error.help.is_some());
    }
}
