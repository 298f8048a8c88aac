//! Findings about the volumes of a service, and about their backups.

use rancher_topology::validate;

use super::findings::{says, with};

const BACKUPS: &str = "backups: {to: 's3://shop-backups'}\n";

#[test]
fn a_backup_without_a_volume_names_the_folder_of_the_image() {
    for (keys, expected) in [
        ("image: 'postgres:18.1', volumes: 'db:/var/lib/postgresql/data'", "with `db:/var/lib/postgresql`;"),
        ("image: 'postgres:17.6', volumes: 'db:/var/lib/postgresql'", "on `/var/lib/postgresql/data`"),
        ("image: 'mongo:8.0.4', volumes: 'db:/data'", "on `/data/db`"),
        ("image: 'shop/app:1.0.0'", "add it to `volumes`"),
    ] {
        let findings =
            validate(&with(&format!("{keys}, placement: n-1, backup: '@daily'"), BACKUPS)).findings;
        assert!(
            findings.iter().flat_map(|finding| &finding.help).any(|help| help.contains(expected)),
            "{findings:#?}"
        );
    }
}

#[test]
fn a_pattern_that_cannot_work_is_reported() {
    let service = "image: 'wiki:1.0.0', placement: n-1, volumes: ['media:/app/media', '/srv/w:/pages', '/srv/w/old:/attic']";
    for (pattern, expected) in [
        ("*.[0-9", "malformed"),
        ("[]", "malformed"),
        ("[a-]", "malformed"),
        ("[a/b]", "malformed"),
        (r"a\", "malformed"),
        ("*.{log,tmp}", "braces"),
        ("[!a]*", "`[^`"),
        ("/app/media/thumbs", "write `/thumbs`"),
        ("/srv/w/*.[0-9]", "write `/*.[0-9]`"),
        ("/attic/drafts", "write `/old/drafts`"),
        ("/app/media/*", "`disposable: media`"),
        ("/app/media-old", ""),
        ("media/thumbs", ""),
        (r"\[a", ""),
        (r"**/[^0-9ä-ü\]]", ""),
    ] {
        let keys =
            format!("{service}, backup: {{schedule: '@daily', copy: running, exclude: ['{pattern}']}}");
        says(&with(&keys, BACKUPS), "backup-exclude", expected);
    }
}

#[test]
fn a_shared_volume_keeps_the_first_static_files() {
    let front = "  front: {image: 'nginx:1.29.1', placement: n, volumes: 'files:/www/static:ro'}\n";
    for (keys, others, expected) in [
        ("volumes: 'files:/app/static', disposable: files", front, "`assets: /app/static`"),
        ("volumes: 'files:/rails/public/'", front, "`front` gets no files"),
        ("volumes: 'files:/app/static'", "", ""),
        ("volumes: 'files:/app/static:nocopy'", front, ""),
        ("volumes: 'files:/app/static', command: [sh, -c, './manage.py collectstatic; serve']", front, ""),
        ("volumes: 'files:/app/media'", front, ""),
        ("volumes: 'files:/app/storage/app/public'", front, ""),
    ] {
        says(&with(&format!("image: 'shop/web:1.0.0', {keys}"), others), "volume-hides-release", expected);
    }
}
