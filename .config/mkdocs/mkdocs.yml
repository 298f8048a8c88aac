# The site of the manual. CONTRIBUTING.md has the commands.
site_name: rancher-gen
site_description: One typed model of a cluster, validated, and rendered as Compose, Terraform, iptables and systemd files.
site_url: &published https://rancher-topology.github.io/rancher-topology/
docs_dir: ../../docs
site_dir: ../../target/site
hooks: [hooks.py]
extra_css: [style.css]
extra:
  # `mkdocs serve` replaces `site_url` with its own address.
  published: *published
  # With `repo_url`, each page would request figures from GitHub's API.
  repository: https://github.com/rancher-topology/rancher-topology
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
theme:
  name: material
  # The default fonts come from Google.
  font: false
  icon: {logo: material/lan}
  features: [content.code.copy, navigation.footer, navigation.indexes, navigation.top, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, primary: indigo}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, primary: indigo}
plugins:
  # Each word of a query is a prefix, so the `a` in "stop a service" would match "AWS" and "Alerts". As separators, such words are dropped.
  - search:
      separator: '(?:[\s\-]|\b(?:a|an|the|in|into|to|of|on|by|for|from|my|is)\b)+'
markdown_extensions:
  - toc: {permalink: true, toc_depth: 3}
  - pymdownx.highlight
  - pymdownx.magiclink
  - pymdownx.superfences
nav:
  - The manual: README.md
  - Getting started:
      - The tour: getting-started/tour.md
      - Try it on your machine: getting-started/trial.md
      - Example of a map: example/docs/index.html
  - Guides:
      - Deploy something:
          - An application: guides/application.md
          - Django, Rails and Node: guides/frameworks.md
          - A static site: guides/static-site.md
          - A public UDP or TCP port: guides/udp-port.md
          - Rules for a site: guides/sites.md
          - Cloudflare: guides/cloudflare.md
          - Wildcards and private sites: guides/wildcard-certificates.md
      - Set up servers:
          - Rented servers: guides/rented-servers.md
          - An existing cluster: guides/existing-cluster.md
          - Coming from Kamal: guides/kamal.md
          - A staging server: guides/staging.md
          - Three servers: guides/three-servers.md
          - From one server to three: guides/more-servers.md
          - A private network: guides/private-network.md
      - Automate:
          - One output alone: guides/one-output.md
          - CI: guides/ci.md
          - A shared topology: guides/shared-topology.md
          - The crates and templates: guides/crates.md
          - Your own lints: guides/own-lints.md
      - Check and repair:
          - A lost server: guides/lost-server.md
          - Find drift: guides/drift.md
          - Open ports of a host: guides/open-ports.md
  - Concepts:
      - Overview and glossary: concepts/overview.md
      - The map: concepts/map.md
      - Failures and partitions: concepts/failures.md
      - Answers about packets: concepts/packets.md
      - Security: concepts/security.md
  - Configuration:
      - Containers: configuration/containers.md
      - Domains: configuration/domains.md
      - Secrets and certificates: configuration/secrets.md
      - Jobs: configuration/jobs.md
      - Environments: configuration/environments.md
      - PostgreSQL with failover: configuration/postgresql.md
      - Load balancers: configuration/load-balancers.md
      - Endpoints: configuration/endpoints.md
      - Container firewall: configuration/container-firewall.md
      - Host processes: configuration/host-processes.md
      - Known products: configuration/known-products.md
      - Rancher and Kubernetes: configuration/kubernetes.md
      - Import and take-over: configuration/import.md
  - Operation:
      - Deployments: operation/deployments.md
      - Releases: operation/releases.md
      - Backups: operation/backups.md
      - Point-in-time recovery: operation/point-in-time-recovery.md
      - Alerts: operation/alerts.md
      - Between deployments: operation/between-deployments.md
      - SSH, updates and the clock: operation/operating-system.md
      - Reboots and removal: operation/maintenance.md
      - The rendered handbook: operation/handbook.md
      - Audit: operation/audit.md
      - Ansible and plain ssh: operation/ansible.md
      - Upgrading rancher-gen: operation/upgrading.md
  - AWS:
      - A cluster on AWS: aws/cluster.md
      - Networks and access: aws/networks.md
      - Load balancers: aws/load-balancers.md
      - Databases and caches: aws/databases.md
      - Data disks: aws/disks.md
      - Permissions: aws/permissions.md
      - Logs and keys: aws/logs-and-keys.md
      - Changes and removal: aws/changes.md
  - Troubleshooting: troubleshooting.md
  - Reference:
      - The topology file: reference/topology-file.md
      - Commands: reference/commands.md
      - Findings:
          - All findings: lints.md
          - General:
              - Addressing: lints/general-addressing.md
              - Allowances: lints/general-allowances.md
              - Databases: lints/general-databases.md
              - Document: lints/general-document.md
              - Environments: lints/general-environments.md
              - Images and versions: lints/general-images-and-versions.md
              - Implied connections: lints/general-implied-connections.md
              - Incomplete rules and listeners: lints/general-incomplete-rules-and-listeners.md
              - Kubernetes: lints/general-kubernetes.md
              - Load balancers: lints/general-load-balancers.md
              - Names and references: lints/general-names-and-references.md
              - Names: lints/general-names.md
              - Placement and quorums: lints/general-placement-and-quorums.md
              - Ports: lints/general-ports.md
              - Products: lints/general-products.md
              - Rules and traffic: lints/general-rules-and-traffic.md
              - Services: lints/general-services.md
              - Stored data: lints/general-stored-data.md
              - Text: lints/general-text.md
              - Tunnel meshes: lints/general-tunnel-meshes.md
          - AWS:
              - Databases: lints/aws-databases.md
              - Instances: lints/aws-instances.md
              - Load balancers: lints/aws-load-balancers.md
              - Networks: lints/aws-networks.md
              - Quotas: lints/aws-quotas.md
          - Rancher 1.x:
              - Database: lints/rancher-1-database.md
              - Load balancer: lints/rancher-1-load-balancer.md
              - Management stack: lints/rancher-1-management-stack.md
              - Nodes: lints/rancher-1-nodes.md
              - Size: lints/rancher-1-size.md
              - Versions: lints/rancher-1-versions.md
      - Refusals: reference/refusals.md
      - Advised commands: reference/advised-commands.md
      - Replacement reasons: reference/replacement-reasons.md
      - Compose keys: reference/compose-keys.md
      - Records on a node: reference/node-records.md
      - Limits: reference/limits.md
      - Versions: reference/versions.md
      - Performance: reference/performance.md
      - Earlier releases: reference/earlier-releases.md
  - Internals:
      - Architecture: ARCHITECTURE.md
      - Design notes: internals/design.md
      - Contributing: https://github.com/rancher-topology/rancher-topology/blob/main/CONTRIBUTING.md
  - Changelog: https://github.com/rancher-topology/rancher-topology/blob/main/CHANGELOG.md
  - Source code: https://github.com/rancher-topology/rancher-topology
