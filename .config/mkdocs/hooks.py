"""Adapts the manual, which is written for GitHub, to MkDocs."""

import logging
import posixpath
import re
import shutil
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

HERE = Path(__file__).resolve().parent
TOP = HERE.parent.parent
EXAMPLE = TOP / "examples/rendered/three-servers"

# A link inside code is no link, so the pattern consumes code too.
CODE_OR_LINK = re.compile(
    r"^(?P<fence> *`{3,})(?P<language>\w*)[^`\n]*(?P<code>\n.*?^(?P=fence))$"
    r"|(?P<ticks>`+)[^\n]+?(?P=ticks)"
    r"|\]\((?P<link>[^)\s]+)\)",
    re.MULTILINE | re.DOTALL,
)
IMAGE = re.compile(r"!\[[^\]]*\]\(([^):\s]+)\)")

# With --strict, MkDocs counts the warnings of the loggers below its own.
log = logging.getLogger("mkdocs.hooks")


class GitHubAnchors:
    """Gives the headings of one page the anchors that they have on GitHub."""

    def __init__(self) -> None:
        self.taken: set[str] = set()

    def __call__(self, heading: str, separator: str) -> str:
        anchor = slug = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", separator)
        repeats = 0
        while anchor in self.taken:
            repeats += 1
            anchor = f"{slug}{separator}{repeats}"
        self.taken.add(anchor)
        return anchor


def in_repository(link: str, page: File) -> str:
    """Returns the target of a relative link, from the top of the repository."""
    return posixpath.normpath(posixpath.join("docs", posixpath.dirname(page.src_uri), link))


def github_address(path: str, config: MkDocsConfig) -> str:
    kind = "tree" if (TOP / path).is_dir() else "blob"
    return f"{config.extra['repository']}/{kind}/main/{path}"


def on_files(files: Files, config: MkDocsConfig) -> Files:
    """Adds the files from outside docs/."""
    for page in files.documentation_pages():
        for link in IMAGE.findall(page.content_string):
            path = in_repository(link, page)
            if not path.startswith("docs/") and (TOP / path).is_file() and files.get_file_from_path(path) is None:
                files.append(File.generated(config, path, abs_src_path=str(TOP / path)))
    files.append(File.generated(config, "style.css", abs_src_path=str(HERE / "style.css")))
    files.append(File.generated(config, "example/docs/index.html", abs_src_path=str(EXAMPLE / "docs/index.html")))
    return files


def on_post_build(config: MkDocsConfig) -> None:
    """Copies the rendered files that the example's map links to. As files of MkDocs, their Markdown would become pages."""
    shutil.copytree(EXAMPLE, Path(config.site_dir, "example"), ignore=shutil.ignore_patterns(".rancher-gen"), dirs_exist_ok=True)


def for_site(link: str, page: File, config: MkDocsConfig, files: Files) -> str:
    """Returns the address under which the site reaches the target of a link."""
    folder = posixpath.dirname(page.src_uri) or "."
    # GitHub shows only the source of an HTML file, so the pages link to the published map. A preview has its own copy.
    if link.startswith(config.extra["published"]):
        return posixpath.relpath(link.removeprefix(config.extra["published"]), folder)
    target, mark, anchor = link.partition("#")
    if ":" in target or not target:
        return link
    path = in_repository(target, page)
    if path.startswith("docs/"):
        return link
    if not (TOP / path).exists():
        log.warning("%s links to %s, which is not in the repository", page.src_uri, link)
    file = files.get_file_from_path(path)
    if file is not None and file.is_media_file():
        return posixpath.relpath(path, folder)
    return github_address(path, config) + mark + anchor


def on_page_markdown(markdown: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    config.mdx_configs["toc"]["slugify"] = GitHubAnchors()
    # These pages mention nearly every term, and would hide the page that explains it from the search.
    if page.file.src_uri.startswith(("ARCHITECTURE.md", "internals/", "lints", "reference/earlier-releases.md")):
        page.meta["search"] = {"boost": 0.3}
    # Headings such as `FromModel` and `NodeMesh` match everyday words. A search for a key should still find this page.
    elif page.file.src_uri == "reference/topology-file.md":
        page.meta["search"] = {"boost": 0.6}

    def adapt(found: re.Match[str]) -> str:
        if found["fence"]:
            # Words after the language are for the tests. MkDocs would not recognise such a block.
            return found["fence"] + found["language"] + found["code"]
        if found["link"]:
            return f"]({for_site(found['link'], page.file, config, files)})"
        return found[0]

    return CODE_OR_LINK.sub(adapt, markdown)
