services:
  web:
    environment: {LEVEL: info}
    ports: ["8080:80", "8443:443"]
    volumes: ["/srv/static:/static:ro"]
    labels: !reset []
  worker:
    cap_drop: !override [NET_RAW]
