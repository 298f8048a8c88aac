# Rendered by rancher-gen. `mkdocs build --strict` in this folder turns the handbook into a site.
site_name: "web"
docs_dir: ../docs
# MkDocs writes README.md as index.html, so the interactive map cannot keep that name.
exclude_docs: /index.html
# A menu of all nodes would repeat on each of their pages.
not_in_nav: /nodes/
use_directory_urls: false
# The theme would load its highlighter from another site.
theme: {name: mkdocs, highlightjs: false}
validation: {anchors: warn, unrecognized_links: warn}
nav:
  - Overview: README.md
  - Access: access.md
  - Failures: failures.md
  - Data: data.md
  - Runbook: runbook.md
  - Configuration: configuration.md
  - Assumptions: assumptions.md
