//! Renders diagrams with the real Mermaid in a headless browser.

use std::fs;

use regex::Regex;

use crate::support::tools;

pub(crate) const VERSIONS: [u8; 2] = [11, 13];

/// Returns whether a drawn label shows a text. Mermaid 13 wraps long lines, also within a word, and never joins two.
pub(crate) fn shows(version: u8, drawn: &str, text: &str) -> bool {
    if version < 13 {
        return drawn == text;
    }
    let pattern: Vec<String> = text
        .chars()
        .map(|sign| if sign == ' ' { "[ \n]".to_owned() } else { regex::escape(&sign.to_string()) })
        .collect();
    Regex::new(&format!("^{}$", pattern.join("\n?"))).unwrap().is_match(drawn)
}

/// Returns the visible labels of each diagram, or Mermaid's error.
pub(crate) fn labels(version: u8, diagrams: &[&str]) -> Vec<Result<Vec<String>, String>> {
    let folder = tempfile::tempdir().unwrap();
    let library = tools::installed(&format!("mermaid/{version}.js"));
    let sources = serde_json::to_string(diagrams).unwrap().replace('<', "\\u003c");
    let page = format!(
        r#"<!doctype html><meta charset="utf-8"><div id="picture"></div><pre id="answer"></pre>
<script src="file://{}"></script>
<script>
mermaid.initialize({{startOnLoad: false, securityLevel: "strict"}});
(async () => {{
    const answers = [];
    for (const [number, source] of {sources}.entries()) {{
        try {{
            await mermaid.parse(source);
            const {{svg}} = await mermaid.render("diagram" + number, source);
            const picture = document.getElementById("picture");
            picture.innerHTML = svg;
            const texts = [...picture.querySelectorAll(".nodeLabel, .edgeLabel p, .cluster-label p, text")];
            // Mermaid 11 writes a label in HTML, and 13 in SVG, with one tspan for each line.
            const lines = text => [...text.childNodes].map(line => line.textContent).join("\n");
            answers.push({{labels: texts.map(text => text.innerText ?? lines(text))}});
            picture.innerHTML = "";
        }} catch (error) {{
            answers.push({{error: String(error)}});
        }}
    }}
    document.getElementById("answer").textContent = JSON.stringify(answers);
}})();
</script>"#,
        library.display()
    );
    fs::write(folder.path().join("page.html"), page).unwrap();
    let html = tools::run(
        tools::program("chromium")
            .args(["--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking"])
            .args([
                "--disable-dev-shm-usage",
                "--allow-file-access-from-files",
                "--virtual-time-budget=60000",
            ])
            .arg(format!("--user-data-dir={}", folder.path().join("profile").display()))
            .arg("--dump-dom")
            .arg(format!("file://{}", folder.path().join("page.html").display())),
    );
    let (_, rest) = html.split_once("<pre id=\"answer\">").unwrap();
    let (answer, _) = rest.split_once("</pre>").unwrap();
    let answer =
        answer.replace("&lt;", "<").replace("&gt;", ">").replace("&nbsp;", "\u{a0}").replace("&amp;", "&");
    let answers: Vec<serde_json::Value> = serde_json::from_str(&answer)
        .unwrap_or_else(|error| panic!("{error}: Mermaid did not answer: {answer:?}"));
    assert_eq!(answers.len(), diagrams.len());
    let words = |value: &serde_json::Value| {
        value
            .as_array()
            .map(|all| all.iter().map(|text| text.as_str().unwrap_or_default().to_owned()).collect())
    };
    answers.iter().map(|answer| words(&answer["labels"]).ok_or_else(|| answer["error"].to_string())).collect()
}
