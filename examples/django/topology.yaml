name: documents
backups: none # name a storage before you have users
nodes:
  server: {os: debian-13, engine: docker-29, hosts: {docs-1: 203.0.113.17}}
endpoints:
  admins: {addresses: 198.51.100.0/24, traffic-to: "server:22"}

x-app: &app
  build: .
  traffic-to: db
  requires: db
  environment:
    ALLOWED_HOSTS: docs.example.com
    SECRET_KEY: {secret: SECRET_KEY}
    DB_HOST: db
    DB_PASSWORD: {secret: DB_PASSWORD}

services:
  migrate:
    <<: *app
    command: python manage.py migrate --noinput
    job: true
  web:
    <<: *app
    domain: docs.example.com
    listen: 8000
    health: /healthz
    after: migrate
    volumes: media:/app/media
    update: start-first # the old and the new version may write to `media` at the same time
  db:
    image: postgres:17.6
    product: postgresql
    volumes: db:/var/lib/postgresql/data
    environment: {POSTGRES_USER: documents, POSTGRES_PASSWORD: {secret: DB_PASSWORD}}
