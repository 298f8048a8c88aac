# Each form that Compose reads, once. The comparison with Compose is in tests/tools/import.rs.
include: [mail/compose.yaml]

x-app: &app
  image: registry.example.com/shop/app:${TAG:-${FALLBACK}}
  env_file:
    - env/app.env
    - {path: env/absent.env, required: false}
  restart: unless-stopped
  networks: [front, back]

services:
  web:
    <<: *app
    container_name: shop_web
    command: serve --title "Käse & Brot" --price 5$$ --token=${API_TOKEN}
    environment:
      - DATABASE_URL=postgres://shop:${DB_PASSWORD}@database:5432/shop
      - LEVEL=debug
      - PASSED_ON
      - NOT_SET
      - TEMPLATE=$${{ node }}
    ports: ["8080:80", "127.0.0.1:9090:90", {target: 53, published: "5353", protocol: udp}]
    volumes: ["./static:/static:ro,z", "uploads:/uploads", {type: tmpfs, target: /run}]
    depends_on:
      db: {condition: service_healthy}
    labels: [com.example.team=shop]
    dns: 10.0.0.2
    deploy: {resources: {limits: {cpus: "0.5", memory: 512M}}}
  worker:
    <<: *app
    extends: {file: common/base.yaml, service: base}
    command: [work, "--queue", "a b"]
    cap_drop: [ALL]
    secrets: [signing]
  db:
    image: postgres:17.6
    restart: always
    environment: {POSTGRES_PASSWORD: "${DB_PASSWORD:?}", UMASK: 0027, RATE: 1.10}
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: {test: "pg_isready -U $$POSTGRES_USER", interval: 5s, retries: 9}
    networks:
      back: {aliases: [database]}
  debug:
    image: busybox:1.37.0
    profiles: [debug]

networks:
  front:
  back: {internal: true}
volumes:
  data:
  uploads: {name: shared-uploads}
secrets:
  signing: {file: ./signing.key}
