//! Every string either round-trips through a parser in Rust, or quoting it is an error.

use std::fmt::Write as _;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use rancher_gen::quote;

use crate::support::arbitrary::{draw, hostile};
use crate::support::fixtures::quoting::{STRINGS, is_no_line, quoted};

/// The text of each paragraph and each table cell of a Markdown document, with every extension of the reader switched on.
fn markdown(text: &str) -> Vec<String> {
    let mut options = Options::all();
    // Smart punctuation changes quotes and dashes on purpose.
    options.remove(Options::ENABLE_SMART_PUNCTUATION);
    let mut read: Vec<String> = Vec::new();
    for event in Parser::new_ext(text, options) {
        match event {
            Event::Start(Tag::Paragraph | Tag::TableCell) => read.push(String::new()),
            Event::Text(text) => read.last_mut().unwrap().push_str(&text),
            Event::Start(Tag::Table(_) | Tag::TableHead | Tag::TableRow)
            | Event::End(
                TagEnd::Paragraph | TagEnd::TableCell | TagEnd::Table | TagEnd::TableHead | TagEnd::TableRow,
            ) => {}
            other => panic!("{other:?} after {:?}", read.last()),
        }
    }
    read
}

#[test]
fn markdown_cells_read_back_with_pulldown_cmark() {
    let (texts, quoted) = quoted(quote::markdown_cell, is_no_line);
    let mut table = "| head | head |\n|---|---|\n".to_owned();
    for one in &quoted {
        let _ = writeln!(table, "| {one} | {one} |");
    }
    let read = markdown(&table);
    for (text, cells) in texts.iter().zip(read[2..].chunks(2)) {
        assert_eq!(cells, [text.clone(), text.clone()]);
    }
    assert_eq!(read.len(), 2 + 2 * texts.len());
}

#[test]
fn markdown_text_reads_back_with_pulldown_cmark() {
    let (texts, quoted) = quoted(quote::markdown_text, is_no_line);
    for (text, one) in texts.iter().zip(&quoted) {
        // Empty text produces no paragraph.
        let read = markdown(&format!("{one}\n\nend\n"));
        if text.is_empty() {
            assert_eq!(read, ["end"]);
        } else {
            assert_eq!(read, [text.as_str(), "end"], "{one}");
        }
    }
}

/// Parses a workflow command like GitHub's runner: `ActionCommand.cs`, `TryParseV2`.
fn runner(line: &str) -> (Vec<String>, String) {
    let (command, data) = line.strip_prefix("::").unwrap().split_once("::").unwrap();
    let unescape = |text: &str, pairs: &[(&str, &str)]| {
        pairs.iter().fold(text.to_owned(), |text, (escaped, plain)| text.replace(escaped, plain))
    };
    let property = [("%0D", "\r"), ("%0A", "\n"), ("%3A", ":"), ("%2C", ","), ("%25", "%")];
    let (_, properties) = command.split_once(' ').unwrap();
    let values = properties.split(',').map(|pair| unescape(pair.split_once('=').unwrap().1, &property));
    (values.collect(), unescape(data, &[("%0D", "\r"), ("%0A", "\n"), ("%25", "%")]))
}

#[test]
fn workflow_commands_read_back_as_the_runner_does() {
    for text in draw(hostile(), STRINGS) {
        let property = quote::github_property(&text);
        let line = format!("::error file={property},title={property}::{}", quote::github_data(&text));
        assert!(!line.contains(['\r', '\n']), "{line:?}");
        assert_eq!(runner(&line), (vec![text.clone(), text.clone()], text));
    }
}
