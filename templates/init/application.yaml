# The application of the Dockerfile in this folder, with HTTPS on {{ "one server, which has its data" if has_data else "two servers" }}.
#
#   rancher-gen trial up    run it on this machine, as it is
#   rancher-gen deploy      run it on real servers, once the addresses and the domain are yours
name: {{ name }}
{% if has_data %}
# `deploy` needs one of these two lines, and with backups also `alerts: {webhook: {secret: HOOK}}` or `alerts: none`.
# backups: {to: "s3://BUCKET"}
# backups: none
{% endif %}
nodes:
  app:
    os: debian-13
    engine: docker-29
    hosts:
      server-1: {address: 10.0.0.2, public: 203.0.113.11}
{% if not has_data %}
      server-2: {address: 10.0.0.3, public: 203.0.113.12}
{% endif %}
endpoints:
  admins: {addresses: 198.51.100.0/24, traffic-to: "app:22"} # the only addresses that may use ssh
services:
{% for service in ["web", "worker"] if service == "web" or worker %}
  {{ service }}:
    build: .
{% if service == "worker" %}
    command: {{ worker }}
{% else %}
    domain: {{ name }}.example.com
    listen: {{ port }}{% if other_ports %} # the Dockerfile also exposes {{ other_ports|join(", ") }}{% endif %}

    health: {probe: {tcp: {{ port }}}} # a path such as /up is the better check, if the application has one
{% endif %}
{% if volumes %}
    volumes: [{{ volumes|join(", ") }}]
{% endif %}
{% for path in unclear_volumes %}
    # The Dockerfile keeps data in {{ path }}. Add its full path to `volumes`, as in `files:/app/files`.
{% endfor %}
    traffic-to: [{% if database %}db, {% endif %}"internet:443", "internet:587"] # HTTPS and mail; other connections are blocked
{% if database %}
    requires: db
    after: db
    environment:
      DATABASE_URL: {{ "mysql" if database == "mysql" else "postgres" }}://app:{{ "${{ secret DB_PASSWORD url }}" }}@db/app
{% endif %}
{% endfor %}
{% if database == "postgresql" %}
  db:
    image: postgres:17.6
    product: postgresql
    volumes: db:/var/lib/postgresql/data
    environment: {POSTGRES_USER: app, POSTGRES_PASSWORD: {secret: DB_PASSWORD}}
{% elif database == "mysql" %}
  db:
    image: mysql:8.4.6
    product: mysql
    volumes: db:/var/lib/mysql
    environment:
      MYSQL_DATABASE: app
      MYSQL_USER: app
      MYSQL_PASSWORD: {secret: DB_PASSWORD}
      MYSQL_ROOT_PASSWORD: {secret: DB_ROOT_PASSWORD}
{% endif %}
