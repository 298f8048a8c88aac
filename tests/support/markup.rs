//! Finds the parts of the map in its page.

/// Returns each text between `start` and `end`.
pub fn between<'t>(text: &'t str, start: &str, end: &str) -> Vec<&'t str> {
    text.split(start).skip(1).map(|rest| rest.split(end).next().unwrap()).collect()
}

pub fn texts<'t>(svg: &'t str, class: &str) -> Vec<&'t str> {
    let elements = between(svg, &format!("<text class=\"{class}\""), "</text>");
    elements.into_iter().map(|element| element.split_once('>').unwrap().1).collect()
}

/// Returns the part of a page that draws a row.
pub fn row<'t>(page: &'t str, id: &str) -> &'t str {
    between(page, &format!("href=\"#about={id}\""), "</a>")[0]
}
