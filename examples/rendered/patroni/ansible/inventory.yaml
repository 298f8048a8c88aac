# The nodes of patroni, in the order in which site.yaml updates them. Rendered by rancher-gen.
all:
  vars:
    # The command that logs in to a node as Ansible does. move.yaml copies data with it.
    login: >-
      ssh -o BatchMode=yes -o ServerAliveInterval=15 -o ServerAliveCountMax=4 {{ ansible_ssh_common_args | default('') }}
      {{ '-p ' ~ ansible_port if ansible_port is defined else '' }}
      {{ '-l ' ~ (ansible_user | default(lookup('config', 'DEFAULT_REMOTE_USER'), true)) | quote if ansible_user | default(lookup('config', 'DEFAULT_REMOTE_USER'), true) else '' }}
      {{ '-i ' ~ (ansible_ssh_private_key_file | default(lookup('config', 'DEFAULT_PRIVATE_KEY_FILE'), true)) | quote if ansible_ssh_private_key_file | default(lookup('config', 'DEFAULT_PRIVATE_KEY_FILE'), true) else '' }}
      {{ ansible_host | quote }}
  hosts:
    "lb-2":
      ansible_host: 10.60.1.22
      service_names: ["node-exporter", "haproxy", "keepalived"]
      peer_nodes: ["db-1", "db-2", "db-3", "lb-1", "monitor"]
      partner_nodes: ["lb-1"]
    "db-2":
      ansible_host: 10.60.1.12
      service_names: ["etcd", "patroni", "node-exporter", "backup-patroni", "check-backup-patroni"]
      peer_nodes: ["db-1", "db-3", "lb-1", "lb-2", "monitor"]
      secret_names: [BACKUP_PASSWORD, BACKUP_SSH_KEY, POSTGRES_PASSWORD, REPLICATION_PASSWORD, TLS_ETCD_ON_DB_2, TLS_PATRONI_ON_DB_2]
    "db-3":
      ansible_host: 10.60.1.13
      service_names: ["etcd", "patroni", "node-exporter", "backup-patroni", "check-backup-patroni"]
      peer_nodes: ["db-1", "db-2", "lb-1", "lb-2", "monitor"]
      secret_names: [BACKUP_PASSWORD, BACKUP_SSH_KEY, POSTGRES_PASSWORD, REPLICATION_PASSWORD, TLS_ETCD_ON_DB_3, TLS_PATRONI_ON_DB_3]
    "db-1":
      ansible_host: 10.60.1.11
      service_names: ["etcd", "patroni", "node-exporter", "backup-patroni", "check-backup-patroni"]
      peer_nodes: ["db-2", "db-3", "lb-1", "lb-2", "monitor"]
      secret_names: [BACKUP_PASSWORD, BACKUP_SSH_KEY, POSTGRES_PASSWORD, REPLICATION_PASSWORD, TLS_ETCD_ON_DB_1, TLS_PATRONI_ON_DB_1]
    "lb-1":
      ansible_host: 10.60.1.21
      service_names: ["node-exporter", "haproxy", "keepalived"]
      peer_nodes: ["db-1", "db-2", "db-3", "lb-2", "monitor"]
      partner_nodes: ["lb-2"]
    "monitor":
      ansible_host: 10.60.1.31
      service_names: ["node-exporter", "prometheus"]
      peer_nodes: ["db-1", "db-2", "db-3", "lb-1", "lb-2"]
      secret_names: [TLS_PROMETHEUS_ON_MONITOR]
