# Prometheus scrapes every machine, etcd and Patroni.
global: {scrape_interval: 15s}
scrape_configs:
  - job_name: node
    static_configs: [{targets: ["10.60.1.11:9100","10.60.1.12:9100","10.60.1.13:9100","10.60.1.21:9100","10.60.1.22:9100","10.60.1.31:9100"]}]
  - job_name: etcd
    static_configs: [{targets: ["10.60.1.11:2381","10.60.1.12:2381","10.60.1.13:2381"]}]
  - job_name: patroni
    scheme: https
    tls_config: {ca_file: /etc/prometheus/tls/ca.crt}
    static_configs: [{targets: ["10.60.1.11:8008","10.60.1.12:8008","10.60.1.13:8008"]}]
