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
    needs_deploy: "only `rancher-gen deploy` exchanges the keys of the mesh"
  hosts:
    "s2":
      ansible_host: 198.51.100.42
      service_names: ["web", "db-etcd", "db", "backup-db", "check-backup-db", "haproxy"]
      peer_nodes: ["s1", "s3"]
      secret_names: [BACKUP_PASSWORD, BACKUP_SSH_KEY, DB_PASSWORD, HOOK]
    "s3":
      ansible_host: 192.0.2.201
      service_names: ["web", "db-etcd", "db", "backup-db", "check-backup-db", "haproxy"]
      peer_nodes: ["s1", "s2"]
      secret_names: [BACKUP_PASSWORD, BACKUP_SSH_KEY, DB_PASSWORD, HOOK]
    "s1":
      ansible_host: 203.0.113.17
      service_names: ["migrate", "web", "db-etcd", "db", "db-setup", "backup-db", "check-backup-db", "haproxy"]
      peer_nodes: ["s2", "s3"]
      secret_names: [BACKUP_PASSWORD, BACKUP_SSH_KEY, DB_PASSWORD, HOOK]
