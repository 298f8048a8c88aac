# The nodes of chat, in the order in which site.yaml updates them. Rendered by rancher-gen.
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
    needs_deploy: "chat-1 has its own destination for ssh, which only `rancher-gen deploy` uses"
  hosts:
    "chat-1":
      ansible_host: 10.0.0.2
      service_names: ["web", "haproxy"]
      peer_nodes: ["chat-2"]
    "chat-2":
      ansible_host: 10.0.0.7
      service_names: ["web", "haproxy"]
      peer_nodes: ["chat-1"]
