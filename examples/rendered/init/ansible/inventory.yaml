# The nodes of web, in the order in which site.yaml updates them. Rendered by rancher-gen.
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
    "web-1":
      ansible_host: 10.20.1.10
      ansible_user: "admin"
      ansible_become: true
      service_names: ["app", "cache"]
      peer_nodes: ["web-2", "web-3"]
      secret_names: [SESSION_KEY]
    "web-2":
      ansible_host: 10.20.2.10
      ansible_user: "admin"
      ansible_become: true
      service_names: ["app", "cache"]
      peer_nodes: ["web-1", "web-3"]
      secret_names: [SESSION_KEY]
    "web-3":
      ansible_host: 10.20.3.10
      ansible_user: "admin"
      ansible_become: true
      service_names: ["app", "cache"]
      peer_nodes: ["web-1", "web-2"]
      secret_names: [SESSION_KEY]
