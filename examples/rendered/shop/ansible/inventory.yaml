# The nodes of shop, in the order in which site.yaml updates them. Rendered by rancher-gen.
all:
  vars:
    # The command that logs in to a node as Ansible does. move.yaml copies data with it.
    login: >-
      ssh -o BatchMode=yes -o ServerAliveInterval=15 -o ServerAliveCountMax=4 {{ ansible_ssh_common_args | default('') }}
      {{ '-p ' ~ ansible_port if ansible_port is defined else '' }}
      {{ '-l ' ~ (ansible_user | default(lookup('config', 'DEFAULT_REMOTE_USER'), true)) | quote if ansible_user | default(lookup('config', 'DEFAULT_REMOTE_USER'), true) else '' }}
      {{ '-i ' ~ (ansible_ssh_private_key_file | default(lookup('config', 'DEFAULT_PRIVATE_KEY_FILE'), true)) | quote if ansible_ssh_private_key_file | default(lookup('config', 'DEFAULT_PRIVATE_KEY_FILE'), true) else '' }}
      {{ ansible_host | quote }}
    # site.yaml stops with this message.
    needs_deploy: "the job migrate has to run between the updates of the nodes, and only `rancher-gen deploy` has such a step"
  hosts:
    "data":
      ansible_host: 10.70.1.21
      service_names: ["db", "redis", "backup-db", "check-backup-db", "backup-redis", "check-backup-redis"]
      peer_nodes: []
      secret_names: [BACKUP_ACCESS_KEY_ID, BACKUP_PASSWORD, BACKUP_SECRET_ACCESS_KEY, DB_PASSWORD]
    "app-2":
      ansible_host: 10.70.1.12
      service_names: ["web", "worker", "nightly", "haproxy", "keepalived"]
      peer_nodes: ["app-1"]
      partner_nodes: ["app-1"]
      secret_names: [DB_PASSWORD, SECRET_KEY_BASE]
    "app-1":
      ansible_host: 10.70.1.11
      service_names: ["migrate", "web", "haproxy", "keepalived"]
      peer_nodes: ["app-2"]
      partner_nodes: ["app-2"]
      secret_names: [DB_PASSWORD, SECRET_KEY_BASE]
